package io.cairn.replication.quorum;

import java.util.Set;
import java.util.TreeSet;

/**
 * The state of a primary whose young group has writes of its own, but has taken the place of another group. Either choice
 * loses acknowledged writes, so it serves nothing until the other group's members have left theirs, or the operator
 * overrides it.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Disputed implements LeaderState {
    private final Leading suspended;
    private final Set<String> claimants = new TreeSet<>();

    Disputed(Leading suspended) {
        this.suspended = suspended;
    }

    @Override
    public Leader.Phase phase() {
        return Leader.Phase.DISPUTED;
    }

    @Override
    public boolean hasCompleteWal() {
        return false;
    }

    @Override
    public Set<String> awaited() {
        return new TreeSet<>(claimants);
    }

    @Override
    public LeaderState onHello(QuorumHello hello, Address address) {
        if (!suspended.mayHaveDisplaced(hello.report())) {
            claimants.remove(hello.report().node());
        } else if (hello.role() == QuorumHello.Role.RETURNING) {
            claimants.add(hello.report().node());
        }
        return claimants.isEmpty() ? suspended : this;
    }

    @Override
    public boolean isOverriddenBy(int acks) {
        return true;
    }

    @Override
    public LeaderState override() {
        return suspended.override();
    }
}
