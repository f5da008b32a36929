package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.buffer.SortedRun;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleConsumer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;
import org.rocksdb.WriteBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes all rows to RocksDB, normally by creating SST files and ingesting them. Column families with too few rows for
 * a file, and rows that are too long for a block, go through RocksDB's memtable, which is flushed immediately.
 *
 * <p>RocksDB ingests into one column family at a time, but a {@link Memtable} must be flushed atomically:
 *
 * <ol>
 *   <li>Write and sync a file {@code window-FAMILY.sst} for each column family with many rows.
 *   <li>Write and flush one batch with the dropped ranges, all remaining rows, and an <i>intent record</i> that names
 *       those files. From this point the memtable is durable.
 *   <li>Ingest hard links to the files.
 *   <li>Durably delete the intent record, and then delete the files.
 * </ol>
 *
 * <p>If the intent record exists at startup, the flush resumes at step 3 before anything is read. Ingesting a file
 * twice is harmless, because no later memtable has been flushed.
 *
 * <pre>
 *   SYSTEM   FF 'n' 00*7   intent record: the id of each column family that has a file
 *            FF FF 'f'     last flushed journal frame (8 bytes)
 * </pre>
 *
 * <p>Releases that do not know the intent record reject a store that has one, because they expect two such keys or
 * none.
 *
 * <p>Only one memtable is flushed at a time. <i>Thread-safe.</i>
 */
public final class SstIngester {
    private static final Logger LOG = LoggerFactory.getLogger(SstIngester.class);
    static final byte[] INTENT = {-1, 'n', 0, 0, 0, 0, 0, 0, 0};
    private static final byte[] FLUSHED = {-1, -1, 'f'};
    static final String FLUSH_PREFIX = "window-";
    private static final String INGEST_PREFIX = "run-";

    /**
     * A column family with less than 1/16 of a memtable gets no file, because RocksDB might never compact one so small.
     */
    private static final int FILE_SHARE = 16;

    /** This many keys get a file even if their rows are only heads, because RocksDB's memtable costs more per row. */
    private static final int FILE_KEYS = 1 << 12;

    private static final int PROGRESS_STEPS = 64;

    /** The rate limit is applied after each part of a file with about this size. */
    private static final int PACED_BYTES = 64 << 10;

    /** Flushed files are read into the page cache while the store is smaller than this fraction of the memory. */
    private static final int CACHED_SHARE = 4;

    private static final long VALUE_FILE_NANOS = 10_000_000_000L;

    /** The fraction of a flush's time that is spent writing files; the rest is spent syncing. */
    private static final double WRITING_PART = 0.8;

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final Path directory;
    private final FlushPacer pacer;
    private long nextValueFileNanos = Stopwatch.nanos(); // used by one flush at a time
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicLong writtenBytes = new AtomicLong();

    /**
     * The column families whose files for the current flush are complete. The intent record may already name them, so a
     * retry must not rewrite them.
     */
    private final Set<Family> completeFiles = EnumSet.noneOf(Family.class);

    /** Completes a flush that a crash interrupted, and deletes other files that were never ingested. */
    public SstIngester(RocksDatabase database, RocksWriter writer, Path directory) {
        this.database = database;
        this.writer = writer;
        this.directory = directory;
        this.pacer = new FlushPacer(database.tuning().limiter());
        byte[] intent = database.get(Family.SYSTEM, INTENT, ReadOptions.DISK);
        for (int i = 0; intent != null && i < intent.length; i++) {
            Family family = Family.values()[intent[i]];
            if (!Files.exists(flushFile(family))) {
                throw new CorruptStoreException("row store " + directory + " is missing the file "
                        + flushFile(family).getFileName() + CorruptStoreException.ADVICE);
            }
            completeFiles.add(family);
        }
        database.work("finish a flush", db -> {
            RocksDirectory.delete(directory, INGEST_PREFIX + "*");
            ingestFlushFiles();
            RocksDirectory.delete(directory, FLUSH_PREFIX + "*");
        });
    }

    /** The {@link Memtable#lastFrame} of the last flushed memtable, or 0 if there is none. */
    public long flushedFrame() {
        byte[] row = database.get(Family.SYSTEM, FLUSHED, ReadOptions.DISK);
        return row == null ? 0 : ByteBuffer.wrap(row).getLong();
    }

    /** The total size of all files written so far. */
    public long writtenBytes() {
        return writtenBytes.get();
    }

    /** Lifts the rate limit, also for the flush in progress, until {@link #resumePacing}. */
    public void suspendPacing() {
        changePacing(pacer::suspend);
    }

    public void resumePacing() {
        changePacing(pacer::resume);
    }

    private void changePacing(Runnable change) {
        if (!database.isClosed()) { // the rate limiter is freed with the database
            database.work("change the rate limit", db -> change.run());
        }
    }

    // ---- memtable flushes

    /**
     * See {@link WriteBuffer.Target#flush}.
     *
     * @param beforeDurable runs after the files are written, and before RocksDB receives any row
     */
    public void flush(Memtable memtable, DoubleConsumer progress, Runnable beforeDurable) {
        long bytes = 0;
        for (Family family : Family.values()) {
            bytes += completeFiles.contains(family) ? 0 : memtable.table(family).bytes();
        }
        writer.requireSpace("write rows", bytes);
        Progress done = new Progress(progress, memtable.rows(), pacer);
        database.work("write rows", db -> {
            try (WriteBatch batch = new WriteBatch()) {
                for (RowRange range : memtable.dropped()) {
                    batch.deleteRange(database.handle(range.family()), range.from(), range.to());
                }
                for (Table table : largestFirst(memtable)) {
                    write(table, memtable.dropped(), batch, done);
                }
                ColumnFamilyHandle system = database.handle(Family.SYSTEM);
                batch.put(
                        system,
                        FLUSHED,
                        ByteBuffer.allocate(Long.BYTES)
                                .putLong(memtable.lastFrame())
                                .array());
                if (!completeFiles.isEmpty()) {
                    LocalFiles.sync(directory);
                    ByteBuffer intent = ByteBuffer.allocate(completeFiles.size());
                    completeFiles.forEach(family -> intent.put((byte) family.id()));
                    batch.put(system, INTENT, intent.array());
                }
                beforeDurable.run();
                writer.write(batch);
            }
            writer.flush();
            ingestFlushFiles();
        });
    }

    /** The WAL is synced during a flush, and the sync of a small first file would only wait for that. */
    private static List<Table> largestFirst(Memtable memtable) {
        return Arrays.stream(Family.values())
                .map(memtable::table)
                .sorted(Comparator.comparingLong(Table::bytes).reversed())
                .toList();
    }

    private void write(Table table, List<RowRange> dropped, WriteBatch batch, Progress done)
            throws RocksDBException, IOException {
        Family family = table.family();
        SortedRun rows = table.sorted(dropped);
        double bytes = (double) table.bytes()
                * rows.size()
                / Math.max(1, table.sorted(List.of()).size());
        boolean hasManyKeys = family == Family.META && rows.size() >= FILE_KEYS;
        if (!hasManyKeys && bytes * FILE_SHARE < database.tuning().options().writeBufferBytes()) {
            put(family, rows, 0, batch);
        } else if (completeFiles.contains(family)) {
            put(family, rows, database.tuning().longRowBytes(family), batch);
        } else if (write(family, rows, flushFile(family), batch, done)) {
            completeFiles.add(family);
            if (family != Family.VALUES || isValueFileDue()) {
                cache(flushFile(family));
            }
        }
    }

    /**
     * Under sustained writes of long values, reading back every file costs half a microsecond per KB. Those values are
     * in the row cache and their files are soon compacted, so only one file is read per interval.
     */
    private boolean isValueFileDue() {
        long now = Stopwatch.nanos();
        if (now - nextValueFileNanos < 0) {
            return false;
        }
        nextValueFileNanos = now + VALUE_FILE_NANOS;
        return true;
    }

    /**
     * Reads a file back into the page cache, from which {@link SstFileWriter} has evicted it. Otherwise its first
     * readers would go to the disk even if all data fits into memory.
     */
    private void cache(Path file) throws RocksDBException {
        long storeBytes = database.db().getAggregatedLongProperty("rocksdb.live-sst-files-size");
        if (database.tuning().databaseOptions().useDirectReads()
                || storeBytes > MachineMemory.read().limitBytes() / CACHED_SHARE) {
            return;
        }
        ByteBuffer buffer = RocksDatabase.BUFFERS.get().directValue;
        try (FileChannel in = FileChannel.open(file)) {
            while (in.read(buffer.clear()) >= 0) {
                // Only the read matters.
            }
        } catch (IOException e) {
            LOG.warn("cannot read a flushed file into the page cache file={} reason=\"{}\"", file, e.toString());
        }
    }

    private void ingestFlushFiles() throws RocksDBException, IOException {
        if (completeFiles.isEmpty()) {
            return;
        }
        for (Family family : completeFiles) {
            ingest(family, Files.createLink(nextFile(), flushFile(family)));
        }
        try (WriteBatch batch = new WriteBatch()) {
            batch.delete(database.handle(Family.SYSTEM), INTENT);
            writer.write(batch);
        }
        writer.flush();
        completeFiles.clear();
        RocksDirectory.delete(directory, FLUSH_PREFIX + "*");
    }

    /**
     * Links the files of an incomplete flush into a copy of the store, whose intent record may name them. No flush may
     * run concurrently.
     */
    public void linkUnfinished(Path to) {
        database.work("link its files", db -> {
            for (Family family : completeFiles) {
                Files.createLink(to.resolve(flushFile(family).getFileName()), flushFile(family));
            }
            LocalFiles.sync(to);
        });
    }

    private Path flushFile(Family family) {
        return directory.resolve(FLUSH_PREFIX + family.columnFamily() + ".sst");
    }

    // ---- rows that are not yet read

    /** Adds the rows of a table to the store durably, but not atomically. */
    public void add(Table table) {
        writer.requireSpace("write an SST file", table.bytes());
        database.work("write an SST file", db -> {
            Path file = nextFile();
            try (WriteBatch batch = new WriteBatch()) {
                if (write(
                        table.family(),
                        table.sorted(List.of()),
                        file,
                        batch,
                        new Progress(part -> {}, table.size(), new FlushPacer(null)))) {
                    ingest(table.family(), file);
                }
                if (batch.count() > 0) {
                    writer.write(batch);
                    writer.flush();
                }
            }
        });
    }

    Path nextFile() {
        return directory.resolve(INGEST_PREFIX + numbers.incrementAndGet() + ".sst");
    }

    /** Ingests a file by moving it into the database. The file is removed even on failure. */
    void ingest(Family family, Path file) throws RocksDBException, IOException {
        try (IngestExternalFileOptions moving =
                new IngestExternalFileOptions().setMoveFiles(true).setWriteGlobalSeqno(false)) {
            database.db().ingestExternalFile(database.handle(family), List.of(file.toString()), moving);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    // ---- files and batches

    /**
     * Writes rows to a synced SST file, and long rows to the batch. Returns false, and creates no file, if it would be
     * empty or the store is corrupt.
     */
    private boolean write(Family family, SortedRun rows, Path file, WriteBatch batch, Progress done)
            throws RocksDBException, IOException {
        RocksTuning tuning = database.tuning();
        boolean isBottommost = isBottommost(family, rows);
        if (!database.corruption().files().isEmpty()) {
            // An ingestion reads the blocks that overlap its file, and a flush of RocksDB's memtable reads nothing.
            put(family, rows, 0, batch);
            return false;
        }
        RocksTuning.Placement placement = isBottommost
                ? RocksTuning.Placement.bottommost(
                        !tuning.compressesWithLz4(family) || CompressionSample.shrinks(rows, tuning.blockBytes(family)))
                : RocksTuning.Placement.ABOVE_OTHER_FILES;
        long longBytes = tuning.longRowBytes(family);
        boolean any = false;
        try (SstFile out = new SstFile(tuning, family, placement, file)) {
            done.pacer.begin();
            long unpaced = 0;
            for (rows.seekToFirst(); rows.valid(); rows.next(), done.next()) {
                int length = rows.valueBytes();
                if (length >= longBytes) {
                    batch.put(database.handle(family), rows.key(), rows.value());
                } else if (length >= 0 || !isBottommost) {
                    out.put(rows);
                    any = true;
                    unpaced += rows.keyBytes() + Math.max(0, length);
                }
                if (unpaced >= PACED_BYTES) {
                    done.pacer.written(out.bytes());
                    unpaced = 0;
                }
            }
            if (any) {
                long fileBytes = out.finish();
                done.pacer.written(fileBytes);
                writtenBytes.addAndGet(fileBytes);
            }
        } finally {
            done.pacer.end();
        }
        return any;
    }

    /**
     * Whether the store has no rows in the key range of these rows. Such a file may go to the bottommost level and
     * never be compacted, so it is compressed and omits tombstones.
     */
    private boolean isBottommost(Family family, SortedRun rows) {
        rows.seekToLast();
        byte[] last = rows.key();
        rows.seekToFirst();
        byte[] end = Arrays.copyOf(last, last.length + 1);
        try (RowCursor stored =
                database.cursor(family, rows.key(), end, ReadOptions.DISK_ONCE, RocksDatabase.SKIPPED_MAX)) {
            stored.seekToFirst();
            return !stored.valid();
        } catch (WouldBlockException e) {
            return false; // the range holds many tombstones
        } catch (CorruptStoreException e) {
            return false; // the database has recorded the corruption
        }
    }

    /** Puts the rows of at least {@code minBytes} bytes into a batch. With 0, deletions are included. */
    private void put(Family family, SortedRun rows, long minBytes, WriteBatch batch) throws RocksDBException {
        ColumnFamilyHandle handle = database.handle(family);
        for (rows.seekToFirst(); rows.valid(); rows.next()) {
            if (rows.valueBytes() >= minBytes) {
                batch.put(handle, rows.key(), rows.value());
            } else if (minBytes == 0) {
                batch.delete(handle, rows.key());
            }
        }
    }

    /** Counts the rows that are written, periodically reports that progress, and holds the pacer that limits it. */
    private static final class Progress {
        final FlushPacer pacer;
        private final DoubleConsumer listener;
        private final int rows;
        private int count;
        private int nextReport;

        Progress(DoubleConsumer listener, int rows, FlushPacer pacer) {
            this.pacer = pacer;
            this.listener = listener;
            this.rows = rows;
        }

        void next() {
            if (++count >= nextReport) {
                nextReport = count + rows / PROGRESS_STEPS;
                listener.accept(WRITING_PART * count / rows);
            }
        }
    }
}
