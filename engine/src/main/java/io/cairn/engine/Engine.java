package io.cairn.engine;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.keyspace.SlotImports;
import io.cairn.engine.keyspace.Step;
import io.cairn.engine.keyspace.StepObserver;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.LogTail;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.wal.GroupSync;
import io.cairn.wal.LogIdentity;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage engine of a node. It opens, recovers, checkpoints and replaces the data, and tracks the node's
 * replication IDs.
 *
 * <p>{@link #take} locks the data directory and {@link #recover} loads its data: the rows at some applied offset, then
 * the tail of the WAL. {@link #open} does both. {@link #start} starts the background work, batches run through
 * {@link #handle()}, and {@link #close()} shuts down. Until recovery completes, batches see an empty keyspace, which
 * they must not modify.
 *
 * <p>A primary writes its own replication history. A replica stores its primary's stream under the primary's ID.
 * {@link #promote} starts a new history that continues the old one, and {@link #adopt} follows a primary that has done
 * so.
 *
 * <p>Role changes and keyspace replacements are mutually exclusive with each other and with all batches.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Engine implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Engine.class);
    private static final long CHUNK_BYTES = 2 << 20;
    private static final String NO_ID = "0".repeat(40);

    private final DataDirectory data;
    private final StartupCheck startupCheck;
    private final EngineOptions options;
    private final EngineContext handle;
    private final CommandExecutor executor;
    private final CommandBatch control;
    private final AtomicLong checkpoints = new AtomicLong();
    private final Janitor janitor;
    private final Evictor evictor;
    private final Applier applier;
    private final StorageReopener reopener;
    private volatile @Nullable Generation generation;
    private volatile boolean replica;
    private volatile long loadedKeys;
    private volatile Runnable onRenewal = () -> {};

    private Engine(DataDirectory data, EngineOptions options, EngineContext handle, CommandExecutor executor) {
        this.executor = executor;
        this.applier = new Applier(handle, new CommandBatch(handle, true), executor);
        this.data = data;
        this.startupCheck = StartupCheck.start(data, options);
        this.options = options;
        this.handle = handle;
        this.control = new CommandBatch(handle, true);
        this.janitor = new Janitor(this, handle, options);
        this.evictor = new Evictor(handle);
        this.reopener = new StorageReopener(this);
    }

    /**
     * Opens and recovers the data directory, initializing it if it is empty.
     *
     * @param seed the initial data for a memory-engine WAL that has no image, as written by earlier versions
     * @throws IOException if the directory is in use, corrupt or from a later version; nothing has been changed then
     */
    public static Engine open(EngineOptions options, CommandExecutor executor, SnapshotSource seed) throws IOException {
        return open(options, executor, seed, StepObserver.NONE);
    }

    /** Opens the data directory with an observer of the steps that change durable data. */
    public static Engine open(EngineOptions options, CommandExecutor executor, SnapshotSource seed, StepObserver steps)
            throws IOException {
        Engine engine = take(options, executor, steps);
        try {
            engine.recover(seed);
            return engine;
        } catch (IOException | RuntimeException e) {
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
        EngineContext handle = new EngineContext(steps);
        handle.limits(options.limits());
        AppliedState nothing = AppliedState.empty(LogIdentity.of(NO_ID), options.databases(), options.slots(), 0, -1);
        handle.keyspace(new Keyspace(new MemoryRowStore(), null, nothing));
        return new Engine(data, options, handle, executor);
    }

    /** Recovers the data as {@link #open} does. Batches may run concurrently. */
    public void recover(SnapshotSource seed) throws IOException {
        String examined = startupCheck.await();
        EngineContext detached = new EngineContext(handle.steps());
        detached.limits(options.limits());
        CommandBatch replaying = new CommandBatch(detached, true);
        DirectoryOpener opening = new DirectoryOpener(data, options, examined, detached, replaying, executor, seed);
        DataDirectory.@Nullable Current current = data.current();
        DirectoryLoad.requireNone(data, current);
        detached.primary(current == null || !current.replica());
        Generation recovered = opening.open(current);
        handle.alone(() -> {
            handle.keyspace().close();
            generation = recovered;
            replica = current != null && current.replica();
            handle.primary(!replica);
            handle.keyspace(recovered.keyspace());
            handle.announcedTo(recovered.keyspace().end());
        });
        LostWrites.deleteUnfinished(data.cutOffWrites(), identity(), offset());
        Applier.Stop stop = opening.stop();
        if (stop != null) {
            applier.stop(stop.command(), stop.reason());
        }
    }

    /** Starts the background work: expiry, garbage collection, WAL retention, free-space monitoring and the applier. */
    public void start() {
        janitor.start();
        applier.start();
        reopener.start();
        keyspace().refillCaches();
    }

    private Generation generation() {
        Generation current = generation;
        if (current == null) {
            throw new IllegalStateException("the data is not recovered yet");
        }
        return current;
    }

    // ---- components

    /** Returns the context from which batches are created. */
    public EngineContext handle() {
        return handle;
    }

    /** Returns the evictor, which enforces the memory limit of the memory engine. */
    public Evictor evictor() {
        return evictor;
    }

    /** Returns the current keyspace. */
    public Keyspace keyspace() {
        return handle.keyspace();
    }

    /** Returns the current WAL, or null if the memory engine runs without one. */
    public @Nullable Wal wal() {
        return handle.keyspace().wal();
    }

    /** Returns the group sync of the current WAL, or null if the memory engine runs without one. */
    public @Nullable GroupSync sync() {
        Generation current = generation;
        return current == null ? null : current.sync();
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
    public ReplicaLogWriter intake(BooleanSupplier isCurrent) {
        return new ReplicaLogWriter(handle, applier, this::logged, isCurrent, options.wallMillis());
    }

    /** Returns the options that the engine was opened with. */
    public EngineOptions options() {
        return options;
    }

    /**
     * Returns whether no data has ever been written or received, so that the keyspace is at offset 0. This remains true
     * after starts that failed before storing anything.
     */
    public boolean isNew() {
        return !replica && offset() == 0 && identity().formers().isEmpty();
    }

    // ---- replication history

    /** Replication ids. */
    public LogIdentity identity() {
        return handle.keyspace().state().identity();
    }

    /** Returns the replication offset, which on a replica may be ahead of the applied offset. */
    public long offset() {
        return handle.keyspace().end();
    }

    /** Returns the offset up to which the stream has been applied. */
    public long applied() {
        return handle.keyspace().state().offset();
    }

    /** Returns whether this node is a replica, or was one when it last ran. */
    public boolean isReplica() {
        return replica;
    }

    /**
     * Starts a new replication history. Call it at every start as a primary, before the first write. If the data
     * directory was copied or restored, the new ID distinguishes the writes of each copy. If the WAL lost its tail, it
     * keeps the lost bytes that replicas have seen from being confused with new writes. A former replica's data is
     * {@link #promote promoted} instead.
     */
    public void beginHistory() {
        if (!replica) {
            exclusively(this::giveUpImports);
        }
        Wal log = wal();
        if (replica || log == null || log.recovery().created()) {
            return; // no other node can have a WAL that this process created
        }
        exclusively(() -> {
            String next = options.newId().get();
            handle.keyspace()
                    .identity(isNew() ? LogIdentity.of(next) : identity().continuedAs(next, offset()), handle.steps());
        });
    }

    /**
     * Makes this node a replica: it accepts no writes and expires no keys itself. The replication IDs stay unchanged
     * until the primary provides new ones.
     */
    public void follow() {
        exclusively(() -> {
            if (!replica) {
                recordRole(true);
                handle.primary(false);
                replica = true;
            }
        });
    }

    /**
     * Makes this node a primary under a new replication ID. The old ID remains valid up to the current offset as the
     * secondary ID, and the next write emits a SELECT.
     *
     * <p>The rest of the WAL is applied first. If it contains a command that cannot be executed, the WAL is truncated
     * there. The node's history then ends at the applied offset, and replicas that are further ahead need a full
     * resync.
     */
    public void promote() {
        exclusively(() -> {
            if (!replica) {
                return;
            }
            boolean isFullyApplied = applyRest(handle.keyspace());
            LogIdentity next = identity().continuedAs(options.newId().get(), applied());
            if (isFullyApplied) {
                handle.keyspace().identity(next, handle.steps());
            } else {
                cutLog(() -> generation().cutAtApplied(data, options, next, handle.steps()));
            }
            handle.keyspace().forceSelect();
            recordRole(false);
            handle.primary(true);
            replica = false;
            applier.again();
            giveUpImports();
            LOG.info("promoted id={} previous={} offset={}", next.id(), next.previousId(), next.previousEnd());
        });
    }

    /**
     * Aborts the slot imports in progress, since a partial import is useless. In cluster mode the node may own the
     * slots by now, so the decision is left to the cluster layer.
     */
    private void giveUpImports() {
        SlotImports imports = handle.keyspace().state().imports();
        if (!imports.isEmpty() && !handle.keyspace().state().hasSlots()) {
            control.commit();
            control.begin(options.wallMillis().getAsLong()); // restart the batch on the current keyspace
            control.whole().giveUpImports();
            LOG.warn("aborted slot imports in progress moves={}", imports.arriving());
        }
    }

    /** Applies the rest of the WAL on the calling thread. Returns false if a command cannot be executed. */
    private boolean applyRest(Keyspace keyspace) {
        if (keyspace.lagBytes() == 0) {
            return true;
        }
        try (Replay rest = new Replay(keyspace, control, executor, (offset, isSynced) -> {})) {
            while (rest.applyChunk(CHUNK_BYTES)) {
                // Each call applies one chunk.
            }
            return true;
        } catch (UnitFailedException e) {
            LOG.warn(
                    "truncating the WAL at a command that cannot be applied offset={} command={} reason=\"{}\" discarded_bytes={}",
                    e.position(),
                    e.command(),
                    e.getMessage(),
                    keyspace.lagBytes());
            return false;
        } catch (IOException | ProtocolException e) {
            throw new StorageException("MISCONF the WAL cannot be applied to its end: " + e.getMessage(), e);
        }
    }

    private interface Cut {
        Generation make() throws IOException;
    }

    private void cutLog(Cut making) {
        try {
            Generation cut = making.make();
            handle.keyspace(cut.keyspace());
            generation = cut;
        } catch (IOException e) {
            throw new StorageException("MISCONF the WAL could not be truncated: " + e.getMessage(), e);
        }
    }

    /**
     * Adopts the replication ID under which the primary continues this node's history ({@code +CONTINUE id}).
     *
     * @param primary the primary's current ID and the former IDs that it reported
     * @param isWanted evaluated under the exclusive lock, since the role or the primary may have changed meanwhile
     * @return false if {@code isWanted} returned false; nothing has been changed in that case
     */
    public boolean adopt(LogIdentity primary, BooleanSupplier isWanted) {
        boolean[] adopted = new boolean[1];
        exclusively(() -> {
            if (!isWanted.getAsBoolean()) {
                return;
            }
            adopted[0] = true;
            Keyspace keyspace = handle.keyspace();
            LogIdentity own = keyspace.state().identity();
            if (!own.id().equals(primary.id())) {
                keyspace.identity(own.followedBy(primary, keyspace.end()), handle.steps());
                LOG.info(
                        "adopted the primary's replication ID id={} previous={} offset={}",
                        primary.id(),
                        own.id(),
                        keyspace.end());
            }
        });
        return adopted[0];
    }

    /** Switches to a new replication ID without a secondary ID, so that no replica can partially resync. */
    public void renewIdentity() {
        exclusively(() -> {
            String next = options.newId().get();
            // Two steps are needed because a crash may leave the rows one ID change behind the WAL, and recovery must
            // still find that they share a history.
            handle.keyspace().identity(identity().continuedAs(next, offset()), handle.steps());
            handle.keyspace().identity(LogIdentity.of(next), handle.steps());
        });
    }

    private void recordRole(boolean asReplica) {
        recordCurrent(generation(), asReplica);
    }

    private void recordCurrent(Generation current, boolean asReplica) {
        handle.steps().at(Step.BEFORE_CURRENT);
        try {
            data.current(current.name(), asReplica ? DataDirectory.Stage.REPLICA : DataDirectory.Stage.PRIMARY);
        } catch (IOException e) {
            throw new StorageException("CURRENT could not be written", e);
        }
        handle.steps().at(Step.AFTER_CURRENT);
    }

    // ---- checkpoint and replacement

    /** Creates a checkpoint of the keyspace and pins the WAL at its offset. */
    public Checkpoint checkpoint() throws IOException {
        Path path = data.checkpoint("checkpoint-" + checkpoints.incrementAndGet());
        return Checkpoint.of(handle.keyspace(), path, options.databases());
    }

    /**
     * Persists the current rows so that a restart has less WAL to replay. The memory engine writes a complete image
     * while writes continue.
     */
    public void keepRows() throws IOException {
        if (kept() < applied()) {
            handle.steps().at(Step.BEFORE_FLUSH);
            generation().keepRows(options.databases());
            handle.steps().at(Step.AFTER_FLUSH);
        }
    }

    /** Returns the WAL offset from which a restart would replay, or -1. */
    long kept() {
        Image image = generation().image();
        return image == null ? handle.keyspace().durableOffset() : image.offset();
    }

    /**
     * Maintains the rollback points that {@link #rewind} needs, as long as this node takes part in replication.
     *
     * @param isShort whether disk space is low, in which case all rollback points are deleted
     */
    void maintainRollbackPoints(boolean isShort) throws IOException {
        RollbackPoints points = generation().rollbackPoints();
        Wal wal = wal();
        if (points != null && wal != null) {
            points.keep(keyspace(), isShort ? Long.MAX_VALUE : wal.start(), reached(wal), options, handle.steps());
        }
    }

    /**
     * Returns the offset reached by every replica that could be promoted in place of this node, or -1 if there is none.
     */
    private long reached(Wal wal) {
        if (replica) {
            return applied();
        }
        return handle.isFollowed() ? Pin.lastReplica(wal.pins()) : -1;
    }

    /** Starts receiving a keyspace that corresponds to {@code offset} in the replication history {@code id}. */
    public Staging stage(String id, long offset) throws IOException {
        return new Staging(data, options, id, offset, handle.limits());
    }

    /**
     * Durably replaces the current keyspace with the received one, which the next batch will see. Readers of the old
     * WAL and its checkpoints must already have been asked to stop. Local writes that the primary lacks are saved
     * first, see {@link LostWrites}.
     *
     * @param primary the primary's replication ids, or null if it did not report them
     * @param isWanted evaluated under the exclusive lock, since the role or the primary may have changed meanwhile
     * @return false if {@code isWanted} returned false; the received data is discarded in that case
     */
    public boolean install(Staging staging, @Nullable LogIdentity primary, BooleanSupplier isWanted)
            throws IOException {
        return install(loaded(staging), isWanted, (next, detached) -> {
            Replay.all(detached, executor);
            if (isWanted.getAsBoolean()) {
                String snapshotId = next.keyspace().state().identity().id();
                LostWrites.keepBeforeFullResync(data, keyspace(), identity(), primary, snapshotId);
            }
        });
    }

    private Generation loaded(Staging staging) throws IOException {
        Generation next = staging.finish();
        loadedKeys = next.keyspace().state().allKeys();
        return next;
    }

    /** Returns the number of keys in the last snapshot or file loaded since the start. */
    public long loadedKeys() {
        return loadedKeys;
    }

    /** Work to do on a keyspace before it is installed. */
    private interface Preparation {
        void of(Generation next, EngineContext detached) throws IOException;
    }

    private boolean install(Generation next, BooleanSupplier isWanted, Preparation preparation) throws IOException {
        Generation[] old = new Generation[1];
        try {
            handle.staged();
            EngineContext detached = new EngineContext();
            detached.keyspace(next.keyspace());
            detached.limits(handle.limits());
            preparation.of(next, detached);
            Wal log = next.keyspace().wal();
            Wal before = wal();
            if (log != null && before != null) {
                log.behaveAs(before);
            }
            exclusively(() -> {
                if (isWanted.getAsBoolean()) {
                    old[0] = generation();
                    recordCurrent(next, replica);
                    handle.keyspace(next.keyspace());
                    handle.announcedTo(-1);
                    generation = next;
                    applier.again();
                }
            });
        } catch (IOException | RuntimeException e) {
            discard(next, e);
            throw e;
        }
        if (handle.keyspace() != next.keyspace()) {
            LOG.info(
                    "discarding received keyspace: the role or primary changed generation={} id={}",
                    next.name(),
                    next.keyspace().state().identity().id());
            next.close();
            data.delete(next.name());
            return false;
        }
        LOG.info(
                "keyspace replaced generation={} id={} offset={}",
                next.name(),
                identity().id(),
                offset());
        try {
            old[0].close();
        } catch (StorageException e) {
            LOG.info("replaced keyspace not closed cleanly reason=\"{}\"", e.getMessage());
        }
        next.keyspace().refillCaches();
        handle.steps().at(Step.BEFORE_DELETE);
        data.delete(old[0].name());
        return true;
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
     * @param isWanted evaluated under the exclusive lock, since the role or the primary may have changed meanwhile
     * @return false if {@code isWanted} returned false or no checkpoint is old enough; the data is unchanged then
     */
    public synchronized boolean rewind(long parting, BooleanSupplier isWanted) throws IOException {
        Wal wal = wal();
        if (wal == null || parting < wal.start() || parting >= wal.end()) {
            return false;
        }
        long end = wal.end();
        LogTail tail = LostWrites.keep(data, wal, parting, identity());
        LogIdentity next = identity().cutAt(tail.position());
        boolean isRolledBack = cutUnchanged(tail, next, isWanted);
        if (!isRolledBack) {
            Generation earlier = generation().earlier(data, options, tail.position(), tail.db(), next);
            isRolledBack =
                    earlier != null && install(earlier, isWanted, (rows, detached) -> Replay.all(detached, executor));
        }
        if (isRolledBack) {
            LOG.info("rolled back id={} from={} to={}", identity().id(), end, offset());
        } else {
            LOG.info("cannot roll back id={} from={} to={}", identity().id(), end, tail.position());
        }
        return isRolledBack;
    }

    /** Truncates the WAL if that is sufficient, which is when the applied part of the tail changed no data. */
    private boolean cutUnchanged(LogTail tail, LogIdentity next, BooleanSupplier isWanted) {
        long position = tail.position();
        boolean[] isCut = new boolean[1];
        exclusively(() -> {
            Image image = generation().image();
            boolean isEnough = applied() <= tail.unchangedTo() && (image == null || image.offset() <= position);
            if (isEnough && isWanted.getAsBoolean()) {
                cutLog(() -> generation().cutLog(data, options, position, tail.db(), next, handle.steps()));
                handle.announcedTo(-1);
                applier.again();
                isCut[0] = true;
            }
        });
        return isCut[0];
    }

    /**
     * Reopens the row store and the WAL after a disk failure, as a restart would, so that writes are accepted again.
     * Reads continue meanwhile. If the rows are intact, only the WAL is recreated. If the call throws or returns false,
     * the data is unchanged.
     */
    public synchronized boolean renew() throws IOException {
        Keyspace stopped = keyspace();
        if (stopped.failure() == null || !stopped.isRenewable()) {
            return false;
        }
        if (stopped.hasSoundRows()) {
            generation().copyFailedLog(data, options);
            exclusively(() -> {
                if (keyspace() == stopped) {
                    cutLog(() -> generation().withCopiedLog(data, options, handle.steps()));
                }
            });
        } else {
            Generation next = generation().again(data, options);
            BooleanSupplier isSame =
                    () -> keyspace() == stopped && offset() == next.keyspace().end();
            if (!install(next, isSame, (rows, detached) -> Replay.all(detached, executor))) {
                return false;
            }
        }
        onRenewal.run();
        return true;
    }

    /** Registers a task to run after {@link #renew} has replaced the WAL that readers were using. */
    public void onRenewal(Runnable task) {
        onRenewal = task;
    }

    /** Keeps the files if CURRENT names them, which happens when the rename succeeded but the sync failed. */
    private void discard(Generation next, Exception cause) {
        try {
            next.close();
            DataDirectory.Current current = data.current();
            if (current != null && !current.generation().equals(next.name())) {
                data.delete(next.name());
            }
        } catch (IOException | RuntimeException e) {
            cause.addSuppressed(e);
        }
    }

    /** Atomically loads this node's empty keyspace, for example from files found in a new data directory. */
    public void load(Load load) throws IOException {
        long offset = offset() + 1; // offset 0 always denotes the empty keyspace
        String own = options.newId().get(); // the empty directory may have been copied
        try (Staging staging = stage(own, offset)) {
            load.into(staging.sink());
            install(loaded(staging), () -> true, (next, detached) -> {
                Collector collector = new Collector(detached);
                load.run(new CommandBatch(detached, true), () -> {
                    while (collector.runOnce()) {
                        // Repeat until no garbage is left.
                    }
                });
                if (next.keyspace().state().offset() != offset) {
                    next.keyspace().standsAt(offset, -1);
                    next.keepRows(options.databases());
                }
            });
        }
    }

    /** The source of data for an empty keyspace. */
    @FunctionalInterface
    public interface Load {
        /** Sends complete keys to the sink. */
        void into(EntrySink sink) throws IOException;

        /**
         * Executes commands against the loaded keys as an already logged stream. The offsets that it reports are
         * positions in its own input.
         *
         * @param collect frees the rows that the commands have deleted; call it periodically
         */
        default void run(CommandBatch batch, Runnable collect) throws IOException {}
    }

    /** Returns the free space of the data directory's file system in bytes. */
    long usableBytes() {
        try {
            return data.usableBytes();
        } catch (IOException e) {
            throw new StorageException("free space of " + data.root() + " could not be read", e);
        }
    }

    /** Takes the keyspace lock first, because it also guards the control batch. */
    private void exclusively(Runnable work) {
        handle.alone(() -> control.exclusively(options.wallMillis().getAsLong(), work));
    }

    /** Stops the background work, flushes the rows, closes all files and releases the directory. */
    @Override
    public void close() throws IOException {
        reopener.close();
        janitor.close();
        applier.close();
        try {
            if (handle.keyspace().hasSoundRows()) {
                handle.keyspace().store().flush();
            }
        } catch (StoreFullException e) {
            LOG.warn("could not flush at shutdown; the next start will replay more of the WAL", e);
        } finally {
            try {
                Generation last = generation;
                if (last != null) {
                    last.close();
                }
            } finally {
                startupCheck.await();
                data.close();
            }
        }
    }
}
