package io.cairn.engine.rows.bulk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowSink;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksTuning;
import io.cairn.engine.rows.rocks.RocksWriter;
import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.wal.ThreadEnd;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Builds a row store from rows that arrive in any order, each key at most once.
 *
 * <p>{@link NewFiles} collects the rows in tables. Each table is sorted and ingested as an SST file on its own thread
 * while the next one fills. Rows that arrived in key order go directly to their final level. Others are compacted once
 * the store is in use, or here if there are so many files that the first writes would stall.
 *
 * <p>Life cycle: {@link #begin}, batches, {@link #finish}; the directory can then be opened like any other store. After
 * an early close or a crash, the directory is valid up to the last {@link #keep}, and {@link #resume} resumes from
 * there. Without such a call, the directory is unusable.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class BulkLoad implements RowSink, AutoCloseable {
    private static final int LEVEL_0_FILES_MAX = 12;
    private static final int WRITERS_MAX = 4;

    /** A key that sorts after all keys that start with a version. */
    private static final byte[] AFTER_ALL_VERSIONS = {-1};

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final SstIngester files;
    private final NewFiles pending;
    private final RowBatch batch = new Rows();
    private final int writersMax;
    private final Deque<Thread> writers = new ArrayDeque<>(); // one table each, which bounds memory
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private int tables;

    private BulkLoad(Path directory, RocksOptions options, boolean isNew) {
        RocksTuning tuning = new RocksTuning(options, RocksTuning.Purpose.BULK_LOAD);
        tuning.databaseOptions().setErrorIfExists(isNew);
        this.database = RocksDatabase.open(directory, tuning, false);
        this.writer = new RocksWriter(database, directory);
        try {
            this.files = new SstIngester(database, writer, directory);
        } catch (RuntimeException e) {
            writer.close();
            throw e;
        }
        this.pending = NewFiles.outsideHeap(Math.min(64 << 20, options.blockCacheBytes() / 4), this::write);
        this.writersMax = Math.max(1, Math.min(WRITERS_MAX, options.backgroundJobs() / 2));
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
                load.writer.delete(new RowRange(family, later, AFTER_ALL_VERSIONS));
            }
            load.writer.flush();
        } catch (RuntimeException e) {
            load.close();
            throw e;
        }
        return load;
    }

    @Override
    public RowBatch newBatch() {
        return batch;
    }

    /** Only reports failures, because rows are consumed as soon as they are put into the batch. */
    @Override
    public void write(RowBatch rows) {
        awaitAtMost(writersMax);
        rows.clear();
    }

    /**
     * Writes a table in the background. SYSTEM rows are made durable last, so that they never describe missing rows.
     */
    private void write(Table table) {
        awaitAtMost(table.family() == Family.SYSTEM ? 0 : writersMax - 1);
        Thread thread = new Thread(() -> add(table), "bulk-" + (tables++ % writersMax + 1));
        thread.setDaemon(true);
        thread.start();
        writers.add(thread);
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

    private void awaitAtMost(int count) {
        while (writers.size() > count) {
            ThreadEnd.await(writers.remove());
        }
        Throwable failed = failure.get();
        if (failed != null) {
            throw failed instanceof StorageException known
                    ? known
                    : new StorageException("cannot write rows: " + failed.getMessage(), failed);
        }
    }

    /** Makes all rows so far durable as a resume point. SYSTEM rows may be written again afterwards. */
    public void keep() {
        pending.finish();
        awaitAtMost(0);
    }

    /** Makes all rows durable, compacts if necessary, and closes the load. */
    public void finish() {
        try {
            keep();
            for (Family family : Family.values()) {
                if (database.level0Files(family) > LEVEL_0_FILES_MAX) {
                    writer.compact(family);
                }
            }
        } finally {
            close();
        }
    }

    /** Closes the store after the files in progress are written. */
    @Override
    public void close() {
        failure.compareAndSet(null, new StorageException("bulk load is closed"));
        writer.close();
    }

    /** A batch that passes its rows directly to the tables. */
    private final class Rows implements RowBatch {
        private int size;

        @Override
        public void putMeta(int hash, int namespace, byte[] key, byte[] row) {
            pending.put(Family.META, namespace, key, row);
            size++;
        }

        @Override
        public void put(Family family, byte[] key, byte[] value) {
            pending.put(family, key, value);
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
