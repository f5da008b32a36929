package io.cairn.engine.directory;

import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.state.AppliedBound;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.DialectUsage;
import io.cairn.engine.keyspace.state.Divergence;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.keyspace.state.ValkeyIds;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.Platform;
import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.time.Stopwatch;
import io.cairn.wal.CorruptWalException;
import io.cairn.wal.ExaminedWal;
import io.cairn.wal.GroupSync;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open row store and its WAL, together with the thread that syncs the WAL. For the memory engine it also has the
 * {@link Image} from which the WAL continues.
 *
 * <p><i>Guarded by the engine.</i>
 */
public final class Generation implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Generation.class);
    private static final String SALVAGE = ", or copy the keys of the last flush with cairn salvage DIR NEW";
    private static final String IN_MEMORY =
            "start with engine memory. To change the engine, fill an empty directory from an RDB file or from another node";

    private final String name;
    private final Keyspace keyspace;
    private final DataSetId dataSet;
    private final @Nullable GroupSync sync;
    private final @Nullable Image image;
    private final @Nullable RollbackPoints rollbackPoints;
    private volatile boolean isReplacingLog; // the WAL is closed, and its replacement is complete on disk
    private volatile boolean isLogRetired; // the closed WAL has been moved away

    private Generation(
            String name,
            Keyspace keyspace,
            DataSetId dataSet,
            @Nullable GroupSync sync,
            @Nullable Image image,
            @Nullable RollbackPoints rollbackPoints) {
        this.name = name;
        this.keyspace = keyspace;
        this.dataSet = dataSet;
        this.sync = sync;
        this.image = image;
        this.rollbackPoints = rollbackPoints;
    }

    public String name() {
        return name;
    }

    public Keyspace keyspace() {
        return keyspace;
    }

    public DataSetId dataSet() {
        return dataSet;
    }

    /** Returns the WAL, for the operations that a generation without one never needs, such as truncating it. */
    public Wal wal() {
        return Objects.requireNonNull(sync, "the generation has no WAL").wal();
    }

    @Nullable
    GroupSync sync() {
        return sync;
    }

    /** Returns the image that a restart loads, or null with RocksDB or without a WAL. */
    @Nullable
    public Image image() {
        return image;
    }

    /** Returns the checkpoints available for a rollback, or null with the memory engine, which uses its image. */
    @Nullable
    RollbackPoints rollbackPoints() {
        return rollbackPoints;
    }

    /** Returns a copy that has another keyspace over the same rows and WAL. */
    public Generation with(Keyspace other) {
        return new Generation(name, other, dataSet, sync, image, rollbackPoints);
    }

    /** Makes earlier states of the rows unreachable: drops the rollback points and persists the current rows. */
    public void forgetEarlierRows(int databases) throws IOException {
        RollbackPoints points = rollbackPoints;
        if (points != null) {
            points.dropAfter(-1);
        }
        keepRows(databases);
    }

    /** Creates an empty generation whose WAL starts at {@code base}. */
    public static Generation create(DataDirectory data, EngineOptions options, WalIdentity identity, long base)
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
            Keyspace keyspace = new Keyspace(store, wal, state);
            return running(data, options, name, keyspace, firstImage(data, options, name, store, base));
        } catch (IOException | RuntimeException e) {
            close(store, wal, e);
            throw e;
        }
    }

    /**
     * Opens an existing generation. The rows may be behind the WAL, so the caller replays from the applied offset.
     *
     * @throws IOException if the WAL and the rows do not match; nothing has been changed in that case
     */
    public static Generation open(DataDirectory data, EngineOptions options, String name) throws IOException {
        return open(data, options, name, false);
    }

    /**
     * Opens an existing generation, optionally skipping validation.
     *
     * @param examined whether {@link #examine} has succeeded since the directory was locked
     */
    public static Generation open(DataDirectory data, EngineOptions options, String name, boolean examined)
            throws IOException {
        requireParts(data, options, name);
        if (!options.memory() && !examined) {
            examine(data, options, name);
        }
        RowStore store = openStore(data, options, name);
        @Nullable Wal wal = null;
        try {
            AppliedState state = StateRows.read(store, options.databases());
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
            keyspace.ids().restored(wal.identity());
            if (!options.memory()) {
                return running(data, options, name, keyspace, null);
            }
            wal.floor(state.offset());
            return running(data, options, name, keyspace, image(data, name, state.offset()));
        } catch (IOException | RuntimeException e) {
            close(store, wal, e);
            throw e;
        }
    }

    static Generation running(
            DataDirectory data, EngineOptions options, String name, Keyspace keyspace, @Nullable Image image)
            throws IOException {
        Path directory = data.generation(name);
        DataSetId dataSet = new DataSetId(directory);
        if (!(keyspace.wal() instanceof Wal wal)) {
            return new Generation(name, keyspace, dataSet, null, image, null);
        }
        keyspace.dialects(new DialectUsage(data.dialects(), wal::start, data::recordDialects));
        keyspace.divergence(new Divergence(
                directory.resolve(Divergence.FILE), new ValkeyIds(directory.resolveSibling(ValkeyIds.FILE))));
        if (keyspace.store() instanceof DiskStore) {
            keyspace.hints(HintLog.open(directory.resolve(HintLog.DIRECTORY), wal));
            if (Platform.CURRENT.hasInodes()) {
                keyspace.appliedBound(AppliedBound.create(
                        data.store(name), options.wal().bootId().get()));
            }
        }
        RollbackPoints points =
                keyspace.store() instanceof DiskStore ? new RollbackPoints(data.rollbackPoints(name)) : null;
        if (points != null) {
            points.dropBefore(wal.start()); // the WAL that follows them may have been deleted
        }
        GroupSync sync = new GroupSync(wal, Stopwatch::nanos);
        if (options.wal().hasSyncThread()) {
            sync.start();
        }
        return new Generation(name, keyspace, dataSet, sync, image, points);
    }

    private static Image image(DataDirectory data, String name, long offset) {
        return new Image(data.generation(name), data.temporary(name + ".image"), offset);
    }

    /** Writes a generation's initial image if it uses the memory engine with a WAL. Returns null otherwise. */
    public static @Nullable Image firstImage(
            DataDirectory data, EngineOptions options, String name, RowView rows, long offset) throws IOException {
        if (!options.memory() || !options.log()) {
            return null;
        }
        Image image = image(data, name, -1);
        image.write(rows, offset, () -> {});
        return image;
    }

    /**
     * Persists the current rows so that a restart has less WAL to replay, and releases the WAL before them. Writes
     * continue meanwhile.
     */
    public void keepRows(int databases) throws IOException {
        Image kept = image;
        if (kept == null) {
            keyspace.store().flush();
            return;
        }
        Wal wal = wal();
        // Garbage collection does not change the offset, so an earlier view could otherwise replace a later one.
        synchronized (kept) {
            try (RowView frozen = keyspace.store().checkpoint(Path.of(""))) {
                AppliedState state = StateRows.read(frozen, databases);
                if (state == null) {
                    throw new IllegalStateException("checkpoint has no applied state");
                }
                kept.write(frozen, state.offset(), wal::sync);
            }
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
        LocalFiles.createDirectories(data.store(name));
        return RocksRowStore.open(
                data.store(name), options.rocks(), options.wal().bootId().get());
    }

    public static Wal openWal(
            DataDirectory data, EngineOptions options, String name, long base, int baseDb, String newLogId)
            throws IOException {
        Path path = data.wal(name);
        LocalFiles.createDirectories(path);
        return openWal(data, path, options, base, baseDb, () -> newLogId);
    }

    private static Wal openWal(
            DataDirectory data, Path path, EngineOptions options, long base, int baseDb, Supplier<String> newLogId)
            throws IOException {
        return Wal.open(
                FsDirectory.open(path),
                options.wal(),
                options.clock()::wallMillis,
                base,
                baseDb,
                newLogId,
                LostWrites.ofTornTail(data));
    }

    /** Validates the store and the WAL read-only. Opening either modifies its files, so both are checked first. */
    public static void examine(DataDirectory data, EngineOptions options, String name) throws IOException {
        requirePart(data, data.store(name)); // RocksDB would create a missing store
        try (RowView rows = RocksRowStore.openReadOnly(data.store(name), options.rocks())) {
            AppliedState state = StateRows.read(rows, options.databases());
            if (state != null) {
                requireFit(data, options, name, data.store(name), state);
                requireMode(data, options, state);
            }
        }
    }

    /** Refuses the data of a cluster node unless cluster mode is enabled. */
    public static void requireMode(DataDirectory data, EngineOptions options, AppliedState state) throws IOException {
        if (state.hasSlots() && !options.slots()) {
            throw new ClusterDataException(data.root());
        }
    }

    /** Creates the image of a generation that was previously stored in RocksDB. */
    public static void takeRowsIntoMemory(DataDirectory data, EngineOptions options, String name) throws IOException {
        requirePart(data, data.wal(name));
        examine(data, options, name);
        try (RowStore rows = RocksRowStore.open(
                data.store(name), options.rocks(), options.wal().bootId().get())) {
            AppliedState state = StateRows.read(rows, options.databases());
            if (state == null) {
                throw noState(data, name);
            }
            rows.flush(); // a range deletion from the journal must not take effect between a head and its value row
            firstImage(data, options, name, rows, state.offset());
        }
    }

    private static IOException noState(DataDirectory data, String name) {
        return new IOException("row store " + data.store(name) + " holds no applied state: it is not a store of "
                + "this generation; restore it from a backup, or move " + data.root()
                + " away and resynchronize from another node");
    }

    /**
     * Whether the rows belong to the WAL. The ID comparison is skipped for an image, which can be older than any number
     * of ID changes, and for an empty keyspace, which gets an unrelated ID at every start.
     */
    public static boolean continues(ExaminedWal wal, AppliedState state, boolean isImage) {
        boolean isSameHistory = isImage
                || state.offset() == 0
                || wal.identity().isValid(state.identity().id(), Math.min(state.offset(), wal.end()));
        return isSameHistory && state.offset() >= wal.start();
    }

    private static void requireFit(
            DataDirectory data, EngineOptions options, String name, Path rows, AppliedState state) throws IOException {
        ExaminedWal wal = examineLog(data, options, name, state.offset());
        WalIdentity log = wal.identity();
        String rowsId = state.identity().id();
        boolean isImage = rows.equals(data.image(name));
        if (continues(wal, state, isImage)) {
            return;
        }
        String remedy = "restore the matching WAL, or move " + data.root() + " away and resynchronize from another node"
                + SALVAGE;
        if (Files.exists(isImage ? data.store(name) : data.image(name))) {
            remedy = "if the last run had the other engine, " + (isImage ? "start with engine rocksdb once" : IN_MEMORY)
                    + ". Otherwise " + remedy;
        }
        throw new IOException("WAL " + data.wal(name) + " (id " + log.id() + ", positions " + wal.start() + " to "
                + wal.end() + ") does not match row store " + rows + " (id " + rowsId + ", applied "
                + state.offset() + "): " + remedy);
    }

    /** Validates the WAL read-only. Everything after {@code neededFrom} must be intact. */
    public static ExaminedWal examineLog(DataDirectory data, EngineOptions options, String name, long neededFrom)
            throws IOException {
        requirePart(data, data.wal(name));
        try {
            return ExaminedWal.ofNeeded(FsDirectory.open(data.wal(name)), options.wal(), neededFrom);
        } catch (CorruptWalException e) {
            throw new IOException("in " + data.wal(name) + ": " + e.getMessage(), e);
        }
    }

    /** A missing store or WAL must not be recreated, because it would be empty. */
    private static void requireParts(DataDirectory data, EngineOptions options, String name) throws IOException {
        takeRenewedLog(data, name);
        if (!options.memory() && Files.notExists(data.store(name)) && Files.exists(data.image(name))) {
            throw new IOException(data.root() + " has the data of engine memory, and " + data.store(name)
                    + " is missing: " + IN_MEMORY);
        }
        requirePart(data, options.memory() ? data.image(name) : data.store(name));
        requirePart(data, data.wal(name));
    }

    private static void requirePart(DataDirectory data, Path part) throws IOException {
        try {
            part.getFileSystem().provider().checkAccess(part, AccessMode.READ);
        } catch (NoSuchFileException e) {
            throw new IOException(
                    part + " is missing: put it back, or move " + data.root()
                            + " away and resynchronize from another node" + (part.endsWith("wal") ? SALVAGE : ""),
                    e);
        }
    }

    /** Completes a {@link #renewLog} that a crash interrupted. */
    public static void takeRenewedLog(DataDirectory data, String name) throws IOException {
        Path wal = data.wal(name);
        Path renewed = renewed(data, name);
        if (!Files.exists(wal) && Files.exists(renewed)) {
            Files.move(renewed, wal);
            LocalFiles.sync(data.root().resolve(name));
        }
        LocalFiles.deleteRecursively(retired(data, name));
        LocalFiles.deleteRecursively(copied(data, name));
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

    /** Handles rows that are ahead of the WAL after a power failure by restarting the WAL at their offset. */
    private static Wal continueLostLog(
            DataDirectory data, EngineOptions options, String name, Wal wal, AppliedState state) throws IOException {
        LOG.warn(
                "the end of the WAL was lost; restarting the WAL at the row store's offset applied={} log_end={} id={}",
                state.offset(),
                wal.end(),
                state.identity().id());
        wal.close();
        return renewLog(data, options, name, state.offset(), state.streamDb(), wal.identity());
    }

    /** Replaces the existing WAL, which must be closed, with an empty one that starts at {@code base}. */
    private static Wal renewLog(
            DataDirectory data, EngineOptions options, String name, long base, int baseDb, WalIdentity next)
            throws IOException {
        Path renewed = emptyLog(data, name);
        try (Wal fresh = openWal(data, renewed, options, base, baseDb, next::id)) {
            fresh.identity(next);
        }
        retireLog(data, name);
        return openRenewedLog(data, options, name);
    }

    private static Path emptyLog(DataDirectory data, String name) throws IOException {
        Path renewed = renewed(data, name);
        LocalFiles.deleteRecursively(renewed);
        return LocalFiles.createDirectories(renewed);
    }

    private static void retireLog(DataDirectory data, String name) throws IOException {
        LocalFiles.deleteRecursively(retired(data, name));
        Files.move(data.wal(name), retired(data, name)); // after a crash from here on, recovery uses the new WAL
    }

    private static Wal openRenewedLog(DataDirectory data, EngineOptions options, String name) throws IOException {
        takeRenewedLog(data, name);
        requirePart(data, data.wal(name));
        LocalFiles.sync(data.generation(name)); // an earlier attempt may have failed between the rename and its sync
        return openWal(data, data.wal(name), options, 0, -1, options.newId());
    }

    /**
     * Discards the WAL after the applied offset. Returns a generation with the same rows, the truncated WAL and the
     * given replication IDs. This generation must no longer be used.
     */
    public Generation cutAtApplied(DataDirectory data, EngineOptions options, WalIdentity next, StepObserver steps)
            throws IOException {
        return cutLog(data, options, keyspace.state().offset(), keyspace.state().streamDb(), next, steps);
    }

    /**
     * Returns a generation with the same rows and the WAL truncated at {@code position}. The rows must be at or before
     * that position, or unchanged by everything after it. This generation must no longer be used.
     *
     * @param streamDb the database that the stream has selected at that position, or -1 for none
     */
    public Generation cutLog(
            DataDirectory data,
            EngineOptions options,
            long position,
            int streamDb,
            WalIdentity next,
            StepObserver steps)
            throws IOException {
        if (isReplacingLog) {
            throw new StorageException(String.valueOf(keyspace.failure()));
        }
        RollbackPoints points = rollbackPoints;
        if (points != null) {
            points.close();
            points.dropAfter(position);
        }
        if (keyspace.state().offset() > position) {
            keyspace.setPosition(position, streamDb);
            keyspace.store().flushUrgently(); // otherwise a crash would leave the rows ahead of the new WAL
        }
        steps.at(Step.BEFORE_CUT);
        wal().copyTo(FsDirectory.open(emptyLog(data, name)), position, streamDb, next);
        return withRenewedLog(data, options, steps);
    }

    /** Copies a failed WAL and verifies the copy. Nothing else changes, so readers can continue. */
    public void copyFailedLog(DataDirectory data, EngineOptions options) throws IOException {
        Wal wal = wal();
        Path copy = copied(data, name);
        LocalFiles.deleteRecursively(copy);
        FsDirectory directory = FsDirectory.open(copy);
        try {
            wal.copyTo(directory, wal.end(), wal.streamDbAt(wal.end()), wal.identity());
            ExaminedWal.of(directory, options.wal(), wal.floor());
        } catch (IOException | RuntimeException e) {
            LocalFiles.deleteRecursively(copy);
            throw e;
        }
    }

    /**
     * Returns a generation with the same rows and the {@link #copyFailedLog copy} of the WAL. This generation must no
     * longer be used.
     */
    public Generation withCopiedLog(DataDirectory data, EngineOptions options, StepObserver steps) throws IOException {
        if (isReplacingLog) {
            throw new StorageException(String.valueOf(keyspace.failure()));
        }
        LocalFiles.deleteRecursively(renewed(data, name));
        Files.move(copied(data, name), renewed(data, name));
        return withRenewedLog(data, options, steps);
    }

    /** Returns whether a replacement of the WAL has failed halfway. {@link #withRenewedLog} completes it. */
    public boolean isReplacingLog() {
        return isReplacingLog;
    }

    /** Keeps this generation in use after an attempt to replace its WAL has failed. */
    void cutFailed(Throwable cause) {
        RollbackPoints points = rollbackPoints;
        if (isReplacingLog) {
            keyspace.status().walClosed(cause);
        } else if (points != null) {
            points.reopen();
        }
    }

    /**
     * Closes the WAL, and returns a generation with the same rows and the prepared replacement. It can be called again
     * after a failure. Otherwise this generation must no longer be used.
     */
    public Generation withRenewedLog(DataDirectory data, EngineOptions options, StepObserver steps) throws IOException {
        Wal wal = wal();
        isReplacingLog = true;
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
            LOG.info("the failed WAL did not close cleanly and is being replaced reason={}", e.toString());
        }
        if (!isLogRetired) {
            retireLog(data, name);
            isLogRetired = true;
        }
        Wal cut = openRenewedLog(data, options, name);
        try {
            wal.copySettingsTo(cut);
            steps.at(Step.AFTER_CUT);
            cut.floor(wal.floor());
            Generation renewed = running(data, options, name, keyspace.with(cut), image);
            keyspace.runBetweenCommits(() -> keyspace.state().restored(cut.identity()));
            return renewed;
        } catch (IOException | RuntimeException | Error e) {
            try (cut) {
                throw e;
            }
        }
    }

    /**
     * Creates a new generation from rows at or before {@code position} and the WAL up to that position. Returns null if
     * no rows are old enough. The caller replays from the applied offset.
     *
     * @param streamDb the database that the stream has selected at that position, or -1 for none
     */
    @Nullable
    public Generation earlier(DataDirectory data, EngineOptions options, long position, int streamDb, WalIdentity next)
            throws IOException {
        Image kept = image;
        RollbackPoints points = rollbackPoints;
        return another(
                data,
                options,
                position,
                streamDb,
                next,
                made -> (kept != null && kept.link(data.generation(made), position))
                        || (points != null && points.link(data.store(made), position)));
    }

    /**
     * Creates a new generation from what a restart would find: the persisted rows and the whole WAL. The caller replays
     * from the applied offset.
     */
    public Generation reopen(DataDirectory data, EngineOptions options) throws IOException {
        Wal wal = wal();
        long end = wal.end();
        Generation made = another(data, options, end, wal.streamDbAt(end), wal.identity(), name -> {
            keyspace.diskStore().linkPersisted(data.store(name));
            return true;
        });
        return Objects.requireNonNull(made, "persisted rows are required");
    }

    /** Links rows into a generation's directory and returns false if there are none. */
    private interface Rows {
        boolean link(String generation) throws IOException;
    }

    private @Nullable Generation another(
            DataDirectory data, EngineOptions options, long position, int streamDb, WalIdentity next, Rows rows)
            throws IOException {
        String made = data.newGeneration();
        try {
            if (rows.link(made)) {
                wal().copyTo(FsDirectory.open(data.wal(made)), position, streamDb, next);
                Divergence.First differs = keyspace.divergence().first();
                if (differs != null && differs.offset() < position) { // the replay must make the same decisions
                    FsDirectory.open(data.generation(name))
                            .link(Divergence.FILE, FsDirectory.open(data.generation(made)));
                }
                new DataSetId(data.generation(made)).set(dataSet.get());
                return open(data, options, made);
            }
        } catch (IOException | RuntimeException e) {
            data.delete(made);
            throw e;
        }
        data.delete(made);
        return null;
    }

    public static void close(RowStore store, @Nullable Wal wal, Exception cause) {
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
