package io.cairn.engine.rows.cache;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/**
 * Finds the row cache's records: tables of one size outside the heap, where collections of garbage need not copy them. Each is for the hashes
 * that begin with the same bits. One that fills up gives half of them to a new table, so the index grows by little at a time.
 *
 * <pre>
 *   table  = buckets of eight or sixteen slots
 *   slot   = first bits of the hash(20), position / 8 (44); 0 = free
 * </pre>
 *
 * <p>The last bits of a hash tell its bucket, so a slot and its place tell the whole hash.
 *
 * <p>One thread at a time writes, under the cache's lock. Readers take none: a slot that they read just before it changes
 * leads to a record that was right when they began. A reader that found nothing has to ask whether the hash {@link #isStillIn} that table.
 *
 * <p><i>Thread-safe.</i>
 */
final class RowIndex {
    /** Slots of a bucket where rows come and go: what the processor fetches from main memory at once. */
    static final int WAYS = 8;

    /** Slots of a bucket where no row goes while there is room: with two rows on average, hardly one of a thousand million is full. */
    static final int WAYS_TO_KEEP_ALL = 16;

    /** Positions that a slot can tell apart. */
    static final long POSITIONS = 1L << 47;

    private static final VarHandle SLOT = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final int SLOTS = CacheMemory.SEGMENT_BYTES / Long.BYTES;

    /** Memory of a table; the ninth part is in the heap. */
    static final int TABLE_BYTES = CacheMemory.SEGMENT_BYTES + SLOTS;

    /** Of places that are drawn together; see {@link #positions}. */
    static final int STRIDE = 4;

    private static final int TAG_BITS = 20;
    private static final int TAG_SHIFT = Long.SIZE - TAG_BITS;
    private static final int SPLIT_EIGHTHS = 5;

    /** Where buckets have more rows than that on average, a full one makes its table split: else it would have to let go of a row. */
    private static final int ROWS_IF_BUCKET_IS_FULL = 2;

    /** Slots of the hashes that begin with the same bits, and beside them whether their rows were read since the clock's hand last passed. */
    final class Table {
        private final ByteBuffer slots;
        private final byte[] referenced = new byte[SLOTS];
        private int bits; // that its hashes have in common; for the writer, as is the next
        private int usedHere;

        private Table(ByteBuffer slots, int bits) {
            this.slots = slots;
            this.bits = bits;
        }

        /** First slot of a hash's bucket. */
        int bucket(int hash) {
            return hash * ways & (SLOTS - 1);
        }

        /** The slot behind a hash's bucket. */
        int bucketEnd(int hash) {
            return bucket(hash) + ways;
        }

        /** Position in a slot, if the slot may be the hash's; else 0. */
        long position(int slot, int hash) {
            long content = content(slot);
            if (content >>> TAG_SHIFT != hash >>> Integer.SIZE - TAG_BITS) {
                return 0;
            }
            VarHandle.acquireFence(); // the record was written before the slot
            return positionOf(content);
        }

        /** Position in a slot, 0 if it is free. */
        long position(int slot) {
            return positionOf(content(slot));
        }

        /** What stands in a slot, as it was a moment ago. */
        long content(int slot) {
            return (long) SLOT.get(slots, slot * Long.BYTES);
        }

        boolean isReferenced(int slot) {
            return referenced[slot] != 0;
        }

        void setReferenced(int slot, boolean isReferenced) {
            byte value = (byte) (isReferenced ? 1 : 0);
            if (referenced[slot] != value) { // written seldom, so that processors need not fetch it from each other
                referenced[slot] = value;
            }
        }

        void set(int slot, int hash, long position) {
            fill(slot, (long) (hash >>> Integer.SIZE - TAG_BITS) << TAG_SHIFT | position >>> 3);
        }

        private void fill(int slot, long content) {
            if (content(slot) == 0) {
                usedHere++;
                used++;
            }
            SLOT.setRelease(slots, slot * Long.BYTES, content);
        }

        void free(int slot) {
            if (content(slot) != 0) {
                usedHere--;
                used--;
                referenced[slot] = 0;
                SLOT.setRelease(slots, slot * Long.BYTES, 0L);
            }
        }

        /** The bucket's slot that is free, or whose row has not been read for longest, roughly; it may have to be freed. */
        int victim(int hash) {
            int first = bucket(hash);
            for (int slot = first; slot < first + ways; slot++) {
                if (content(slot) == 0) {
                    return slot;
                }
            }
            int start = usedHere & (ways - 1);
            for (int i = 0; i < ways; i++) {
                int slot = first + ((start + i) & (ways - 1));
                if (referenced[slot] == 0) {
                    return slot;
                }
                referenced[slot] = 0;
            }
            return first + start;
        }

        private boolean isFull(int hash) {
            return usedHere > SLOTS / 8 * SPLIT_EIGHTHS
                    || usedHere > SLOTS / ways * ROWS_IF_BUCKET_IS_FULL && isBucketFull(hash);
        }

        private boolean isBucketFull(int hash) {
            int first = bucket(hash);
            for (int slot = first; slot < first + ways; slot++) {
                if (content(slot) == 0) {
                    return false;
                }
            }
            return true;
        }

        /** Whether the next bit, after those that this table's hashes have in common, is set in a slot's hash. */
        private boolean isOfUpperHalf(long content) {
            return content << bits < 0;
        }

        private void copyUpperHalf(Table to) {
            for (int slot = 0; slot < SLOTS; slot++) {
                long content = content(slot);
                if (isOfUpperHalf(content)) {
                    to.fill(slot, content);
                    to.referenced[slot] = referenced[slot];
                }
            }
        }

        private void letGoOfUpperHalf() {
            for (int slot = 0; slot < SLOTS; slot++) {
                if (isOfUpperHalf(content(slot))) {
                    free(slot);
                }
            }
            bits++;
        }

        private void clear() {
            for (int slot = 0; slot < SLOTS; slot++) {
                free(slot);
            }
        }
    }

    private final CacheMemory memory;
    private final int ways;
    private final int bitsMax;

    /** The table of each value that the first bits of a hash may have; as many bits as any table's hashes have in common. */
    private volatile Table[] tables;

    private long used; // for the writer

    /** An index with one table, which grows to so many slots at most. */
    RowIndex(CacheMemory memory, int ways, long slotsMax) {
        this.memory = memory;
        this.ways = ways;
        int bits = 0;
        while (bits < TAG_BITS && (long) SLOTS << (bits + 1) <= slotsMax) {
            bits++;
        }
        bitsMax = bits;
        ByteBuffer first = Objects.requireNonNull(memory.table(true), "an index always gets its first table");
        tables = new Table[] {new Table(first, 0)};
    }

    private static long positionOf(long content) {
        return (content & ((1L << TAG_SHIFT) - 1)) << 3;
    }

    private static int place(int hash, int tables) {
        return (int) ((hash & 0xFFFF_FFFFL) * tables >>> Integer.SIZE);
    }

    Table table(int hash) {
        Table[] now = tables;
        return now[place(hash, now.length)];
    }

    /** Whether a hash has not been given to another table since a reader was told this one. */
    boolean isStillIn(Table table, int hash) {
        VarHandle.acquireFence(); // its slots were read before
        return table(hash) == table;
    }

    /** The hash's table, split before if it may be and has filled up, or only the hash's bucket has. Writer only. */
    Table tableForInsert(int hash) {
        Table table = table(hash);
        if (table.bits < bitsMax && table.isFull(hash)) {
            ByteBuffer more = memory.table(false);
            if (more != null) {
                split(table, hash, more);
                return table(hash);
            }
        }
        return table;
    }

    /** Readers find a row in the old table until they are told the new one, and in that from then on. */
    private void split(Table table, int hash, ByteBuffer more) {
        Table upper = new Table(more, table.bits + 1);
        table.copyUpperHalf(upper);
        Table[] now = tables;
        Table[] next = new Table[Math.max(now.length, 1 << upper.bits)];
        for (int i = 0; i < next.length; i++) {
            next[i] = now[(int) ((long) i * now.length / next.length)];
        }
        int each = next.length >>> upper.bits;
        int from = (place(hash, 1 << table.bits) * 2 + 1) * each;
        Arrays.fill(next, from, from + each, upper);
        tables = next;
        table.letGoOfUpperHalf();
    }

    /** Forgets all records. Writer only. */
    void clear() {
        distinct().forEach(Table::clear);
    }

    private Set<Table> distinct() {
        return new HashSet<>(Arrays.asList(tables));
    }

    /** Number of places that records can have, a power of two: as if all tables had split as often as any. */
    long places() {
        return (long) tables.length * SLOTS;
    }

    /**
     * Positions of the records at every fourth place of a bucket, among them one of all {@link #places}: together they come from main memory as
     * fast as one. Rows stand in the first places of a bucket as a rule, so there is seldom more than one.
     *
     * <p>Each goes to a place of its own in the list, 0 if there is none: the processor must not have to wait for one to know where the next belongs.
     */
    void positions(long place, long[] into, int from) {
        Table[] now = tables;
        int at = (int) (place / SLOTS);
        boolean isRepeated = at > 0 && now[at - 1] == now[at]; // and must not count as often
        int first = ((int) (place % SLOTS) & -ways) + ((int) place & STRIDE - 1);
        for (int i = 0; i < ways / STRIDE; i++) {
            into[from + i] = isRepeated ? 0 : now[at].position(first + i * STRIDE);
        }
    }

    /** Slots that lead to records. */
    long used() {
        return used;
    }

    long bytes() {
        return (long) distinct().size() * TABLE_BYTES;
    }
}
