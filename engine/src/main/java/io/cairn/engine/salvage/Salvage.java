package io.cairn.engine.salvage;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.InitialData;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.offline.DirectoryLoad;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.StreamApplier;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SkippingCursor;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.rocks.InspectedStore;
import io.cairn.engine.types.Libraries;
import io.cairn.engine.types.StoredValues;
import io.cairn.wal.CorruptLogException;
import io.cairn.wal.Directory;
import io.cairn.wal.FsDirectory;
import io.cairn.wal.WalCursor;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Copies the readable keys of a stopped data directory into a new one, without changing the source.
 *
 * <ol>
 *   <li>The keys as of the last flush are bulk-loaded. A value in rows is read twice, and is copied only if the first
 *       pass reaches its end.
 *   <li>The WAL after that flush is replayed ({@link SalvageExecutor}), up to its end or its first corrupt record.
 * </ol>
 *
 * <p>Every key of the result therefore has the complete value that it had at one WAL offset.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Salvage implements InitialData {
    /**
     * The outcome.
     *
     * @param keys the number of keys in the new directory
     * @param offset the WAL offset of the source that the new directory reflects
     * @param otherLosses what is missing besides the lost keys, as complete sentences
     */
    public record Report(long keys, long offset, LostKeys lost, List<String> otherLosses) {
        /** Whether the new directory has all data. */
        public boolean isComplete() {
            return lost.isEmpty() && otherLosses.isEmpty();
        }
    }

    private static final int BUFFER_BYTES = 1 << 20;

    private final RowView rows;
    private final AppliedState state;
    private final Path wal;
    private final CommandExecutor executor;
    private final LostKeys lost;
    private final List<String> otherLosses = new ArrayList<>();
    private long offset;

    private Salvage(RowView rows, AppliedState state, Path wal, CommandExecutor executor) {
        this.rows = rows;
        this.state = state;
        this.wal = wal;
        this.lost = new LostKeys(state.hasSlots());
        this.executor = new SalvageExecutor(executor, lost);
        this.offset = state.offset();
    }

    /**
     * Salvages a directory into that of {@code target}, which must be empty or absent.
     *
     * @throws IOException if the source is in use, or its row store cannot be opened at all
     */
    public static Report run(Path source, EngineOptions target, CommandExecutor executor) throws IOException {
        requireEmpty(target.directory());
        try (DataDirectory data = DataDirectory.openReadOnly(source)) {
            if (data == null) {
                throw new IOException("data directory " + source + " is in use by a running process: stop it first");
            }
            String generation = generation(data);
            try (InspectedStore store = InspectedStore.open(data.store(generation))) {
                store.completeFlush();
                AppliedState state = Keyspace.readState(store, target.databases());
                if (state == null) {
                    throw new IOException("the row store of " + source + " has no applied state");
                }
                return new Salvage(store, state, data.effectiveWal(generation), executor).into(target);
            }
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static void requireEmpty(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.list(directory)) {
                if (files.anyMatch(file -> !file.endsWith("lost+found"))) {
                    throw new IOException(directory + " is not empty: name a new directory");
                }
            }
        }
    }

    private static String generation(DataDirectory data) throws IOException {
        DataDirectory.Current current = Files.isDirectory(data.root()) ? data.current() : null;
        if (current == null || current.stage() == DataDirectory.Stage.MAKING) {
            throw new IOException(data.root() + " is not a Cairn data directory, or holds no data");
        }
        data.requireComplete();
        if (Files.exists(data.image(current.generation())) || !Files.exists(data.store(current.generation()))) {
            throw new IOException(data.root() + " is not a directory of engine rocksdb, so it cannot be salvaged");
        }
        return current.generation();
    }

    private Report into(EngineOptions target) throws IOException {
        // The lost keys are not stored, so an interrupted salvage must never be resumed.
        String input = "salvage " + target.newId().get();
        try (DirectoryLoad load =
                DirectoryLoad.open(state.hasSlots() ? target.inSlots() : target, input, false, Long.MAX_VALUE)) {
            load.load(this);
            return new Report(load.keys(), offset, lost, List.copyOf(otherLosses));
        }
    }

    @Override
    public void into(EntrySink sink) throws IOException {
        try {
            Libraries.drain(rows, sink);
        } catch (CorruptStoreException e) {
            otherLosses.add("The function libraries cannot be read.");
        }
        for (Map.Entry<String, BitSet> move : state.imports().arriving().entrySet()) {
            sink.arriving(move.getKey(), move.getValue());
        }
        for (int space = 0; space < state.spaces(); space++) {
            if (state.keysOf(space) > 0 && !state.imports().lost().get(space)) {
                copySpace(space, sink);
            }
        }
    }

    private void copySpace(int space, EntrySink sink) throws IOException {
        byte[] from = SystemRows.namespaceStart(state.namespace(space));
        byte[] to = SystemRows.namespaceStart(state.namespace(space) + 1);
        try (SkippingCursor keys = new SkippingCursor(
                start -> rows.cursor(Family.META, start, to, ReadOptions.DISK),
                from,
                to,
                (low, high) -> lost.addRange(space, name(low), Arrays.equals(high, to) ? null : name(high)))) {
            for (; keys.valid(); keys.next()) {
                copyKey(state.hasSlots() ? 0 : space, keys.key(), keys.value(), sink);
            }
        }
    }

    /** A bound of a range can be shorter than a namespace, if it ends with zeros. */
    private static byte[] name(byte[] bound) {
        return bound.length <= Integer.BYTES ? SystemRows.EMPTY : MetaKey.name(bound);
    }

    private void copyKey(int db, byte[] metaKey, byte[] stored, EntrySink sink) throws IOException {
        byte[] key = MetaKey.name(metaKey);
        byte[] row;
        try {
            row = SplitRow.isHead(stored)
                    ? SplitRow.join(stored, rows.get(Family.VALUES, metaKey, ReadOptions.DISK))
                    : stored;
            if (MetaRow.inRows(row)) {
                StoredValues.drain(db, key, row, rows, new EntrySink.Discarding());
            }
        } catch (CorruptStoreException e) {
            lost.add(db, key);
            return;
        }
        StoredValues.drain(db, key, row, rows, sink);
    }

    @Override
    public void run(CommandBatch batch, Runnable collect) throws IOException {
        StreamApplier applier = new StreamApplier(batch, executor, (at, isSynced) -> {}, 0, state.streamDb());
        String stop = "";
        try {
            replay(applier, collect);
        } catch (CorruptLogException e) {
            stop = e.reason() + " in " + e.file();
        } catch (UnitFailedException e) {
            // The lost keys may already reflect a part of the transaction that was rolled back.
            throw new IOException(
                    "command " + e.command() + " at WAL offset " + (state.offset() + e.position()) + " cannot be run: "
                            + e.getMessage(),
                    e);
        }
        offset = state.offset() + applier.committed();
        if (!stop.isEmpty()) {
            otherLosses.add("The writes after WAL offset " + offset + " cannot be read: " + stop + ".");
        }
    }

    private void replay(StreamApplier applier, Runnable collect) throws IOException {
        if (!Files.isDirectory(wal)) {
            throw new CorruptLogException(wal.toString(), -1, "the WAL is missing");
        }
        Directory directory = FsDirectory.existing(wal);
        WalCursor.Extent extent = WalCursor.Extent.of(directory);
        if (extent.start() > state.offset()) {
            throw new CorruptLogException(wal.toString(), -1, "the first segment that is needed is missing");
        }
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        long position = state.offset();
        long collected = position;
        try (WalCursor records = new WalCursor(directory, WalOptions.defaults(), extent.baseOf(position))) {
            while (records.next() && (records.end() <= position || records.verify())) {
                while (position < records.end()) {
                    int kept = buffer.position();
                    records.read(buffer, position);
                    position += buffer.position() - kept;
                    applier.apply(buffer.flip(), records.millis());
                    buffer.compact();
                }
                if (position - collected >= BUFFER_BYTES) {
                    collect.run();
                    collected = position;
                }
            }
        }
    }
}
