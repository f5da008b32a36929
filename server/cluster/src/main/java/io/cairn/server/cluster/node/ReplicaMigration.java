package io.cairn.server.cluster.node;

import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Quorum;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replica migration: an orphaned primary, whose last replica has failed, gets a replica from the primary that has the
 * most. Of all candidates, the replica with the smallest node ID migrates, unless its primary needs it for
 * {@code min-replicas-to-ack}, or its shard for an election {@linkplain Electorate by its members}.
 *
 * <p>With synchronous replication, the replica first has its primary remove it from the quorum. Until then it may hold the
 * only other copy of an acknowledged write.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
final class ReplicaMigration {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaMigration.class);
    private static final long DELAY_MILLIS = 5_000;
    private static final int MIN_REPLICAS = 2;

    /** How long the primary has to remove this replica from its quorum, which may stall writes if it cannot. */
    private static final long LEAVE_MILLIS = 2_000;

    private static final long RETRY_MILLIS = 30_000;

    private final Members members;
    private final NodePorts ports;
    private final Role role;
    private final Electorate electorate;
    private boolean isLeaving;
    private long leavingMillis;

    ReplicaMigration(Members members, NodePorts ports, Role role, Electorate electorate) {
        this.members = members;
        this.ports = ports;
        this.role = role;
        this.electorate = electorate;
    }

    void tick() {
        Member orphan = members.myself().isReplica() ? destination() : null;
        long now = ports.nowMillis();
        if (orphan != null && hasLeftQuorum()) {
            LOG.info(
                    "this replica is migrating to a primary that has no replicas from={} to={}",
                    members.myself().primary(),
                    orphan);
            leave(false);
            role.follow(orphan);
        } else if (orphan == null || (now - leavingMillis > LEAVE_MILLIS && isLeaving)) {
            leave(false);
        } else if (now - leavingMillis > RETRY_MILLIS) {
            leavingMillis = now;
            leave(true);
        }
    }

    private void leave(boolean leaves) {
        if (isLeaving != leaves) {
            isLeaving = leaves;
            ports.leaveQuorum(leaves);
        }
    }

    /** Returns whether neither a commit nor an election can depend on this replica. */
    private boolean hasLeftQuorum() {
        Report own = ports.report();
        return !own.isSynchronous() || (own.membership() != null && !own.isMember());
    }

    /** Returns the primary that this replica should migrate to, or null. */
    private @Nullable Member destination() {
        Member orphan = orphan();
        Member mine = members.myself().primary();
        if (orphan == null
                || ports.isLoading()
                || mine == null
                || members.state() != Topology.State.OK
                || !ports.settings().replicasMigrate()) {
            return null;
        }
        int own = working(mine).size();
        int max = members.all().stream()
                .filter(Member::isVoter)
                .mapToInt(primary -> working(primary).size())
                .max()
                .orElse(0);
        if (own < max || own < MIN_REPLICAS || own <= ports.settings().migrationBarrier() || isNeeded(mine)) {
            return null;
        }
        Member first = members.all().stream()
                .filter(Member::isVoter)
                .map(this::working)
                .filter(replicas -> replicas.size() == max)
                .flatMap(List::stream)
                .min(Comparator.comparing(Member::id))
                .orElse(null);
        return first == members.myself() ? orphan : null;
    }

    /** Returns whether the primary could not commit writes, or not be replaced, without this replica. */
    private boolean isNeeded(Member primary) {
        Report own = ports.report();
        Membership membership = own.membership();
        if (!own.isSynchronous()) {
            return false;
        }
        if (membership == null || (membership.previous() != null && !isLeaving) || primary.isFailing()) {
            return true;
        }
        Quorum quorum = membership.current();
        return working(primary).stream()
                        .filter(replica ->
                                replica != members.myself() && quorum.members().contains(replica.id()))
                        .count()
                < Math.max(quorum.acks(), electorate.isByMembers() ? Electorate.MIN_VOTERS - 1 : 0);
    }

    private List<Member> working(Member primary) {
        return members.replicasOf(primary).stream()
                .filter(member -> !member.isFailing())
                .toList();
    }

    private @Nullable Member orphan() {
        long now = ports.nowMillis();
        Member found = null;
        for (Member member : members.all()) {
            boolean isOrphaned = member.isVoter()
                    && !member.isFailing()
                    && !member.is(NodeFlag.HANDSHAKE)
                    && (member.wasReplica || !members.replicasOf(member).isEmpty())
                    && working(member).isEmpty();
            if (!isOrphaned) {
                member.orphanedMillis = 0;
            } else if (member.orphanedMillis == 0) {
                member.orphanedMillis = now;
            } else if (found == null && now - member.orphanedMillis > DELAY_MILLIS) {
                found = member;
            }
        }
        return found;
    }
}
