package io.cairn.server.cluster.group;

import io.cairn.engine.Engine;
import io.cairn.replication.Replication;
import io.cairn.replication.peer.Protocol;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.MemberNote;
import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.cluster.bus.Standing;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.service.GroupBus;
import io.cairn.server.cluster.settings.RemovalMark;
import io.cairn.server.cluster.settings.SettingsComparison;
import io.cairn.server.cluster.settings.SettingsReplication;
import io.cairn.server.cluster.settings.SharedSettings;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.server.net.PrimaryPort;
import io.cairn.server.net.PrimaryRoute;
import io.cairn.server.net.Relays;
import io.cairn.server.net.Transport;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import io.cairn.server.tls.Tls;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the elections of a standalone group on behalf of clients. It knows a primary only while this node is with a
 * majority, and disconnects the clients of this node when it stops being the primary.
 *
 * <p>Life cycle: construct it with the cluster service, call {@link #start} once the data is loaded, and {@link #close}
 * before the network.
 *
 * <p>A node that was ready stays ready during an election, while it has a majority and for a limited time
 * ({@code group_recently_settled} in INFO).
 *
 * <p><i>Thread-safe.</i>
 */
public final class GroupService implements PrimaryRoute {
    private static final Logger LOG = LoggerFactory.getLogger(GroupService.class);

    /** The node timeouts within which a failover completes, even one that a hung disk delays. */
    private static final int FAILOVER_TIMEOUTS = 4;

    private static final long MIN_FAILOVER_MILLIS = 10_000;
    private static final long NEVER = Long.MIN_VALUE / 2;

    private final Configuration configuration;
    private final GroupSettings settings;
    private final ClusterService cluster;
    private final Engine engine;
    private final Replication replication;
    private final Sessions sessions;
    private final Users users;
    private final UsersDigest usersDigest;
    private final EmptyNodeJoin emptyNodeJoin;
    private final ReplicaReads reads;
    private final int processToken;
    private final SharedSettings shared;
    private final SettingsReplication sharing;
    private final LoginGate gate;
    private final boolean isRemoved;
    private final SettingsComparison comparison;
    private final Relays relays;
    private final PrimaryPort port = new PrimaryPort();
    private final PrimaryPortRule portRule = new PrimaryPortRule();
    private final DiscoveryPort discovery;
    private final RoleHistory history = new RoleHistory();
    private volatile BooleanSupplier hasUnreadyIndex = () -> false;
    private volatile @Nullable Primary primary;
    private volatile long primarySinceMillis;
    private volatile long settledMillis = NEVER;
    private boolean isRunning; // guarded by this

    /** Creates the service, which knows no primary until it is started. */
    public GroupService(
            Configuration configuration,
            ClusterService cluster,
            Engine engine,
            Replication replication,
            Sessions sessions,
            Users users,
            SharedSettings shared,
            Transport transport,
            Tls tls) {
        this.configuration = configuration;
        this.settings = new GroupSettings(configuration);
        this.cluster = cluster;
        this.engine = engine;
        this.replication = replication;
        this.sessions = sessions;
        this.users = users;
        usersDigest = new UsersDigest(users);
        emptyNodeJoin = new EmptyNodeJoin(cluster, engine);
        processToken = cluster.random().nextInt(1, 1 << Short.SIZE);
        reads = new ReplicaReads(configuration, engine, replication);
        this.shared = shared;
        BusMembers members = new BusMembers(cluster);
        gate = new LoginGate(cluster, replication, sessions, users, shared);
        sharing = new SettingsReplication(shared, engine, replication, members, gate::received);
        isRemoved = new RemovalMark(
                        configuration, cluster.control().topology().myself().id())
                .exists();
        if (isRemoved) {
            LOG.warn("this node was removed from its group, and admits no client");
            users.refuseWith(name -> RemovalMark.ERROR);
            // The others still count it as a member if the removal was interrupted.
            configuration.set(List.of(new Configuration.Change(Directives.REPLICA_PRIORITY.name(), "0")));
        } else {
            users.refuseWith(name -> gate.stops(name) && !sharing.leads() ? LoginGate.ERROR : null);
        }
        comparison = new SettingsComparison(configuration, sharing, engine.clock()::monotonicMillis);
        relays = new Relays(
                this,
                sessions,
                new SourceAddress(() -> configuration.text(Directives.SOURCE_ADDRESS)),
                transport,
                engine.clock());
        discovery = new DiscoveryPort(
                configuration, new Discovery(settings, cluster, this), users, sessions, tls, engine.clock());
    }

    /** The connections of the primary port. */
    public Relays relays() {
        return relays;
    }

    /** The listening sockets of the primary port. */
    public PrimaryPort port() {
        return port;
    }

    /** What shares the changes of settings. */
    public SettingsReplication sharing() {
        return sharing;
    }

    /** The port for Sentinel clients. */
    public DiscoveryPort discovery() {
        return discovery;
    }

    /** Starts to compare this node's users with those of the others. Call it once the bus runs, before the data is loaded. */
    public void busStarted() {
        long startMillis = nowMillis();
        cluster.everyTick(() -> gate.update(nowMillis() - startMillis, sharing.leads()));
    }

    /**
     * Starts to follow the topology.
     *
     * @param hasUnreadyIndex tells without blocking whether a search index of this node cannot answer queries
     */
    public void start(BooleanSupplier hasUnreadyIndex) {
        this.hasUnreadyIndex = hasUnreadyIndex;
        synchronized (this) {
            isRunning = true;
        }
        sharing.start();
        emptyNodeJoin.start();
        cluster.beforeFollowing(this::stepDown);
        cluster.control().follow(topology -> update());
        cluster.everyTick(this::tick);
        update();
    }

    private void tick() {
        long now = nowMillis();
        boolean isIndexUnready = hasUnreadyIndex.getAsBoolean();
        cluster.groupBus()
                .announce(new MemberNote(
                        configuration.count(GroupDirectives.DISCOVERY_PORT),
                        usersDigest.value(now),
                        new Standing(configuration.count(Directives.REPLICA_PRIORITY), isIndexUnready),
                        cluster.promotionReason(),
                        reads.update(isIndexUnready),
                        comparison.note(),
                        processToken,
                        Protocol.CURRENT));
        recordPrimary();
        if (isSettled()) {
            settledMillis = now;
        }
        if (replication.linkOutageMillis() == 0) {
            relays.primaryAnswered();
        }
        updatePort();
    }

    private synchronized void recordPrimary() {
        ClusterNode owner = cluster.control().topology().owner(0);
        if (owner != null && !owner.ip().isEmpty()) {
            PromotionReason reason = cluster.groupBus().latestNote(owner.id()).promotionReason();
            history.observe(
                    new RoleHistory.Term(owner.id(), owner.ip() + ":" + owner.port(), owner.configEpoch(), reason),
                    engine.clock().wallMillis());
        }
    }

    private synchronized void update() {
        recordPrimary();
        Topology now = cluster.control().topology();
        ClusterNode owner = now.owner(0);
        boolean isKnown = isRunning
                && owner != null
                && GroupBus.hasJoined(now)
                && now.state() == Topology.State.OK
                && !owner.is(NodeFlag.FAILED)
                && !owner.is(NodeFlag.NO_ADDRESS);
        change(
                owner == null || !isKnown
                        ? null
                        : new Primary(
                                owner.id(),
                                now.isMyself(owner),
                                owner.ip(),
                                settings.port(owner, false),
                                settings.port(owner, true)));
        updatePort();
    }

    private synchronized void updatePort() {
        if (portRule.update(portState(cluster.control().topology()), nowMillis(), holdMillis())) {
            port.open();
        } else {
            port.close();
        }
    }

    private PrimaryPortRule.State portState(Topology now) {
        if (!isRunning || !GroupBus.hasJoined(now)) {
            return PrimaryPortRule.State.OUTSIDE;
        }
        if (now.state() == Topology.State.MINORITY) {
            return PrimaryPortRule.State.MINORITY;
        }
        // Replication alone can fail for reasons that do not affect a relay, such as a wrong masterauth.
        boolean isUnreachable = !isPrimary() && replication.linkOutageMillis() > 0 && relays.awaitsAnswer();
        return primary == null || isUnreachable ? PrimaryPortRule.State.WAITING : PrimaryPortRule.State.CONNECTED;
    }

    /** The data can change its role before the new topology is published, and clients must not see that as errors. */
    private synchronized void stepDown() {
        if (isPrimary()) {
            change(null);
        }
    }

    private void change(@Nullable Primary next) {
        if (Objects.equals(next, primary)) {
            return;
        }
        boolean wasPrimary = isPrimary();
        if (!wasPrimary) {
            primarySinceMillis = nowMillis();
        }
        primary = next;
        if (wasPrimary && !isPrimary() && isRunning) {
            LOG.info("closing client connections because this node no longer serves as the primary");
            for (Session session : sessions.all()) {
                if (session.kind() == Session.Kind.NORMAL || session.kind() == Session.Kind.PUBSUB) {
                    session.wire().retire();
                }
            }
        }
        sharing.primaryChanged();
        relays.routeChanged();
        discovery.routeChanged();
    }

    @Override
    public @Nullable Primary primary() {
        return primary;
    }

    /** A primary whose replicas stay away takes clients after a node timeout, because it can still serve reads. */
    @Override
    public boolean acceptsClients() {
        return isPrimary() && (canCommit() || nowMillis() - primarySinceMillis > timeoutMillis());
    }

    @Override
    public long holdMillis() {
        return Math.max(MIN_FAILOVER_MILLIS, FAILOVER_TIMEOUTS * timeoutMillis());
    }

    private boolean canCommit() {
        return !engine.isReplica() && !engine.context().committed().lacksReplicas();
    }

    private boolean isSettled() {
        Primary now = primary;
        ReplicaLink link = replication.link();
        if (now == null || now.isMyself()) {
            return now != null && canCommit();
        }
        return link != null
                && link.state() == LinkState.CONNECTED
                && (link.counts()
                        || !link.isExpectedToCount(engine.context().committed().required()));
    }

    @Override
    public long timeoutMillis() {
        return configuration.number(ClusterDirectives.NODE_TIMEOUT);
    }

    private long nowMillis() {
        return engine.clock().monotonicMillis();
    }

    /** Adds the group's fields to INFO. */
    public void addTo(InfoSection.Fields fields) {
        Topology now = cluster.control().topology();
        Primary known = primary;
        boolean hasMajority = now.state() != Topology.State.MINORITY;
        fields.add("group_enabled", 1);
        fields.add(
                "group_state",
                !GroupBus.hasJoined(now)
                        ? "joining"
                        : known != null ? "ok" : hasMajority ? "no_primary" : "no_majority");
        if (known != null) {
            fields.add("group_primary", known.host() + ":" + (known.port() > 0 ? known.port() : known.tlsPort()));
        }
        // INFO is not atomic, so this must also hold just before the node notices a failover, and just after it.
        fields.add("group_recently_settled", hasMajority && nowMillis() - settledMillis < holdMillis() ? 1 : 0);
        if (port.isConfigured()) {
            fields.add("group_primary_port", port.isOpen() ? "open" : "closed");
        }
        fields.add("group_known_nodes", now.nodes().size());
        fields.add("group_relayed_clients", relays.count());
        fields.add("group_counted_clients", sessions.count());
        if (port.isConfigured()) {
            fields.add("group_max_clients", Sessions.guestLimit(configuration.number(Directives.MAXCLIENTS)));
        }
        fields.add("group_draining", cluster.handover().isDraining() ? 1 : 0);
        fields.add("group_bus_port", now.myself().busPort());
        if (isRemoved) {
            fields.add("group_removed", 1);
        }
        addLocalPasswords(fields);
        addSuccession(fields);
        List<String> duplicates = cluster.groupBus().duplicateIds();
        if (!duplicates.isEmpty()) {
            fields.add("group_duplicate_ids", String.join(" ", duplicates));
        }
        Map<String, MemberNote> others = new TreeMap<>();
        for (ClusterNode node : now.nodes()) {
            MemberNote note = cluster.groupBus().noteOf(node.id());
            if (note != null && Discovery.isUp(node)) {
                others.put(node.ip() + ":" + node.port(), note);
            }
        }
        comparison.addTo(fields, cluster.groupBus().own().usersDigest(), others);
    }

    /** Says that a new password of {@code default} on the primary would not reach the other members. */
    private void addLocalPasswords(InfoSection.Fields fields) {
        if (!users.first().isOpen() && !shared.isSharing()) {
            fields.add("group_password_local", "not_sharing");
        }
    }

    private void addSuccession(InfoSection.Fields fields) {
        fields.add("group_min_replicas_to_ack", configuration.number(Directives.MIN_REPLICAS_TO_ACK));
        List<String> successors = cluster.successors();
        if (!successors.isEmpty()) {
            fields.add("group_successors", String.join(",", successors));
        }
        List<InfoValues> changes = history.lines();
        for (int i = 0; i < changes.size(); i++) {
            fields.add("group_role_change" + i, changes.get(i));
        }
    }

    /** Stops naming a primary, and lets relayed clients receive the replies that are on their way. */
    public void close() {
        synchronized (this) {
            isRunning = false;
            updatePort();
            change(null);
        }
        discovery.close();
        relays.close();
        emptyNodeJoin.close();
        sharing.close();
    }
}
