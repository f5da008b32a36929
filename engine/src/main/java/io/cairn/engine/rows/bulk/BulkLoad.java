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
import io.cairn.engine.rows.rocks.SortedFiles;
import io.cairn.wal.ThreadEnd;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Makes a row store of rows that come once each, in any order.
 *
 * <p>Rows are gathered ({@link NewFiles}); each table is sorted and becomes a file of the store on a thread of its own, while the next is gathered.
 * Rows that came in order lie where RocksDB would have merged them to; others are merged once the store is in use, or here if they are so many that
 * the first writes would have to wait for it.
 *
 * <p>Life: {@link #begin}, batches, {@link #finish}; then the directory is opened as any other. If it is closed
 * or dies before, the directory is worth what it held at the last {@link #keep}, from where {@link #goOn} leads on; without
 * one it is worth nothing.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class BulkLoad implements RowSink, AutoCloseable {
    private static final int FILES_UNMERGED_MAX = 12;
    private static final int WRITERS_MAX = 4;

    /** A key behind all that begin with a version. */
    private static final byte[] BEHIND_VERSIONS = {-1};

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final SortedFiles files;
    private final NewFiles gathered;
    private final RowBatch batch = new Rows();
    private final int writersMax;
    private final Deque<Thread> writers = new ArrayDeque<>(); // one table each, so memory is bounded
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private int tables;

    private BulkLoad(Path directory, RocksOptions options, boolean isNew) {
        RocksTuning tuning = new RocksTuning(options, RocksTuning.Purpose.BULK_LOAD);
        tuning.databaseOptions().setErrorIfExists(isNew);
        this.database = RocksDatabase.open(directory, tuning, false);
        this.writer = new RocksWriter(database, directory);
        try {
            this.files = new SortedFiles(database, writer, directory);
        } catch (RuntimeException e) {
            writer.close();
            throw e;
        }
        this.gathered = NewFiles.outsideHeap(Math.min(64 << 20, options.blockCacheBytes() / 4), this::write);
        this.writersMax = Math.max(1, Math.min(WRITERS_MAX, options.backgroundJobs() / 2));
    }

    /** Begins in a new or empty directory. */
    public static BulkLoad begin(Path directory, RocksOptions options) {
        return new BulkLoad(directory, options, true);
    }

    /**
     * Goes on behind the last {@link #keep} of a load that was interrupted. What came later may be there in part, so it must come
     * again: keys as they were, and rows under versions above {@code versions}, which are deleted here.
     */
    public static BulkLoad goOn(Path directory, RocksOptions options, long versions) {
        BulkLoad load = new BulkLoad(directory, options, false);
        try {
            byte[] later = ByteBuffer.allocate(Long.BYTES).putLong(versions + 1).array();
            for (Family family : List.of(Family.ROWS, Family.SCORES)) {
                load.writer.delete(new RowRange(family, later, BEHIND_VERSIONS));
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

    /** Does nothing but tell of failures: rows are taken as they are put into the batch. */
    @Override
    public void write(RowBatch rows) {
        awaitAtMost(writersMax);
        rows.clear();
    }

    /** Rows of SYSTEM become durable last, so that they say of others only what is there. */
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
                    : new StorageException("rows could not be written: " + failed.getMessage(), failed);
        }
    }

    /** Makes what was taken so far durable, and goes on taking. Rows of SYSTEM may come again after it. */
    public void keep() {
        gathered.finish();
        awaitAtMost(0);
    }

    /** Makes the store of what was taken, durably, and closes. */
    public void finish() {
        try {
            keep();
            for (Family family : Family.values()) {
                if (database.unmergedFiles(family) > FILES_UNMERGED_MAX) {
                    writer.compact(family);
                }
            }
        } finally {
            close();
        }
    }

    /** Waits for the files that are being written. */
    @Override
    public void close() {
        failure.compareAndSet(null, new StorageException("bulk load is closed"));
        writer.close();
    }

    /** Rows on their way into the tables. */
    private final class Rows implements RowBatch {
        private int size;

        @Override
        public void putMeta(int hash, int namespace, byte[] key, byte[] row) {
            gathered.put(Family.META, namespace, key, row);
            size++;
        }

        @Override
        public void put(Family family, byte[] key, byte[] value) {
            gathered.put(family, key, value);
            size++;
        }

        @Override
        public void deleteMeta(int hash, int namespace, byte[] key) {
            throw new UnsupportedOperationException("a bulk load only adds");
        }

        @Override
        public void delete(Family family, byte[] key) {
            throw new UnsupportedOperationException("a bulk load only adds");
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
