package io.cairn.engine.rows.cache;

import io.cairn.engine.budget.NativeMemory;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * The hash index of the row cache, using extendible hashing. It consists of equally sized off-heap tables, which the
 * garbage collector need not copy. Each table holds the hashes with a common bit prefix. A full table moves half of
 * them to a new table, so the index grows in small steps.
 *
 * <pre>
 *   table  = buckets of sixteen slots
 *   slot   = high bits of the hash(20), position / 8 (44); 0 = empty
 * </pre>
 *
 * <p>The low bits of a hash select its bucket, so a slot's content and location together give the full hash.
 *
 * <p>One thread writes at a time, under the cache's lock. Readers take no lock: a slot that is read just before it
 * changes leads to a record that was valid when the read began. After a miss, a reader must check that the hash
 * {@link #isStillIn} the same table.
 *
 * <p><i>Thread-safe.</i>
 */
final class RowIndex {
    /**
     * The slots per bucket: two CPU cache lines. No row should be evicted while memory is free, and with two rows on
     * average, about one bucket in a billion is full.
     */
    static final int WAYS = 16;

    /** The number of positions that a slot can represent. */
    static final long POSITIONS = 1L << 47;

    private static final VarHandle SLOT = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

    /** The slots per table. */
    static final int SLOTS = CacheMemory.SEGMENT_BYTES / Long.BYTES;

    /** The memory of one table, of which one ninth is on the heap. */
    static final int TABLE_BYTES = CacheMemory.SEGMENT_BYTES + SLOTS;

    /** The distance between slots that are sampled together; see {@link #positions}. */
    static final int STRIDE = 4;

    private static final int TAG_BITS = 20;
    private static final int TAG_SHIFT = Long.SIZE - TAG_BITS;
    private static final int SPLIT_EIGHTHS = 5;

    /** Above this average number of rows per bucket, a full bucket splits its table instead of evicting a row. */
    private static final int ROWS_IF_BUCKET_IS_FULL = 2;

    /** The slots of the hashes with a common prefix, and the CLOCK reference bit of each slot. */
    final class Table {
        private final ByteBuffer slots;
        private final byte[] referenced = new byte[SLOTS];
        private int bits; // length of the common prefix; writer only, like usedHere
        private int usedHere;

        private Table(ByteBuffer slots, int bits) {
            this.slots = slots;
            this.bits = bits;
        }

        /** The first slot of a hash's bucket. */
        int bucket(int hash) {
            return hash * WAYS & (SLOTS - 1);
        }

        /** The slot after the last slot of a hash's bucket. */
        int bucketEnd(int hash) {
            return bucket(hash) + WAYS;
        }

        /** The position in a slot if the slot may belong to the hash, otherwise 0. */
        long position(int slot, int hash) {
            long content = content(slot);
            if (content >>> TAG_SHIFT != hash >>> (Integer.SIZE - TAG_BITS)) {
                return 0;
            }
            VarHandle.acquireFence(); // the record was written before the slot
            return positionOf(content);
        }

        /** The position in a slot, or 0 if it is empty. */
        long position(int slot) {
            return positionOf(content(slot));
        }

        /** The raw content of a slot, which may be slightly stale. All slots of a freed table are empty. */
        long content(int slot) {
            try {
                return (long) SLOT.get(slots, slot * Long.BYTES);
            } catch (IllegalStateException e) {
                requireClosed(e);
                return 0;
            }
        }

        boolean isReferenced(int slot) {
            return referenced[slot] != 0;
        }

        void setReferenced(int slot, boolean isReferenced) {
            byte value = (byte) (isReferenced ? 1 : 0);
            if (referenced[slot] != value) { // avoid redundant writes, which cause cache coherence traffic
                referenced[slot] = value;
            }
        }

        void set(int slot, int hash, long position) {
            fill(slot, (long) (hash >>> (Integer.SIZE - TAG_BITS)) << TAG_SHIFT | position >>> 3);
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

        /**
         * An empty slot of the bucket or, failing that, the one that a sweep would evict first, which the caller must
         * free.
         */
        int victim(int hash) {
            int first = bucket(hash);
            int victim = first;
            long lowest = Long.MAX_VALUE;
            for (int slot = first; slot < first + WAYS; slot++) {
                if (content(slot) == 0) {
                    return slot;
                }
                long rank = position(slot) + (isReferenced(slot) ? POSITIONS : 0);
                if (rank < lowest) {
                    lowest = rank;
                    victim = slot;
                }
            }
            return victim;
        }

        private boolean isFull(int hash) {
            return usedHere > SLOTS / 8 * SPLIT_EIGHTHS
                    || (usedHere > SLOTS / WAYS * ROWS_IF_BUCKET_IS_FULL && isBucketFull(hash));
        }

        private boolean isBucketFull(int hash) {
            int first = bucket(hash);
            for (int slot = first; slot < first + WAYS; slot++) {
                if (content(slot) == 0) {
                    return false;
                }
            }
            return true;
        }

        /** Whether the first bit after this table's common prefix is set in a slot's hash. */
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

        private void removeUpperHalf() {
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

    private final int bitsMax;

    /** The directory that maps hash prefixes to tables. It uses as many bits as the longest prefix of any table. */
    private volatile Table[] tables;

    private long used; // writer only

    /** Creates an index with one table, which can grow to {@code slotsMax} slots. */
    RowIndex(CacheMemory memory, long slotsMax) {
        this.memory = memory;

        int bits = 0;
        while (bits < TAG_BITS && (long) SLOTS << (bits + 1) <= slotsMax) {
            bits++;
        }
        bitsMax = bits;
        ByteBuffer first = Objects.requireNonNull(memory.table(), "an index always gets its first table");
        tables = new Table[] {new Table(first, 0)};
    }

    /** Rethrows the failure of a read, unless the cache has been closed and its tables have therefore been freed. */
    private void requireClosed(IllegalStateException failure) {
        if (!memory.isClosed()) {
            throw failure;
        }
        NativeMemory.readFailed();
    }

    private static long positionOf(long content) {
        return (content & ((1L << TAG_SHIFT) - 1)) << 3;
    }

    private static int place(int hash, int tables) {
        return (int) (((hash & 0xFFFF_FFFFL) * tables) >>> Integer.SIZE);
    }

    Table table(int hash) {
        Table[] now = tables;
        return now[place(hash, now.length)];
    }

    /** Whether the hash still maps to this table, that is, no split has moved it since the reader chose the table. */
    boolean isStillIn(Table table, int hash) {
        VarHandle.acquireFence(); // orders the earlier slot reads before this check
        return table(hash) == table;
    }

    /** Whether the hash's table or bucket is full and the table may still be split. Writer only. */
    boolean needsSplit(int hash) {
        Table table = table(hash);
        return table.bits < bitsMax && table.isFull(hash);
    }

    /** The hash's table, after splitting it if it {@link #needsSplit}. Writer only. */
    Table tableForInsert(int hash) {
        Table table = table(hash);
        if (needsSplit(hash)) {
            ByteBuffer more = memory.table();
            if (more != null) {
                split(table, hash, more);
                return table(hash);
            }
        }
        return table;
    }

    /**
     * Splits a table. Readers find a row in the old table until the new directory is published, and in the new one
     * afterwards.
     */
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
        table.removeUpperHalf();
    }

    /** Passes on the positions of the slots whose reference bit is set. */
    void forEachReferenced(LongConsumer positions) {
        for (Table table : distinct()) {
            for (int slot = 0; slot < SLOTS; slot++) {
                long position = table.isReferenced(slot) ? table.position(slot) : 0;
                if (position != 0) {
                    VarHandle.acquireFence(); // the record was written before the slot
                    positions.accept(position);
                }
            }
        }
    }

    /** The positions in all occupied slots. Nothing may write to the index while the stream is read. */
    LongStream allPositions() {
        return distinct().stream()
                .flatMapToLong(table -> IntStream.range(0, SLOTS).mapToLong(table::position))
                .filter(position -> position != 0);
    }

    /** Removes all entries. Writer only. */
    void clear() {
        distinct().forEach(Table::clear);
    }

    private Set<Table> distinct() {
        return new HashSet<>(Arrays.asList(tables));
    }

    /** The number of virtual slots, a power of two: the slot count if every table had the longest prefix. */
    long places() {
        return (long) tables.length * SLOTS;
    }

    /**
     * Reads the positions in every fourth slot of the bucket that contains one of the {@link #places}. They load as
     * fast as a single slot. Rows normally occupy the first slots of a bucket, so there is rarely more than one.
     *
     * <p>Each result has a fixed index in the output, with 0 for an empty slot, so that the CPU need not wait for one
     * load to know where the next result goes.
     */
    void positions(long place, long[] into, int from) {
        Table[] now = tables;
        int at = (int) (place / SLOTS);
        boolean isRepeated = at > 0 && now[at - 1] == now[at]; // a table must be sampled only once
        int first = ((int) (place % SLOTS) & -WAYS) + ((int) place & STRIDE - 1);
        for (int i = 0; i < WAYS / STRIDE; i++) {
            into[from + i] = isRepeated ? 0 : now[at].position(first + i * STRIDE);
        }
    }

    /** The number of occupied slots. */
    long used() {
        return used;
    }

    long bytes() {
        return (long) distinct().size() * TABLE_BYTES;
    }
}
