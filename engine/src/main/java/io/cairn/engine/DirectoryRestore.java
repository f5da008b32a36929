package io.cairn.engine;

import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.SystemRows;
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
 * Makes a data directory of rows that a {@link Checkpoint} gave away as files, and of commands that were logged behind them.
 *
 * <pre>
 *   RESTORING := 'cairn 1 ' generation ' ' stage LF what
 *       stage      copying: files are missing; running: all are there, and the rows say how far commands were run
 *       what       is restored, in the caller's words
 * </pre>
 *
 * <p>Life: {@link #open} takes an empty directory, or one in which this was begun before; files are put into {@link #folder}; {@link #rows}
 * opens them; commands are run through {@link #handle}; {@link #finish} makes a data directory of it. No server starts before that.
 * What ends the process meanwhile leaves something that the same call goes on with.
 *
 * <p><i>Confined to the restoring thread.</i>
 */
public final class DirectoryRestore implements Closeable {
    private static final String FILE = "RESTORING";
    private static final String FORMAT = "cairn 1 ";
    private static final String COPYING = " copying\n";
    private static final String RUNNING = " running\n";

    /** What a new file system brings along. */
    private static final String LOST_AND_FOUND = "lost+found";

    /** What an earlier try has left. */
    public enum Left {
        /** Nothing: the directory was empty. */
        NOTHING,
        /** Something that is of no use, and was deleted. */
        USELESS,
        /** The rows, and maybe what was run since. */
        ROWS
    }

    private final DataDirectory data;
    private final EngineOptions options;
    private final String what;
    private final String generation;
    private final Left left;
    private final EngineContext handle = new EngineContext();
    private @Nullable RowStore store;

    private DirectoryRestore(DataDirectory data, EngineOptions options, String what, String generation, Left left) {
        this.data = data;
        this.options = options;
        this.what = what;
        this.generation = generation;
        this.left = left;
        handle.limits(options.limits());
        handle.primary(false); // what failed where the log was written fails here, too
    }

    /**
     * Looks whether a directory can be restored into, and changes nothing.
     *
     * @throws DirectoryInUseException if it holds anything that is not of an earlier try
     */
    public static void requireFree(Path root) throws IOException {
        if (!Files.exists(root)) {
            return;
        }
        if (isLocked(root.resolve("LOCK"))) {
            throw new DirectoryInUseException("folder " + root + " is in use by a running process");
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
                throw new DirectoryInUseException("folder " + root + " is not empty: it holds " + names.get(0));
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
     * Takes the directory.
     *
     * @param what is to be restored, in words that are the same only if it is the same
     * @throws DirectoryInUseException if it holds anything else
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
                return new DirectoryRestore(data, options, what, generation, Left.ROWS);
            }
            data.write(FILE, FORMAT + "- copying\n"); // first, or a crash would leave something unknown
            data.announceFirst();
            data.deleteLeftovers(null);
            String made = data.newGeneration();
            Files.createDirectories(data.store(made));
            data.write(FILE, FORMAT + made + COPYING + what);
            return new DirectoryRestore(data, options, what, made, note.isEmpty() ? Left.NOTHING : Left.USELESS);
        } catch (IOException | RuntimeException e) {
            data.close();
            throw e;
        }
    }

    /** Refuses to open what is not whole. */
    static void requireNone(Path root) throws IOException {
        if (Files.exists(root.resolve(FILE))) {
            throw new IOException(
                    "data directory " + root + " is not restored yet: cairn-backup restore was interrupted;"
                            + " run it again as before, or empty the folder");
        }
    }

    /** What an earlier try has left. */
    public Left left() {
        return left;
    }

    /** Where the files of the rows belong, unless {@link Left#ROWS rows are there}; to be synced by whoever puts them there. */
    public Path folder() {
        return data.store(generation);
    }

    /** Bytes that there is room for in a directory, with what an earlier try has left there: that stays, or is deleted first. */
    public static long roomBytes(Path root) throws IOException {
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

    /** Opens the rows; their state, which moves as commands are run. */
    public AppliedState rows() throws IOException {
        // What was run since the last flush is run again: the rows must not have it already.
        String noBoot = UUID.randomUUID().toString();
        Path image = folder().resolve(Image.FILE);
        if (left != Left.ROWS && Files.exists(image)) {
            Path aside = data.temporary(generation + ".image");
            Files.move(image, aside);
            try (RowStore loaded = RocksRowStore.open(folder(), options.rocks(), noBoot)) {
                Image.load(aside, loaded);
                loaded.flush();
            }
            Files.delete(aside);
        }
        DataDirectory.syncDirectory(folder());
        RowStore opened = RocksRowStore.open(folder(), options.rocks(), noBoot);
        store = opened;
        AppliedState state = Keyspace.readState(opened, options.databases());
        if (state == null) {
            throw new IOException("the rows do not say where they stand: they are none of Cairn's");
        }
        handle.keyspace(new Keyspace(opened, null, state));
        data.write(FILE, FORMAT + generation + RUNNING + what);
        return state;
    }

    /** What commands are run with. */
    public EngineContext handle() {
        return handle;
    }

    /** Frees what commands have deleted; to be called now and then. */
    public void collect() {
        Collector collector = new Collector(handle);
        while (collector.runOnce()) {
            // some garbage after another
        }
    }

    /** Makes durable what was run. */
    public void keep() {
        handle.keyspace().store().flush();
    }

    /** Says that the rows must not be gone on with from now on: after an interruption the restore begins again. */
    public void beginsAgain() throws IOException {
        data.write(FILE, FORMAT + generation + COPYING + what);
    }

    /** Takes what expires. */
    public interface Due {
        /** A key. */
        void key(int db, byte[] key, long dueMillis) throws IOException;

        /** A field of a hash. */
        void field(int db, byte[] key, byte[] field, long dueMillis) throws IOException;
    }

    /** Tells what expires in a span of time, as the rows are now, whatever is done to them meanwhile. */
    public void eachDue(long afterMillis, long toMillis, Due due) throws IOException {
        AppliedState state = handle.keyspace().state();
        byte[] to = SystemRows.expiry(toMillis == Long.MAX_VALUE ? toMillis : toMillis + 1, 0, SystemRows.EMPTY);
        try (RowView frozen = handle.keyspace().store().checkpoint(data.checkpoint("due"));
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
                    due.key(db, key, atMillis);
                } else if (db >= 0 && namespace != ofKey) { // which is due first: others may be later
                    byte[] row = frozen.get(Family.META, SystemRows.meta(ofKey, key), ReadOptions.DISK);
                    if (row != null) {
                        StoredValues.drain(db, key, row, frozen, new DueFields(due, afterMillis, toMillis));
                    }
                }
            }
        }
    }

    /** Makes a data directory of it, with a history of its own; returns the number of keys. */
    public long finish() throws IOException {
        collect();
        Keyspace keyspace = handle.keyspace();
        AppliedState state = keyspace.state();
        LogIdentity own = LogIdentity.of(options.newId().get());
        keyspace.standsAt(Math.max(1, state.offset()), -1); // position 0 is the empty keyspace, for everybody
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

    /** Leaves the directory as empty as it was. */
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

    /** Gives the directory up; what is not finished stays for the next try. */
    @Override
    public void close() throws IOException {
        try {
            closeRows();
        } finally {
            data.close();
        }
    }
}
