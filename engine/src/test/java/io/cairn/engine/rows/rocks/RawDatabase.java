package io.cairn.engine.rows.rocks;

import io.cairn.engine.budget.MemoryBudget;
import io.cairn.engine.rows.Family;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.IntStream;
import org.rocksdb.RocksDBException;
import org.rocksdb.TickerType;

/** A database without a write buffer and caches, whose files a test writes itself. */
public final class RawDatabase implements AutoCloseable {
    public final RocksDatabase database;
    private final RocksWriter writer;
    private final SstIngester ingester;
    private final Random random = new Random(1);

    /** Opens a live database in which VALUES has the given base size, as if that were its default. */
    public RawDatabase(Path directory, RocksOptions options, long baseBytes) {
        RocksTuning tuning =
                new RocksTuning(BackgroundErrors.startOptions(directory, options), RocksTuning.Purpose.LIVE);
        // The default has a minimum of 64 MiB, and the option string would count as the choice of an operator.
        tuning.familyOptions(Family.VALUES).setMaxBytesForLevelBase(baseBytes);
        database = RocksDatabase.open(directory, tuning, false);
        writer = new RocksWriter(database, directory);
        ingester = new SstIngester(database, writer, directory);
    }

    public RawDatabase(Path directory, RocksOptions options) {
        this(directory, options, 64 << 20);
    }

    /** Returns the given options with further ones for the column families. */
    public static RocksOptions withFamilyOptions(RocksOptions options, String more) {
        return options.withFamilyOption(more);
    }

    /** Returns the default options for a process that may open this many files. */
    public static RocksOptions forOpenFiles(int files) {
        return RocksOptions.defaults(MemoryBudget.of(0), 2, files);
    }

    /** Adds one file of incompressible rows. */
    public void ingest(Family family, IntStream keys, int valueBytes) throws RocksDBException, IOException {
        byte[] value = new byte[valueBytes];
        try (SstFile file =
                new SstFile(database.tuning(), family, RocksTuning.Placement.ABOVE_OTHER_FILES, ingester.nextFile())) {
            for (int key : keys.sorted().toArray()) {
                random.nextBytes(value);
                file.put(ByteBuffer.allocate(Integer.BYTES).putInt(key).array(), value);
            }
            file.finish();
            ingester.ingest(family, file.path());
        }
    }

    public long property(Family family, String name) {
        return database.property(family, name);
    }

    public long compactionWrittenBytes() {
        return database.tuning().statistics().getTickerCount(TickerType.COMPACT_WRITE_BYTES);
    }

    /** The debt of a store with memtables of the given size, which has had no flush. */
    public double debt(long memtableBytes) {
        return new CompactionDebt(database, memtableBytes).measure();
    }

    @Override
    public void close() {
        writer.close();
    }
}
