package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.eviction.Evictor;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.maintenance.Janitor;
import io.cairn.engine.rows.Refusal;
import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Account;
import io.cairn.server.acl.Denial;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.client.SlotRouter;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.connection.AccessLog;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.execution.Pause;
import io.cairn.server.execution.Policy;
import io.cairn.server.net.Clients;
import io.cairn.server.net.OutputLimit;
import io.cairn.server.persistence.Loading;
import io.cairn.server.persistence.SavePoints;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replication.RoleRules;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies the configuration and the server's state to clients: connection limits, protected mode, ACL checks and the
 * reasons for refusing a command.
 */
final class ClientRules implements Clients, Policy {
    private static final String PROTECTED =
            "DENIED Cairn is running in protected mode because protected mode is enabled"
                    + " and no password is set for the default user. In this mode connections are only accepted from the loopback"
                    + " interface. To connect from elsewhere set a password (requirepass), or switch protected-mode off if the"
                    + " network is trusted.";

    // Clients recognize the error by the text of Redis, so that comes first.
    private static final String AT_MAXMEMORY = Refusal.MAXMEMORY.text() + ".";
    private static final String AT_MAXDISK = AT_MAXMEMORY + " The data has reached 'maxdisk'.";
    private static final String LARGER_THAN_MAXDISK = AT_MAXMEMORY + " The value is too large for 'maxdisk'.";

    private final Configuration configuration;
    private final Sessions sessions;
    private final Users users;
    private final AccessLog log;
    private final RoleRules role;
    private final Loading loading;
    private final Broker broker;
    private final Clock clock;
    private final Evictor evictor;
    private final Janitor janitor;
    private final CommittedOffset committed;
    private final SavePoints savePoints;
    private final Pause pause;
    private volatile long maxClients;
    private volatile long idleSeconds;
    private volatile boolean isProtected;
    private volatile OutputLimit subscriberLimit = OutputLimit.NONE;
    private volatile OutputLimit normalLimit = OutputLimit.NONE;
    private final @Nullable SlotRouter router;

    ClientRules(
            Configuration configuration,
            Sessions sessions,
            Users users,
            AccessLog log,
            RoleRules role,
            SavePoints savePoints,
            Loading loading,
            Broker broker,
            Engine engine,
            Pause pause,
            @Nullable SlotRouter router) {
        this.router = router;
        this.role = role;
        this.pause = pause;
        this.savePoints = savePoints;
        this.loading = loading;
        this.broker = broker;
        this.clock = engine.clock();
        this.evictor = engine.evictor();
        this.janitor = engine.janitor();
        this.committed = engine.context().committed();
        this.configuration = configuration;
        this.sessions = sessions;
        this.users = users;
        this.log = log;
        configuration.follow(Directives.MAXCLIENTS, value -> maxClients = Long.parseLong(value));
        configuration.follow(Directives.TIMEOUT, value -> idleSeconds = Long.parseLong(value));
        configuration.follow(Directives.OUTPUT_LIMITS, value -> {
            normalLimit = OutputLimit.ofClass("normal", value);
            subscriberLimit = OutputLimit.ofClass("pubsub", value);
        });
        configuration.follow(Directives.PROTECTED_MODE, value -> isProtected = value.equals("yes"));
    }

    @Override
    public boolean makeRoom() {
        return sessions.count() < maxClients || closeUnauthenticated();
    }

    @Override
    public boolean makeRoomForRelay() {
        if (sessions.hasRoomForGuests(2, maxClients)) {
            return true;
        }
        boolean hasClosedOne = closeUnauthenticated();
        return hasClosedOne && closeUnauthenticated();
    }

    private boolean closeUnauthenticated() {
        return !users.first().isOpen() && sessions.closeOldestUnauthenticated(clock.monotonicMillis());
    }

    @Override
    public @Nullable String refuses(boolean loopback) {
        return isProtected && !loopback && users.first().isOpen() ? PROTECTED : null;
    }

    @Override
    public void certified(Session session, List<String> names) {
        for (String name : names) {
            Account account = users.find(name);
            if (account != null && account.isEnabled()) {
                session.login(account);
                return;
            }
        }
        log.unknownCertificate(session, names.get(0));
    }

    @Override
    public Account defaultUser() {
        return users.first();
    }

    @Override
    public long maxBulkBytes() {
        return configuration.number(Directives.MAX_BULK);
    }

    @Override
    public long maxRequestBytes() {
        return configuration.number(Directives.QUERY_LIMIT);
    }

    @Override
    public long idleSeconds() {
        return idleSeconds;
    }

    @Override
    public long replicaAckTimeoutMillis() {
        return configuration.number(Directives.MIN_REPLICAS_ACK_TIMEOUT);
    }

    @Override
    public void closed(Session session) {
        broker.forget(session);
    }

    @Override
    public OutputLimit outputLimit(Session.Kind kind) {
        return switch (kind) {
            case NORMAL -> normalLimit;
            case PUBSUB -> subscriberLimit;
            // Replicas read from the WAL, and the others receive almost nothing.
            case REPLICA, MASTER, SLOT_SOURCE -> OutputLimit.NONE;
        };
    }

    @Override
    public boolean mustFreeMemory() {
        return !loading.isInProgress()
                && (evictor.isExceeded() || janitor.expiry().isBehind());
    }

    @Override
    public void freeMemory(CommittableBatch batch) {
        if (janitor.expiry().isBehind()) {
            janitor.expiry().help(batch);
        }
        if (evictor.isExceeded()) {
            evictor.relieve(batch);
        }
    }

    @Override
    public boolean isLoading() {
        return loading.isInProgress();
    }

    @Override
    public @Nullable String refusesGrowth() {
        return evictor.isRefusing() ? AT_MAXMEMORY : janitor.diskEvictor().isRefusing() ? AT_MAXDISK : null;
    }

    @Override
    public @Nullable String refusesSize(byte[][] args) {
        return janitor.diskEvictor().canNeverFit(args) ? LARGER_THAN_MAXDISK : null;
    }

    @Override
    public @Nullable String refusesWrite(Session session) {
        String reason = role.refusesWrite();
        if (reason == null && committed.lacksReplicas() && !pause.changesRole()) { // checked again after a pause
            return CommittedOffset.NOREPLICAS;
        }
        return reason != null ? reason : savePoints.refusesWrite();
    }

    @Override
    public @Nullable String refusesUser(Session session) {
        return users.refusal(session.account().name());
    }

    @Override
    public @Nullable Denial denies(Session session, CommandTable.Entry entry, byte[][] args) {
        Denial denial = session.denies(entry, args);
        if (denial != null) {
            log.denied(session, denial);
        }
        return denial;
    }

    /** The ACL error for a blocked client that is about to be served, or null if it still has permission. */
    @Nullable
    String refusesWoken(Session session, CommandTable.@Nullable Entry entry, byte[][] args) {
        Denial denial = entry == null ? null : denies(session, entry, args);
        return denial == null
                ? null
                : "NOPERM " + denial.message(session.account().name());
    }

    @Override
    public @Nullable String redirect() {
        return role.redirect();
    }

    @Override
    public @Nullable String refusesPing(Session session) {
        return isLoading() ? null : role.refusesPing(session.name());
    }

    @Override
    public @Nullable String refusesStale() {
        return role.refusesStale();
    }

    @Override
    public @Nullable String refusesKeys() {
        return role.refusesKeys();
    }

    @Override
    public @Nullable SlotRouter router() {
        return router;
    }

    @Override
    public boolean allowsDebug(Session session) {
        return allows(Directives.ENABLE_DEBUG, session);
    }

    /** Whether a directive with the values yes, no and local allows the client. */
    boolean allows(Directive who, Session session) {
        return switch (configuration.text(who)) {
            case "yes" -> true;
            case "local" -> session.isLocal();
            default -> false;
        };
    }
}
