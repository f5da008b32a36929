package io.cairn.replication.quorum;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides on a primary's next membership, one change at a time.
 *
 * <ul>
 *   <li>A replica joins once it has caught up and can be promoted. In a cluster it must also belong to the shard.
 *   <li>A member leaves when it is configured not to count, unless fewer than N replicas would remain.
 *   <li>So does a member that has left its shard. If it is absent too, it leaves whatever remains.
 *   <li>An absent member leaves when a newcomer takes its place. It also leaves after a long time if
 *       2N + 1 members remain. With fewer, its return could complete a change without a write quorum.
 *   <li>A member with a fault can still vote. It is treated like one that has been absent for a long time.
 *   <li>A lower N takes effect without the old quorum if that does not respond.
 * </ul>
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Reconfiguration {
    private static final Logger LOG = LoggerFactory.getLogger(Reconfiguration.class);

    /** How long the old quorum has to adopt a lower N. */
    private static final long LOWERING_MILLIS = 1000;

    private final Followers followers;
    private final Map<String, Long> lastPresentMillis = new HashMap<>();
    private final Set<String> seenInShard =
            new HashSet<>(); // so that a primary does not evict those it has yet to meet
    private @Nullable Predicate<String> departed;
    private long overrideAtMillis = Long.MAX_VALUE;

    Reconfiguration(Followers followers) {
        this.followers = followers;
    }

    void departed(Predicate<String> hasLeftShard) {
        departed = hasLeftShard;
    }

    /** Whether the cluster has forgotten a node, or knows it as part of another shard. */
    boolean hasDeparted(String node) {
        return departed != null && departed.test(node);
    }

    /** Starts over in a new epoch. */
    void reset() {
        lastPresentMillis.clear();
        seenInShard.clear();
        overrideAtMillis = Long.MAX_VALUE;
    }

    /** Whether the given nodes suffice to complete a change of the membership. */
    boolean isAcceptedBy(Membership membership, Set<String> nodes, Set<String> present) {
        Predicate<String> gone = departed != null ? departed : node -> !present.contains(node);
        return membership.quorums().stream().allMatch(quorum -> quorum.accepts(nodes::contains, gone));
    }

    /**
     * Returns the membership that follows the given one, or that one if nothing is to be done.
     *
     * @param present the primary and the replicas that are connected and not silent
     * @param absenceMillis how long a member may be absent
     */
    Membership next(Membership now, int acks, Set<String> present, long absenceMillis, long nowMillis) {
        Quorum current = now.current();
        lastPresentMillis.keySet().retainAll(current.members());
        seenInShard.retainAll(current.members());
        for (String member : current.members()) {
            if (!hasDeparted(member)) {
                seenInShard.add(member);
            }
            if (present.contains(member) || !lastPresentMillis.containsKey(member)) {
                lastPresentMillis.put(member, nowMillis);
            }
        }
        if (now.previous() != null && isAcceptedBy(now, adopters(now), present)) {
            overrideAtMillis = Long.MAX_VALUE;
            return now.with(current);
        }
        if (acks < current.acks() || nowMillis >= overrideAtMillis) {
            return lower(now, acks, present, nowMillis);
        }
        if (now.previous() != null) {
            return now;
        }
        Quorum wanted = new Quorum(acks, members(now, acks, present, nowMillis - absenceMillis));
        return wanted.equals(current) ? now : now.changingTo(wanted);
    }

    private Set<String> adopters(Membership membership) {
        Set<String> adopters =
                followers.nodes(follower -> membership.equals(follower.report().membership())
                        && !follower.report().mayHaveLostTail());
        adopters.add(membership.epoch().node());
        return adopters;
    }

    private Membership lower(Membership now, int acks, Set<String> present, long nowMillis) {
        Quorum current = now.current();
        if (now.previous() == null && current.count(present::contains) >= current.writeSize()) {
            overrideAtMillis = nowMillis + LOWERING_MILLIS;
            return now.changingTo(new Quorum(acks, current.members()));
        }
        overrideAtMillis = Long.MAX_VALUE;
        Set<String> members = new TreeSet<>(current.members());
        members.retainAll(present);
        members.add(now.epoch().node());
        LOG.warn(
                "lowering min-replicas-to-ack without the old quorum; promoting a replica that is absent now can lose"
                        + " acknowledged writes acks={} old_membership={} members={}",
                acks,
                now,
                members);
        return now.with(new Quorum(acks, members));
    }

    private Set<String> members(Membership now, int acks, Set<String> present, long absentSinceMillis) {
        Set<String> old = now.current().members();
        Set<String> members = new TreeSet<>(old);
        members.add(now.epoch().node());
        members.addAll(followers.nodes(follower -> follower.confirmsIn(now.epoch())
                && present.contains(follower.node())
                && !hasDeparted(follower.node())));
        int newcomers = members.size() - old.size();
        Set<String> ineligible = followers.nodes(follower -> follower.report().eligibility() != Eligibility.ELIGIBLE);
        ineligible.removeAll(followers.nodes(follower -> follower.confirmsIn(now.epoch())));
        Set<String> faulty =
                followers.nodes(follower -> follower.report().eligibility().isFault());
        faulty.retainAll(ineligible);
        for (String member : old) {
            if (member.equals(now.epoch().node())) {
                continue;
            }
            boolean isAbsent = !present.contains(member);
            boolean isFaulty = faulty.contains(member);
            if (isAbsent && hasDeparted(member)) {
                members.remove(member);
            } else if (members.size() - 1 > acks) {
                boolean isUnwanted = (hasDeparted(member) && seenInShard.contains(member))
                        || (ineligible.contains(member) && !isFaulty);
                boolean isOverdue =
                        (isFaulty || lastPresentMillis.getOrDefault(member, Long.MAX_VALUE) < absentSinceMillis)
                                && members.size() - 1 > 2L * acks;
                if (isUnwanted || ((isAbsent || isFaulty) && (newcomers-- > 0 || isOverdue))) {
                    members.remove(member);
                }
            }
        }
        return members;
    }
}
