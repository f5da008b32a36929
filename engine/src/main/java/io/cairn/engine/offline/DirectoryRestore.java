package io.cairn.engine.offline;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.directory.Image;
import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.SystemRows;
import io.cairn.engine.maintenance.Collector;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.types.StoredValues;
import io.cairn.wal.LogIdentity;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds a data directory from the files of a {@link io.cairn.engine.directory.Checkpoint} and the commands that were
 * logged after it.
 *
 * <pre>
 *   RESTORING := 'cairn 1 ' generation ' ' stage LF what
 *       stage      copying: files are still missing
 *                  running: all files are present, and the applied offset shows how far the replay has got
 *       what       the caller's description of what is being restored
 * </pre>
 *
 * <p>{@link #open} locks a directory that is empty or holds an interrupted restore. The caller copies the files into
 * {@link #directory}, opens them with {@link #rows}, executes commands through {@link #context} and calls
 * {@link #finish}. No server can start on the directory before that. If the process exits earlier, the same sequence
 * resumes the restore.
 *
 * <p><i>Confined to the restoring thread.</i>
 */
public final class DirectoryRestore implements Closeable {
    private static final String FILE = "RESTORING";
    private static final String FORMAT = "cairn 1 ";
    private static final String COPYING = " copying\n";
    private static final String RUNNING = " running\n";

    /** The directory that a newly created file system contains. */
    private static final String LOST_AND_FOUND = "lost+found";

    /** What an earlier attempt left behind. */
    public enum Leftover {
        /** Nothing: the directory was empty. */
        NOTHING,
        /** Unusable files, which have been deleted. */
        USELESS,
        /** The rows, possibly with some commands already replayed. */
        ROWS
    }

    private final DataDirectory data;
    private final EngineOptions options;
    private final String what;
    private final String generation;
    private final Leftover left;
    private final EngineContext context = new EngineContext();
    private @Nullable RowStore store;

    private DirectoryRestore(DataDirectory data, EngineOptions options, String what, String generation, Leftover left) {
        this.data = data;
        this.options = options;
        this.what = what;
        this.generation = generation;
        this.left = left;
        context.limits(options.limits());
        context.primary(false); // commands that failed on the original node must fail here too
    }

    /**
     * Checks that a directory can be restored into, without changing it.
     *
     * @throws DirectoryInUseException if it holds anything other than the files of an earlier attempt
     */
    public static void requireFree(Path root) throws IOException {
        if (!Files.exists(root)) {
            return;
        }
        if (isLocked(root.resolve("LOCK"))) {
            throw new DirectoryInUseException("directory " + root + " is in use by a running process");
        }
        if (Files.exists(root.resolve(FILE))) {
            return;
        }
        try (Stream<Path> files = Files.list(root)) {
            List<String> names = files.map(file -> file.getFileName().toString())
                    .filter(name -> !name.equals(LOST_AND_FOUND))
                    .sorted()
                    .toList();
            if (!names.isEmpty() && !names.equals(List.of("LOCK"))) {
                throw new DirectoryInUseException("directory " + root + " is not empty: it holds " + names.get(0));
            }
        }
    }

    private static boolean isLocked(Path lock) throws IOException {
        if (!Files.exists(lock)) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.WRITE)) {
            return channel.tryLock() == null;
        } catch (OverlappingFileLockException e) {
            return true;
        }
    }

    /**
     * Locks the directory and starts or resumes a restore.
     *
     * @param what a description that uniquely identifies what is being restored
     * @throws DirectoryInUseException if the directory holds anything else
     */
    public static DirectoryRestore open(EngineOptions options, String what) throws IOException {
        requireFree(options.directory());
        DataDirectory data = DataDirectory.open(options);
        try {
            Path file = data.root().resolve(FILE);
            String note = Files.exists(file) ? Files.readString(file, StandardCharsets.UTF_8) : "";
            String generation = note.startsWith(FORMAT) ? note.split(" ", 4)[2] : "";
            if (!generation.isEmpty()
                    && note.equals(FORMAT + generation + RUNNING + what)
                    && Files.isDirectory(data.store(generation))) {
                return new DirectoryRestore(data, options, what, generation, Leftover.ROWS);
            }
            data.write(FILE, FORMAT + "- copying\n"); // first, so that the files a crash leaves are recognized
            data.announceFirst();
            data.deleteLeftovers(null);
            String made = data.newGeneration();
            Files.createDirectories(data.store(made));
            data.write(FILE, FORMAT + made + COPYING + what);
            return new DirectoryRestore(
                    data, options, what, made, note.isEmpty() ? Leftover.NOTHING : Leftover.USELESS);
        } catch (IOException | RuntimeException e) {
            data.close();
            throw e;
        }
    }

    /** Rejects a directory with an unfinished restore. */
    static void requireNone(Path root) throws IOException {
        if (Files.exists(root.resolve(FILE))) {
            throw new IOException(
                    "data directory " + root + " is not restored yet: cairn-backup restore was interrupted;"
                            + " run it again with the same arguments, or empty the directory");
        }
    }

    /** Returns what an earlier attempt left behind. */
    public Leftover left() {
        return left;
    }

    /**
     * Returns the directory into which the caller must copy and sync the checkpoint's files, unless they are
     * {@link Leftover#ROWS already present}.
     */
    public Path directory() {
        return data.store(generation);
    }

    /**
     * Returns the space available for a restore in bytes. It includes the files of an earlier attempt, since those are
     * either reused or deleted first.
     */
    public static long spaceBytes(Path root) throws IOException {
        return usableBytes(root) + (Files.exists(root.resolve(FILE)) ? bytes(root) : 0);
    }

    private static long bytes(Path root) throws IOException {
        long bytes = 0;
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                bytes += Files.size(file);
            }
        }
        return bytes;
    }

    private static long usableBytes(Path root) throws IOException {
        Path absolute = root.toAbsolutePath();
        @Nullable Path parent = absolute.getParent();
        return Files.exists(absolute) || parent == null
                ? Files.getFileStore(absolute).getUsableSpace()
                : usableBytes(parent);
    }

    /** Opens the row store and returns its applied state, which advances as commands are executed. */
    public AppliedState rows() throws IOException {
        // Commands since the last flush are executed again, so their effects must not be recovered from the journal.
        String noBoot = UUID.randomUUID().toString();
        Path image = directory().resolve(Image.FILE);
        if (left != Leftover.ROWS && Files.exists(image)) {
            Path aside = data.temporary(generation + ".image");
            Files.move(image, aside);
            try (RowStore loaded = RocksRowStore.open(directory(), options.rocks(), noBoot)) {
                Image.load(aside, loaded);
                loaded.flush();
            }
            Files.delete(aside);
        }
        DataDirectory.syncDirectory(directory());
        RowStore opened = RocksRowStore.open(directory(), options.rocks(), noBoot);
        store = opened;
        AppliedState state = Keyspace.readState(opened, options.databases());
        if (state == null) {
            throw new IOException("the restored files have no applied state: they are not a Cairn data store");
        }
        context.keyspace(new Keyspace(opened, null, state));
        data.write(FILE, FORMAT + generation + RUNNING + what);
        return state;
    }

    /** Returns the context in which commands are executed. */
    public EngineContext context() {
        return context;
    }

    /** Frees the rows that commands have deleted. Call it periodically. */
    public void collect() {
        Collector collector = new Collector(context);
        while (collector.runOnce()) {
            // Repeat until no garbage is left.
        }
    }

    /** Makes the commands executed so far durable. */
    public void keep() {
        context.keyspace().store().flush();
    }

    /** Marks the rows as not resumable: after an interruption the restore starts from the beginning. */
    public void restart() throws IOException {
        data.write(FILE, FORMAT + generation + COPYING + what);
    }

    /** Receives keys and hash fields with their expiry times. */
    public interface ExpiryListener {
        /** Receives a key. */
        void key(int db, byte[] key, long dueMillis) throws IOException;

        /** Receives a hash field. */
        void field(int db, byte[] key, byte[] field, long dueMillis) throws IOException;
    }

    /**
     * Reports the keys and hash fields that expire in {@code (afterMillis, toMillis]}. It reads from a checkpoint, so
     * the callback may modify the data.
     */
    public void forEachExpired(long afterMillis, long toMillis, ExpiryListener listener) throws IOException {
        AppliedState state = context.keyspace().state();
        byte[] to = SystemRows.expiry(toMillis == Long.MAX_VALUE ? toMillis : toMillis + 1, 0, SystemRows.EMPTY);
        try (RowView frozen = context.keyspace().store().checkpoint(data.checkpoint("due"));
                RowCursor cursor = frozen.cursor(Family.EXPIRES, SystemRows.EMPTY, to, ReadOptions.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                ByteBuffer entry = ByteBuffer.wrap(cursor.key());
                long atMillis = entry.getLong();
                int namespace = entry.getInt();
                int ofKey = namespace & ~SystemRows.OF_FIELDS;
                byte[] key = new byte[entry.remaining()];
                entry.get(key);
                int db = state.database(ofKey, key);
                if (db >= 0 && namespace == ofKey && atMillis > afterMillis) {
                    listener.key(db, key, atMillis);
                } else if (db >= 0 && namespace != ofKey) { // the entry has only the earliest field's time
                    byte[] row = frozen.get(Family.META, SystemRows.meta(ofKey, key), ReadOptions.DISK);
                    if (row != null) {
                        StoredValues.drain(
                                db, key, row, frozen, new ExpiringFieldFilter(listener, afterMillis, toMillis));
                    }
                }
            }
        }
    }

    /** Completes the data directory under a new replication ID and returns the number of keys. */
    public long finish() throws IOException {
        collect();
        Keyspace keyspace = context.keyspace();
        AppliedState state = keyspace.state();
        LogIdentity own = LogIdentity.of(options.newId().get());
        keyspace.setPosition(Math.max(1, state.offset()), -1); // offset 0 always denotes the empty keyspace
        keyspace.identity(own);
        keyspace.flush();
        closeRows();
        DataDirectory.delete(data.wal(generation));
        try (Wal log = Generation.openWal(data, options, generation, state.offset(), -1, own.id())) {
            log.sync();
        }
        data.current(generation, DataDirectory.Stage.PRIMARY);
        Files.delete(data.root().resolve(FILE));
        data.deleteLeftovers(generation);
        DataDirectory.syncDirectory(data.root());
        return state.allKeys();
    }

    /** Deletes everything that the restore has written. */
    public void discard() throws IOException {
        closeRows();
        data.delete(generation);
        data.deleteLeftovers(null);
        Files.deleteIfExists(data.root().resolve("CURRENT"));
        Files.deleteIfExists(data.root().resolve(FILE));
        Files.deleteIfExists(data.root().resolve("LOCK"));
    }

    private void closeRows() {
        RowStore open = store;
        store = null;
        if (open != null) {
            open.close();
        }
    }

    /** Releases the directory. An unfinished restore is kept for the next attempt. */
    @Override
    public void close() throws IOException {
        try {
            closeRows();
        } finally {
            data.close();
        }
    }
}
