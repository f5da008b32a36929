package io.cairn.engine.types.zset;

import io.cairn.engine.keyspace.batch.RowEdit;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;

/**
 * A node of a sorted set's rank index, read in place from its row.
 *
 * <pre>
 *   value     := level(1) next(8) entries(2) entry{entries} start{entries}
 *   entry     := count(4) end(4)               in a leaf (level 0): the member count of a segment
 *
 *
 * <p>count(8) child(8) end(4)      in an inner node: the member count and number of a child
 * </pre>
 *
 * <p>Integers are big-endian. {@code start} is the inclusive lower bound of an entry's members: a SCORES key without
 * its version, truncated to the shortest prefix that separates them from the previous entry. The first entry's start is
 * empty because it starts where the node does. {@code end} is the offset at which the entry's start ends, relative to
 * the first start. In the root, {@code next} is the next unused node number.
 *
 * <p><i>Confined to the batch's thread</i>, which may update the counts in the row.
 */
final class ScoreNode {
    /** The maximum number of entries in a node. */
    static final int ENTRIES_MAX = 64;

    private static final int VERSION_BYTES = 8;
    private static final int SCORE_BYTES = 8;
    private static final int NEXT_AT = 1;
    private static final int ENTRIES_AT = 9;
    private static final int FIRST_ENTRY_AT = 11;
    private static final int LEAF_ENTRY_BYTES = 8;
    private static final int INNER_ENTRY_BYTES = 20;
    private static final int CHILD_AT = 8;
    private static final int END_BYTES = 4;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle SHORT = MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);

    /** A decoded entry. {@code child} is unused in a leaf. */
    record Entry(byte[] start, long count, long child) {
        Entry startingAt(byte[] other) {
            return new Entry(other, count, child);
        }
    }

    private final byte[] row;
    private final int entryBytes;
    private final int entries;

    ScoreNode(byte[] row) {
        this.row = row;
        this.entryBytes = row[0] == 0 ? LEAF_ENTRY_BYTES : INNER_ENTRY_BYTES;
        this.entries = (short) SHORT.get(row, ENTRIES_AT);
    }

    /** The row of a node. */
    static byte[] row(int level, long next, List<Entry> entries) {
        int entryBytes = level == 0 ? LEAF_ENTRY_BYTES : INNER_ENTRY_BYTES;
        int size = FIRST_ENTRY_AT + entryBytes * entries.size();
        int at = size;
        for (Entry entry : entries) {
            size += entry.start.length;
        }
        byte[] row = new byte[size];
        row[0] = (byte) level;
        LONG.set(row, NEXT_AT, next);
        SHORT.set(row, ENTRIES_AT, (short) entries.size());
        int startsAt = at;
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            int entryAt = FIRST_ENTRY_AT + i * entryBytes;
            if (level == 0) {
                INT.set(row, entryAt, Math.toIntExact(entry.count));
            } else {
                LONG.set(row, entryAt, entry.count);
                LONG.set(row, entryAt + CHILD_AT, entry.child);
            }
            System.arraycopy(entry.start, 0, row, at, entry.start.length);
            at += entry.start.length;
            INT.set(row, entryAt + entryBytes - END_BYTES, at - startsAt);
        }
        return row;
    }

    boolean isLeaf() {
        return row[0] == 0;
    }

    int level() {
        return row[0];
    }

    long next() {
        return (long) LONG.get(row, NEXT_AT);
    }

    int entries() {
        return entries;
    }

    long count(int entry) {
        int at = FIRST_ENTRY_AT + entry * entryBytes;
        return isLeaf() ? (int) INT.get(row, at) : (long) LONG.get(row, at);
    }

    long child(int entry) {
        return (long) LONG.get(row, FIRST_ENTRY_AT + entry * entryBytes + CHILD_AT);
    }

    /** Returns the number of members under this node. */
    long total() {
        return before(entries);
    }

    /** Returns the total member count of the entries before {@code entry}. */
    long before(int entry) {
        long sum = 0;
        for (int i = 0; i < entry; i++) {
            sum += count(i);
        }
        return sum;
    }

    byte[] start(int entry) {
        return Arrays.copyOfRange(row, startAt(entry), startAt(entry + 1));
    }

    /** Returns the row offset of an entry's start. For {@code entry == entries}, returns the end of the last start. */
    private int startAt(int entry) {
        int startsAt = FIRST_ENTRY_AT + entries * entryBytes;
        return entry == 0 ? startsAt : startsAt + (int) INT.get(row, FIRST_ENTRY_AT + entry * entryBytes - END_BYTES);
    }

    /** Returns whether an entry starts after a SCORES key or does not exist. */
    boolean startsAfter(int entry, byte[] key) {
        if (entry >= entries) {
            return true;
        }
        int from = startAt(entry);
        int to = startAt(entry + 1);
        int scoreBytes = Math.min(SCORE_BYTES, to - from);
        if (scoreBytes > 0 && key.length >= VERSION_BYTES + SCORE_BYTES) { // the score usually decides
            // A truncated score is padded with zeros: the shift discards the bytes that precede it in the row.
            long score =
                    (long) LONG.get(row, from + scoreBytes - SCORE_BYTES) << (Byte.SIZE * (SCORE_BYTES - scoreBytes));
            int order = Long.compareUnsigned(score, (long) LONG.get(key, VERSION_BYTES));
            if (order != 0) {
                return order > 0;
            }
        }
        return Arrays.compareUnsigned(row, from, to, key, VERSION_BYTES, key.length) > 0;
    }

    /** The entry to which a key in SCORES belongs. */
    int entryOf(byte[] key) {
        int low = 0;
        int high = entries;
        while (high - low > 1) {
            int middle = (low + high) >>> 1;
            if (startsAfter(middle, key)) {
                high = middle;
            } else {
                low = middle;
            }
        }
        return low;
    }

    /** Adjusts the count of an entry. */
    record Raise(int entry, long by) implements RowEdit {
        @Override
        public void apply(byte[] row) {
            add(row, by);
        }

        @Override
        public void revert(byte[] row) {
            add(row, -by);
        }

        private void add(byte[] row, long delta) {
            if (row[0] == 0) {
                int at = FIRST_ENTRY_AT + entry * LEAF_ENTRY_BYTES;
                INT.set(row, at, Math.toIntExact((int) INT.get(row, at) + delta));
            } else {
                int at = FIRST_ENTRY_AT + entry * INNER_ENTRY_BYTES;
                LONG.set(row, at, (long) LONG.get(row, at) + delta);
            }
        }
    }

    /** Returns the underlying row. */
    byte[] row() {
        return row;
    }

    /** Returns all entries in a new list. */
    List<Entry> list() {
        List<Entry> list = new java.util.ArrayList<>(entries + 1);
        for (int i = 0; i < entries; i++) {
            list.add(new Entry(start(i), count(i), isLeaf() ? 0 : child(i)));
        }
        return list;
    }

    /** Returns the shortest start that separates a SCORES key from a lower one. */
    static byte[] startBetween(byte[] below, byte[] key) {
        int common = Arrays.mismatch(below, key);
        return Arrays.copyOfRange(key, VERSION_BYTES, common + 1);
    }
}
