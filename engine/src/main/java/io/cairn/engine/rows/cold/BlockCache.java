package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * The blocks that the point reader keeps, in three rings, so that the less valuable ones cannot displace the others.
 *
 * <p><i>Thread-safe.</i> No thread may use it after {@link #close}.
 */
final class BlockCache implements AutoCloseable {
    /** The ring for a block. */
    enum Kind {
        /** Filters and indexes. They get memory first. One that is in use is copied to the end of the ring before it would be evicted. */
        PARTITION,
        /** Data blocks whose rows are so short that they take less memory here than in the row cache. They get the remaining memory. */
        SHORT_ROWS,
        /** All other data blocks. They are kept briefly, and only while clients read neighbouring keys. */
        RECENT
    }

    private static final int RECENT_PART = 32;
    private static final long MIN_RECENT_BYTES = 2L * BlockRing.CHUNK_BYTES;

    /** The ring also holds the partitions of deleted files. If it is larger by this factor, live ones rarely have to be copied. */
    private static final double PARTITION_ROOM = 1.5;

    private static final int REMEMBERED_BITS = 11;

    /** A hit in the ring of recent blocks admits this many new blocks. Without such credit, a block is admitted at its second read. */
    private static final int CREDIT_PER_USE = 16;

    private static final int MAX_CREDIT = 256;

    private final BlockRing partitions;
    private final BlockRing shortRows;
    private final BlockRing recent;
    private final LongAdder shortRowHits = new LongAdder();

    // Races on these two are harmless.
    private final long[] remembered = new long[1 << REMEMBERED_BITS]; // the addresses of blocks that were not admitted
    private int credit;

    BlockCache(long maxBytes) throws IOException {
        partitions = new BlockRing(maxBytes);
        shortRows = new BlockRing(maxBytes);
        recent = new BlockRing(recentBytes(maxBytes));
    }

    private static long recentBytes(long bytes) {
        return Math.max(MIN_RECENT_BYTES, bytes / RECENT_PART);
    }

    /** Points a block at a filter, an index or one of their partitions, or returns false. */
    boolean findPartition(long address, Block found) throws IOException {
        if (!partitions.find(address, found)) {
            return false;
        }
        if (found.isOld()) {
            partitions.add(address, found);
        }
        return true;
    }

    /** Points a block at a data block, or returns false. Only those of META can have short rows. */
    boolean findRows(Family family, long address, Block found) {
        if (family == Family.META && shortRows.find(address, found)) {
            shortRowHits.increment();
            return true;
        }
        boolean isRecent = recent.find(address, found);
        if (isRecent) {
            credit = Math.min(MAX_CREDIT, credit + CREDIT_PER_USE);
        }
        return isRecent;
    }

    void add(Kind kind, long address, Block block) throws IOException {
        switch (kind) {
            case PARTITION -> partitions.add(address, block);
            case SHORT_ROWS -> shortRows.add(address, block);
            case RECENT -> addRecent(address, block);
        }
    }

    private void addRecent(long address, Block block) throws IOException {
        int slot = (int) ((address * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - REMEMBERED_BITS));
        if (credit > 0 || remembered[slot] == address) {
            credit = Math.max(0, credit - 1);
            recent.add(address, block);
        } else {
            remembered[slot] = address;
        }
    }

    /** The memory that it needs for filters and indexes of the given size, and for the recent blocks. */
    static long minBytes(long partitionBytes) {
        return partitionRingBytes(partitionBytes) + MIN_RECENT_BYTES;
    }

    private static long partitionRingBytes(long partitionBytes) {
        return (long) (PARTITION_ROOM * partitionBytes) + 2 * MIN_RECENT_BYTES;
    }

    /** Divides memory among the rings, given the size of the filters and indexes of all live files. */
    void limit(long bytes, long partitionBytes) {
        long kept = bytes - recentBytes(bytes);
        recent.limit(recentBytes(bytes));
        partitions.limit(Math.min(kept, partitionRingBytes(partitionBytes)));
        shortRows.limit(kept - partitions.bytes());
    }

    long shortRowHits() {
        return shortRowHits.sum();
    }

    /** The memory that it uses. */
    long bytes() {
        return partitions.bytes() + shortRows.bytes() + recent.bytes();
    }

    @Override
    public void close() {
        List.of(partitions, shortRows, recent).forEach(BlockRing::close);
    }
}
