package io.cairn.server.cluster.node;

import io.cairn.replication.quorum.Eligibility;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.bus.BusMessage.ShardState;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands the role of a primary that is shutting down to one of the {@linkplain Electorate members} of its shard. It starts
 * a manual failover with the most advanced replica, and with the next one if that disconnects or falls silent.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
final class Resignation {
    private static final Logger LOG = LoggerFactory.getLogger(Resignation.class);

    /** How long a shutdown waits for a successor. */
    static final long TIMEOUT_MILLIS = 5_000;

    /** Orders replicas from the worst successor to the best. */
    static final Comparator<Member> PREFERENCE =
            Comparator.comparing(Resignation::offersPromotion).thenComparingLong(member -> member.offset);

    private final Members members;
    private final NodePorts ports;
    private final Electorate electorate;
    private final ManualFailover manualFailover;
    private final ShardReports shard;
    private CompletableFuture<Boolean> outcome = CompletableFuture.completedFuture(false);
    private long untilMillis;

    Resignation(
            Members members,
            NodePorts ports,
            Electorate electorate,
            ManualFailover manualFailover,
            ShardReports shard) {
        this.shard = shard;
        this.members = members;
        this.ports = ports;
        this.electorate = electorate;
        this.manualFailover = manualFailover;
    }

    /** Starts the handover, or joins the one in progress. The result tells whether this node has been replaced. */
    CompletableFuture<Boolean> begin() {
        if (outcome.isDone()) {
            if (!members.myself().isPrimary() || !electorate.isByMembers()) {
                return CompletableFuture.completedFuture(false);
            }
            outcome = new CompletableFuture<>();
            untilMillis = ports.nowMillis() + TIMEOUT_MILLIS;
            tick();
        }
        return outcome;
    }

    void tick() {
        if (outcome.isDone()) {
            return;
        }
        if (!members.myself().isPrimary()) {
            outcome.complete(true);
            return;
        }
        List<Member> candidates =
                electorate.voters().stream().filter(this::isCandidate).toList();
        if (candidates.isEmpty() || ports.nowMillis() > untilMillis) {
            LOG.warn("no replica has taken over from this primary before its shutdown replicas={}", candidates);
            outcome.complete(false);
        } else if (candidates.stream().noneMatch(manualFailover::isSuccessor)
                && members.replicated.targets().isEmpty()) { // A slot handover must end first.
            candidates.stream()
                    .filter(member -> member.primary() == members.myself()) // Just after a failover, none may be yet.
                    .max(PREFERENCE)
                    .ifPresent(manualFailover::offer);
        }
    }

    private boolean isCandidate(Member member) {
        Link link = member.link;
        return member != members.myself()
                && !member.isFailing()
                && shard.recent(member) != null // The node timeout can be longer than the handover.
                && !member.is(NodeFlag.NO_FAILOVER)
                && link != null
                && link.wire() != null;
    }

    /** A replica that is corrupt, cannot write or is slow to promote makes no such offer. */
    private static boolean offersPromotion(Member member) {
        ShardState state = member.state;
        return state != null && state.report().eligibility() == Eligibility.ELIGIBLE;
    }
}
