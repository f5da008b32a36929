package io.cairn.engine.types.list;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.Packed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Operations on lists. A small list is packed into its meta row, and a larger one is stored in blocks of 32 positions
 * per row.
 *
 * <pre>
 *   packed  := {@link Packed}, items head first
 *   in rows := version head count               8 bytes each, big endian; head: position of the first item
 *   ROWS    := version block -> {@link ListBlock}
 *                                               block: 8 bytes, position / 32, sign bit flipped to sort numerically
 *            | version block slot -> item       an item that is too long for a block; slot: 1 byte
 * </pre>
 *
 * <p>The items of a list in rows occupy the positions {@code head} to {@code head + count - 1} without gaps. A new list
 * starts at position 0 and grows at both ends, so push, pop and access by index each touch one or two rows. An
 * insertion or removal in the middle shifts the shorter side. A list never converts back from rows, and an empty list
 * deletes its key.
 *
 * <p>Operations take the meta row that the batch returned for reading or writing, and zero-based indices. The caller
 * checks that the type is LIST. Modifying operations set the key's new meta row.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Lists {
    private static final int RANGE_EXPECTED_MAX = 1 << 16;

    private Lists() {}

    /** Number of items. */
    public static long size(byte[] row) {
        return MetaRow.inRows(row) ? ListRows.count(row) : PackedList.count(row);
    }

    /** Returns the position of the first item of a list in rows. Pushes and pops do not change an item's position. */
    public static long head(byte[] row) {
        return ListRows.head(row);
    }

    /**
     * Pushes {@code items} from index {@code first} on, one after another, so that the last one ends up outermost.
     *
     * @param row the meta row, or null for a new list
     * @return the new number of items
     */
    public static long push(
            CommandBatch batch, int db, byte[] key, byte @Nullable [] row, boolean atHead, byte[][] items, int first) {
        long bytes = 0;
        for (int i = first; i < items.length; i++) {
            bytes += items[i].length;
        }
        ListRows rows = rowsFor(batch, row, bytes);
        if (rows != null) {
            rows.push(atHead, Arrays.asList(items).subList(first, items.length));
            batch.set(db, key, rows.row());
            return rows.count();
        }
        byte[] pushed = PackedList.push(row == null ? PackedList.empty() : row, atHead, items, first);
        set(batch, db, key, pushed);
        return PackedList.count(pushed);
    }

    /** Removes up to {@code count} (at least one) items from an end and returns them, outermost first. */
    public static List<byte[]> pop(CommandBatch batch, int db, byte[] key, byte[] row, boolean atHead, long count) {
        long size = size(row);
        long taken = Math.min(count, size);
        HeapReservation heap = batch.needs().gather(taken);
        List<byte[]> items = new ArrayList<>((int) Math.min(taken, RANGE_EXPECTED_MAX));
        if (count < size && MetaRow.inRows(row)) {
            ListRows rows = new ListRows(batch, row);
            for (long i = 0; i < count; i++) {
                byte[] item = rows.pop(atHead);
                heap.add(item.length);
                items.add(item);
            }
            batch.set(db, key, rows.row());
            return items;
        }
        long from = atHead ? 0 : size - taken;
        visit(batch, row, from, from + taken - 1, (bytes, start, end) -> {
            heap.add(end - start);
            items.add(Arrays.copyOfRange(bytes, start, end));
        });
        if (!atHead) {
            Collections.reverse(items);
        }
        if (taken == size) {
            batch.set(db, key, null);
        } else {
            int left = (int) (size - taken);
            batch.set(
                    db,
                    key,
                    atHead ? PackedList.keep(row, (int) taken, (int) size - 1) : PackedList.keep(row, 0, left - 1));
        }
        return items;
    }

    /** The item at an index from 0 to size - 1. */
    public static byte[] get(CommandBatch batch, byte[] row, long index) {
        return MetaRow.inRows(row) ? new ListRows(batch, row).get(index) : PackedList.get(row, (int) index);
    }

    /** Replaces the item at an index from 0 to size - 1. */
    public static void set(CommandBatch batch, int db, byte[] key, byte[] row, long index, byte[] item) {
        if (MetaRow.inRows(row)) {
            new ListRows(batch, row).put(index, item);
            batch.touch(db, key);
        } else if (item.length > LargeRows.THRESHOLD_BYTES) {
            ListRows rows = unpack(batch, row);
            rows.put(index, item);
            batch.set(db, key, rows.row());
        } else {
            set(batch, db, key, PackedList.set(row, (int) index, item));
        }
    }

    /** Visits the items from index {@code from} to {@code to}, both inclusive and within the list. */
    public static void visit(CommandBatch batch, byte[] row, long from, long to, ItemVisitor visitor) {
        if (MetaRow.inRows(row)) {
            new ListRows(batch, row).visit(from, to, visitor);
        } else {
            PackedList.visit(row, (int) from, (int) to, visitor);
        }
    }

    /** Visits the items in one row of a list in rows whose positions are in {@code [from, to)}. */
    public static void visitRow(
            CommandBatch batch, byte[] row, byte[] rowKey, long from, long to, BiConsumer<Long, byte[]> visitor) {
        new ListRows(batch, row).visitRow(rowKey, from, to, visitor);
    }

    /** The items from index {@code from} to {@code to}, both inclusive and within the list. */
    public static List<byte[]> range(CommandBatch batch, byte[] row, long from, long to) {
        List<byte[]> range = new ArrayList<>((int) Math.min(to - from + 1, RANGE_EXPECTED_MAX));
        visit(batch, row, from, to, (bytes, start, end) -> range.add(Arrays.copyOfRange(bytes, start, end)));
        return range;
    }

    /**
     * Keeps only the items from index {@code from} to {@code to}, both inclusive and within the list. Deletes the key
     * if {@code from > to}.
     */
    public static void trim(CommandBatch batch, int db, byte[] key, byte[] row, long from, long to) {
        if (from > to) {
            batch.set(db, key, null);
        } else if (MetaRow.inRows(row)) {
            ListRows rows = new ListRows(batch, row);
            rows.trim(from, to);
            batch.set(db, key, rows.row());
        } else {
            batch.set(db, key, PackedList.keep(row, (int) from, (int) to));
        }
    }

    /**
     * Removes items that equal {@code item}: at most {@code count} from the head, or {@code -count} from the tail if it
     * is negative, or all if it is 0.
     *
     * @return how many were removed
     */
    public static long remove(CommandBatch batch, int db, byte[] key, byte[] row, byte[] item, long count) {
        long limit = count == 0 || count == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(count);
        if (MetaRow.inRows(row)) {
            ListRows rows = new ListRows(batch, row);
            long removed = rows.remove(item, count < 0, limit);
            if (removed > 0) {
                batch.set(db, key, rows.count() == 0 ? null : rows.row());
            }
            return removed;
        }
        long[] found = positions(batch, row, item, count < 0, 0, limit, Long.MAX_VALUE);
        if (found.length == 0) {
            return 0;
        }
        if (count < 0) {
            Arrays.sort(found);
        }
        batch.set(db, key, found.length == size(row) ? null : PackedList.without(row, found));
        return found.length;
    }

    /**
     * Inserts {@code item} beside the first item that equals {@code pivot}.
     *
     * @return the new number of items, or -1 if there is no such item
     */
    public static long insert(
            CommandBatch batch, int db, byte[] key, byte[] row, boolean before, byte[] pivot, byte[] item) {
        long[] found = positions(batch, row, pivot, false, 0, 1, Long.MAX_VALUE);
        if (found.length == 0) {
            return -1;
        }
        long index = before ? found[0] : found[0] + 1;
        ListRows rows = rowsFor(batch, row, item.length);
        if (rows != null) {
            rows.insert(index, item);
            batch.set(db, key, rows.row());
            return rows.count();
        }
        set(batch, db, key, PackedList.insert(row, (int) index, item));
        return size(row) + 1;
    }

    /**
     * Returns the indices of the items that equal {@code item}, in search order.
     *
     * @param fromTail whether to search from the tail to the head
     * @param skip the number of matches to skip
     * @param limit the maximum number of matches to return
     * @param compareMax the maximum number of items to compare
     */
    public static long[] positions(
            CommandBatch batch, byte[] row, byte[] item, boolean fromTail, long skip, long limit, long compareMax) {
        Matches matches = new Matches(batch, skip, limit);
        if (MetaRow.inRows(row)) {
            new ListRows(batch, row).search(item, fromTail, compareMax, index -> {
                matches.add(index);
                return !matches.enough();
            });
        } else {
            PackedList.search(row, item, fromTail, compareMax, matches);
        }
        return matches.indices();
    }

    /**
     * Returns whether a list of this item count and payload size may stay packed. Every size class of Redis's
     * {@code list-max-listpack-size} allows at least as many bytes as Cairn does.
     */
    static boolean fits(Limits limits, long count, int payloadBytes) {
        int limit = limits.listMaxListpackSize();
        return payloadBytes <= ElementRows.PACKED_BYTES_MAX && (limit < 0 || count <= limit);
    }

    /** Sets a packed row, or moves its items to rows if it has outgrown the limits. */
    private static void set(CommandBatch batch, int db, byte[] key, byte[] row) {
        int count = PackedList.count(row);
        if (fits(batch.limits(), count, row.length - MetaRow.payloadStart(row))) {
            batch.set(db, key, row);
            return;
        }
        batch.set(db, key, unpack(batch, row).row());
    }

    /** Returns the rows to which items of this total length are added, or null if they may be packed. Large ones never are. */
    private static @Nullable ListRows rowsFor(CommandBatch batch, byte @Nullable [] row, long bytes) {
        if (row != null && MetaRow.inRows(row)) {
            return new ListRows(batch, row);
        }
        return bytes > LargeRows.THRESHOLD_BYTES ? unpack(batch, row == null ? PackedList.empty() : row) : null;
    }

    private static ListRows unpack(CommandBatch batch, byte[] row) {
        ListRows rows = ListRows.create(batch, MetaRow.expireAtMillis(row));
        Packed packed = PackedList.items(row);
        List<byte[]> items = new ArrayList<>(PackedList.count(row));
        while (packed.next()) {
            items.add(packed.copy());
        }
        rows.push(false, items);
        return rows;
    }

    /** Collects the matches of a search, skipping the first {@code skip} and keeping up to {@code limit}. */
    static final class Matches {
        private final CommandBatch batch;
        private long skip;
        private final long limit;
        private long[] found = new long[1];
        private int count;

        Matches(CommandBatch batch, long skip, long limit) {
            this.batch = batch;
            this.skip = skip;
            this.limit = limit;
        }

        void add(long index) {
            if (skip > 0) {
                skip--;
                return;
            }
            if (count == found.length) {
                batch.needs().requireHeap(2L * count * Long.BYTES); // The total also covers a copy.
                found = Arrays.copyOf(found, count * 2);
            }
            found[count++] = index;
        }

        boolean enough() {
            return count >= limit;
        }

        long[] indices() {
            return Arrays.copyOf(found, count);
        }
    }
}
