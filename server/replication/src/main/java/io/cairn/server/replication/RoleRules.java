package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.replication.Replication;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import org.jspecify.annotations.Nullable;

/**
 * The restrictions that the node's role and the state of its replicas place on clients.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RoleRules {
    private static final String READONLY = "READONLY You can't write against a read only replica.";
    private static final String NOREPLICAS = "NOREPLICAS Not enough good replicas to write.";
    private static final String MASTERDOWN =
            "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
    private static final String REMOVED = "MASTERDOWN This node was removed from its group.";
    private static final String FETCHING = "LOADING Cairn is fetching acknowledged writes from a replica";
    private static final String EMPTY = "LOADING This replica has not received the data of its primary yet";

    private static final String NOT_JOINED =
            "LOADING This replica serves no data until it has joined its group, whose users may have changed";
    private static final String WRONG_DATA =
            "LOADING This replica has skipped a command of its primary, and needs a full resync";
    private static final String STEPS_DOWN = "MISCONF This primary cannot write to its disk, and its replicas can.";

    private final Engine engine;
    private final Replication replication;
    private final boolean isGroupNode;
    private volatile int minReplicas;
    private volatile long minReplicasLagMillis;
    private volatile boolean servesStale = true;

    RoleRules(Engine engine, Replication replication, Configuration configuration) {
        this.engine = engine;
        this.replication = replication;
        isGroupNode = configuration.isYes(GroupDirectives.ENABLED);
        configuration.follow(Directives.MIN_REPLICAS, value -> minReplicas = Integer.parseInt(value));
        configuration.follow(Directives.MIN_REPLICAS_LAG, value -> minReplicasLagMillis = Long.parseLong(value) * 1000);
        configuration.follow(Directives.SERVE_STALE, value -> servesStale = value.equals("yes"));
    }

    /** Returns the error reply for a write, or null if writes are allowed. */
    public @Nullable String refusesWrite() {
        if (engine.isReplica()) {
            return replication.isFetching() ? NOREPLICAS : READONLY;
        }
        int wanted = minReplicas;
        boolean tooFew = wanted > 0
                && minReplicasLagMillis > 0
                && replication.feeds().goodReplicas(minReplicasLagMillis) < wanted;
        return tooFew ? NOREPLICAS : null;
    }

    /** Sentinel names its connections {@code sentinel-ID-cmd} and {@code sentinel-ID-pubsub}. */
    static boolean isSentinel(String clientName) {
        return clientName.startsWith("sentinel-");
    }

    /** Returns the error reply to a PING that makes a Sentinel fail this primary over, or null. */
    public @Nullable String refusesPing(String clientName) {
        return isSentinel(clientName) && replication.shouldStepDown() ? STEPS_DOWN : null;
    }

    /** Returns the {@code REDIRECT} error that points to this node's primary, or null on a primary. */
    public @Nullable String redirect() {
        return redirectTo(replication.link());
    }

    static @Nullable String redirectTo(@Nullable ReplicaLink link) {
        return link == null ? null : "REDIRECT " + link.host() + ":" + link.port();
    }

    /** Returns the error reply for a read of keys, or null if this node has data that it may serve. */
    public @Nullable String refusesKeys() {
        if (isGroupNode && replication.isStandby()) {
            return NOT_JOINED; // its backup may be older than a revocation
        }
        return replication.lacksData() ? EMPTY : replication.hasWrongData() ? WRONG_DATA : null;
    }

    /** Returns the error reply for a read of stale data, or null if reads are allowed. */
    public @Nullable String refusesStale() {
        if (replication.isFetching()) {
            return FETCHING;
        }
        ReplicaLink link = replication.link();
        if (link != null && link.isRemoved()) {
            return REMOVED; // it no longer learns which users the group deletes
        }
        return !servesStale && engine.isReplica() && replication.isLinkDown() ? MASTERDOWN : null;
    }
}
