package io.cairn.engine.rows.rocks;

import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/**
 * Answers the questions of {@link BlockAdmission} about a column family. RocksDB counts partitions only for the whole
 * database. The caller must have entered the database's {@link Gate}.
 *
 * <p><i>Thread-safe.</i>
 */
record FamilyBlocks(RocksDB db, ColumnFamilyHandle family, Statistics statistics) implements BlockAdmission.Blocks {
    /** RocksDB estimates the size of a range from the offsets of the blocks in which it begins and ends. */
    @Override
    public boolean areInOneBlock(byte[] first, byte[] second) {
        try (Slice from = new Slice(first);
                Slice to = new Slice(second)) {
            List<Range> between = List.of(new Range(from, to));
            return db.getApproximateSizes(family, between, SizeApproximationFlag.INCLUDE_FILES)[0] == 0;
        }
    }

    @Override
    public long partitionMisses() {
        return statistics.getTickerCount(TickerType.BLOCK_CACHE_FILTER_MISS)
                + statistics.getTickerCount(TickerType.BLOCK_CACHE_INDEX_MISS);
    }

    @Override
    public long partitionsAdded() {
        return statistics.getTickerCount(TickerType.BLOCK_CACHE_FILTER_ADD)
                + statistics.getTickerCount(TickerType.BLOCK_CACHE_INDEX_ADD);
    }
}
