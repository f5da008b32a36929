package io.cairn.engine.offline;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.ResumeNote;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Divergence;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.maintenance.Collector;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.DataTypes;
import io.cairn.platform.files.LocalFiles;
import io.cairn.wal.WalIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds a data directory from the files of a {@link io.cairn.engine.directory.Checkpoint} and the commands that were
 * logged after it.
 *
 * <p>The progress in the {@link ResumeNote} is {@code copying} while files are missing. It is {@code running} once all
 * files are present and the applied offset shows how far the replay has got.
 *
 * <p>{@link #open} locks a directory that is empty or holds an interrupted restore. The caller copies the files into
 * {@link #directory}, opens them with {@link #rows}, executes commands through {@link #context} and calls
 * {@link #finish}. No server can start on the directory before that. If the process exits earlier, the same sequence
 * resumes the restore.
 *
 * <p><i>Confined to the restoring thread.</i>
 */
public final class DirectoryRestore implements Closeable {
    private static final String COPYING = "copying";
    private static final String RUNNING = "running";

    /** The directory that a newly created file system contains. */
    private static final String LOST_AND_FOUND = "lost+found";

    /** What an earlier attempt left behind. */
    public enum Leftover {
        /** Nothing that can be used. */
        NOTHING,
        /** Files that may be incomplete, modified, or from another checkpoint. The caller must check each one. */
        FILES,
        /** The rows, possibly with some commands already replayed. */
        ROWS
    }

    private final DataDirectory data;
    private final EngineOptions options;
    private final String what;
    private final Staging staging;
    private final Leftover left;
    private final EngineContext context;

    private DirectoryRestore(
            DataDirectory data,
            EngineOptions options,
            String what,
            Staging staging,
            Leftover left,
            StepObserver steps) {
        this.data = data;
        this.options = options;
        this.context = new EngineContext(options.clock(), steps);
        this.what = what;
        this.staging = staging;
        this.left = left;
        context.configure(old -> old.withLimits(options.limits()));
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
        if (earlierAttempt(DataDirectory.unlocked(root)) != null) {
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

    private static @Nullable ResumeNote earlierAttempt(DataDirectory data) throws IOException {
        ResumeNote note = data.note();
        return note != null && note.kind() == ResumeNote.Kind.RESTORE ? note : null;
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
    public static DirectoryRestore open(EngineOptions options, String what, StepObserver steps) throws IOException {
        requireFree(options.directory());
        DataDirectory data = DataDirectory.open(options);
        try {
            ResumeNote note = earlierAttempt(data);
            if (note != null
                    && note.progress().equals(RUNNING)
                    && note.input().equals(what)
                    && Files.isDirectory(data.store(note.generation()))) {
                Staging resumed = Staging.resumeOffline(data, options, note, steps);
                return new DirectoryRestore(data, options, what, resumed, Leftover.ROWS, steps);
            }
            if (note != null && Files.isDirectory(data.store(note.generation()))) {
                Staging resumed = Staging.resumeOffline(data, options, note, steps);
                resumed.record(ResumeNote.Kind.RESTORE, COPYING, what);
                data.announceFirst(); // the earlier attempt may have made its generation current
                data.deleteLeftovers(null);
                return new DirectoryRestore(data, options, what, resumed, Leftover.FILES, steps);
            }
            Staging created = Staging.createOffline(data, options, ResumeNote.Kind.RESTORE, COPYING, what, steps);
            return new DirectoryRestore(data, options, what, created, Leftover.NOTHING, steps);
        } catch (IOException | RuntimeException e) {
            data.close();
            throw e;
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
        return staging.rowsDirectory();
    }

    /** Deletes everything in the {@link #directory} other than the files with the given names. */
    public void retainFiles(Set<String> names) throws IOException {
        try (Stream<Path> files = Files.list(directory())) {
            for (Path file : files.toList()) {
                if (!names.contains(file.getFileName().toString())) {
                    LocalFiles.deleteRecursively(file);
                }
            }
        }
    }

    /**
     * Returns the space available for a restore in bytes. It includes the files of an earlier attempt, since those are
     * either reused or deleted first.
     */
    public static long spaceBytes(Path root) throws IOException {
        return usableBytes(root) + (earlierAttempt(DataDirectory.unlocked(root)) != null ? bytes(root) : 0);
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
        Keyspace keyspace = staging.openRows();
        // A resumed replay must remember the commands that an earlier attempt has skipped.
        Path diverged = staging.directory().resolve(Divergence.FILE);
        if (left != Leftover.ROWS) {
            Files.deleteIfExists(diverged);
        }
        keyspace.divergence(new Divergence(diverged));
        context.keyspace(keyspace);
        staging.record(ResumeNote.Kind.RESTORE, RUNNING, what);
        return keyspace.state();
    }

    /** Returns the context in which commands are executed. */
    public EngineContext context() {
        return context;
    }

    /** Frees the rows that commands have deleted. Call it periodically. */
    public void collect() {
        new Collector(context).runToEnd();
    }

    /** Marks the rows as not resumable: after an interruption the replay starts from the beginning. */
    public void restart() throws IOException {
        staging.record(ResumeNote.Kind.RESTORE, COPYING, what);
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
                RowCursor cursor = frozen.cursor(Family.EXPIRES, SystemRows.EMPTY, to, ReadMode.DISK)) {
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
                    byte[] row = frozen.get(Family.META, SystemRows.meta(ofKey, key), ReadMode.DISK);
                    if (row != null) {
                        DataTypes.drain(db, key, row, frozen, new ExpiringFieldFilter(listener, afterMillis, toMillis));
                    }
                }
            }
        }
    }

    /** Records the data set that the restored data belongs to, or null if that is unknown. */
    public void dataSet(@Nullable String id) throws IOException {
        staging.dataSet(id);
    }

    /** Completes the data directory under a new replication ID and returns the number of keys. */
    public long finish() throws IOException {
        Files.deleteIfExists(staging.directory().resolve(Divergence.FILE)); // the new history starts with this data
        collect();
        Keyspace keyspace = context.keyspace();
        AppliedState state = keyspace.state();
        WalIdentity own = WalIdentity.of(options.newId().get());
        keyspace.setPosition(Math.max(1, state.offset()), -1); // offset 0 always denotes the empty keyspace
        keyspace.ids().replace(own);
        keyspace.flush();
        staging.publish();
        return state.allKeys();
    }

    /**
     * Completes the data directory as that of a replica, which continues the restored history, and returns the number of
     * keys.
     *
     * @param history the replication IDs under which the applied offset is valid
     */
    public long finishAsReplica(WalIdentity history) throws IOException {
        collect();
        Keyspace keyspace = context.keyspace();
        keyspace.ids().replace(history);
        keyspace.flush();
        staging.publishAsStandby();
        return keyspace.state().allKeys();
    }

    /** Deletes the files of an interrupted restore, if the directory has one, so that a server can start on it. */
    public static void discardUnfinished(EngineOptions options) throws IOException {
        if (earlierAttempt(DataDirectory.unlocked(options.directory())) != null) {
            try (DirectoryRestore restore = open(options, "", StepObserver.NONE)) {
                restore.discard();
            }
        }
    }

    /** Deletes everything that the restore has written. */
    public void discard() throws IOException {
        restart();
        staging.suspend();
        data.delete(staging.note().generation());
        data.deleteLeftovers(null);
        Files.deleteIfExists(data.root().resolve("CURRENT"));
        data.deleteNote(); // last, so that the files which a crash leaves are recognized
        Files.deleteIfExists(data.root().resolve("LOCK"));
    }

    /** Releases the directory. An unfinished restore is kept for the next attempt. */
    @Override
    public void close() throws IOException {
        try {
            staging.suspend();
        } finally {
            data.close();
        }
    }
}
