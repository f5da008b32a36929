package io.cairn.engine.types.zset;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.Scored;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A per-batch read-ahead buffer of the members at one end of a sorted set in rows. When the set is used as a priority
 * queue, every pop removes the first member and needs to know the next one.
 *
 * <p>The buffer holds consecutive members, starting at that end. It is valid as long as members change only through
 * {@link #take} and nothing is rolled back.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class SortedSetFront {
    private static final int AHEAD_MIN = 16;
    private static final int AHEAD_MAX = 192;
    private static final int AHEAD_BYTES_MAX = 64 << 10;
    private static final int GROWTH = 8;

    private final boolean highest;
    private List<Scored> members = List.of();
    private int at;
    private int ahead = AHEAD_MIN; // grows with each read, as the number of pops is unknown

    private SortedSetFront(boolean highest) {
        this.highest = highest;
    }

    /** Returns a buffer for one end of the set with at least {@code count} members, reusing a valid earlier one. */
    static SortedSetFront of(
            CommandBatch batch, @Nullable SortedSetFront earlier, byte[] row, boolean highest, int count) {
        SortedSetFront front = earlier == null || earlier.highest != highest ? new SortedSetFront(highest) : earlier;
        if (front.members.size() - front.at < count) {
            front.read(batch, row, count);
        }
        return front;
    }

    private void read(CommandBatch batch, byte[] row, int count) {
        long size = SortedSets.size(row);
        long max = Math.min(size, Math.max(count, ahead));
        HeapReservation heap = batch.needs().gather(count);
        List<Scored> read = new ArrayList<>((int) max);
        try (ScoredCursor cursor =
                SortedSets.byRank(batch, row, highest ? size - max : 0, highest ? size - 1 : max - 1, highest)) {
            for (long bytes = 0; (read.size() < count || bytes < AHEAD_BYTES_MAX) && cursor.next(); ) {
                Scored next = cursor.current();
                bytes += next.end() - next.start();
                heap.add(next.end() - next.start());
                read.add(next);
            }
        }
        if (read.size() < count) {
            throw new StorageException(
                    "sorted set of version " + MetaRow.version(row) + " has fewer members than counted");
        }
        members = read;
        at = 0;
        ahead = Math.min(AHEAD_MAX, ahead * GROWTH);
    }

    /** The first member, which the caller removes. */
    Scored take() {
        return members.get(at++);
    }

    /** The first member. */
    Scored first() {
        return members.get(at);
    }
}
