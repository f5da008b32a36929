package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.SplitRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the lookups of keys in one column family fill the block cache.
 *
 * <p>The row cache keeps the row that a lookup finds, and has the memory that the block cache does not use. Lookups
 * therefore fill the block cache only while the recent ones show that it saves reads:
 *
 * <ul>
 *   <li>they find rows that a block holds better than the row cache does;
 *   <li>they find rows in the same blocks, as when a client reads the keys that SCAN returns; or
 *   <li>they miss partitions of filters or indexes, which RocksDB caches only together with data blocks.
 * </ul>
 *
 * <p>Only the first rows of each period are recorded, without a lock. The other lookups write no shared field.
 *
 * <p><i>Thread-safe.</i>
 */
final class BlockAdmission {
    /** The number of lookups after which the decision is reviewed. */
    static final int PERIOD = 1024;

    /** The number of found rows on which it is based. It limits the concurrent sequential readers that are noticed. */
    private static final int WINDOW = 256;

    /** Blocks are admitted if one in this many rows benefits. */
    private static final int BENEFIT_SHARE = 8;

    /** The number of pairs of adjacent keys that are located in the files. Each costs two index searches per level. */
    private static final int PAIRS = 32;

    private static final int MAX_PARTITION_MISSES = PERIOD / 64;

    /** A shorter row takes less memory in a block than the row cache needs to manage it. */
    private static final int MIN_ROW_BYTES = 48;

    /** Longer keys are truncated, so that the window needs little heap. */
    private static final int MAX_KEY_BYTES = 1 << 10;

    /** What RocksDB knows about its blocks. */
    interface Blocks {
        /** Whether no block of the column family ends between two keys, which are in ascending order. */
        boolean areInOneBlock(byte[] first, byte[] second);

        /** The number of times that a partition of a filter or an index was not in the block cache. */
        long partitionMisses();

        /** The number of such partitions that were added to it. */
        long partitionsAdded();
    }

    private record Found(byte[] key, boolean needsBlock) {}

    private final Blocks blocks;
    private final @Nullable Found[] window = new Found[WINDOW];
    private final AtomicInteger found = new AtomicInteger();
    private volatile int foundAtReview;
    private final LongAdder lookups = new LongAdder(); // since the last review
    private final ReentrantLock reviewing = new ReentrantLock();
    private long partitionMisses; // at the last review; guarded by that lock
    private long partitionsAdded;
    private volatile boolean admits = true;

    BlockAdmission(Blocks blocks) {
        this.blocks = blocks;
    }

    /** Whether the next lookup should fill the block cache. */
    boolean admits() {
        return admits;
    }

    /** Records the result of a lookup, also of one that the block cache has answered. It never blocks. */
    void record(byte[] key, byte @Nullable [] row) {
        lookups.increment();
        if (row != null && found.get() - foundAtReview < WINDOW) {
            window[found.getAndIncrement() & (WINDOW - 1)] =
                    new Found(Arrays.copyOf(key, Math.min(key.length, MAX_KEY_BYTES)), needsBlock(row));
        }
    }

    /**
     * A row that exceeds the buffer of a lookup is looked up twice, and may be too long for the row cache. The elements
     * of a collection fill the block cache anyway, so leaving out the block of its meta row would free no memory.
     */
    private static boolean needsBlock(byte[] row) {
        return row.length < MIN_ROW_BYTES || row.length > RocksDatabase.VALUE_BUFFER_BYTES || SplitRow.isInRows(row);
    }

    /** Reviews the decision if a period has ended. This may read an index from disk. */
    void reviewIfDue() {
        if (lookups.sum() >= PERIOD && reviewing.tryLock()) {
            try {
                if (lookups.sumThenReset() >= PERIOD) {
                    admits = missesPartitions() || rowsBenefit();
                    foundAtReview = found.get();
                }
            } finally {
                reviewing.unlock();
            }
        }
    }

    /** Opening a new file misses and adds all its partitions, which is no reason to begin admitting blocks. */
    private boolean missesPartitions() {
        long missed = blocks.partitionMisses() - partitionMisses;
        long added = blocks.partitionsAdded() - partitionsAdded;
        partitionMisses += missed;
        partitionsAdded += added;
        return (admits ? missed : missed - added) > MAX_PARTITION_MISSES;
    }

    private boolean rowsBenefit() {
        List<Found> rows = new ArrayList<>(WINDOW);
        for (Found row : window) {
            if (row != null) {
                rows.add(row);
            }
        }
        return rows.stream().filter(Found::needsBlock).count() >= WINDOW / BENEFIT_SHARE || shareBlocks(rows);
    }

    /**
     * A repeated key does not count. A row that the full row cache declines is looked up again by its command, and
     * admitting blocks for that reason would shrink the row cache further.
     */
    private boolean shareBlocks(List<Found> rows) {
        rows.sort(Comparator.comparing(Found::key, Arrays::compareUnsigned));
        int step = WINDOW / PAIRS;
        int shared = 0;
        for (int pair = 0; pair < rows.size() / step && shared < PAIRS / BENEFIT_SHARE; pair++) {
            int at = pair * step + pair % (step - 1); // a fixed distance could always hit the end of a block
            byte[] first = rows.get(at).key();
            byte[] second = rows.get(at + 1).key();
            shared += !Arrays.equals(first, second) && blocks.areInOneBlock(first, second) ? 1 : 0;
        }
        return shared >= PAIRS / BENEFIT_SHARE;
    }
}
