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
 * A node's data: opened, recovered, checkpointed, replaced, and the node's place in a history of replication ids.
 *
 * <p>Life: {@link #take} has the data directory, {@link #recover} its data (rows at some applied offset, then the log's tail), {@link
 * #open} both; {@link #start} begins the background work, batches come and go through {@link #handle()}, {@link #close()}. Until the
 * data is recovered, batches find an empty keyspace, which must stay so.
 *
 * <p>Roles: a primary writes its own history; a replica holds its primary's bytes under its primary's id. {@link
 * #promote} begins a new history that continues the old one; {@link #adopt} follows a primary that did so.
 *
 * <p>Changes of role and of keyspace exclude each other and every batch.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Engine implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Engine.class);
    private static final long PIECE_BYTES = 2 << 20;
    private static final String NO_ID = "0".repeat(40);

    private final DataDirectory data;
    private final EarlyLook look;
    private final EngineOptions options;
    private final EngineContext handle;
    private final CommandExecutor executor;
    private final CommandBatch control;
    private final AtomicLong checkpoints = new AtomicLong();
    private final Janitor janitor;
    private final Evictor evictor;
    private final Applier applier;
    private final Renewal renewal;
    private volatile @Nullable Generation generation;
    private volatile boolean replica;
    private volatile long loadedKeys;
    private volatile Runnable onRenewal = () -> {};

    private Engine(DataDirectory data, EngineOptions options, EngineContext handle, CommandExecutor executor) {
        this.executor = executor;
        this.applier = new Applier(handle, new CommandBatch(handle, true), executor);
        this.data = data;
        this.look = EarlyLook.start(data, options);
        this.options = options;
        this.handle = handle;
        this.control = new CommandBatch(handle, true);
        this.janitor = new Janitor(this, handle, options);
        this.evictor = new Evictor(handle);
        this.renewal = new Renewal(this);
    }

    /**
     * Opens the data directory and recovers it; writes a new one if it holds nothing.
     *
     * @param seed rows for a log in memory mode that has none beside it, as earlier versions left it
     * @throws IOException if it is in use, damaged or from a later version: then nothing in it was changed
     */
    public static Engine open(EngineOptions options, CommandExecutor executor, SnapshotSource seed) throws IOException {
        return open(options, executor, seed, StepObserver.NONE);
    }

    /** The same, with an observer of the steps in which durable data changes. */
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

    /** Takes the data directory, and looks at it aside: {@link #recover} opens what it holds, or {@link #close} gives it up. */
    public static Engine take(EngineOptions options, CommandExecutor executor, StepObserver steps) throws IOException {
        DataDirectory data = DataDirectory.open(options);
        EngineContext handle = new EngineContext(steps);
        handle.limits(options.limits());
        AppliedState nothing = AppliedState.empty(LogIdentity.of(NO_ID), options.databases(), options.slots(), 0, -1);
        handle.keyspace(new Keyspace(new MemoryRowStore(), null, nothing));
        return new Engine(data, options, handle, executor);
    }

    /** Recovers the data, as {@link #open} does, beside the batches that are under way. */
    public void recover(SnapshotSource seed) throws IOException {
        String examined = look.whole();
        EngineContext beside = new EngineContext(handle.steps());
        beside.limits(options.limits());
        CommandBatch replaying = new CommandBatch(beside, true);
        DirectoryOpener opening = new DirectoryOpener(data, options, examined, beside, replaying, executor, seed);
        DataDirectory.@Nullable Current current = data.current();
        DirectoryLoad.requireNone(data, current);
        beside.primary(current == null || !current.replica());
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

    /** Starts the background work: expiry, garbage collection, retention, watch over free space, a replica's applier. */
    public void start() {
        janitor.start();
        applier.start();
        renewal.start();
        keyspace().refillCaches();
    }

    private Generation generation() {
        Generation current = generation;
        if (current == null) {
            throw new IllegalStateException("the data is not recovered yet");
        }
        return current;
    }

    // ---- parts

    /** What batches are made with. */
    public EngineContext handle() {
        return handle;
    }

    /** What keeps rows in memory below a limit. */
    public Evictor evictor() {
        return evictor;
    }

    /** The keyspace in use. */
    public Keyspace keyspace() {
        return handle.keyspace();
    }

    /** The log in use, or null in memory mode without one. */
    public @Nullable Wal wal() {
        return handle.keyspace().wal();
    }

    /** Syncs the log in use, or null in memory mode without one. */
    public @Nullable GroupSync sync() {
        Generation current = generation;
        return current == null ? null : current.sync();
    }

    /**
     * Says that something was logged for which no client of this node waits. Under {@code appendfsync always} replicas do: they
     * are sent, and acknowledge, what is on disk.
     */
    public void logged() {
        GroupSync running = sync();
        if (running != null) {
            running.appended();
        }
    }

    /** Background work, for figures and for switching active expiry off. */
    public Janitor janitor() {
        return janitor;
    }

    /** Runs what is logged, while this node is a replica. */
    public Applier applier() {
        return applier;
    }

    /**
     * Where what a primary sends is put.
     *
     * @param isCurrent whether the caller is still the one to do so; asked while no role and no keyspace changes
     */
    public ReplicaLogWriter intake(BooleanSupplier isCurrent) {
        return new ReplicaLogWriter(handle, applier, this::logged, isCurrent, options.wallMillis());
    }

    /** What the engine was opened with. */
    public EngineOptions options() {
        return options;
    }

    /**
     * Whether nothing was ever written here or received from elsewhere: the keyspace stands at position 0, also after
     * starts that failed before they put anything in.
     */
    public boolean isNew() {
        return !replica && offset() == 0 && identity().formers().isEmpty();
    }

    // ---- history

    /** Replication ids. */
    public LogIdentity identity() {
        return handle.keyspace().state().identity();
    }

    /** Replication offset: position of the stream, which on a replica may be ahead of what is applied. */
    public long offset() {
        return handle.keyspace().end();
    }

    /** Position up to which the stream is applied. */
    public long applied() {
        return handle.keyspace().state().offset();
    }

    /** Whether the data is a primary's that this node follows, or followed when it was last running. */
    public boolean isReplica() {
        return replica;
    }

    /**
     * Begins a history of this node's own. To be called at each start as a primary, before anything is written: where
     * the data directory was copied or restored, the ids tell from now on which node wrote what, and where the log lost its
     * end, what others have seen of it is not taken for what follows. Data that was a replica's is {@link #promote promoted}.
     */
    public void beginHistory() {
        if (!replica) {
            exclusively(this::giveUpImports);
        }
        Wal log = wal();
        if (replica || log == null || log.recovery().created()) {
            return; // nobody else can have what was made by this process
        }
        exclusively(() -> {
            String next = options.newId().get();
            handle.keyspace()
                    .identity(isNew() ? LogIdentity.of(next) : identity().continuedAs(next, offset()), handle.steps());
        });
    }

    /** From now on the data is a primary's: no own writes, no expiry of its own. Ids stay until the primary says. */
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
     * Ends being a replica: a new id, the old one valid up to here as the second; the next write selects its db.
     *
     * <p>Whatever is logged is applied before. Where the log holds what cannot be run, it is cut off there: the history
     * of this node ends at what is applied, and a replica that follows it with more must take everything anew.
     */
    public void promote() {
        exclusively(() -> {
            if (!replica) {
                return;
            }
            boolean whole = applyRest(handle.keyspace());
            LogIdentity next = identity().continuedAs(options.newId().get(), applied());
            if (whole) {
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

    /** What has come of slots is of no use without the rest. In a cluster the node may have them by now: there whoever knows their owner decides. */
    private void giveUpImports() {
        SlotImports imports = handle.keyspace().state().imports();
        if (!imports.isEmpty() && !handle.keyspace().state().hasSlots()) {
            control.commit();
            control.begin(options.wallMillis().getAsLong()); // in the keyspace of today
            control.whole().giveUpImports();
            LOG.warn("slots that were on their way here are given up moves={}", imports.arriving());
        }
    }

    /** Applies on the calling thread what the applier has left; false if there is something that cannot be run. */
    private boolean applyRest(Keyspace keyspace) {
        if (keyspace.lagBytes() == 0) {
            return true;
        }
        try (Replay rest = new Replay(keyspace, control, executor, (offset, isSynced) -> {})) {
            while (rest.piece(PIECE_BYTES)) {
                // one piece after another
            }
            return true;
        } catch (UnitFailedException e) {
            LOG.warn(
                    "log is cut off where it cannot be applied offset={} command={} reason=\"{}\" bytes_given_up={}",
                    e.position(),
                    e.command(),
                    e.getMessage(),
                    keyspace.lagBytes());
            return false;
        } catch (IOException | ProtocolException e) {
            throw new StorageException("MISCONF the log cannot be applied to its end: " + e.getMessage(), e);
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
            throw new StorageException("MISCONF the log could not be cut off: " + e.getMessage(), e);
        }
    }

    /**
     * Follows the primary into the history that it continues this one with ({@code +CONTINUE id}).
     *
     * @param primary its id, and the former ones that it told
     * @param isWanted asked while nothing else is under way: the role, or the primary, may have changed since it spoke
     * @return false if it is not wanted any more; nothing was changed then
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
                LOG.info("followed primary id={} previous={} offset={}", primary.id(), own.id(), keyspace.end());
            }
        });
        return adopted[0];
    }

    /** Takes a new id of its own, without a second one: nobody can continue from before. */
    public void renewIdentity() {
        exclusively(() -> {
            String next = options.newId().get();
            // In two steps: a crash may leave the rows one change behind the log, and must find them of one history.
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

    /** Freezes the keyspace at a log position and pins the log from there. */
    public Checkpoint checkpoint() throws IOException {
        Path path = data.checkpoint("checkpoint-" + checkpoints.incrementAndGet());
        return Checkpoint.of(handle.keyspace(), path, options.databases());
    }

    /**
     * Makes the rows durable as they are now, so that a restart has less log to run: with rows in memory all are written, while
     * changes go on.
     */
    public void keepRows() throws IOException {
        if (kept() < applied()) {
            handle.steps().at(Step.BEFORE_FLUSH);
            generation().keepRows(options.databases());
            handle.steps().at(Step.AFTER_FLUSH);
        }
    }

    /** Log position from which a restart would begin now, or -1. */
    long kept() {
        Image image = generation().image();
        return image == null ? handle.keyspace().durableOffset() : image.offset();
    }

    /**
     * Keeps earlier rows at hand, to which this node can {@link #rewind}, as long as it has a part in replication.
     *
     * @param isShort whether the disk is: then there are none
     */
    void keepEarlierRows(boolean isShort) throws IOException {
        RollbackPoints points = generation().rollbackPoints();
        Wal wal = wal();
        if (points != null && wal != null) {
            points.keep(keyspace(), isShort ? Long.MAX_VALUE : wal.start(), reached(wal), options, handle.steps());
        }
    }

    /** Position that all replicas that could take this node's place have reached; -1 if there are none. */
    private long reached(Wal wal) {
        if (replica) {
            return applied();
        }
        return handle.isFollowed() ? Pin.lastReplica(wal.pins()) : -1;
    }

    /** Begins to receive a keyspace that stands at an offset of the history {@code id}. */
    public Staging stage(String id, long offset) throws IOException {
        return new Staging(data, options, id, offset, handle.limits());
    }

    /**
     * Puts what was received in place of the keyspace in use: durable, and seen by the next batch. Readers of the old log
     * and of its checkpoints must have been told to stop. Local writes that the primary lacks are saved first, see {@link LostWrites}.
     *
     * @param primary the primary's replication ids, or null if it did not report them
     * @param isWanted asked while nothing else is under way: the role, or the primary, may have changed since the
     *     keyspace was received
     * @return false if it is not wanted any more; what was received is thrown away then
     */
    public boolean install(Staging staging, @Nullable LogIdentity primary, BooleanSupplier isWanted)
            throws IOException {
        return install(loaded(staging), isWanted, (next, beside) -> {
            Replay.all(beside, executor);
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

    /** Keys of the last snapshot or file that was loaded since the start. */
    public long loadedKeys() {
        return loadedKeys;
    }

    /** What is done with a keyspace before it is put in place. */
    private interface Preparation {
        void of(Generation next, EngineContext beside) throws IOException;
    }

    private boolean install(Generation next, BooleanSupplier isWanted, Preparation preparation) throws IOException {
        Generation[] old = new Generation[1];
        try {
            handle.staged();
            EngineContext beside = new EngineContext();
            beside.keyspace(next.keyspace());
            beside.limits(handle.limits());
            preparation.of(next, beside);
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
            throwAway(next, e);
            throw e;
        }
        if (handle.keyspace() != next.keyspace()) {
            LOG.info(
                    "keyspace received in vain generation={} id={}",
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
     * Goes back to where this node's history parts from that of its new primary, and gives up what the log holds behind. If that
     * is within a unit, the unit is given up, too. Writes among that are kept in a file ({@link LostWrites}). Where nothing behind
     * the position changed data, only the log is cut off; else the rows become those of an earlier checkpoint, and the log up to the
     * position is run again. A crash leaves the one state or the other. Nothing may be appended to the log meanwhile.
     *
     * @param isWanted asked while nothing else is under way: the role, or the primary, may have changed
     * @return false if it is not wanted any more, or there are no rows that old; the data stays as it was then
     */
    public synchronized boolean rewind(long parting, BooleanSupplier isWanted) throws IOException {
        Wal wal = wal();
        if (wal == null || parting < wal.start() || parting >= wal.end()) {
            return false;
        }
        long end = wal.end();
        LogTail tail = LostWrites.keep(data, wal, parting, identity());
        LogIdentity next = identity().cutAt(tail.position());
        boolean isBack = cutUnchanged(tail, next, isWanted);
        if (!isBack) {
            Generation earlier = generation().earlier(data, options, tail.position(), tail.db(), next);
            isBack = earlier != null && install(earlier, isWanted, (rows, beside) -> Replay.all(beside, executor));
        }
        if (isBack) {
            LOG.info("went back id={} from={} to={}", identity().id(), end, offset());
        } else {
            LOG.info("cannot go back id={} from={} to={}", identity().id(), end, tail.position());
        }
        return isBack;
    }

    /** Cuts the log off, if that is enough: what is applied of the rest has changed nothing. */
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
     * Opens rows and log anew after a failure of the disk, as a restart would, while clients read: then writes are accepted again. Where
     * the rows are sound, only the log is made anew. If it fails, or returns false, the data stays as it was.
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
            if (!install(next, isSame, (rows, beside) -> Replay.all(beside, executor))) {
                return false;
            }
        }
        onRenewal.run();
        return true;
    }

    /** Has {@code task} run when {@link #renew} has put another log in the place of the one that was read from. */
    public void onRenewal(Runnable task) {
        onRenewal = task;
    }

    /** The files stay if CURRENT names them: it was renamed, but not known to be durable. */
    private void throwAway(Generation next, Exception cause) {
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

    /** Fills an empty keyspace that is this node's own (from files found in an empty directory), wholly or not at all. */
    public void load(Load load) throws IOException {
        long offset = offset() + 1; // position 0 is the empty keyspace, for everybody
        String own = options.newId().get(); // the empty directory may have been copied
        try (Staging staging = stage(own, offset)) {
            load.into(staging.sink());
            install(loaded(staging), () -> true, (next, beside) -> {
                Collector collector = new Collector(beside);
                load.run(new CommandBatch(beside, true), () -> {
                    while (collector.runOnce()) {
                        // some garbage after another
                    }
                });
                if (next.keyspace().state().offset() != offset) {
                    next.keyspace().standsAt(offset, -1);
                    next.keepRows(options.databases());
                }
            });
        }
    }

    /** What an empty keyspace is filled with. */
    @FunctionalInterface
    public interface Load {
        /** Sends whole keys. */
        void into(EntrySink sink) throws IOException;

        /**
         * Runs commands against these keys, as a stream that is logged already; the positions it states are its own.
         *
         * @param collect frees what they have deleted; to be called now and then
         */
        default void run(CommandBatch batch, Runnable collect) throws IOException {}
    }

    /** Bytes that the data directory's file system can still take. */
    long usableBytes() {
        try {
            return data.usableBytes();
        } catch (IOException e) {
            throw new StorageException("free space of " + data.root() + " could not be read", e);
        }
    }

    /** The keyspace lock comes first: it guards the control batch too. */
    private void exclusively(Runnable work) {
        handle.alone(() -> control.exclusively(options.wallMillis().getAsLong(), work));
    }

    /** Stops background work, flushes the rows, closes everything and gives the directory up. */
    @Override
    public void close() throws IOException {
        renewal.close();
        janitor.close();
        applier.close();
        try {
            if (handle.keyspace().hasSoundRows()) {
                handle.keyspace().store().flush();
            }
        } catch (StoreFullException e) {
            LOG.warn("rows not flushed, the next start runs more of the log", e);
        } finally {
            try {
                Generation last = generation;
                if (last != null) {
                    last.close();
                }
            } finally {
                look.whole();
                data.close();
            }
        }
    }
}
