package io.cairn.server.cluster.node;

import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.bus.OpenSlots;
import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.cluster.node.NodePorts.Following;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes this node's role, both in the cluster and in replication.
 *
 * <p>On demotion, the cluster role changes first, so that clients are redirected before the data changes. On promotion,
 * the replication role changes first, so that the node can write as soon as it claims the slots.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}</i>, except for {@link #promotionReason}.
 */
final class Role {
    private static final Logger LOG = LoggerFactory.getLogger(Role.class);

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final Messenger messenger;
    private Runnable onNewPrimary = () -> {};
    private String followed = "";
    private long followedMillis;
    private long changes;
    private long flushedChange; // The latest change that ends with a flush.
    private boolean isLeading;
    private Following pending = Following.SAME; // What replication has yet to hear.
    private volatile PromotionReason promotionReason = PromotionReason.UNKNOWN;

    Role(KnownNodes nodes, NodePorts ports, Messenger messenger) {
        this.nodes = nodes;
        this.ports = ports;
        this.messenger = messenger;
    }

    /** Sets what runs when this node is about to follow another primary than before. */
    void onNewPrimary(Runnable listener) {
        onNewPrimary = listener;
    }

    /** Makes this node a replica of the primary that an operator has named. */
    void choose(KnownNode primary) {
        pending = Following.CHOSEN;
        follow(primary);
    }

    /** Makes this node a replica of the given primary. */
    void follow(KnownNode primary) {
        KnownNode myself = nodes.myself();
        LOG.info("this node is now a replica primary={} slots={}", primary, myself.slots.cardinality());
        changes++;
        promotionReason = PromotionReason.UNKNOWN;
        isLeading = false;
        if (myself.primary() != primary) {
            followed = "";
            boolean isFailover = pending != Following.CHOSEN && myself.shard().equals(primary.shard());
            pending = isFailover ? Following.SUCCESSOR : Following.CHOSEN;
            onNewPrimary.run();
        }
        followedMillis = ports.nowMillis();
        nodes.ownAll(myself, null);
        if (!myself.shard().equals(primary.shard())) {
            nodes.replicated = OpenSlots.NONE;
        }
        myself.shard(primary.shard());
        myself.beReplica(primary);
        nodes.migrating.clear();
        nodes.given.clear();
        nodes.claiming.clear();
        nodes.taken.clear();
        nodes.importing.clear();
        nodes.bind();
        messenger.broadcastPong(List.of(primary)); // It admits only the nodes of its shard to the quorum.
        followAddress();
    }

    /**
     * Points replication at the current primary's address. Follows a chain of replicas by only one step per call,
     * because nodes may temporarily regard each other as the primary.
     */
    void followData() {
        KnownNode myself = nodes.myself();
        KnownNode primary = myself.primary();
        if (myself.isPrimary() || isLeading) {
            return;
        }
        if (primary != null && primary.isReplica() && primary.primary() != null && primary.primary() != myself) {
            follow(primary.primary());
        } else {
            followAddress();
        }
    }

    /** Returns when this node last began to follow another primary, or 0 if it has not since it started. */
    long followedMillis() {
        return followedMillis;
    }

    /** Repeats the request to replicate, which starts a full resync if the data is corrupt or has diverged. */
    void followAgain() {
        followed = "";
        pending = Following.CHOSEN;
        followData();
    }

    private void followAddress() {
        KnownNode primary = nodes.myself().primary();
        if (primary != null && !primary.ip().isEmpty() && !primary.is(NodeFlag.NO_ADDRESS)) {
            int port = ports.settings().replicationPort(primary.port(), primary.secondPort());
            String at = primary.ip() + " " + port;
            if (!followed.equals(at)) {
                followed = at;
                ports.follow(primary.ip(), port, pending);
                pending = Following.SAME;
            }
        }
    }

    /**
     * Promotes the local replica and then runs {@code ready}, unless the role has changed meanwhile. If the node is
     * still a replica in the cluster afterwards, replication resumes.
     */
    void lead(Promotion promotion, Runnable ready) {
        long change = ++changes;
        isLeading = true;
        String before = followed;
        followed = "";
        ports.promote(
                promotion,
                () -> {
                    if (change == changes) {
                        isLeading = false;
                        ready.run();
                    }
                },
                () -> {
                    if (change == changes) {
                        isLeading = false;
                        followed = before; // Following it again would start a full resync.
                    }
                });
    }

    /** Like {@link #lead}, for a node that leaves its shard and then deletes all its keys. */
    void leadAndFlush(Runnable flush) {
        flushedChange = changes + 1;
        lead(Promotion.Unelected.DETACHED, flush);
    }

    /** Returns whether the promotion of {@link #leadAndFlush} is in progress. */
    boolean awaitsFlush() {
        return isLeading && flushedChange == changes;
    }

    /** Returns why this node is the primary. Callable from any thread. */
    PromotionReason promotionReason() {
        return promotionReason;
    }

    /** Becomes a primary in the cluster and takes over the slots of the former primary, if there is one. */
    void replace(@Nullable KnownNode former, long epoch, PromotionReason reason) {
        promotionReason = reason;
        KnownNode myself = nodes.myself();
        myself.bePrimary();
        if (former != null) {
            nodes.ownAll(former, myself);
        }
        nodes.inheritOpenSlots();
        myself.configEpoch(epoch);
        nodes.bind();
        LOG.info(
                "this node is now a primary epoch={} slots={} before={} reason={}",
                epoch,
                myself.slots.cardinality(),
                former,
                reason.code());
        messenger.broadcastPong(nodes.others());
    }
}
