package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.cold.Fingerprints.Print;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The {@link HeadAttributes} of strings in RocksDB, under their {@link Fingerprints}.
 *
 * <ul>
 *   <li>It may lack any key, and so never proves one absent. Nothing is saved.
 *   <li>An entry is current unless the write buffer has its key, because each flush updates the table before it releases its
 *       memtable.
 *   <li>Scanned rows are added only if no flush has updated the table since their cursor was opened. If the cursor has missed a
 *       flush, that flush therefore updates the table afterwards, and replaces the outdated entries.
 *   <li>The entries of a dropped namespace stay, because a namespace is never used again.
 * </ul>
 *
 * <p>{@code UnreadOverwrites} builds the table once overwrites need lookups. A table that has
 * less memory than its {@link Shape} needs covers a corresponding part of the keys.
 *
 * <p><i>Thread-safe.</i> Writers hold the monitor, and readers take no lock.
 */
final class HeadTable {
    /** The buckets of this many keys are loaded into the CPU caches together. */
    private static final int TOUCHED_KEYS = 64;

    /** The table is clogged once it has refused an eighth of its capacity, among twice as many keys as it can hold. */
    private static final int REFUSED_PART = 8;

    /** The numbers of segments for the strings that are {@link HeadAttributes#PLAIN}, and for the others. */
    record Shape(int narrow, int wide, int segmentBytes) {
        static Shape of(double narrowKeys, double wideKeys, int segmentBytes) {
            return new Shape(
                    HeadSlots.segmentsFor(false, narrowKeys, segmentBytes),
                    HeadSlots.segmentsFor(true, wideKeys, segmentBytes),
                    segmentBytes);
        }

        long bytes() {
            return ((long) narrow + wide) * segmentBytes;
        }

        /** Whether a table of this shape is so much too small or too large that it is worth a scan to replace it. */
        boolean isFarFrom(Shape needed) {
            return needed.narrow > narrow + narrow / 4
                    || needed.wide > wide + wide / 4
                    || needed.bytes() < bytes() / 3 * 2;
        }
    }

    /** Consecutive rows of META. One thread reuses it. */
    final class Batch {
        private final Print[] keys;
        private final long[] attributes;
        private int size;

        Batch(int capacity) {
            keys = new Print[capacity];
            attributes = new long[capacity];
        }

        /** Replaces the content with the next rows of a cursor, and returns their number. */
        int read(RowCursor rows) {
            for (size = 0; size < keys.length && rows.valid(); size++, rows.next()) {
                keys[size] = prints.of(rows.key());
                boolean isShort = rows.valueBytes() <= SplitRow.HEAD_MAX_BYTES + SplitRow.INLINE_MAX_BYTES;
                attributes[size] = isShort ? HeadAttributes.of(rows.value()) : HeadAttributes.NONE;
            }
            return size;
        }

        long attributes(int index) {
            return attributes[index];
        }
    }

    private final Fingerprints prints = new Fingerprints();
    private final Shape shape;
    private final HeadSlots narrow;
    private final HeadSlots wide;
    private volatile boolean isClogged;

    // Guarded by this.
    private long flushes;
    private long offered;
    private long refused;

    @SuppressWarnings("UnusedVariable") // keeps the touches from being optimized away
    private long touched;

    /** Creates a table without memory. */
    HeadTable(Shape shape) {
        this.shape = shape;
        this.narrow = new HeadSlots(false, shape.narrow, shape.segmentBytes);
        this.wide = new HeadSlots(true, shape.wide, shape.segmentBytes);
    }

    Shape shape() {
        return shape;
    }

    long bytes() {
        return ((long) narrow.allocated() + wide.allocated()) * shape.segmentBytes;
    }

    /** Whether it refuses many keys, because strings have moved between narrow and wide slots, or dropped keys fill it. */
    boolean isClogged() {
        return isClogged;
    }

    /** Returns the attributes of a key that the caller has just missed in the write buffer. */
    long find(int namespace, byte[] key) {
        Print print = prints.of(MetaKey.of(namespace, key));
        boolean isMostlyWide = shape.wide > shape.narrow;
        long attributes = (isMostlyWide ? wide : narrow).find(print);
        return attributes != HeadAttributes.NONE ? attributes : (isMostlyWide ? narrow : wide).find(print);
    }

    /** Adds empty segments up to a limit, which may change meanwhile. The narrow and the wide slots grow in proportion. */
    void growTo(LongSupplier bytes) {
        while (growOnce(bytes)) {
            Thread.onSpinWait(); // each segment takes the monitor again, so that flushes continue
        }
    }

    private synchronized boolean growOnce(LongSupplier bytes) {
        if (bytes() + shape.segmentBytes > Math.min(bytes.getAsLong(), shape.bytes())) {
            return false;
        }
        boolean isNarrowNext = (2L * narrow.allocated() + 1) * shape.wide <= (2L * wide.allocated() + 1) * shape.narrow;
        (isNarrowNext ? narrow : wide).grow();
        return true;
    }

    /** Frees segments down to a size. */
    synchronized void shrinkTo(long bytes) {
        while (bytes() > Math.max(0, bytes)) {
            boolean isNarrowNext =
                    (2L * narrow.allocated() - 1) * shape.wide > (2L * wide.allocated() - 1) * shape.narrow;
            (isNarrowNext ? narrow : wide).shrink();
        }
    }

    /** Accounts for a memtable that RocksDB has received, and that is still part of the write buffer. */
    synchronized void flushed(Memtable memtable) {
        flushes++;
        Batch batch = new Batch(TOUCHED_KEYS);
        RowCursor rows = memtable.table(Family.META).sorted(List.of());
        for (rows.seekToFirst(); batch.read(rows) > 0; ) {
            put(batch);
        }
        Spill spill = memtable.spill();
        if (spill != null) { // the memtable may have the same keys, and forgetting them is right in either order
            try (RowCursor spilled = spill.cursor(Family.META)) {
                for (spilled.seekToFirst(); spilled.valid(); spilled.next()) {
                    put(prints.of(spilled.key()), HeadAttributes.NONE);
                }
            }
        }
    }

    /** The number of flushes so far, which a scan reads before it opens a cursor. */
    synchronized long flushes() {
        return flushes;
    }

    /** Adds scanned rows, or returns false if there has been another flush. */
    synchronized boolean scanned(Batch batch, long flushesBefore) {
        if (flushes != flushesBefore) {
            return false;
        }
        put(batch);
        return true;
    }

    private void put(Batch batch) {
        for (int from = 0; from < batch.size; from += TOUCHED_KEYS) {
            int to = Math.min(batch.size, from + TOUCHED_KEYS);
            for (int i = from; i < to; i++) {
                touched += narrow.touch(batch.keys[i]) + wide.touch(batch.keys[i]);
            }
            for (int i = from; i < to; i++) {
                put(batch.keys[i], batch.attributes[i]);
            }
        }
        offered += batch.size;
        long capacity = narrow.capacity() + wide.capacity();
        if (refused > capacity / REFUSED_PART) {
            isClogged = true;
        }
        if (offered > 2 * capacity) {
            offered = 0;
            refused = 0;
        }
    }

    private void put(Print key, long attributes) {
        boolean isNarrow = attributes == HeadAttributes.PLAIN;
        (isNarrow ? wide : narrow).put(key, HeadAttributes.NONE);
        refused += (isNarrow ? narrow : wide).put(key, attributes) ? 0 : 1;
    }
}
