package io.cairn.engine;

import io.cairn.engine.budget.MemoryBudget;
import io.cairn.engine.directory.AccessSource;
import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.DataSetId;
import io.cairn.engine.directory.DirectoryUsage;
import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.InitialData;
import io.cairn.engine.directory.LostWrites;
import io.cairn.engine.directory.ReplacedNote;
import io.cairn.engine.directory.ResumeNote;
import io.cairn.engine.directory.SortQuota;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.directory.StoreProfile;
import io.cairn.engine.eviction.Eviction;
import io.cairn.engine.eviction.Evictor;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.maintenance.Janitor;
import io.cairn.engine.offline.DataCopy;
import io.cairn.engine.recovery.DirectoryOpener;
import io.cairn.engine.recovery.StartupCheck;
import io.cairn.engine.replay.Applier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.ReplicaWalWriter;
import io.cairn.engine.replay.UnconfirmedTail;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.files.DiskCalls;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.time.Clock;
import io.cairn.wal.CommitLog;
import io.cairn.wal.GroupSync;
import io.cairn.wal.WalIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage engine of a node. It opens, recovers, checkpoints and replaces the data, and tracks the node's
 * replication IDs.
 *
 * <p>{@link #take} locks the data directory and {@link #recover} loads its data: the rows at some applied offset, then
 * the tail of the WAL. {@link #open} does both. {@link #start} starts the background work, batches run through
 * {@link #context()}, and {@link #close()} shuts down. Until recovery completes, batches see an empty keyspace, which
 * they must not modify.
 *
 * <p>A primary writes its own replication history. A replica stores its primary's stream under the primary's ID.
 * {@link #promote} starts a new history that continues the old one, and {@link #adopt} follows a primary that has done
 * so.
 *
 * <p>Role changes ({@link ReplicationHistory}) and keyspace replacements ({@link KeyspaceReplacer}) are mutually
 * exclusive with each other and with all batches.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Engine implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Engine.class);
    private static final String NO_ID = "0".repeat(40);

    private final DataDirectory data;
    private final StartupCheck startupCheck;
    private final EngineOptions options;
    private final EngineContext context;
    private final CommandExecutor executor;
    private final ActiveGeneration active;
    private final ReplicationHistory history;
    private final KeyspaceReplacer replacer;
    private final Janitor janitor;
    private final Eviction eviction;
    private final Evictor evictor;
    private final Applier applier;
    private final StorageReopener reopener;
    private final Repair repair;
    private final StorageWatch storageWatch;

    private Engine(DataDirectory data, EngineOptions options, EngineContext context, CommandExecutor executor) {
        this.executor = executor;
        this.applier = new Applier(context, new CommittableBatch(context, true), executor);
        this.data = data;
        this.startupCheck = StartupCheck.start(data, options);
        this.options = options;
        this.context = context;
        context.committed().tail(new UnconfirmedTail(executor));
        CommittableBatch control = new CommittableBatch(context, true);
        this.active = new ActiveGeneration(data, options, context, control);
        this.history = new ReplicationHistory(data, options, active, control, executor, applier);
        this.replacer = new KeyspaceReplacer(data, options, context, active, executor, applier);
        this.eviction = new Eviction(context);
        this.evictor = new Evictor(context, eviction);
        this.janitor = new Janitor(data, active, eviction, evictor, context, options);
        this.reopener = new StorageReopener(active, replacer, context);
        this.repair = new Repair(data, active, replacer, context, janitor.diskEvictor());
        this.storageWatch = new StorageWatch(
                context,
                DiskCalls.watch(options.directory()),
                janitor.freeSpace()::sufficesForPrimary,
                CommitLog::isSyncing);
        context.admission().capacity(this::capacityBytes);
        context.phases().recovering(true);
        context.phases().applyingCheck(applier::isApplying);
    }

    private long capacityBytes() {
        long limit = options.memory()
                ? eviction.settings().maxBytes()
                : janitor.diskEvictor().effectiveMaxBytes();
        long medium = options.memory() ? MemoryBudget.maxDatasetBytes() : active.totalBytes();
        return limit > 0 ? Math.min(limit, medium) : medium;
    }

    /**
     * Opens and recovers the data directory, initializing it if it is empty.
     *
     * @throws IOException if the directory is in use, corrupt or from a later version; nothing has been changed then
     */
    public static Engine open(EngineOptions options, CommandExecutor executor) throws IOException {
        return open(options, executor, StepObserver.NONE);
    }

    /** Opens the data directory with an observer of the steps that change durable data. */
    public static Engine open(EngineOptions options, CommandExecutor executor, StepObserver steps) throws IOException {
        Engine engine = take(options, executor, steps);
        try {
            engine.recover();
            return engine;
        } catch (IOException | RuntimeException e) {
            engine.storageWatch.calls().close();
            engine.data.close();
            throw e;
        }
    }

    /**
     * Locks the data directory and starts validating it in the background. Follow with {@link #recover} or
     * {@link #close}.
     */
    public static Engine take(EngineOptions options, CommandExecutor executor, StepObserver steps) throws IOException {
        DataDirectory data = DataDirectory.open(options);
        EngineContext context = new EngineContext(options.clock(), steps);
        context.configure(old -> old.withLimits(options.limits()));
        AppliedState nothing = AppliedState.empty(WalIdentity.of(NO_ID), options.databases(), options.slots(), 0, -1);
        context.keyspace(new Keyspace(new MemoryRowStore(), null, nothing));
        return new Engine(data, options, context, executor);
    }

    /** Returns the clock of the node. */
    public Clock clock() {
        return options.clock();
    }

    /** Recovers the data as {@link #open} does. Batches may run concurrently. */
    public void recover() throws IOException {
        String examined = startupCheck.await();
        EngineContext detached = new EngineContext(context.clock(), context.steps());
        int diskThreads = context.settings().fixedDiskThreads();
        detached.configure(old -> old.withLimits(options.limits()).withFixedDiskThreads(diskThreads));
        CommittableBatch replaying = new CommittableBatch(detached, true);
        DirectoryOpener opening = new DirectoryOpener(data, options, examined, detached, replaying, executor);
        DataDirectory.@Nullable Current current = data.current();
        data.requireComplete();
        detached.primary(current == null || !current.replica());
        active.activate(opening.open(current), current != null && current.replica());
        data.purgeRecord().load(active.generation().name(), clock());
        LostWrites.deleteUnfinished(data.cutOffWrites(), identity(), offset());
        janitor.replacedData().refresh();
        Applier.Stop stop = opening.stop();
        if (stop != null) {
            applier.stop(stop.command(), stop.reason(), stop.preventsPromotion());
        }
        context.phases().recovering(false);
    }

    /** Starts the background work: expiry, garbage collection, WAL retention, free-space monitoring and the applier. */
    public void start() {
        keyspace().refillCaches(context.phases()::priorities);
        janitor.start();
        applier.start();
        reopener.start();
    }

    // ---- components

    /** Returns the context from which batches are created. */
    public EngineContext context() {
        return context;
    }

    /** Returns the measure of whether the storage keeps up with the writes. */
    public StorageWatch storageWatch() {
        return storageWatch;
    }

    /** Returns the settings and statistics of eviction. */
    public Eviction eviction() {
        return eviction;
    }

    /** Returns the evictor, which enforces the memory limit of the memory engine. */
    public Evictor evictor() {
        return evictor;
    }

    /** Returns the current keyspace. */
    public Keyspace keyspace() {
        return active.keyspace();
    }

    /** Returns the current WAL, which the memory engine may have disabled. */
    public CommitLog wal() {
        return active.wal();
    }

    /** Returns the group sync of the current WAL, or null if the memory engine runs without one. */
    public @Nullable GroupSync sync() {
        return active.sync();
    }

    /**
     * Signals a WAL append that no local client is waiting for. Under {@code appendfsync always} replicas do wait for
     * it, because only synced data is sent to them and acknowledged by them.
     */
    public void logged() {
        GroupSync running = sync();
        if (running != null) {
            running.appended();
        }
    }

    /** Returns the background tasks, for their metrics and to disable active expiry. */
    public Janitor janitor() {
        return janitor;
    }

    /** Returns the applier, which executes the WAL while this node is a replica. */
    public Applier applier() {
        return applier;
    }

    /**
     * Returns a writer that appends a primary's stream to the WAL.
     *
     * @param isCurrent whether the caller is still the active link; evaluated while role and keyspace cannot change
     */
    public ReplicaWalWriter intake(BooleanSupplier isCurrent) {
        return new ReplicaWalWriter(context, applier, this::logged, isCurrent);
    }

    /** Returns the options that the engine was opened with. */
    public EngineOptions options() {
        return options;
    }

    /** Measures the files of the data directory, including the RDB file with the given name. */
    public Map<DirectoryUsage.Part, Long> directoryUsage(String rdbFile) throws IOException {
        return DirectoryUsage.of(data, active.generation().name(), rdbFile);
    }

    /**
     * Returns whether no data has ever been written or received, so that the keyspace is at offset 0. This remains true
     * after starts that failed before storing anything.
     */
    public boolean isNew() {
        return history.isNew();
    }

    ActiveGeneration active() {
        return active;
    }

    // ---- replication history

    /** Replication ids. */
    public WalIdentity identity() {
        return active.identity();
    }

    /** Returns the permanent ID of the data set, or null if it is unknown; see {@link DataSetId}. */
    public @Nullable String dataSet() {
        return active.dataSet();
    }

    /** Returns the replication offset, which on a replica may be ahead of the applied offset. */
    public long offset() {
        return active.offset();
    }

    /** Returns the offset up to which the stream has been applied. */
    public long applied() {
        return active.applied();
    }

    /** Returns whether this node is a replica, or was one when it last ran. */
    public boolean isReplica() {
        return active.isReplica();
    }

    /** Returns whether the data was restored as that of a replica, and has been neither promoted nor replaced since. */
    public boolean isStandby() {
        return isReplica() && Files.exists(data.standby(active.generation().name()));
    }

    /**
     * Starts a new replication history. Call it at every start as a primary, before the first write. If the data
     * directory was copied or restored, the new ID distinguishes the writes of each copy. If the WAL lost its tail, it
     * keeps the lost bytes that replicas have seen from being confused with new writes. A former replica's data is
     * {@link #promote promoted} instead.
     */
    public void beginHistory() {
        history.begin();
    }

    /**
     * Makes this node a replica: it accepts no writes and expires no keys itself. The replication IDs stay unchanged
     * until the primary provides new ones.
     */
    public void follow() {
        history.follow();
    }

    /**
     * Makes this node a primary under a new replication ID. The old ID remains valid up to the current offset as the
     * secondary ID, and the next write emits a SELECT.
     *
     * <p>The rest of the WAL is applied first. If it contains a command that cannot be executed, the WAL is truncated
     * there, and the rest is saved (see {@link LostWrites}). The node's history then ends at the applied offset, and
     * replicas that are further ahead need a full resync.
     */
    public void promote() {
        promote(truncatesWal -> {});
    }

    /** Like {@link #promote()}, with a listener, which is also called if this node is a primary already. */
    public void promote(PromotionListener listener) {
        history.promote(true, listener);
    }

    /** Like {@link #promote(PromotionListener)}, but truncates the rest of the WAL without trying to apply it. */
    public void promoteAtAppliedOffset(PromotionListener listener) {
        history.promote(false, listener);
    }

    /**
     * Adopts the replication ID under which the primary continues this node's history ({@code +CONTINUE id}).
     *
     * @param primary the primary's current ID and the former IDs that it reported
     * @param mayProceed evaluated under the exclusive lock, since the role or the primary may have changed meanwhile
     * @return false if {@code mayProceed} returned false; nothing has been changed in that case
     */
    public boolean adopt(WalIdentity primary, BooleanSupplier mayProceed) {
        return history.adopt(primary, mayProceed);
    }

    /**
     * Adopts the data set ID of a primary that continues this node's history. The IDs differ if both nodes have named
     * data that had none.
     */
    public void adoptDataSet(String id, BooleanSupplier mayProceed) {
        history.adoptDataSet(id, mayProceed);
    }

    /** Switches to a new replication ID without a secondary ID, so that no replica can partially resync. */
    public void renewIdentity() {
        history.renewIdentity();
    }

    // ---- checkpoint and replacement

    /**
     * Keeps a copy of the data in {@code replaced/}, unless the node has no WAL. The caller is about to delete keys that no
     * other node may have. Calls must not overlap.
     *
     * @param needsReview whether to report the copy and to keep it without an age limit
     */
    public void keepCopy(boolean needsReview) throws IOException {
        if (!options.log()) {
            return;
        }
        LocalFiles.deleteRecursively(data.unfinishedCopy());
        try (Checkpoint checkpoint = checkpoint()) {
            long keys = DataCopy.create(checkpoint, options.withDirectory(data.unfinishedCopy()));
            Path copy = data.keepCopy(clock().wallMillis(), new ReplacedNote(keys, needsReview));
            LOG.warn("kept a copy of the data before deleting keys that no other node may have path={}", copy);
        }
        janitor.replacedData().refresh();
    }

    /** Creates a checkpoint of the keyspace and pins the WAL at its offset. */
    public Checkpoint checkpoint() throws IOException {
        return checkpoint(Runnable::run);
    }

    /**
     * Creates a checkpoint at an offset that the caller chooses.
     *
     * @param guard receives a short step that fixes the offset, and runs it once while it prevents commits. It is called
     *     while flushes are excluded, so it must not wait for the keyspace lock.
     */
    public Checkpoint checkpoint(Consumer<Runnable> guard) throws IOException {
        Eviction.Order order = eviction.settings().order();
        boolean usesAccesses = order == Eviction.Order.LAST_USED || order == Eviction.Order.LEAST_USED;
        return active.checkpoint(guard, usesAccesses ? AccessSource.of(context) : AccessSource.NONE);
    }

    /**
     * Returns the disk space for the sort of a new snapshot.
     *
     * @param isStored whether the snapshot is written to this node's disk, where it needs about the size of the store
     */
    public SortQuota sortQuota(boolean isStored) {
        long neededBytes = isStored && keyspace().store() instanceof DiskStore disk ? disk.fileBytes() : 0;
        return new SortQuota(() -> janitor.freeSpace().spareBytes() - neededBytes);
    }

    /**
     * Persists the current rows so that a restart has less WAL to replay. The memory engine writes a complete image
     * while writes continue.
     */
    public void keepRows() throws IOException {
        active.keepRows();
    }

    /** Starts receiving a keyspace that corresponds to {@code offset} in the replication history {@code id}. */
    public Staging stage(String id, long offset) throws IOException {
        return replacer.stage(id, offset).keepingAccesses(context.settings().usageForm());
    }

    /** Starts receiving the files of a node that has the same {@link #profile}. */
    public Staging stageFiles() throws IOException {
        return Staging.create(data, options, context.settings().limits());
    }

    /** Returns how this node stores its data. */
    public StoreProfile profile() {
        return new StoreProfile(options, context.settings().limits());
    }

    /**
     * Returns the generation of a full resync that was {@linkplain Staging#suspend suspended} or interrupted by a
     * crash, or null if there is none. Its row store is not open yet.
     */
    public @Nullable Staging interruptedResync() throws IOException {
        ResumeNote note = data.unfinished();
        return note == null || note.kind() != ResumeNote.Kind.RESYNC
                ? null
                : Staging.resume(data, options, context.settings().limits(), note)
                        .keepingAccesses(context.settings().usageForm());
    }

    /**
     * Durably replaces the current keyspace with the received one, which the next batch will see. Readers of the old
     * WAL and its checkpoints must already have been asked to stop. Local writes that the primary lacks are saved
     * first, see {@link LostWrites}. A node with a WAL also keeps the old generation, unless it is empty or the snapshot
     * is known to continue it.
     *
     * @param primary the primary's replication ids, or null if it did not report them
     * @param mayProceed evaluated under the exclusive lock, since the role or the primary may have changed meanwhile
     * @return false if {@code mayProceed} returned false; the received data is discarded in that case
     */
    public boolean install(
            Staging staging, @Nullable WalIdentity primary, Discarded discarded, BooleanSupplier mayProceed)
            throws IOException {
        boolean isInstalled = replacer.install(staging, primary, discarded, mayProceed, janitor.diskEvictor());
        janitor.replacedData().refresh();
        return isInstalled;
    }

    /** Returns whether a history with these IDs provably has all writes of this node, once it has reached an offset. */
    public boolean isContinuedBy(WalIdentity other, long offset) {
        return replacer.isContinuedBy(other, offset);
    }

    /** Returns whether the node has keys, function libraries, indexes or unapplied writes, or cannot tell. */
    public boolean mayHaveData() {
        return KeyspaceReplacer.mayHaveData(keyspace());
    }

    /**
     * Returns the name of the current generation, followed by those that it continues: the ones that rollbacks and
     * reopenings have replaced since the start or the last full resync. The caller must hold the keyspace lock.
     */
    public List<String> lineage() {
        return replacer.lineage();
    }

    /** Returns the number of keys in the last snapshot or file loaded since the start. */
    public long loadedKeys() {
        return replacer.loadedKeys();
    }

    /**
     * Rolls back to the offset at which this node's history diverges from its new primary's, and discards the WAL after
     * it. If that offset is inside an atomic unit, the whole unit is discarded. The discarded writes are saved to a
     * file (see {@link LostWrites}).
     *
     * <p>If nothing after the offset changed data, only the WAL is truncated. Otherwise the rows are restored from an
     * earlier checkpoint and the WAL is replayed up to the offset. A crash leaves either the old or the new state.
     * Nothing may be appended to the WAL during the call.
     *
     * @param mayProceed evaluated under the exclusive lock, since the role or the primary may have changed meanwhile
     * @return false if {@code mayProceed} returned false or no checkpoint is old enough; the data is unchanged then
     */
    public boolean rewind(long commonOffset, Discarded discarded, BooleanSupplier mayProceed) throws IOException {
        boolean isRolledBack = replacer.rewind(commonOffset, discarded, mayProceed);
        janitor.replacedData().refresh();
        return isRolledBack;
    }

    /**
     * Reopens the row store and the WAL after a disk failure, as a restart would, so that writes are accepted again.
     * Reads continue meanwhile. If the rows are intact, only the WAL is recreated. If the call throws or returns false,
     * the data is unchanged.
     */
    public boolean renew() throws IOException {
        return replacer.renew();
    }

    /** Returns the online repair of a corrupt row store. */
    public Repair repair() {
        return repair;
    }

    /** Registers a task to run after {@link #renew} or a {@link Repair} has replaced the WAL that readers were using. */
    public void onRenewal(Runnable task) {
        replacer.onRenewal(task);
    }

    /** Atomically loads this node's empty keyspace, for example from files found in a new data directory. */
    public void load(InitialData load) throws IOException {
        replacer.load(load);
    }

    /** Stops the background work, flushes the rows, closes all files and releases the directory. */
    @Override
    public void close() throws IOException {
        repair.close();
        reopener.close();
        janitor.close();
        applier.close();
        try {
            if (context.keyspace().status().hasIntactRows()) {
                context.keyspace().store().flush();
            }
        } catch (StoreFullException e) {
            LOG.warn("could not flush at shutdown; the next start will replay more of the WAL", e);
        } finally {
            try {
                active.close();
            } finally {
                storageWatch.calls().close();
                startupCheck.await();
                data.close();
            }
        }
    }
}
