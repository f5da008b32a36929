package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.buffer.Run;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.engine.rows.buffer.Window;
import io.cairn.engine.rows.buffer.WriteBuffer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleConsumer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;
import org.rocksdb.WriteBatch;

/**
 * The way of all rows into RocksDB: as sorted files that it takes in. What is too little for a file, or too long for a block, goes through a memtable
 * that is flushed at once.
 *
 * <p>RocksDB takes files into one family at a time, and a window has to come whole or not at all:
 *
 * <ol>
 *   <li>write and sync a file {@code window-FAMILY.sst} for each family with many rows;
 *   <li>write and flush one batch: the dropped ranges, all other rows, and a <i>note</i> that names those files. The window is durable from here on;
 *   <li>have hard links to the files taken in;
 *   <li>delete the note, durably, and then the files.
 * </ol>
 *
 * A start that finds the note goes on with the third step, before anything is read. A file that is taken in twice changes nothing, since no later
 * window has come.
 *
 * <pre>
 *   SYSTEM   FF 'n' 00*7   the note: id of each family with a file
 *            FF FF 'f'     last frame of the journal that is flushed (8)
 * </pre>
 *
 * Versions that know no note refuse a store that has one: they expect two such keys, or none.
 *
 * <p>One window is flushed at a time. <i>Thread-safe.</i>
 */
public final class SortedFiles {
    private static final byte[] NOTE = {-1, 'n', 0, 0, 0, 0, 0, 0, 0};
    private static final byte[] FLUSHED = {-1, -1, 'f'};
    private static final String OF_WINDOW = "window-";
    private static final String TO_TAKE_IN = "run-";

    /** A file takes less than one part in so many of a window only through a memtable: RocksDB might never merge it with others. */
    private static final int FILE_SHARE = 16;

    private static final int PROGRESS_STEPS = 64;

    /** Of the time that a window takes; syncs are the rest. */
    private static final double WRITING_PART = 0.8;

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final Path directory;
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicLong writtenBytes = new AtomicLong();

    /** Families whose files of the window under way are whole: a note may name them, so another attempt leaves them as they are. */
    private final Set<Family> whole = EnumSet.noneOf(Family.class);

    /** Finishes what a crash has left of a window, and deletes other files that were not taken in. */
    public SortedFiles(RocksDatabase database, RocksWriter writer, Path directory) {
        this.database = database;
        this.writer = writer;
        this.directory = directory;
        byte[] note = database.get(Family.SYSTEM, NOTE, ReadOptions.DISK);
        for (int i = 0; note != null && i < note.length; i++) {
            Family family = Family.values()[note[i]];
            if (!Files.exists(ofWindow(family))) {
                throw new CorruptStoreException("row store " + directory + " has lost "
                        + ofWindow(family).getFileName() + CorruptStoreException.ADVICE);
            }
            whole.add(family);
        }
        database.work("finish a flush", db -> {
            RocksDirectory.delete(directory, TO_TAKE_IN + "*");
            takeInWindow();
            RocksDirectory.delete(directory, OF_WINDOW + "*");
        });
    }

    /** {@link Window#lastFrame} of the last window; 0 if there was none. */
    public long flushedFrame() {
        byte[] row = database.get(Family.SYSTEM, FLUSHED, ReadOptions.DISK);
        return row == null ? 0 : ByteBuffer.wrap(row).getLong();
    }

    /** Bytes of all files so far. */
    public long writtenBytes() {
        return writtenBytes.get();
    }

    /** How many bytes of rows RocksDB takes a second while merges are behind; else 0. */
    public long bytesPerSecond() {
        return database.figure(Family.SYSTEM, "rocksdb.actual-delayed-write-rate");
    }

    // ---- windows

    /** See {@link WriteBuffer.Target#flush}. */
    public void flush(Window window, DoubleConsumer progress) {
        long bytes = 0;
        for (Family family : Family.values()) {
            bytes += whole.contains(family) ? 0 : window.table(family).bytes();
        }
        writer.requireSpace("write rows", bytes);
        Progress done = new Progress(progress, window.rows());
        database.work("write rows", db -> {
            try (WriteBatch batch = new WriteBatch()) {
                for (RowRange range : window.dropped()) {
                    batch.deleteRange(database.handle(range.family()), range.from(), range.to());
                }
                for (Family family : Family.values()) {
                    write(window.table(family), window.dropped(), batch, done);
                }
                ColumnFamilyHandle system = database.handle(Family.SYSTEM);
                batch.put(
                        system,
                        FLUSHED,
                        ByteBuffer.allocate(Long.BYTES)
                                .putLong(window.lastFrame())
                                .array());
                if (!whole.isEmpty()) {
                    RocksWriter.sync(directory);
                    ByteBuffer note = ByteBuffer.allocate(whole.size());
                    whole.forEach(family -> note.put((byte) family.id()));
                    batch.put(system, NOTE, note.array());
                }
                writer.write(batch);
            }
            writer.flush();
            takeInWindow();
        });
    }

    private void write(Table table, List<RowRange> dropped, WriteBatch batch, Progress done)
            throws RocksDBException, IOException {
        Family family = table.family();
        Run rows = table.sorted(dropped);
        double bytes = (double) table.bytes() * rows.size() / Math.max(1, table.size());
        if (bytes * FILE_SHARE < database.tuning().options().writeBufferBytes()) {
            put(family, rows, 0, batch);
        } else if (whole.contains(family)) {
            put(family, rows, database.tuning().longRowBytes(family), batch);
        } else if (write(family, rows, ofWindow(family), batch, done)) {
            whole.add(family);
        }
    }

    private void takeInWindow() throws RocksDBException, IOException {
        if (whole.isEmpty()) {
            return;
        }
        for (Family family : whole) {
            takeIn(family, Files.createLink(nextFile(), ofWindow(family)));
        }
        try (WriteBatch batch = new WriteBatch()) {
            batch.delete(database.handle(Family.SYSTEM), NOTE);
            writer.write(batch);
        }
        writer.flush();
        whole.clear();
        RocksDirectory.delete(directory, OF_WINDOW + "*");
    }

    /** Links the files of a window that has not come whole to a copy of the store, whose note may name them. While no window is flushed. */
    public void linkUnfinished(Path to) {
        database.work("link its files", db -> {
            for (Family family : whole) {
                Files.createLink(to.resolve(ofWindow(family).getFileName()), ofWindow(family));
            }
            RocksWriter.sync(to);
        });
    }

    private Path ofWindow(Family family) {
        return directory.resolve(OF_WINDOW + family.columnFamily() + ".sst");
    }

    // ---- rows that nobody reads yet

    /** Has the store take the rows of a table, durably, but not as one. */
    public void add(Table table) {
        writer.requireSpace("write a file of rows", table.bytes());
        database.work("write a file of rows", db -> {
            Path file = nextFile();
            try (WriteBatch batch = new WriteBatch()) {
                if (write(
                        table.family(), table.sorted(List.of()), file, batch, new Progress(part -> {}, table.size()))) {
                    takeIn(table.family(), file);
                }
                if (batch.count() > 0) {
                    writer.write(batch);
                    writer.flush();
                }
            }
        });
    }

    private Path nextFile() {
        return directory.resolve(TO_TAKE_IN + numbers.incrementAndGet() + ".sst");
    }

    /** Moves a file into the database; it is gone in any case. */
    private void takeIn(Family family, Path file) throws RocksDBException, IOException {
        try (IngestExternalFileOptions moving =
                new IngestExternalFileOptions().setMoveFiles(true).setWriteGlobalSeqno(false)) {
            database.db().ingestExternalFile(database.handle(family), List.of(file.toString()), moving);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    // ---- files and batches

    /** Writes rows to a file, durably, and long ones to a batch; false if there is no file, since it would be empty. */
    private boolean write(Family family, Run rows, Path file, WriteBatch batch, Progress done)
            throws RocksDBException, IOException {
        Files.deleteIfExists(file); // RocksDB may have a link to it
        boolean isFirst = isFirst(family, rows);
        long longBytes = database.tuning().longRowBytes(family);
        RocksDatabase.Buffers buffers = RocksDatabase.BUFFERS.get();
        boolean any = false;
        boolean isWhole = false;
        try (EnvOptions environment = new EnvOptions(database.tuning().databaseOptions());
                Options options = database.tuning().fileOptions(family, isFirst);
                SstFileWriter out = new SstFileWriter(environment, options)) {
            out.open(file.toString());
            for (rows.seekToFirst(); rows.valid(); rows.next(), done.next()) {
                int length = rows.valueBytes();
                if (length >= longBytes) {
                    batch.put(database.handle(family), rows.key(), rows.value());
                } else if (length >= 0 || !isFirst && !rows.isNew()) {
                    put(rows, length, buffers.directKey, buffers.directValue, out);
                    any = true;
                }
            }
            if (any) {
                out.finish();
                writtenBytes.addAndGet(Files.size(file));
            }
            isWhole = any;
        } finally {
            if (!isWhole) {
                Files.deleteIfExists(file);
            }
        }
        return any;
    }

    private static void put(Run rows, int length, ByteBuffer key, ByteBuffer row, SstFileWriter out)
            throws RocksDBException {
        if (length < 0) {
            out.delete(rows.key());
        } else if (length > row.capacity() || rows.keyBytes() > key.capacity()) {
            out.put(rows.key(), rows.value());
        } else {
            rows.copyTo(key, row);
            out.put(key, row);
        }
    }

    /**
     * Whether the store has no rows from the first of these keys to the last. Such a file may go to the oldest level and never be merged: so it is
     * compressed, and has no deletions.
     */
    private boolean isFirst(Family family, Run rows) {
        rows.seekToLast();
        byte[] last = rows.key();
        rows.seekToFirst();
        byte[] end = Arrays.copyOf(last, last.length + 1);
        try (RowCursor stored =
                database.cursor(family, rows.key(), end, ReadOptions.DISK_ONCE, RocksDatabase.SKIPPED_MAX)) {
            stored.seekToFirst();
            return !stored.valid();
        } catch (WouldBlockException e) {
            return false; // it has deleted ones
        }
    }

    /** Puts the rows of at least so many bytes into a batch; with 0 the deletions, too. */
    private void put(Family family, Run rows, long bytesLeast, WriteBatch batch) throws RocksDBException {
        ColumnFamilyHandle handle = database.handle(family);
        for (rows.seekToFirst(); rows.valid(); rows.next()) {
            if (rows.valueBytes() >= bytesLeast) {
                batch.put(handle, rows.key(), rows.value());
            } else if (bytesLeast == 0 && !rows.isNew()) {
                batch.delete(handle, rows.key());
            }
        }
    }

    /** Counts rows, and tells of them now and then. */
    private static final class Progress {
        private final DoubleConsumer told;
        private final int rows;
        private int count;
        private int toldNext;

        Progress(DoubleConsumer told, int rows) {
            this.told = told;
            this.rows = rows;
        }

        void next() {
            if (++count >= toldNext) {
                toldNext = count + rows / PROGRESS_STEPS;
                told.accept(WRITING_PART * count / rows);
            }
        }
    }
}
