package io.cairn.server.changes;

import java.util.List;

/**
 * The result of one read of the change feed.
 *
 * <p><i>Immutable.</i>
 *
 * @param next the position at which the next read starts; it is after the transactions, and after any that were filtered out
 */
public record ChangeBatch(Position next, List<Transaction> transactions) {
    /**
     * The selected commands of an atomic write, or a part of them.
     *
     * @param position the position after them
     * @param millis when the node logged them, in Unix milliseconds
     */
    public record Transaction(Position position, long millis, List<Change> commands) {
        /** Whether no further part of the transaction follows. */
        public boolean isLast() {
            return !position.isInTransaction();
        }
    }
}
