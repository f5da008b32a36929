package io.cairn.engine.rows.bulk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowSink;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.buffer.Records;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.engine.rows.rocks.RocksCompactions;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksTuning;
import io.cairn.engine.rows.rocks.RocksWriter;
import io.cairn.engine.rows.rocks.SortedFiles;
import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.platform.threads.Threads;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Builds a row store from rows that arrive in any order, each key at most once.
 *
 * <p>{@link NewFiles} collects the rows in tables. Each table is sorted and ingested as an SST file on its own thread
 * while the next one fills. Rows that arrived in key order go directly to their final level. Others are compacted once
 * the store is in use, or here if there are so many files that the first writes would stall. Keys that are known
 * to ascend need no table, and go to {@link SortedFiles}.
 *
 * <p>Life cycle: {@link #begin}, batches, {@link #finish}; the directory can then be opened like any other store. After
 * an early close or a crash, the directory is valid up to the last {@link #keep}, and {@link #resume} resumes from
 * there. Without such a call, the directory is unusable.
 *
 * <p>Other threads can add rows through {@link #newWriter writers} of their own, and any thread may close the load.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class BulkLoad implements RowSink, AutoCloseable {
    private static final int LEVEL_0_FILES_MAX = 12;
    private static final int WRITERS_MAX = 4;
    private static final int PARALLELISM_MAX = 8;

    /** Every {@link #keep} adds small files to SYSTEM and EXPIRES, which are compacted when there are this many. */
    private static final int SMALL_FILES_MAX = 256;

    /** A key that sorts after all keys that start with a version. */
    private static final byte[] AFTER_ALL_VERSIONS = {-1};

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final RocksCompactions compactions;
    private final SstIngester files;
    private final long tableBytes;
    private final Writer own;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicInteger tables = new AtomicInteger();
    private volatile Runnable beforeSystemRows = () -> {};

    private BulkLoad(Path directory, RocksOptions options, boolean isNew) {
        RocksTuning tuning = new RocksTuning(options, RocksTuning.Purpose.BULK_LOAD);
        tuning.databaseOptions().setErrorIfExists(isNew);
        this.database = RocksDatabase.open(directory, tuning, false);
        this.writer = new RocksWriter(database, directory);
        this.compactions = new RocksCompactions(database);
        try {
            this.files = new SstIngester(database, writer, directory);
        } catch (RuntimeException e) {
            writer.close();
            throw e;
        }
        this.tableBytes = tableBytes(options);
        // The first tables are small, so that file writing starts early.
        this.own = new Writer(
                tableBytes / 8, tableBytes, Math.max(1, Math.min(WRITERS_MAX, options.backgroundJobs() / 2)), false);
    }

    /** The memory in which one writer collects rows before it writes a file. */
    public static long tableBytes(RocksOptions options) {
        return Math.min(64 << 20, options.workBytes() / 4);
    }

    /** The tables of parallel writers are smaller, so that three writers need no more memory than the load has leased. */
    private static long parallelTableBytes(long tableBytes) {
        return tableBytes * 2 / 3;
    }

    /**
     * The number of writers that should run at once. Each fills one table while it writes another, and one of them is
     * usually waiting for an fsync.
     */
    public static int parallelism(RocksOptions options) {
        long fitting = options.workBytes() / (2 * parallelTableBytes(tableBytes(options)));
        return (int)
                Math.min(fitting, Math.min(PARALLELISM_MAX, Runtime.getRuntime().availableProcessors() + 1));
    }

    /** Starts a load in a new or empty directory. */
    public static BulkLoad begin(Path directory, RocksOptions options) {
        return new BulkLoad(directory, options, true);
    }

    /**
     * Resumes an interrupted load after its last {@link #keep}. Later rows may be partly present and must be loaded
     * again. Keys are overwritten with the same content; rows of versions above {@code versions} are deleted here.
     */
    public static BulkLoad resume(Path directory, RocksOptions options, long versions) {
        BulkLoad load = new BulkLoad(directory, options, false);
        try {
            byte[] later = ByteBuffer.allocate(Long.BYTES).putLong(versions + 1).array();
            for (Family family : List.of(Family.ROWS, Family.SCORES)) {
                load.deleteFrom(family, later);
            }
        } catch (RuntimeException e) {
            load.close();
            throw e;
        }
        return load;
    }

    /** Leaves no range tombstone, which would overlap all later files and keep them out of the last level. */
    private void deleteFrom(Family family, byte[] from) {
        byte[] last;
        try (RowCursor rows = database.cursor(family, from, AFTER_ALL_VERSIONS, ReadMode.DISK_ONCE)) {
            rows.seekToLast();
            if (!rows.valid()) {
                return;
            }
            last = rows.key();
        }
        byte[] to = RowCursor.successor(last);
        writer.deleteFiles(new RowRange(family, from, to));
        compactions.compactRange(family, from, to, false, true, () -> false);
    }

    @Override
    public RowBatch newBatch() {
        return own.newBatch();
    }

    @Override
    public void write(RowBatch rows) {
        own.write(rows);
    }

    /**
     * Creates a writer for another thread, which must close it. May be called from any thread.
     *
     * @param keysAscend whether its meta rows arrive in key order, so that they and their values need no table
     */
    public Writer newWriter(boolean keysAscend) {
        return new Writer(parallelTableBytes(tableBytes), parallelTableBytes(tableBytes), 1, keysAscend);
    }

    /** Collects the rows of one thread and writes them as SST files. */
    public final class Writer implements RowSink, Closeable {
        private final RowBatch batch = new Rows(this);
        private final NewFiles pending;
        private final boolean keysAscend;
        private final SortedFiles metas = new SortedFiles(database, writer, files, Family.META);
        private final SortedFiles values = new SortedFiles(database, writer, files, Family.VALUES);
        private final int threadsMax;
        private final Deque<Thread> threads = new ArrayDeque<>(); // one table each, which bounds memory

        private Writer(long firstTableBytes, long tableBytesMax, int threadsMax, boolean keysAscend) {
            this.threadsMax = threadsMax;
            this.pending = NewFiles.outsideHeap(firstTableBytes, tableBytesMax, this::write);
            this.keysAscend = keysAscend;
        }

        private void put(Family family, int namespace, byte[] key, byte[] row) {
            if (keysAscend) {
                (family == Family.META ? metas : values).put(namespace, key, row);
            } else {
                pending.put(family, namespace, key, row);
            }
        }

        @Override
        public RowBatch newBatch() {
            return batch;
        }

        /** Only reports failures, because rows are consumed as soon as they are put into the batch. */
        @Override
        public void write(RowBatch rows) {
            awaitAtMost(threadsMax);
            rows.clear();
        }

        /** Writes a table in the background. SYSTEM rows are written last, so that they never describe missing rows. */
        private void write(Table table) {
            awaitAtMost(table.family() == Family.SYSTEM ? 0 : threadsMax - 1);
            if (table.family() == Family.SYSTEM) {
                beforeSystemRows.run();
            }
            String name = "bulk-" + (tables.getAndIncrement() % PARALLELISM_MAX + 1);
            boolean hasLargeRow = table.records().heapBytes() >= 2 * Records.HEAP_BYTES_MAX;
            threads.add(Threads.startDaemon(name, () -> add(table)));
            if (hasLargeRow) {
                awaitAtMost(0); // The caller has reserved the heap for that row only until this call returns.
            }
        }

        private void awaitAtMost(int count) {
            while (threads.size() > count) {
                Threads.join(threads.remove());
            }
            requireNoFailure();
        }

        /** Makes all rows of this writer durable. */
        public void flush() {
            values.flush();
            metas.flush();
            pending.finish();
            awaitAtMost(0);
        }

        /** Releases the files that have not been flushed. */
        @Override
        public void close() throws IOException {
            try (metas) {
                values.close();
            }
        }
    }

    private void add(Table table) {
        try {
            files.add(table);
        } catch (RuntimeException | Error e) {
            failure.compareAndSet(null, e);
        } finally {
            table.records().retire();
        }
    }

    private void requireNoFailure() {
        Throwable failed = failure.get();
        if (failed != null) {
            throw failed instanceof StorageException known
                    ? known
                    : new StorageException("cannot write rows: " + failed.getMessage(), failed);
        }
    }

    /** Registers a task that runs whenever SYSTEM rows are about to be written, after the rows that they describe. */
    public void beforeSystemRows(Runnable task) {
        beforeSystemRows = task;
    }

    /** Makes all rows so far durable as a resume point. SYSTEM rows may be written again afterwards. */
    public void keep() {
        own.flush();
        for (Family family : List.of(Family.SYSTEM, Family.EXPIRES)) {
            if (database.level0Files(family) > SMALL_FILES_MAX) {
                compactions.compact(family);
            }
        }
    }

    /** Makes all rows durable, compacts if necessary, and closes the load. */
    public void finish() {
        finish(LEVEL_0_FILES_MAX);
    }

    /**
     * Like {@link #finish()}, but compacts however few files overlap. These are uncompressed, so only then does the store
     * have its final size.
     */
    public void finishCompacted() {
        finish(0);
    }

    private void finish(int level0FilesMax) {
        try {
            keep();
            for (Family family : Family.values()) {
                compactAbove(level0FilesMax, family);
            }
        } finally {
            close();
        }
    }

    private void compactAbove(int level0FilesMax, Family family) {
        if (database.level0Files(family) > level0FilesMax) {
            database.limitReadAhead(
                    database.level0Files(family), database.tuning().options().workBytes());
            compactions.compact(family);
        }
    }

    /** Counts the distinct keys that are durable. It first compacts level 0 if {@link #finish()} would have to. */
    public long countKeys() {
        if (database.level0Files(Family.META) > LEVEL_0_FILES_MAX) {
            database.limitReadAhead(
                    database.level0Files(Family.META),
                    database.tuning().options().workBytes());
            compactions.compactUpperLevels(Family.META);
        }
        compactAbove(LEVEL_0_FILES_MAX, Family.META);
        return writer.countRows(Family.META);
    }

    /** Closes the store after the files in progress are written. */
    @Override
    public void close() {
        failure.compareAndSet(null, new StorageException("bulk load is closed"));
        compactions.cancelAll();
        writer.close();
    }

    /** A batch that passes its rows directly to a writer. */
    private static final class Rows implements RowBatch {
        private final Writer writer;
        private int size;

        Rows(Writer writer) {
            this.writer = writer;
        }

        @Override
        public void putMeta(int hash, int namespace, byte[] key, byte[] row) {
            boolean isLong = SplitRow.isLong(row);
            if (isLong) {
                writer.put(Family.VALUES, namespace, key, row);
            }
            writer.put(Family.META, namespace, key, isLong ? SplitRow.head(row) : row);
            size++;
        }

        @Override
        public void put(Family family, byte[] key, byte[] value) {
            writer.pending.put(family, key, value);
            size++;
        }

        @Override
        public void deleteMeta(int hash, int namespace, byte[] key) {
            throw new UnsupportedOperationException("a bulk load cannot delete rows");
        }

        @Override
        public void delete(Family family, byte[] key) {
            throw new UnsupportedOperationException("a bulk load cannot delete rows");
        }

        @Override
        public int size() {
            return size;
        }

        @Override
        public void clear() {
            size = 0;
        }
    }
}
