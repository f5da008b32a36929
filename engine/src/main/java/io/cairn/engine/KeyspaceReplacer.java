package io.cairn.engine;

import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.directory.Image;
import io.cairn.engine.directory.InitialData;
import io.cairn.engine.directory.LostWrites;
import io.cairn.engine.directory.ReceivedAccesses;
import io.cairn.engine.directory.ReplacedNote;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.eviction.DiskEvictor;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.KeyspaceSettings;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.maintenance.Collector;
import io.cairn.engine.replay.Applier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.LaterWrites;
import io.cairn.engine.replay.Replay;
import io.cairn.engine.replay.WalTail;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.engine.types.Libraries;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the keyspace of a running engine: for a full resync, an initial load, a rewind to an earlier replication
 * offset, a {@link Repair}, or to reopen storage after a disk failure. {@link Engine} documents each operation.
 *
 * <p>The new generation is prepared while batches continue, and they are excluded only for the switch. This object's
 * monitor serializes rewinds, repairs and reopenings, and is taken before the keyspace lock.
 *
 * <p><i>Thread-safe.</i>
 */
final class KeyspaceReplacer {
    private static final Logger LOG = LoggerFactory.getLogger(KeyspaceReplacer.class);
    private static final int MAX_PREDECESSORS = 16;

    private final DataDirectory data;
    private final EngineOptions options;
    private final EngineContext context;
    private final ActiveGeneration active;
    private final CommandExecutor executor;
    private final Applier applier;
    private final Deque<String> predecessors = new ArrayDeque<>(); // guarded by the keyspace lock
    private volatile long loadedKeys;
    private volatile Runnable onRenewal = () -> {};

    KeyspaceReplacer(
            DataDirectory data,
            EngineOptions options,
            EngineContext context,
            ActiveGeneration active,
            CommandExecutor executor,
            Applier applier) {
        this.data = data;
        this.options = options;
        this.context = context;
        this.active = active;
        this.executor = executor;
        this.applier = applier;
    }

    Staging stage(String id, long offset) throws IOException {
        Staging staging = Staging.create(data, options, context.settings().limits());
        try {
            staging.beginKeys(id, offset);
            return staging;
        } catch (IOException | RuntimeException e) {
            staging.close();
            throw e;
        }
    }

    boolean install(
            Staging staging,
            @Nullable WalIdentity primary,
            Discarded discarded,
            BooleanSupplier mayProceed,
            DiskEvictor eviction)
            throws IOException {
        try (staging) {
            return install(loaded(staging), staging.accesses(), eviction, mayProceed, (next, detached) -> {
                Replay.all(detached, executor);
                if (mayProceed.getAsBoolean()) {
                    keepLocalWrites(next.keyspace(), primary, discarded);
                }
            });
        }
    }

    /** Saves what only this node may have, before a snapshot replaces its data. Without a WAL, it only reports that. */
    private void keepLocalWrites(Keyspace snapshot, @Nullable WalIdentity primary, Discarded discarded)
            throws IOException {
        WalIdentity known =
                primary == null ? WalIdentity.of(snapshot.state().identity().id()) : primary;
        Keyspace old = active.keyspace();
        if (!(old.wal() instanceof Wal wal)) {
            LostWrites.reportBeforeFullResync(old, known);
            return;
        }
        LostWrites.keepBeforeFullResync(data, wal, old, known, primary != null, discarded);
        if (mayHaveData(old) && !isContinuedBy(known, snapshot.end())) {
            // The other shards of a cluster have the function libraries of a node that has been drained.
            boolean isDrained = old.state().hasSlots() && old.lagBytes() == 0 && !mayHaveOwnKeys(old);
            ReplacedNote note =
                    new ReplacedNote(old.state().allKeys(), discarded == Discarded.MAYBE_ACKNOWLEDGED && !isDrained);
            data.announceReplaced(active.generation().name(), context.clock().wallMillis(), note);
        }
    }

    /** Installs a generation together with the access statistics of its keys. */
    private boolean install(
            Generation next,
            ReceivedAccesses accesses,
            DiskEvictor eviction,
            BooleanSupplier mayProceed,
            Preparation preparation)
            throws IOException {
        Runnable[] adoptAccesses = new Runnable[1];
        Runnable onSwitch = () -> {
            predecessors.clear();
            adoptAccesses[0].run();
        };
        return install(next, mayProceed, onSwitch, (loaded, detached) -> {
            adoptAccesses[0] =
                    eviction.prepareAccesses(accesses, loaded.keyspace().state().allKeys());
            accesses.delete();
            preparation.of(loaded, detached);
        });
    }

    boolean isContinuedBy(WalIdentity other, long offset) {
        long common = Math.min(active.identity().commonEnd(other), offset);
        try {
            return common >= active.offset()
                    || (common >= 0 && active.wal() instanceof Wal wal && !LaterWrites.mayExist(wal, common));
        } catch (IOException e) {
            LOG.warn(
                    "cannot read the end of the WAL; assuming that it has writes offset={} reason=\"{}\"",
                    common,
                    e.toString());
            return false;
        }
    }

    /** Reads the lag first, because the applier may be running. A store that cannot be read counts as having data. */
    static boolean mayHaveData(Keyspace keyspace) {
        try {
            return keyspace.lagBytes() > 0
                    || mayHaveOwnKeys(keyspace)
                    || Libraries.exist(keyspace.store())
                    || IndexDefinitions.exist(keyspace.state(), keyspace.store());
        } catch (StorageException e) {
            LOG.warn("cannot determine whether the old keyspace is empty; keeping it reason=\"{}\"", e.getMessage());
            return true;
        }
    }

    private static boolean mayHaveOwnKeys(Keyspace keyspace) {
        return keyspace.mayHaveKeys(keyspace.state().ownSpaces(), ReadMode.DISK);
    }

    private Generation loaded(Staging staging) throws IOException {
        Generation next = staging.finish();
        loadedKeys = next.keyspace().state().allKeys();
        return next;
    }

    long loadedKeys() {
        return loadedKeys;
    }

    /** Work to do on a keyspace before it is installed. */
    interface Preparation {
        void of(Generation next, EngineContext detached) throws IOException;
    }

    private boolean install(Generation next, BooleanSupplier mayProceed, Preparation preparation) throws IOException {
        String previous = active.generation().name();
        Runnable onSwitch = () -> {
            predecessors.addLast(previous);
            if (predecessors.size() > MAX_PREDECESSORS) {
                predecessors.removeFirst();
            }
        };
        return install(next, mayProceed, onSwitch, preparation);
    }

    List<String> lineage() {
        return Stream.concat(Stream.of(active.generation().name()), predecessors.stream())
                .toList();
    }

    /** Returns whether the generation was installed. If this throws an exception, the old one is still in use. */
    private boolean install(Generation next, BooleanSupplier mayProceed, Runnable onSwitch, Preparation preparation)
            throws IOException {
        Generation[] old = new Generation[1];
        try {
            prepare(next, preparation);
            active.exclusively(() -> {
                if (mayProceed.getAsBoolean()) {
                    old[0] = active.generation();
                    active.switchTo(next);
                    applier.resume();
                    onSwitch.run();
                }
            });
        } catch (IOException | RuntimeException | Error e) {
            if (old[0] == null || active.generation() == old[0]) {
                discard(next, e);
                throw e;
            }
            LOG.warn(
                    "a failure followed the switch to the new keyspace, which is in use generation={}", next.name(), e);
        }
        if (old[0] == null) {
            LOG.info(
                    "discarding the new keyspace because this node's role or primary has changed generation={} id={}",
                    next.name(),
                    next.keyspace().state().identity().id());
            next.close();
            data.delete(next.name());
            data.moveReplaced(active.generation().name());
            return false;
        }
        LOG.info(
                "keyspace replaced generation={} id={} offset={}",
                next.name(),
                active.identity().id(),
                active.offset());
        retire(old[0], next);
        return true;
    }

    private void prepare(Generation next, Preparation preparation) throws IOException {
        context.staged();
        EngineContext detached = new EngineContext(context.clock());
        detached.keyspace(next.keyspace());
        KeyspaceSettings live = context.settings();
        detached.configure(empty -> empty.withLimits(live.limits()).withFixedDiskThreads(live.fixedDiskThreads()));
        preparation.of(next, detached);
        active.wal().copySettingsTo(next.keyspace().wal());
    }

    /** Closes and removes the replaced generation. A failure is only logged, because the new one is already in use. */
    private void retire(Generation old, Generation next) {
        try {
            old.close();
        } catch (StorageException e) {
            LOG.info("the old keyspace did not close cleanly after it was replaced reason=\"{}\"", e.getMessage());
        }
        try {
            next.keyspace().refillCaches(context.phases()::priorities);
            context.steps().at(Step.BEFORE_DELETE);
            data.moveReplaced(next.name());
            data.delete(old.name());
        } catch (IOException | StorageException e) {
            LOG.warn("failed to remove the replaced data; the next start will remove it generation={}", old.name(), e);
        }
    }

    /** Closes a generation that was never in use, and deletes it unless a restart might find it in CURRENT. */
    private void discard(Generation next, Throwable cause) {
        try {
            next.close();
        } catch (RuntimeException e) {
            cause.addSuppressed(e);
        }
        try {
            if (!active.isCurrentInDoubt()) {
                data.delete(next.name());
            }
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    synchronized boolean rewind(long commonOffset, Discarded discarded, BooleanSupplier mayProceed) throws IOException {
        if (commonOffset < active.wal().start() || commonOffset >= active.wal().end()) {
            return false; // this includes a node without a WAL, whose log is always empty
        }
        Wal wal = active.generation().wal();
        long end = wal.end();
        WalTail tail = LostWrites.keep(data, wal, commonOffset, active.identity(), discarded);
        WalIdentity next = active.identity().cutAt(tail.position());
        boolean isRolledBack = cutUnchanged(tail, next, mayProceed);
        if (!isRolledBack) {
            Generation earlier = active.generation().earlier(data, options, tail.position(), tail.db(), next);
            isRolledBack =
                    earlier != null && install(earlier, mayProceed, (rows, detached) -> Replay.all(detached, executor));
        }
        if (isRolledBack) {
            LOG.info(
                    "rolled back the data to an earlier offset id={} from={} to={}",
                    active.identity().id(),
                    end,
                    active.offset());
        } else {
            LOG.info(
                    "cannot roll back the data to an earlier offset id={} from={} to={}",
                    active.identity().id(),
                    end,
                    tail.position());
        }
        return isRolledBack;
    }

    /** Truncates the WAL if that is sufficient, which is when the applied part of the tail changed no data. */
    private boolean cutUnchanged(WalTail tail, WalIdentity next, BooleanSupplier mayProceed) {
        long position = tail.position();
        boolean[] isCut = new boolean[1];
        active.exclusively(() -> {
            Image image = active.generation().image();
            boolean isEnough = active.applied() <= tail.unchangedTo() && (image == null || image.offset() <= position);
            if (isEnough && mayProceed.getAsBoolean()) {
                active.cutLog(
                        () -> active.generation().cutLog(data, options, position, tail.db(), next, context.steps()));
                context.announcedTo(-1);
                applier.resume();
                isCut[0] = true;
            }
        });
        return isCut[0];
    }

    synchronized boolean renew() throws IOException {
        Keyspace stopped = active.keyspace();
        if (stopped.failure() == null || !stopped.status().isRenewable()) {
            return false;
        }
        if (active.generation().isReplacingLog()) {
            active.exclusively(() -> {
                if (active.keyspace() == stopped) {
                    active.cutLog(() -> active.generation().withRenewedLog(data, options, context.steps()));
                    context.announcedTo(-1);
                    applier.resume();
                }
            });
        } else if (stopped.status().hasIntactRows()) {
            active.generation().copyFailedLog(data, options);
            active.exclusively(() -> {
                if (active.keyspace() == stopped) {
                    active.cutLog(() -> active.generation().withCopiedLog(data, options, context.steps()));
                }
            });
        } else {
            Generation next = active.generation().reopen(data, options);
            BooleanSupplier isSame = () -> active.keyspace() == stopped
                    && active.offset() == next.keyspace().end();
            if (!install(next, isSame, (rows, detached) -> Replay.all(detached, executor))) {
                return false;
            }
        }
        onRenewal.run();
        return true;
    }

    /** Installs other keys under an unrelated replication ID, unless {@code mayProceed} returns false. */
    void replaceWithCopy(InitialData keys, DiskEvictor eviction, BooleanSupplier mayProceed, Preparation preparation)
            throws IOException {
        Keyspace old = active.keyspace();
        try (Staging staging = stage(options.newId().get(), active.offset() + 1)) {
            keys.into(staging.keepingAccesses(context.settings().usageForm()).sink());
            staging.dataSet(active.dataSet());
            install(staging.finish(), staging.accesses(), eviction, mayProceed, preparation);
        } finally {
            if (active.keyspace() != old) {
                onRenewal.run();
            }
        }
    }

    void onRenewal(Runnable task) {
        onRenewal = task;
    }

    void load(InitialData load) throws IOException {
        long offset = active.offset() + 1; // offset 0 always denotes the empty keyspace
        String own = options.newId().get(); // the empty directory may have been copied
        try (Staging staging = stage(own, offset)) {
            load.into(staging.sink());
            staging.dataSet(load.dataSet());
            install(loaded(staging), () -> true, (next, detached) -> {
                load.run(new CommittableBatch(detached, true), new Collector(detached)::runToEnd);
                if (next.keyspace().state().offset() != offset) {
                    next.keyspace().setPosition(offset, -1);
                    next.keepRows(options.databases());
                }
            });
        }
    }
}
