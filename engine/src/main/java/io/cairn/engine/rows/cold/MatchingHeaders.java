package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.buffer.Memtable;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys whose value row in RocksDB is known to have the same header as their head. A command such as EXPIRE writes
 * only the head, which leaves an outdated expiry time in the value row.
 *
 * <ul>
 *   <li>A new instance contains no key. Nothing is saved, so neither a crash nor a copied directory can make it wrong.
 *   <li>A scan compares the two rows in key order. It adds the keys that it has passed, except those whose rows differ.
 *   <li>Each flush excludes the keys for which it has only a head, before they leave the write buffer.
 *   <li>An exclusion is a bit for the key's hash, and is never cleared. After a collision, another key needs two lookups.
 *   <li>A write that may leave a value row without a head first excludes the whole group of its key.
 * </ul>
 *
 * <p>The scan needs no snapshot: if only one of its two cursors sees a flush, that flush has either written both rows
 * of a key, or excludes that key.
 *
 * <p><i>Thread-safe.</i> Only one thread scans.
 */
final class MatchingHeaders {
    /** Beyond this many short keys between two long ones, a seek is cheaper than further steps. */
    private static final int MAX_STEPS = 16;

    private final AtomicLongArray excluded;
    private final int bits;
    private final AtomicInteger excludedBits = new AtomicInteger();
    private final AtomicLong excludedGroups = new AtomicLong();

    /** The first full key that the scan has not passed, or null once it has ended. */
    private volatile byte @Nullable [] unscanned = new byte[0];

    MatchingHeaders(int heapBytes) {
        excluded = new AtomicLongArray(heapBytes / Long.BYTES);
        bits = excluded.length() * Long.SIZE;
    }

    /** Whether the key's value row is current if it exists. The caller must first have missed the key in the write buffer. */
    boolean contains(int hash, int namespace, byte[] key) {
        byte[] end = unscanned; // read first, because the scan excludes a key before it passes it
        int bit = Math.floorMod(hash, bits);
        return (end == null || Arrays.compareUnsigned(MetaKey.of(namespace, key), end) < 0)
                && (excluded.get(bit / Long.SIZE) & 1L << bit) == 0;
    }

    /** Whether a group of keys, whose number is below 64, is excluded. {@link #contains} does not test that. */
    boolean excludesGroup(int group) {
        return (excludedGroups.get() & 1L << group) != 0;
    }

    void excludeGroup(int group) {
        if (!excludesGroup(group)) {
            excludedGroups.accumulateAndGet(1L << group, (groups, more) -> groups | more);
        }
    }

    boolean excludesMost() {
        return excludedBits.get() > bits / 2;
    }

    private void exclude(byte[] fullKey) {
        int bit = Math.floorMod(RowHash.of(MetaKey.namespace(fullKey), MetaKey.name(fullKey)), bits);
        if ((excluded.getAndAccumulate(bit / Long.SIZE, 1L << bit, (word, mask) -> word | mask) & 1L << bit) == 0) {
            excludedBits.incrementAndGet();
        }
    }

    /** Accounts for a memtable that RocksDB has received, and that is still part of the write buffer. */
    void flushed(Memtable memtable) {
        excludeLoneHeads(
                memtable.table(Family.META).sorted(List.of()),
                memtable.table(Family.VALUES).sorted(List.of()));
        Spill spill = memtable.spill();
        if (spill != null) {
            try (RowCursor metas = spill.cursor(Family.META);
                    RowCursor values = spill.cursor(Family.VALUES)) {
                excludeLoneHeads(metas, values);
            }
        }
    }

    private void excludeLoneHeads(RowCursor metas, RowCursor values) {
        values.seekToFirst();
        for (metas.seekToFirst(); metas.valid(); metas.next()) {
            if (metas.valueBytes() <= SplitRow.HEAD_MAX_BYTES && SplitRow.isHead(metas.value())) {
                excludeUnlessAlike(metas.key(), metas, values);
            }
        }
    }

    /** The first full key that the scan has not passed, or null once it has ended. */
    byte @Nullable [] unscanned() {
        return unscanned;
    }

    /**
     * Continues the scan with two cursors that begin at the {@link #unscanned} key. It stops after about {@code maxBytes} of
     * value rows, and returns the number of bytes that it has read.
     */
    long scan(RowCursor metas, RowCursor values, long maxBytes, BooleanSupplier isOver) {
        metas.seekToFirst();
        long bytes = 0;
        for (values.seekToFirst(); values.valid() && bytes < maxBytes && !isOver.getAsBoolean(); values.next()) {
            excludeUnlessAlike(values.key(), metas, values);
            bytes += (long) values.key().length + values.valueBytes();
        }
        unscanned = values.valid() ? values.key() : null;
        return bytes;
    }

    private void excludeUnlessAlike(byte[] key, RowCursor metas, RowCursor values) {
        byte[] head = advance(metas, key);
        byte[] value = advance(values, key);
        if (value == null || !SplitRow.isLong(value) || !Arrays.equals(head, SplitRow.head(value))) {
            exclude(key);
        }
    }

    /** Moves a cursor forward to a key, and returns its row if it has one. */
    private static byte @Nullable [] advance(RowCursor rows, byte[] key) {
        for (int steps = 0; rows.valid(); steps++) {
            int order = Arrays.compareUnsigned(rows.key(), key);
            if (order >= 0) {
                return order == 0 ? rows.value() : null;
            }
            if (steps < MAX_STEPS) {
                rows.next();
            } else {
                rows.seek(key);
            }
        }
        return null;
    }
}
