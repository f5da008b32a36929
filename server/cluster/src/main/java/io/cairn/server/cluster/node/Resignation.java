package io.cairn.server.cluster.node;

import io.cairn.server.cluster.NodeFlag;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands the role of a primary that is shutting down to one of the {@linkplain Electorate members} of its shard. It starts
 * a manual failover with the {@linkplain SuccessorOrder best} replica, and with the next one if that disconnects or falls silent.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}</i>, except for {@link #successors}.
 */
final class Resignation {
    private static final Logger LOG = LoggerFactory.getLogger(Resignation.class);

    /** How long a shutdown waits for a successor. */
    static final long TIMEOUT_MILLIS = 5_000;

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final Electorate electorate;
    private final ManualFailover manualFailover;
    private final ShardReports shard;
    private final SuccessorOrder order;
    private CompletableFuture<Boolean> outcome = CompletableFuture.completedFuture(false);
    private long untilMillis;
    private volatile List<String> successors = List.of();

    Resignation(
            KnownNodes nodes,
            NodePorts ports,
            Electorate electorate,
            ManualFailover manualFailover,
            ShardReports shard,
            SuccessorOrder order) {
        this.shard = shard;
        this.order = order;
        this.nodes = nodes;
        this.ports = ports;
        this.electorate = electorate;
        this.manualFailover = manualFailover;
    }

    /** Starts the handover, or joins the one in progress. The result tells whether this node has been replaced. */
    CompletableFuture<Boolean> begin() {
        if (outcome.isDone()) {
            if (!nodes.myself().isPrimary() || !electorate.doMembersVote()) {
                return CompletableFuture.completedFuture(false);
            }
            outcome = new CompletableFuture<>();
            untilMillis = ports.nowMillis() + TIMEOUT_MILLIS;
            tick();
        }
        return outcome;
    }

    /** Returns the IDs of the members that a handover would try, in that order. Callable from any thread. */
    List<String> successors() {
        return successors;
    }

    void tick() {
        List<KnownNode> candidates = nodes.myself().isPrimary()
                ? electorate.votingMembers().stream()
                        .filter(this::isCandidate)
                        .sorted(order.forHandover())
                        .toList()
                : List.of();
        successors = candidates.stream().map(KnownNode::id).toList();
        if (outcome.isDone()) {
            return;
        }
        if (!nodes.myself().isPrimary()) {
            outcome.complete(true);
            return;
        }
        if (candidates.isEmpty() || ports.nowMillis() > untilMillis) {
            LOG.warn("no replica has taken over from this primary before its shutdown replicas={}", candidates);
            outcome.complete(false);
        } else if (candidates.stream().noneMatch(manualFailover::isSuccessor)
                && nodes.replicated.targets().isEmpty()) { // A slot handover must end first.
            candidates.stream()
                    .filter(node -> node.primary() == nodes.myself()) // Just after a failover, none may be yet.
                    .findFirst()
                    .ifPresent(manualFailover::offerAfterDrain);
        }
    }

    private boolean isCandidate(KnownNode node) {
        Link link = node.link;
        return node != nodes.myself()
                && !node.isFailing()
                && shard.recent(node) != null // The node timeout can be longer than the handover.
                && !node.is(NodeFlag.NO_FAILOVER)
                && link != null
                && link.wire() != null;
    }
}
