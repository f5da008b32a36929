package io.cairn.replication.quorum;

import java.util.Set;

/**
 * The state of a candidate while the host copies the WAL of a node that is ahead. Its election is suspended meanwhile,
 * but still takes note of hellos and of an override.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Fetching implements LeaderState {
    private final Electing election;

    Fetching(Electing election) {
        this.election = election;
    }

    Electing election() {
        return election;
    }

    @Override
    public Leader.Phase phase() {
        return Leader.Phase.FETCHING;
    }

    @Override
    public boolean hasCompleteWal() {
        return false;
    }

    @Override
    public Set<String> awaited() {
        return election.awaited();
    }

    @Override
    public LeaderState onHello(QuorumHello hello, Address address) {
        election.onHello(hello, address);
        return this;
    }

    @Override
    public boolean isOverriddenBy(int acks) {
        return true;
    }

    @Override
    public LeaderState override() {
        election.override();
        return this;
    }
}
