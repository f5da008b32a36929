package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.rocks.TableSizes;

/**
 * Divides the memory of the block cache between the point reader and RocksDB, which still reads elements, scans and the
 * declined keys. Each gets room for its filters and indexes, and the rest follows their recent lookups.
 *
 * <p><i>Thread-safe.</i> Only one thread at a time divides it.
 */
final class BlockBudget {
    /** RocksDB keeps this part at least, because a prefetch of its rows is useless without room for their blocks. */
    private static final int MIN_ROCKS_PART = 16;

    /** The weight of the latest period. A period with fewer lookups than the minimum changes nothing. */
    private static final double STEP = 0.25;

    private static final int MIN_LOOKUPS = 64;

    record Shares(long readerBytes, long rocksBytes) {}

    private final long minBytes;
    private final long maxBytes;
    private volatile long bytes;
    private double readerShare = 0.5;
    private long readerLookups = -1;
    private long rocksLookups;

    /** @param maxBytes the size to which the budget grows if the filters and indexes need it */
    BlockBudget(long minBytes, long maxBytes) {
        this.minBytes = minBytes;
        this.maxBytes = Math.max(minBytes, maxBytes);
        this.bytes = minBytes;
    }

    long maxBytes() {
        return maxBytes;
    }

    /** The sum of the last shares. */
    long bytes() {
        return bytes;
    }

    /** Divides the budget, given the sizes of filters and indexes and the lookups so far. It is called once per period. */
    Shares divide(long readerPartitionBytes, long allPartitionBytes, long readerTotal, long rocksTotal) {
        long byReader = readerTotal - readerLookups;
        long all = byReader + rocksTotal - rocksLookups;
        if (readerLookups >= 0 && all >= MIN_LOOKUPS) {
            readerShare += STEP * (Math.min(1, (double) byReader / all) - readerShare);
        }
        readerLookups = readerTotal;
        rocksLookups = rocksTotal;
        double readerNeeds = TableSizes.cacheBytesFor(readerPartitionBytes);
        double needs = Math.max(1, TableSizes.cacheBytesFor(Math.max(readerPartitionBytes, allPartitionBytes)));
        long total = Math.max(minBytes, Math.min(maxBytes, (long) needs));
        double share = needs > total ? readerNeeds / needs * total : readerNeeds + readerShare * (total - needs);
        long readerBytes = Math.min((long) share, total - total / MIN_ROCKS_PART);
        bytes = total;
        return new Shares(readerBytes, total - readerBytes);
    }
}
