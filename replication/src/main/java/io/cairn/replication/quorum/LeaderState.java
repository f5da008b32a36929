package io.cairn.replication.quorum;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A state of a {@link Leader}, whose Javadoc lists the transitions. A method that handles an event returns the next state,
 * which may be this one. By default a state ignores the event, commits nothing and accepts no writes.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
sealed interface LeaderState permits Stopped, Ungrouped, Electing, Fetching, Leading, Disputed {
    Leader.Phase phase();

    /** Whether the WAL is known to hold every committed write. */
    boolean hasCompleteWal();

    /** Whether reads must wait for the next commit. */
    default boolean holdsReads() {
        return !hasCompleteWal();
    }

    /** Whether enough replicas are present to commit a new write. */
    default boolean isAvailable() {
        return false;
    }

    /** The members that this state is waiting for. */
    default Set<String> awaited() {
        return Set.of();
    }

    /** The membership in which this node commits, or null. */
    default @Nullable Membership membership() {
        return null;
    }

    /** Does whatever the latest event or the passage of time allows. */
    default LeaderState step() {
        return this;
    }

    /** Handles the hello of a replica. A new state is given the same hello. */
    default LeaderState onHello(QuorumHello hello, Address address) {
        return this;
    }

    /** Handles a new report of a connected replica. */
    default void reported(Report report) {}

    /** Whether lowering N to a value counts as an {@link #override}. */
    default boolean isOverriddenBy(int acks) {
        return false;
    }

    /** Stops waiting for absent members, at the operator's command. */
    default LeaderState override() {
        return this;
    }

    /** Tells the host what is committed. */
    default void commit() {}

    /** Tells the host if a probe is confirmed. */
    default void confirm(long probe) {}
}
