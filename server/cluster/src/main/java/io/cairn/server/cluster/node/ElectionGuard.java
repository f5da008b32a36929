package io.cairn.server.cluster.node;

import io.cairn.replication.quorum.Election;
import io.cairn.replication.quorum.Election.Verdict;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.bus.BusMessage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica from requesting votes until it is known to have every acknowledged write of a shard that replicates
 * synchronously. {@code docs/failover-protocol.md} explains the rules.
 *
 * <p>The replica first applies the election rule to the reports that it has anyway, and fences the shard only if it
 * would win. It then applies the rule again, to the reports of the fenced nodes.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}</i>, except for {@link #awaited}.
 */
final class ElectionGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionGuard.class);

    /** How long a replica lets the candidate that has fenced it proceed alone. */
    private static final long YIELD_MILLIS = 1_000;

    private final Members members;
    private final NodePorts ports;
    private final Messenger messenger;
    private final ShardReports shard;
    private volatile List<String> awaited = List.of();
    private String logged = "";
    private long retryMillis;

    ElectionGuard(Members members, NodePorts ports, Messenger messenger, ShardReports shard) {
        this.members = members;
        this.ports = ports;
        this.messenger = messenger;
        this.shard = shard;
    }

    /** Returns whether the shard replicates synchronously, or may do so for all that this node knows. */
    boolean applies() {
        return ports.report().isSynchronous() || ports.mayLackCommittedWrites();
    }

    /** Returns the IDs of the nodes that block the failover. Callable from any thread. */
    List<String> awaited() {
        return awaited;
    }

    /** Returns the grounds for a promotion that the operator forces. */
    Promotion forced(Member former) {
        return new Promotion.Forced(shard.recent().stream()
                .filter(other -> !other.node().equals(former.id()))
                .toList());
    }

    /** Ends the candidacy. */
    void end() {
        shard.withdraw();
        retryMillis = 0;
        awaited = List.of();
        logged = "";
    }

    /** Advances the candidacy. Returns the grounds for a promotion once this replica may request votes, else null. */
    @Nullable
    Promotion check(Member former) {
        Report own = ports.report();
        // A failed primary that is ahead cannot be replaced by anything better than its replicas.
        List<Report> others = shard.recent().stream()
                .filter(other -> Objects.equals(other.group(), own.group()))
                .filter(other -> !other.node().equals(former.id()) || !other.isAheadOf(own))
                .toList();
        if (isBlocked(Election.of(Epoch.NONE, own, others), own, others, former)
                || awaitsTargets()
                || awaitsSources(former)) {
            shard.withdraw();
            return null;
        }
        Epoch epoch = shard.candidacy();
        if (epoch == null) {
            // Each fence interrupts a primary that is still working, so a candidate does not repeat it at once.
            if (ports.nowMillis() >= Math.max(retryMillis, shard.fencedMillis() + YIELD_MILLIS)) {
                retryMillis =
                        ports.nowMillis() + YIELD_MILLIS + ports.settings().timeoutMillis();
                Epoch latest = others.stream().map(Report::fence).reduce(own.fence(), Epoch::max);
                shard.stand(latest.next(own.node()));
            }
            return null;
        }
        Election election = Election.of(epoch, own, others);
        if (election.verdict() == Verdict.WAITING || epoch.isAfter(own.fence())) {
            awaited = List.copyOf(election.missing());
            if (own.fence().isAfter(epoch)) {
                shard.withdraw(); // This node has been outbid, so its fence no longer spreads.
            }
            return null;
        }
        awaited = List.of();
        logged = "";
        return election.verdict() == Verdict.WON ? new Promotion.Elected(epoch, others) : Promotion.Unelected.PLAIN;
    }

    private boolean isBlocked(Election survey, Report own, List<Report> others, Member former) {
        if (survey.membership() == null) {
            return block("this replica has never caught up with its primary", List.of(former.id()));
        }
        if (survey.verdict() == Verdict.WAITING) {
            return block("other nodes may have acknowledged writes that this replica lacks", survey.missing());
        }
        // If the nodes that are ahead cannot stand, this one does, and fetches their writes after its promotion.
        List<String> better = others.stream()
                .filter(other -> other.eligibility() == Eligibility.ELIGIBLE && other.isAheadOf(own))
                .filter(other -> !other.mayHaveLostTail() || survey.isBestEffort())
                .map(Report::node)
                .toList();
        if (!better.isEmpty()) {
            return block("another replica is ahead", better);
        }
        if (own.eligibility() != Eligibility.ELIGIBLE) {
            return block("this replica cannot be promoted: " + own.eligibility().code(), List.of(former.id()));
        }
        return own.mayHaveLostTail()
                && !survey.isBestEffort()
                && block("this replica may have lost the end of its WAL", List.of(former.id()));
    }

    /**
     * Returns whether the outcome of a slot handover by the former primary is still unknown. Its target takes the slots
     * promptly or never, so the reply to a later ping tells.
     */
    private boolean awaitsTargets() {
        long decidedMillis = shard.openSlotsMillis() + Operator.TAKEN_WITHIN_MILLIS;
        for (String id : members.replicated.targets()) {
            Member target = members.find(id);
            if (target != null && target.answeredPingMillis < decidedMillis && !isReplaced(target)) {
                if (target.pingSentMillis == 0 && ports.nowMillis() >= decidedMillis) {
                    messenger.heartbeat(target.link, BusMessage.Type.PING);
                }
                return block("another node may have taken over slots of this shard", List.of(id));
            }
        }
        return false;
    }

    /**
     * Returns whether the former primary may have claimed slots without this replica's knowledge. A node that has
     * received the claim passes it on in an UPDATE. Otherwise the source cancels the handover, and only then claims the
     * slots in its heartbeats again.
     */
    private boolean awaitsSources(Member former) {
        for (Map.Entry<Integer, String> claim : members.replicated.claiming().entrySet()) {
            Member owner = members.owner(claim.getKey());
            if (owner == former || members.find(claim.getValue()) == null) {
                continue;
            }
            boolean hasAnswered = owner != null && owner.answeredPingMillis > shard.openSlotsMillis();
            if (owner != null && !hasAnswered && owner.pingSentMillis == 0) {
                messenger.heartbeat(owner.link, BusMessage.Type.PING);
            }
            if (!hasAnswered || members.doubtful.get(claim.getKey())) {
                return block(
                        "the failed primary may have taken over slots of another shard", List.of(claim.getValue()));
            }
        }
        return false;
    }

    private boolean isReplaced(Member target) {
        return target.is(NodeFlag.NO_ADDRESS)
                || members.all().stream()
                        .anyMatch(other -> other != target
                                && other.isVoter()
                                && other.shard().equals(target.shard())
                                && other.configEpoch() > target.configEpoch());
    }

    /** Records why this replica does not stand, and returns true. */
    private boolean block(String reason, Collection<String> ids) {
        awaited = List.copyOf(ids);
        List<String> nodes =
                ids.stream().map(id -> Objects.toString(members.find(id), id)).toList();
        if (!logged.equals(reason + nodes)) {
            logged = reason + nodes;
            LOG.warn("this replica does not stand for election: {} waiting_for={}", reason, nodes);
        }
        return true;
    }
}
