package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.KeyAccess;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.rocks.FileChecksums;
import io.cairn.engine.rows.rocks.RocksCheckpoint;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.engine.types.Libraries;
import io.cairn.platform.files.LocalFiles;
import io.cairn.wal.Pin;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A consistent, read-only view of the whole keyspace at a known WAL offset. Writes continue while it is open.
 *
 * <p>The checkpoint pins the WAL from that offset until it is closed, so a replica that receives its contents can
 * continue with the WAL from there. Close it only after its last consumer holds a pin of its own.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Checkpoint implements Closeable {
    /** Files that are private to the process that has the row store open. */
    private static final Pattern PRIVATE_FILES =
            Pattern.compile("LOG.*|LOCK|BOOT|HOT_ROWS.*|KEY_FILTER.*|[0-9]+\\.log|image\\.parity");

    private final Path path;
    private final RowView view;
    private final AppliedState state;
    private final @Nullable String dataSet;
    private final Pin pin;
    private final AccessSource accesses;
    private volatile boolean abandoned;
    private volatile Runnable onClose = () -> {};

    private Checkpoint(
            Path path, RowView view, AppliedState state, @Nullable String dataSet, Pin pin, AccessSource accesses) {
        this.path = path;
        this.view = view;
        this.state = state;
        this.dataSet = dataSet;
        this.pin = pin;
        this.accesses = accesses;
    }

    /** Creates a checkpoint with the store's files hard-linked under {@code path}, and pins the WAL at its offset. */
    static Checkpoint of(
            Keyspace keyspace,
            @Nullable String dataSet,
            Path path,
            int databases,
            Consumer<Runnable> guard,
            AccessSource accesses)
            throws IOException {
        Pin pin = keyspace.wal().pin(keyspace.state().offset());
        try {
            RowView view = keyspace.store().checkpoint(path, guard);
            AppliedState state = StateRows.read(view, databases);
            if (state == null) {
                view.close();
                throw new IllegalStateException("checkpoint has no applied state");
            }
            keyspace.syncWal(state.offset()); // Its readers cannot roll back, and the memory engine flushes nothing.
            pin.advance(state.offset());
            return new Checkpoint(path, view, state, dataSet, pin, accesses);
        } catch (RuntimeException e) {
            pin.close();
            throw e;
        }
    }

    /** Sets a task that runs when this checkpoint is closed, and returns the checkpoint. */
    Checkpoint onClose(Runnable task) {
        onClose = task;
        return this;
    }

    /** Returns the replication IDs, offset, selected database and key counts at the time of the checkpoint. */
    public AppliedState state() {
        return state;
    }

    /** Returns the rows. The caller must not close the view. */
    public RowView rows() {
        return view;
    }

    /** Returns the {@link DataSetId} of the keys, or null if it is unknown. */
    public @Nullable String dataSet() {
        return dataSet;
    }

    /**
     * Returns the immutable files that hold the rows, as input for a {@link io.cairn.engine.offline.DirectoryRestore}.
     * They exist until the checkpoint is closed. With the memory engine, this call writes them.
     */
    public List<Path> files() throws IOException {
        if (!Files.exists(path)) {
            LocalFiles.createDirectories(path);
            new Image(path, path.resolve("temp"), -1).write(view, state.offset(), () -> {});
        }
        try (Stream<Path> files = Files.list(path)) {
            return files.filter(file -> !PRIVATE_FILES
                            .matcher(file.getFileName().toString())
                            .matches())
                    .sorted()
                    .toList();
        }
    }

    /**
     * Verifies RocksDB's checksums in one of the {@link #files}, or in a copy of it. Only SST and blob files are read:
     * the others are verified whenever they are opened.
     *
     * @param name the name that the file has in the checkpoint
     * @param isDirect whether to bypass the page cache
     * @throws io.cairn.engine.rows.CorruptStoreException if the file is corrupt
     */
    public static void verify(Path file, String name, boolean isDirect) throws IOException {
        if (name.endsWith(".sst") || name.endsWith(".blob")) {
            FileChecksums.verify(file, name, isDirect);
        }
    }

    /** See {@link RocksCheckpoint#hasUnexpectedBlobHeader}. */
    public boolean hasUnexpectedBlobHeader() throws IOException {
        return view instanceof RocksCheckpoint rocks && rocks.hasUnexpectedBlobHeader();
    }

    /** Releases the WAL pin early, because no consumer will continue from this checkpoint's offset. */
    public void releaseWal() {
        pin.close();
    }

    /** Returns the key count of all databases. */
    public long keys() {
        return state.allKeys();
    }

    /** Returns false only if there is certainly no key. It may read from disk. */
    public boolean mayHaveKeys() {
        return state.search(view, ReadMode.DISK_ONCE).isAnyInUse(state.allSpaces());
    }

    /** Makes {@link #drain} fail with an exception, on whichever thread it is running. */
    public void abandon() {
        abandoned = true;
    }

    /** Sends every function library to the sink. */
    public void drainLibraries(EntrySink sink) throws IOException {
        Libraries.drain(view, sink);
    }

    /** Returns the definitions of the search indexes. */
    public List<IndexDefinition> indexes() {
        return state.mayHaveIndexes() ? IndexDefinitions.all(view) : List.of();
    }

    /** Sends the slot imports that are in progress. They must precede all keys. */
    public void drainImports(EntrySink sink) throws IOException {
        for (Map.Entry<String, BitSet> move : state.imports().arriving().entrySet()) {
            sink.arriving(move.getKey(), move.getValue());
        }
    }

    /**
     * Sends the function libraries, the index definitions, the slot imports and then all keys to the sink, by database and in key order. Keys
     * that have expired but are not yet deleted are included.
     */
    public void drain(EntrySink sink) throws IOException {
        drainLibraries(sink);
        for (IndexDefinition index : indexes()) {
            sink.index(index);
        }
        drainImports(sink);
        drain(state.ownSpaces(), sink);
    }

    /** Like {@link #drain(EntrySink)}, for rows that do not change and that the caller has opened. */
    public static void drain(RowView rows, AppliedState state, EntrySink sink) throws IOException {
        // It is not closed, because it owns neither files nor the view.
        new Checkpoint(Path.of(""), rows, state, null, Pin.none(state.offset()), (namespace, key) -> null).drain(sink);
    }

    /** Sends every key of a database to the sink, except keys that await deletion because their slot was lost. */
    public void drain(int db, EntrySink sink) throws IOException {
        if (state.hasSlots()) {
            drain(state.ownSpaces(), sink);
        } else {
            drain(db, SystemRows.EMPTY, key -> true, sink);
        }
    }

    /** Sends every key of the given spaces to the sink, space by space. */
    public void drain(BitSet spaces, EntrySink sink) throws IOException {
        try (KeyScan scan = scan(spaces, 0, SystemRows.EMPTY)) {
            scan.drain(key -> true, sink);
        }
    }

    /**
     * Sends keys to the sink in key order, starting at {@code first}, for as long as {@code continues} accepts them. An
     * unreadable value fails only after its key has been accepted, so the caller knows which key an error concerns.
     *
     * @param space a database, or a slot in cluster mode
     * @return the key that was not accepted, or null if there are no more keys
     */
    public byte @Nullable [] drain(int space, byte[] first, Predicate<byte[]> continues, EntrySink sink)
            throws IOException {
        BitSet spaces = new BitSet();
        spaces.set(space);
        try (KeyScan scan = scan(spaces, space, first)) {
            return scan.drain(continues, sink);
        }
    }

    /** Starts a scan of the keys that {@link #drain(EntrySink)} sends, from a key in a space onwards. */
    public KeyScan scan(int fromSpace, byte[] fromKey) {
        return scan(state.ownSpaces(), fromSpace, fromKey);
    }

    /** Runs often while a scan is sorting, on the thread that waits for the next keys. An exception ends the scan. */
    @FunctionalInterface
    public interface SortListener {
        void onProgress() throws IOException;
    }

    /**
     * Starts a scan in version order, which reads the rows sequentially. Rows in memory stay in key order.
     *
     * @param quota unless the scan starts at the first key, that of the scan which has reached the position
     */
    public KeyScan scan(int fromSpace, byte[] fromKey, SortQuota quota, SortListener listener) {
        if (view.scanPool() == null) {
            return scan(fromSpace, fromKey);
        }
        DeferredKeys deferred = new DeferredKeys(view, state, quota, path.resolveSibling(""), () -> report(listener));
        return new KeyScan(view, state, state.ownSpaces(), fromSpace, fromKey, () -> abandoned, deferred);
    }

    private void report(SortListener listener) {
        try {
            if (abandoned) {
                throw new InterruptedIOException("checkpoint read was cancelled");
            }
            listener.onProgress();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private KeyScan scan(BitSet spaces, int fromSpace, byte[] fromKey) {
        return new KeyScan(view, state, spaces, fromSpace, fromKey, () -> abandoned, null);
    }

    /** The current access statistics of a key that a {@link #scan} has returned, or null if there are none. */
    public @Nullable KeyAccess access(KeyRange.Key key) {
        return accesses.of(state.namespace(key.space()), key.name());
    }

    /** Estimates the number of keys and element rows. Deleted collections count until they are compacted away. */
    public long estimatedRows() {
        return state.ownKeys() + view.estimatedRows(Family.ROWS);
    }

    @Override
    public void close() {
        try {
            view.close();
            LocalFiles.deleteRecursively(path); // the image that files() writes for the memory engine
        } catch (IOException e) {
            throw new StorageException("checkpoint could not be removed: " + path, e);
        } finally {
            releaseWal();
            onClose.run();
        }
    }
}
