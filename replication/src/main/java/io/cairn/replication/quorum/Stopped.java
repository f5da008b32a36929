package io.cairn.replication.quorum;

/**
 * The state of a node that is not in the primary role.
 *
 * <p><i>Immutable.</i>
 */
final class Stopped implements LeaderState {
    @Override
    public Leader.Phase phase() {
        return Leader.Phase.STOPPED;
    }

    @Override
    public boolean hasCompleteWal() {
        return false;
    }

    @Override
    public boolean holdsReads() {
        return false;
    }
}
