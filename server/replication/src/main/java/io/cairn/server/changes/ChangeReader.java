package io.cairn.server.changes;

import io.cairn.server.command.CommandException;
import io.cairn.wal.RecordCursor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Reads one {@link ChangeBatch}. The batch ends between two transactions, unless it consists of a part of one that is too
 * large for the heap. A command is never divided.
 *
 * <p>The feed of one database ends at a SWAPDB with another one, because that brings in keys that no command names.
 *
 * <p><i>Immutable.</i>
 *
 * @param count the maximum number of transactions
 * @param partBytes the heap from which a transaction is divided
 * @param heap is told the total heap of the batch before that is allocated, and may throw
 */
public record ChangeReader(ChangeFilter filter, int count, long partBytes, LongConsumer heap) {
    /** The start of the error at a swap. */
    public static final String SWAPPED = "SWAPPED ";

    /** The heap after which no further transaction is begun. An event loop encodes that much in about a millisecond. */
    static final long BATCH_BYTES = 4 << 20;

    /** The WAL after which no further transaction is begun, so that a filter does not delay the reply for long. */
    private static final long SCAN_BYTES = 16 << 20;

    /**
     * Reads from a position of a history up to an offset at most.
     *
     * @param records is before the record that contains the position
     * @param end the end of a transaction, up to which the records exist
     * @throws CommandException if the next selected transaction swaps the filter's database with another one
     */
    public ChangeBatch read(RecordCursor records, History history, Position from, long end) throws IOException {
        ChangeCursor cursor = new ChangeCursor(records, from, end);
        List<ChangeBatch.Transaction> transactions = new ArrayList<>();
        List<Change> commands = new ArrayList<>(1);
        boolean owesLastPart = from.isInTransaction();
        long reached = from.offset();
        int reachedDb = from.db();
        long bytes = 0;
        for (ChangeCursor.Step step = cursor.next(); step != ChangeCursor.Step.END; step = cursor.next()) {
            if (step == ChangeCursor.Step.COMMIT) {
                reached = cursor.offset();
                reachedDb = cursor.db();
                if (owesLastPart || !commands.isEmpty()) {
                    transactions.add(
                            new ChangeBatch.Transaction(history.at(reached, reachedDb), cursor.millis(), commands));
                    commands = new ArrayList<>(1);
                    owesLastPart = false;
                }
                if (transactions.size() >= count || bytes >= BATCH_BYTES || reached - from.offset() >= SCAN_BYTES) {
                    return new ChangeBatch(history.at(reached, reachedDb), transactions);
                }
            } else if (filter.acceptsAll() || !cursor.readKey() || cursor.passes(filter)) {
                if (bytes > 0 && bytes + cursor.heapBytes() > partBytes) {
                    if (!transactions.isEmpty()) { // the transaction may fit into a batch of its own
                        return new ChangeBatch(history.at(reached, reachedDb), transactions);
                    }
                    Position within = history.at(cursor.start(), cursor.db(), true);
                    return new ChangeBatch(
                            within, List.of(new ChangeBatch.Transaction(within, cursor.millis(), commands)));
                }
                heap.accept(bytes + cursor.heapBytes());
                cursor.load();
                if (cursor.passes(filter)) {
                    Change change = cursor.change();
                    if (FilterBoundary.isSwapAcross(change, filter)) {
                        if (transactions.isEmpty()) {
                            throw swapped(cursor, history);
                        }
                        return new ChangeBatch(history.at(reached, reachedDb), transactions);
                    }
                    commands.add(change);
                    bytes += cursor.heapBytes();
                }
            }
        }
        return new ChangeBatch(history.at(cursor.offset(), cursor.db()), transactions);
    }

    private CommandException swapped(ChangeCursor cursor, History history) throws IOException {
        while (cursor.next() == ChangeCursor.Step.CHANGE) {
            // The error names the position after the transaction.
        }
        return new CommandException(SWAPPED + history.at(cursor.offset(), cursor.db())
                + " is the position after a SWAPDB that has replaced the keys of database " + filter.db());
    }
}
