package io.cairn.engine.salvage;

import io.cairn.engine.directory.AccessSource;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.DataSetId;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Image;
import io.cairn.engine.directory.ImageParity;
import io.cairn.engine.directory.ImageView;
import io.cairn.engine.directory.InitialData;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.DialectHistory;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.offline.DirectoryLoad;
import io.cairn.engine.replay.CommandApplier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.rocks.SalvagedStore;
import io.cairn.platform.files.Directory;
import io.cairn.platform.files.FsDirectory;
import io.cairn.wal.CorruptWalException;
import io.cairn.wal.WalCursor;
import io.cairn.wal.WalOptions;
import io.cairn.wal.WalTooNewException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies the readable keys of a stopped data directory into a new one, without changing the source.
 *
 * <ol>
 *   <li>The {@link ReadableKeys} as of the last flush or image are bulk-loaded.
 *   <li>The WAL after them is replayed ({@link SalvageExecutor}), up to its end or its first corrupt record.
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
     */
    public record Report(long keys, long offset, Losses losses) {}

    private static final int BUFFER_BYTES = 1 << 20;

    private final RowView rows;
    private final AppliedState state;
    private final Path wal;
    private final @Nullable String dataSet;
    private final DialectHistory dialects;
    private final CommandExecutor executor;
    private final Losses losses;
    private long offset;

    private Salvage(
            RowView rows,
            int databases,
            Path wal,
            @Nullable String dataSet,
            DialectHistory dialects,
            CommandExecutor executor)
            throws IOException {
        AppliedState stored = StateRows.readSalvaged(rows, databases);
        if (stored == null) {
            throw new IOException("the rows beside " + wal + " have no applied state");
        }
        this.rows = rows;
        this.state = stored;
        this.wal = wal;
        this.dataSet = dataSet;
        this.dialects = dialects;
        this.losses = new Losses(state.hasSlots());
        this.executor = new SalvageExecutor(executor, losses);
        this.offset = state.offset();
    }

    /**
     * Salvages a directory into that of {@code target}, which must be empty or absent.
     *
     * @throws IOException if the source is in use, or its rows cannot be opened at all
     */
    public static Report run(Path source, EngineOptions target, CommandExecutor executor) throws IOException {
        requireEmpty(target.directory());
        Path reconstructed = null;
        try (DataDirectory data = DataDirectory.openReadOnly(source)) {
            if (data == null) {
                throw new IOException("data directory " + source + " is in use by a running process: stop it first");
            }
            String generation = generation(data);
            Path wal = data.effectiveWal(generation);
            String dataSet = new DataSetId(data.generation(generation)).get();
            Path image = data.image(generation);
            if (Files.exists(image) && !isIntact(image)) {
                // Beside the new data, because the temporary directory may be much smaller.
                reconstructed = Files.createDirectories(target.directory()).resolve("reconstructed-image");
                ImageParity.reconstruct(image, reconstructed);
                if (!isIntact(reconstructed)) {
                    throw new IOException("image " + image + " is too corrupt to be reconstructed: restore a backup");
                }
                image = reconstructed;
            }
            try (RowView saved = Files.exists(image) ? ImageView.open(image) : null;
                    RowView flushed =
                            Files.exists(data.store(generation)) ? SalvagedStore.open(data.store(generation)) : null) {
                // A directory has both after a change of the engine. The newer rows are those of the last run.
                Salvage newest = null;
                for (RowView rows :
                        Stream.of(flushed, saved).filter(Objects::nonNull).toList()) {
                    Salvage next = new Salvage(rows, target.databases(), wal, dataSet, data.dialects(), executor);
                    newest = newest == null || next.offset >= newest.offset ? next : newest;
                }
                if (newest == null) {
                    throw new IOException(data.generation(generation) + " has neither a row store nor an image");
                }
                return newest.into(target);
            }
        } catch (StorageException e) {
            throw new IOException(
                    String.valueOf(e.getMessage()).replace(CorruptStoreException.ADVICE, ": restore a backup"), e);
        } finally {
            if (reconstructed != null) {
                Files.deleteIfExists(reconstructed);
            }
        }
    }

    private static boolean isIntact(Path image) throws IOException {
        try {
            Image.verify(image);
            return true;
        } catch (CorruptStoreException e) {
            return false;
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
        return current.generation();
    }

    private Report into(EngineOptions target) throws IOException {
        // The lost keys are not stored, so an interrupted salvage must never be resumed.
        String input = "salvage " + target.newId().get();
        try (DirectoryLoad load = DirectoryLoad.open(
                state.hasSlots() ? target.inSlots() : target, input, false, Long.MAX_VALUE, StepObserver.NONE)) {
            load.load(this);
            return new Report(load.keys(), offset, losses);
        }
    }

    @Override
    public void into(EntrySink sink) throws IOException {
        new ReadableKeys(rows, state, AccessSource.NONE, losses, () -> false).copyTo(sink, null);
    }

    @Override
    public @Nullable String dataSet() {
        return dataSet;
    }

    @Override
    public void run(CommittableBatch batch, Runnable collect) throws IOException {
        CommandApplier applier = new CommandApplier(batch, executor, (at, isSynced) -> {}, 0, state.streamDb())
                .withDialects(position -> dialects.at(state.offset() + position));
        String stop = "";
        try {
            replay(applier, collect);
        } catch (CorruptWalException e) {
            stop = e.reason() + " in " + e.file();
        } catch (WalTooNewException e) {
            stop = "a file of the WAL has an unknown version"; // the rows are from a known one
        } catch (UnitFailedException e) {
            // The lost keys may already reflect a part of the transaction that was rolled back.
            throw new IOException(
                    "command " + e.command() + " at WAL offset " + (state.offset() + e.position()) + " cannot be run: "
                            + e.getMessage(),
                    e);
        }
        offset = state.offset() + applier.committed();
        if (!stop.isEmpty()) {
            losses.add("The writes after WAL offset " + offset + ", if any, cannot be read: " + stop + ".");
        }
    }

    private void replay(CommandApplier applier, Runnable collect) throws IOException {
        if (!Files.isDirectory(wal)) {
            throw new CorruptWalException(wal.toString(), -1, "the WAL is missing");
        }
        Directory directory = FsDirectory.existing(wal);
        long base = WalCursor.Extent.bases(directory).stream()
                .filter(each -> each <= state.offset())
                .max(Long::compare)
                .orElseThrow(() ->
                        new CorruptWalException(wal.toString(), -1, "the first segment that is needed is missing"));
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        long position = state.offset();
        long collected = position;
        try (WalCursor records = new WalCursor(directory, WalOptions.defaults(), base)) {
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
