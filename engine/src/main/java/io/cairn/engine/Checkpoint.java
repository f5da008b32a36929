package io.cairn.engine;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.Libraries;
import io.cairn.engine.types.StoredValues;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The whole keyspace, frozen at a known log position, while writes go on.
 *
 * <p>It pins the log from that position until it is closed: a replica that is sent its contents can go on with the log from
 * there. Close it only when its last consumer holds a pin of its own.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Checkpoint implements Closeable {
    /** What whoever has a row store open writes for himself. */
    private static final Pattern OWN_FILES = Pattern.compile("LOG.*|LOCK|BOOT|[0-9]+\\.log");

    private final Path path;
    private final RowView view;
    private final AppliedState state;
    private final @Nullable Pin pin;
    private volatile boolean abandoned;

    private Checkpoint(Path path, RowView view, AppliedState state, @Nullable Pin pin) {
        this.path = path;
        this.view = view;
        this.state = state;
        this.pin = pin;
    }

    /** Freezes a keyspace, with its rows linked at a path, and pins its log from there. */
    static Checkpoint of(Keyspace keyspace, Path path, int databases) throws IOException {
        Wal wal = keyspace.wal();
        @Nullable Pin pin = wal == null ? null : wal.pin(keyspace.state().offset());
        try {
            RowView view = keyspace.store().checkpoint(path);
            AppliedState state = Keyspace.readState(view, databases);
            if (state == null) {
                view.close();
                throw new IllegalStateException("a checkpoint holds its applied state");
            }
            if (pin != null) {
                pin.advance(state.offset());
            }
            return new Checkpoint(path, view, state, pin);
        } catch (RuntimeException e) {
            if (pin != null) {
                pin.close();
            }
            throw e;
        }
    }

    /** Ids, offset, selected database and counts as of the checkpoint. */
    public AppliedState state() {
        return state;
    }

    /**
     * The rows as files that nobody changes, for a {@link DirectoryRestore} to take back. They last as long as the checkpoint; with rows
     * in memory they are written now.
     */
    public List<Path> files() throws IOException {
        if (!Files.exists(path)) {
            Files.createDirectories(path);
            new Image(path, path.resolve("temp"), -1).write(view, state.offset(), () -> {});
        }
        try (Stream<Path> files = Files.list(path)) {
            return files.filter(file ->
                            !OWN_FILES.matcher(file.getFileName().toString()).matches())
                    .sorted()
                    .toList();
        }
    }

    /** Says that nobody goes on with the log from here: it need not be kept. */
    public void giveUpLog() {
        Pin held = pin;
        if (held != null) {
            held.close();
        }
    }

    /** Number of keys in all databases. */
    public long keys() {
        long keys = 0;
        for (int db = 0; db < state.databases(); db++) {
            keys += state.keys(db);
        }
        return keys;
    }

    /** Ends {@link #drain} with an exception, on whatever thread it is. */
    public void abandon() {
        abandoned = true;
    }

    /** Sends every library of functions to the sink. */
    public void drainLibraries(EntrySink sink) throws IOException {
        Libraries.drain(view, sink);
    }

    /** Sends which slots are on their way here, before any key. */
    public void drainImports(EntrySink sink) throws IOException {
        for (Map.Entry<String, BitSet> move : state.imports().arriving().entrySet()) {
            sink.arriving(move.getKey(), move.getValue());
        }
    }

    /**
     * Sends every library, and then every key, to the sink, database by database in order of keys; those that are due but
     * not deleted too.
     */
    public void drain(EntrySink sink) throws IOException {
        drainLibraries(sink);
        drainImports(sink);
        for (int db = 0; db < state.databases(); db++) {
            if (state.keys(db) > 0) {
                drain(db, sink);
            }
        }
    }

    /** Sends every key of a database to the sink, but for those that are being deleted since their slot was lost. */
    public void drain(int db, EntrySink sink) throws IOException {
        if (state.hasSlots()) {
            BitSet kept = new BitSet();
            kept.set(0, KeySlot.COUNT);
            kept.andNot(state.imports().lost());
            drain(kept, sink);
        } else {
            drain(db, state.namespace(db), sink);
        }
    }

    /** Sends every key of some slots to the sink, slot by slot; of a node of a cluster. */
    public void drain(BitSet slots, EntrySink sink) throws IOException {
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            if (state.keysOf(slot) > 0) {
                drain(0, state.namespace(slot), sink);
            }
        }
    }

    private void drain(int db, int namespace, EntrySink sink) throws IOException {
        byte[] from = SystemRows.namespaceStart(namespace);
        byte[] to = SystemRows.namespaceStart(namespace + 1);
        try (RowCursor cursor = view.cursor(Family.META, from, to, ReadOptions.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                if (abandoned) {
                    throw new InterruptedIOException("given up");
                }
                byte[] metaKey = cursor.key();
                byte[] key = Arrays.copyOfRange(metaKey, from.length, metaKey.length);
                StoredValues.drain(db, key, cursor.value(), view, sink);
            }
        }
    }

    @Override
    public void close() {
        try {
            view.close();
            DataDirectory.delete(path); // of rows in memory
        } catch (IOException e) {
            throw new StorageException("checkpoint could not be removed: " + path, e);
        } finally {
            giveUpLog();
        }
    }
}
