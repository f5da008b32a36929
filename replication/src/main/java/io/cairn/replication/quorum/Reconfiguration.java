package io.cairn.replication.quorum;

import java.util.HashMap;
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
 *   <li>A replica joins once it has caught up and can be promoted.
 *   <li>A member leaves when it cannot be promoted, unless fewer than N replicas would remain.
 *   <li>In a cluster, an absent member leaves when it has left the shard.
 *   <li>An absent member leaves when a newcomer takes its place. It also leaves after a long time if
 *       2N + 1 members remain. With fewer, its return could complete a change without a write quorum.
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
    private @Nullable Predicate<String> departed;
    private long overrideAtMillis = Long.MAX_VALUE;

    Reconfiguration(Followers followers) {
        this.followers = followers;
    }

    void departed(Predicate<String> hasLeftShard) {
        departed = hasLeftShard;
    }

    /** Starts over in a new epoch. */
    void reset() {
        lastPresentMillis.clear();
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
        for (String member : current.members()) {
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
        members.addAll(
                followers.nodes(follower -> follower.confirmsIn(now.epoch()) && present.contains(follower.node())));
        int newcomers = members.size() - old.size();
        Set<String> ineligible = followers.nodes(follower -> follower.report().eligibility() != Eligibility.ELIGIBLE);
        ineligible.removeAll(followers.nodes(follower -> follower.confirmsIn(now.epoch())));
        for (String member : old) {
            if (member.equals(now.epoch().node())) {
                continue;
            }
            boolean isAbsent = !present.contains(member);
            if (departed != null && isAbsent && departed.test(member)) {
                members.remove(member);
            } else if (members.size() - 1 > acks) {
                boolean isOverdue = lastPresentMillis.getOrDefault(member, Long.MAX_VALUE) < absentSinceMillis
                        && members.size() - 1 > 2L * acks;
                if (ineligible.contains(member) || (isAbsent && (newcomers-- > 0 || isOverdue))) {
                    members.remove(member);
                }
            }
        }
        return members;
    }
}
