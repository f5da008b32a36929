package io.cairn.replication.quorum;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Decides whether a shard would accept writes again, without an operator, if its primary were lost now.
 *
 * <p>The replicas that count must be an election quorum and a write quorum by themselves: one of them is elected, and N
 * others acknowledge its writes. Such replicas are also a majority of the members, and enough for the present primary
 * if one of them is lost instead. The rule errs on the side of caution. A member that does not count is left out,
 * although it may be able to vote, and so is one that has yet to adopt the latest membership.
 *
 * <p><i>Immutable.</i>
 *
 * @param lacking with the verdict {@code MEMBERS_ABSENT}, the members that are left out
 */
public record Survival(Verdict verdict, Set<String> lacking) {
    /** The outcome of the loss of the primary. */
    public enum Verdict {
        SURVIVES,
        /** The setup leaves a failover to the operator. */
        MANUAL,
        /** Too many members are absent or do not count. */
        MEMBERS_ABSENT,
        /** Even with all members, a successor would have fewer than N replicas. Without N, there is no successor. */
        TOO_FEW_REPLICAS,
        /** The cluster has no majority that could vote for a successor. */
        TOO_FEW_VOTERS;

        /** The name in INFO. */
        public String code() {
            return Words.code(this);
        }
    }

    /**
     * What is known about the cluster or the Sentinels that would promote a successor.
     *
     * <p><i>Immutable.</i>
     *
     * @param isAutomatic whether they are meant to promote one
     * @param hasVoters whether a majority of them remains without the primary
     * @param isReachable whether they know a node as a working replica of the shard
     */
    public record Setup(boolean isAutomatic, boolean hasVoters, Predicate<String> isReachable) {
        /** Outside a cluster, a node cannot tell what the Sentinels or the operator can reach. */
        public static Setup outsideCluster(boolean isAutomatic) {
            return new Setup(isAutomatic, true, node -> true);
        }
    }

    /**
     * Applies the rule to a primary with N above 0. A group with more than N replicas is meant to survive in any setup.
     *
     * @param membership the primary's membership
     * @param counting the last reports of the replicas that {@linkplain Leader#eligibility count}
     */
    public static Survival of(Membership membership, Collection<Report> counting, Setup setup) {
        Set<String> healthy = new TreeSet<>();
        for (Report replica : counting) {
            if (membership.equals(replica.membership())
                    && !replica.mayHaveLostTail()
                    && setup.isReachable().test(replica.node())) {
                healthy.add(replica.node());
            }
        }
        boolean suffice = membership.hasQuorumAmong(healthy);
        Set<String> lacking = new TreeSet<>();
        membership.quorums().forEach(quorum -> lacking.addAll(quorum.members()));
        lacking.removeAll(healthy);
        lacking.remove(membership.epoch().node());
        return suffice || lacking.isEmpty() ? of(suffice, setup) : new Survival(Verdict.MEMBERS_ABSENT, lacking);
    }

    /** Applies the rule to a primary with N at 0, which needs only one replica that can be promoted. */
    public static Survival of(boolean hasEnoughReplicas, Setup setup) {
        if (hasEnoughReplicas && setup.hasVoters()) {
            return new Survival(Verdict.SURVIVES, Set.of());
        }
        Verdict obstacle = hasEnoughReplicas ? Verdict.TOO_FEW_VOTERS : Verdict.TOO_FEW_REPLICAS;
        return new Survival(setup.isAutomatic() ? obstacle : Verdict.MANUAL, Set.of());
    }

    /** Whether the shard is meant to survive the loss of its primary, but would not. */
    public boolean isAtRisk() {
        return verdict != Verdict.SURVIVES && verdict != Verdict.MANUAL;
    }
}
