package io.cairn.engine;

import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.Divergence;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.Step;
import io.cairn.engine.keyspace.StepObserver;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.wal.CorruptLogException;
import io.cairn.wal.ExaminedLog;
import io.cairn.wal.FsDirectory;
import io.cairn.wal.GroupSync;
import io.cairn.wal.LogIdentity;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A row store and a log that belong together, open, with the thread that syncs the log; for rows in memory also the
 * {@link Image} that the log leads on from.
 *
 * <p><i>Guarded by the engine.</i>
 */
final class Generation implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Generation.class);

    private final String name;
    private final Keyspace keyspace;
    private final @Nullable GroupSync sync;
    private final @Nullable Image image;
    private final @Nullable RollbackPoints rollbackPoints;

    private Generation(
            String name,
            Keyspace keyspace,
            @Nullable GroupSync sync,
            @Nullable Image image,
            @Nullable RollbackPoints rollbackPoints) {
        this.name = name;
        this.keyspace = keyspace;
        this.sync = sync;
        this.image = image;
        this.rollbackPoints = rollbackPoints;
    }

    String name() {
        return name;
    }

    Keyspace keyspace() {
        return keyspace;
    }

    @Nullable
    GroupSync sync() {
        return sync;
    }

    /** What the rows begin from after a restart; null for rows on disk, and for memory without a log. */
    @Nullable
    Image image() {
        return image;
    }

    /** Earlier rows to which this generation can go back; null with rows in memory, where the image serves. */
    @Nullable
    RollbackPoints rollbackPoints() {
        return rollbackPoints;
    }

    /** The same with another keyspace over its rows and its log. */
    Generation with(Keyspace other) {
        return new Generation(name, other, sync, image, rollbackPoints);
    }

    /** Has nobody find the rows as they were before: what is kept of them is replaced. */
    void forgetEarlierRows(int databases) throws IOException {
        RollbackPoints points = rollbackPoints;
        if (points != null) {
            points.dropBehind(-1);
        }
        keepRows(databases);
    }

    /** Makes an empty generation whose log begins at {@code base}. */
    static Generation create(DataDirectory data, EngineOptions options, LogIdentity identity, long base)
            throws IOException {
        String name = data.newGeneration();
        RowStore store = openStore(data, options, name);
        @Nullable Wal wal = null;
        try {
            if (options.log()) {
                wal = openWal(data, options, name, base, -1, identity.id());
                if (identity.previousId() != null) {
                    wal.identity(identity);
                }
            }
            AppliedState state = AppliedState.empty(identity, options.databases(), options.slots(), base, -1);
            RowBatch batch = store.newBatch();
            state.writeTo(batch, 0);
            store.write(batch);
            store.flush();
            return running(
                    data, name, new Keyspace(store, wal, state), wal, firstImage(data, options, name, store, base));
        } catch (IOException | RuntimeException e) {
            close(store, wal, e);
            throw e;
        }
    }

    /**
     * Opens a generation that is there. Rows may be behind the log: the caller replays from the applied offset.
     *
     * @throws IOException if log and rows do not fit together: nothing was changed then
     */
    static Generation open(DataDirectory data, EngineOptions options, String name) throws IOException {
        return open(data, options, name, false);
    }

    /**
     * The same.
     *
     * @param examined whether {@link #examine} has found nothing wrong since the directory was taken
     */
    static Generation open(DataDirectory data, EngineOptions options, String name, boolean examined)
            throws IOException {
        requireParts(data, options, name);
        if (!options.memory() && !examined) {
            examine(data, options, name);
        }
        RowStore store = openStore(data, options, name);
        @Nullable Wal wal = null;
        try {
            AppliedState state = Keyspace.readState(store, options.databases());
            if (state == null) {
                throw noState(data, name);
            }
            if (options.memory()) {
                requireFit(data, options, name, data.image(name), state);
            }
            wal = openWal(
                    data,
                    options,
                    name,
                    state.offset(),
                    state.streamDb(),
                    state.identity().id());
            if (state.offset() > wal.end()) {
                wal = continueLostLog(data, options, name, wal, state);
            }
            Keyspace keyspace = new Keyspace(store, wal, state);
            keyspace.restored(wal.identity());
            if (!options.memory()) {
                return running(data, name, keyspace, wal, null);
            }
            wal.floor(state.offset());
            return running(data, name, keyspace, wal, image(data, name, state.offset()));
        } catch (IOException | RuntimeException e) {
            close(store, wal, e);
            throw e;
        }
    }

    static Generation running(
            DataDirectory data, String name, Keyspace keyspace, @Nullable Wal wal, @Nullable Image image)
            throws IOException {
        if (wal == null) {
            return new Generation(name, keyspace, null, image, null);
        }
        keyspace.divergence(new Divergence(data.generation(name).resolve(Divergence.FILE)));
        RollbackPoints points = keyspace.store().durable() ? new RollbackPoints(data.rollbackPoints(name)) : null;
        if (points != null) {
            points.dropBefore(wal.start()); // somebody may have deleted the log that led on from them
        }
        GroupSync sync = new GroupSync(wal, System::nanoTime);
        sync.start();
        return new Generation(name, keyspace, sync, image, points);
    }

    private static Image image(DataDirectory data, String name, long offset) {
        return new Image(data.generation(name), data.temporary(name + ".image"), offset);
    }

    /** Stores the rows that a generation begins with, if they are in memory and there is a log that leads on from them. */
    static @Nullable Image firstImage(DataDirectory data, EngineOptions options, String name, RowView rows, long offset)
            throws IOException {
        if (!options.memory() || !options.log()) {
            return null;
        }
        Image image = image(data, name, -1);
        image.write(rows, offset, () -> {});
        return image;
    }

    /**
     * Makes the rows durable as they are now, so that a restart has less log to run, and lets go of the log before. Writes
     * go on meanwhile.
     */
    void keepRows(int databases) throws IOException {
        Wal wal = keyspace.wal();
        Image kept = image;
        if (wal == null || kept == null) {
            keyspace.store().flush();
            return;
        }
        try (RowView frozen = keyspace.store().checkpoint(Path.of(""))) {
            AppliedState state = Keyspace.readState(frozen, databases);
            if (state == null) {
                throw new IllegalStateException("a checkpoint holds its applied state");
            }
            kept.write(frozen, state.offset(), wal::sync);
        }
        wal.floor(kept.offset());
    }

    static RowStore openStore(DataDirectory data, EngineOptions options, String name) throws IOException {
        if (options.memory()) {
            MemoryRowStore store = new MemoryRowStore();
            if (Files.exists(data.image(name))) {
                Image.load(data.image(name), store);
            }
            return store;
        }
        Files.createDirectories(data.store(name));
        return RocksRowStore.open(
                data.store(name), options.rocks(), options.wal().bootId().get());
    }

    static Wal openWal(DataDirectory data, EngineOptions options, String name, long base, int baseDb, String newLogId)
            throws IOException {
        Path path = data.wal(name);
        Files.createDirectories(path);
        return openWal(path, options, base, baseDb, () -> newLogId);
    }

    private static Wal openWal(Path path, EngineOptions options, long base, int baseDb, Supplier<String> newLogId)
            throws IOException {
        return Wal.open(FsDirectory.open(path), options.wal(), options.wallMillis(), base, baseDb, newLogId);
    }

    /** Opening changes files of both log and RocksDB, so each is looked at before the other is opened. */
    static void examine(DataDirectory data, EngineOptions options, String name) throws IOException {
        requirePart(data, data.store(name)); // RocksDB would make it
        try (RowView rows = RocksRowStore.look(data.store(name), options.rocks())) {
            AppliedState state = Keyspace.readState(rows, options.databases());
            if (state != null) {
                requireFit(data, options, name, data.store(name), state);
            }
        }
    }

    /** Makes the image of a generation whose rows RocksDB has held. */
    static void takeRowsIntoMemory(DataDirectory data, EngineOptions options, String name) throws IOException {
        requirePart(data, data.wal(name));
        examine(data, options, name);
        try (RowView rows = RocksRowStore.open(
                data.store(name), options.rocks(), options.wal().bootId().get())) {
            AppliedState state = Keyspace.readState(rows, options.databases());
            if (state == null) {
                throw noState(data, name);
            }
            firstImage(data, options, name, rows, state.offset());
        }
    }

    private static IOException noState(DataDirectory data, String name) {
        return new IOException("row store " + data.store(name) + " holds no applied state: it is not a store of "
                + "this generation; restore it from a backup, or move " + data.root()
                + " away and resynchronize from another node");
    }

    /**
     * An image is as old as it may be, and the log may have had any number of ids since. An empty keyspace gets another id at
     * each start, without a former one.
     */
    private static void requireFit(
            DataDirectory data, EngineOptions options, String name, Path rows, AppliedState state) throws IOException {
        ExaminedLog wal = examineLog(data, options, name, state.offset());
        LogIdentity log = wal.identity();
        String rowsId = state.identity().id();
        boolean ofOneHistory = rows.equals(data.image(name))
                || state.offset() == 0
                || log.isValid(rowsId, Math.min(state.offset(), wal.end()));
        if (!ofOneHistory || state.offset() < wal.start()) {
            throw new IOException("log " + data.wal(name) + " (id " + log.id() + ", positions " + wal.start() + " to "
                    + wal.end() + ") does not fit rows " + rows + " (id " + rowsId + ", applied " + state.offset()
                    + "): put the log that belongs to it back, or move " + data.root()
                    + " away and resynchronize from another node");
        }
    }

    /** Looks at the log, of which all behind a position is needed, and changes nothing. */
    static ExaminedLog examineLog(DataDirectory data, EngineOptions options, String name, long neededFrom)
            throws IOException {
        requirePart(data, data.wal(name));
        try {
            return ExaminedLog.of(FsDirectory.open(data.wal(name)), options.wal(), neededFrom);
        } catch (CorruptLogException e) {
            throw new IOException("in " + data.wal(name) + ": " + e.getMessage(), e);
        }
    }

    /** What is missing must not be made anew: it would be empty. */
    private static void requireParts(DataDirectory data, EngineOptions options, String name) throws IOException {
        takeRenewedLog(data, name);
        requirePart(data, options.memory() ? data.image(name) : data.store(name));
        requirePart(data, data.wal(name));
    }

    private static void requirePart(DataDirectory data, Path part) throws IOException {
        if (!Files.exists(part)) {
            throw new IOException(part + " is missing: put it back, or move " + data.root()
                    + " away and resynchronize from another node");
        }
    }

    /** Ends what a crash may have left of {@link #renewLog}. */
    static void takeRenewedLog(DataDirectory data, String name) throws IOException {
        Path wal = data.wal(name);
        Path renewed = renewed(data, name);
        if (!Files.exists(wal) && Files.exists(renewed)) {
            Files.move(renewed, wal);
            DataDirectory.syncDirectory(data.root().resolve(name));
        }
        DataDirectory.delete(retired(data, name));
        DataDirectory.delete(copied(data, name));
    }

    private static Path renewed(DataDirectory data, String name) {
        return data.wal(name).resolveSibling("wal.new");
    }

    private static Path copied(DataDirectory data, String name) {
        return data.wal(name).resolveSibling("wal.copy");
    }

    private static Path retired(DataDirectory data, String name) {
        return data.wal(name).resolveSibling("wal.old");
    }

    /** Rows reached the disk that the log lost (a power cut): the log begins anew behind them. */
    private static Wal continueLostLog(
            DataDirectory data, EngineOptions options, String name, Wal wal, AppliedState state) throws IOException {
        LOG.warn(
                "log lost its end, rows are ahead of it applied={} log_end={} id={}",
                state.offset(),
                wal.end(),
                state.identity().id());
        wal.close();
        return renewLog(data, options, name, state.offset(), state.streamDb(), wal.identity());
    }

    /** Puts a log in place of the one that is there and closed: it begins anew at a position. */
    private static Wal renewLog(
            DataDirectory data, EngineOptions options, String name, long base, int baseDb, LogIdentity next)
            throws IOException {
        Path renewed = emptyLog(data, name);
        try (Wal fresh = openWal(renewed, options, base, baseDb, next::id)) {
            fresh.identity(next);
        }
        return exchangeLog(data, options, name);
    }

    private static Path emptyLog(DataDirectory data, String name) throws IOException {
        Path renewed = renewed(data, name);
        DataDirectory.delete(renewed);
        return Files.createDirectories(renewed);
    }

    private static Wal exchangeLog(DataDirectory data, EngineOptions options, String name) throws IOException {
        Path wal = data.wal(name);
        DataDirectory.delete(retired(data, name));
        Files.move(wal, retired(data, name)); // a crash from here on leaves only the new one, which is taken then
        takeRenewedLog(data, name);
        return openWal(wal, options, 0, -1, options.newId());
    }

    /**
     * Gives up what the log holds behind the applied offset: the same rows with a log that ends there, under other ids. This
     * generation must not be used any more.
     */
    Generation cutAtApplied(DataDirectory data, EngineOptions options, LogIdentity next, StepObserver steps)
            throws IOException {
        return cutLog(data, options, keyspace.state().offset(), keyspace.state().streamDb(), next, steps);
    }

    /**
     * The same rows with a log that ends at a position. They stand there or before, or else nothing behind the position has
     * changed them. This generation must not be used any more.
     *
     * @param streamDb database that the stream has selected there, -1 for none
     */
    Generation cutLog(
            DataDirectory data,
            EngineOptions options,
            long position,
            int streamDb,
            LogIdentity next,
            StepObserver steps)
            throws IOException {
        Wal wal = keyspace.wal();
        if (wal == null) {
            return this;
        }
        RollbackPoints points = rollbackPoints;
        if (points != null) {
            points.close();
            points.dropBehind(position);
        }
        if (keyspace.state().offset() > position) {
            keyspace.standsAt(position, streamDb);
            keyspace.store().flush(); // or a crash would leave rows ahead of the new log
        }
        steps.at(Step.BEFORE_CUT);
        wal.copyTo(FsDirectory.open(emptyLog(data, name)), position, streamDb, next);
        return withRenewedLog(wal, data, options, steps);
    }

    /** Copies a log that has failed, and looks whether the copy is whole. Nothing else is changed: others go on reading. */
    void copyFailedLog(DataDirectory data, EngineOptions options) throws IOException {
        Wal wal = keyspace.wal();
        if (wal != null) {
            Path copy = copied(data, name);
            DataDirectory.delete(copy);
            FsDirectory directory = FsDirectory.open(copy);
            try {
                wal.copyTo(directory, wal.end(), wal.streamDbAt(wal.end()), wal.identity());
                ExaminedLog.of(directory, options.wal(), wal.floor());
            } catch (IOException | RuntimeException e) {
                DataDirectory.delete(copy);
                throw e;
            }
        }
    }

    /** The same rows with the {@link #copyFailedLog copy} of the log. This generation must not be used any more. */
    Generation withCopiedLog(DataDirectory data, EngineOptions options, StepObserver steps) throws IOException {
        Wal wal = keyspace.wal();
        if (wal == null) {
            return this;
        }
        DataDirectory.delete(renewed(data, name));
        Files.move(copied(data, name), renewed(data, name));
        return withRenewedLog(wal, data, options, steps);
    }

    private Generation withRenewedLog(Wal wal, DataDirectory data, EngineOptions options, StepObserver steps)
            throws IOException {
        GroupSync running = sync;
        if (running != null) {
            running.close();
        }
        try {
            wal.close();
        } catch (IOException e) {
            if (wal.failure() == null) {
                throw e;
            }
            LOG.info("failed log not closed cleanly, another takes its place reason={}", e.toString());
        }
        Wal cut = exchangeLog(data, options, name);
        cut.behaveAs(wal);
        steps.at(Step.AFTER_CUT);
        Keyspace same = keyspace.with(cut);
        same.restored(cut.identity());
        cut.floor(wal.floor());
        return running(data, name, same, cut, image);
    }

    /**
     * Makes another generation of rows that stood at or before a position, and the log up to there; null if there are none that
     * old. The caller replays from the applied offset.
     *
     * @param streamDb database that the stream has selected there, -1 for none
     */
    @Nullable
    Generation earlier(DataDirectory data, EngineOptions options, long position, int streamDb, LogIdentity next)
            throws IOException {
        Image kept = image;
        RollbackPoints points = rollbackPoints;
        return another(
                data,
                options,
                position,
                streamDb,
                next,
                made -> kept != null && kept.link(data.generation(made), position)
                        || points != null && points.link(data.store(made), position));
    }

    /** Makes another generation of what a restart would find: of the rows on disk and the whole log. The caller replays from the applied offset. */
    Generation again(DataDirectory data, EngineOptions options) throws IOException {
        Wal wal = Objects.requireNonNull(keyspace.wal(), "there is a log");
        long end = wal.end();
        Generation made = another(data, options, end, wal.streamDbAt(end), wal.identity(), name -> {
            keyspace.store().linkPersisted(data.store(name));
            return true;
        });
        return Objects.requireNonNull(made, "there are rows");
    }

    /** Puts the rows of a generation into its directory; false if there are none. */
    private interface Rows {
        boolean link(String generation) throws IOException;
    }

    private @Nullable Generation another(
            DataDirectory data, EngineOptions options, long position, int streamDb, LogIdentity next, Rows rows)
            throws IOException {
        Wal wal = keyspace.wal();
        String made = data.newGeneration();
        try {
            if (wal != null && rows.link(made)) {
                wal.copyTo(FsDirectory.open(data.wal(made)), position, streamDb, next);
                Divergence.First differs = keyspace.divergence().first();
                if (differs != null && differs.offset() < position) { // the log is run with the same decisions
                    Files.copy(
                            data.generation(name).resolve(Divergence.FILE),
                            data.generation(made).resolve(Divergence.FILE));
                }
                return open(data, options, made);
            }
        } catch (IOException | RuntimeException e) {
            data.delete(made);
            throw e;
        }
        data.delete(made);
        return null;
    }

    static void close(RowStore store, @Nullable Wal wal, Exception cause) {
        try {
            store.close();
            if (wal != null) {
                wal.close();
            }
        } catch (IOException | RuntimeException e) {
            cause.addSuppressed(e);
        }
    }

    @Override
    public void close() {
        RollbackPoints points = rollbackPoints;
        if (points != null) {
            points.close();
        }
        Image written = image;
        if (written != null) {
            written.close();
        }
        GroupSync running = sync;
        if (running != null) {
            running.close();
        }
        keyspace.close();
    }
}
