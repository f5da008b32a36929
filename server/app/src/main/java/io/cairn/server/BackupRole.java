package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.replication.Replication;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.backup.NodeRole;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Tells the backups of a {@link Server} about its replication and its cluster.
 *
 * <p>A primary may have been replaced if it has lost the majority of its group or cluster, or lacks the replicas that its
 * writes need. One that replicates asynchronously under Sentinel cannot know, and answers for its own writes.
 *
 * <p><i>Thread-safe.</i>
 */
final class BackupRole implements NodeRole {
    private final Engine engine;
    private final ReplicationWiring roles;
    private final Replication replication;

    BackupRole(Engine engine, ReplicationWiring roles) {
        this.engine = engine;
        this.roles = roles;
        this.replication = roles.replication.replication();
    }

    @Override
    public long dataAgeMillis() {
        Topology topology = topology();
        if (topology != null && topology.nodes().size() > 1 && !hasMajority(topology)) {
            return -1;
        }
        if (engine.isReplica()) {
            ReplicaLink link = replication.link();
            return link != null && link.state() == LinkState.CONNECTED
                    ? replication.catchUp().ageMillis()
                    : -1;
        }
        CommittedOffset committed = engine.context().committed();
        boolean leads = !committed.isActive()
                || (replication.leader().status().phase() == Leader.Phase.LEADING && !committed.lacksReplicas());
        return leads && roles.replication.rules().refusesWrite() == null ? 0 : -1;
    }

    private static boolean hasMajority(Topology topology) {
        return topology.state() != Topology.State.MINORITY && topology.state() != Topology.State.JOINING;
    }

    @Override
    public boolean dependsOnStream() {
        ReplicaLink link = replication.link();
        return engine.isReplica() && (link == null || !link.isDirect());
    }

    @Override
    public boolean followsRedis() {
        ReplicaLink link = replication.link(); // only Cairn sends a report in the handshake
        return link != null && link.state() == LinkState.CONNECTED && link.source() == null;
    }

    @Override
    public @Nullable BitSet shardSlots() {
        Topology topology = topology();
        if (topology == null || roles.group != null) {
            return null;
        }
        BitSet slots = new BitSet();
        for (int slot = 0; slot < Topology.SLOTS; slot++) {
            ClusterNode owner = topology.owner(slot);
            if (owner != null
                    && (topology.isMyself(owner)
                            || owner.id().equals(topology.myself().primaryId()))) {
                slots.set(slot);
            }
        }
        return slots;
    }

    private @Nullable Topology topology() {
        return roles.cluster == null ? null : roles.cluster.control().topology();
    }
}
