package io.cairn.engine;

import io.cairn.engine.directory.AccessSource;
import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.eviction.DiskEvictor;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.Refusal;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.salvage.Losses;
import io.cairn.engine.salvage.ReadableKeys;
import io.cairn.platform.threads.Threads;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the corrupt row store of a running primary with a copy of its {@link ReadableKeys}. Reads continue, and
 * writes are refused until the copy is installed.
 *
 * <p>The copy is read from the live store and its caches, so it needs neither the manifest nor the WAL. It starts an unrelated
 * replication history, which forces replicas into a full resync and the archive into a new base backup. The list of
 * losses is durable before the switch, and the old generation is kept as replaced data if there may be any. A failure or a
 * crash before the switch changes nothing.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Repair {
    /**
     * The outcome of a repair.
     *
     * @param lostKeys the number of keys that were not copied
     * @param detail the file that lists the losses, or the reason for a failure
     */
    public record Result(boolean isSuccess, long lostKeys, String detail) {}

    private static final Logger LOG = LoggerFactory.getLogger(Repair.class);

    private final DataDirectory data;
    private final ActiveGeneration active;
    private final KeyspaceReplacer replacer;
    private final EngineContext context;
    private final DiskEvictor eviction;
    private volatile @Nullable Thread thread;
    private volatile @Nullable Result result;
    private volatile boolean closed;

    Repair(
            DataDirectory data,
            ActiveGeneration active,
            KeyspaceReplacer replacer,
            EngineContext context,
            DiskEvictor eviction) {
        this.data = data;
        this.active = active;
        this.replacer = replacer;
        this.context = context;
        this.eviction = eviction;
    }

    /**
     * Starts a repair on the thread {@code repair}. Returns false if one is already in progress.
     *
     * @param libraries returns all current function libraries if they are cached, and otherwise null
     */
    public synchronized boolean start(Supplier<@Nullable List<FunctionLibrary>> libraries) {
        if (closed || isInProgress()) {
            return false;
        }
        thread = Threads.startDaemon("repair", () -> run(libraries));
        return true;
    }

    /** Whether a repair is in progress. */
    public boolean isInProgress() {
        Thread last = thread;
        return last != null && last.isAlive();
    }

    /** The outcome of the last repair since this process started, or null if none has ended. */
    public @Nullable Result result() {
        return result;
    }

    private void run(Supplier<@Nullable List<FunctionLibrary>> libraries) {
        try {
            Result repaired = repair(libraries);
            LOG.warn("repair completed lost_keys={} report={}", repaired.lostKeys(), repaired.detail());
            result = repaired;
        } catch (IOException | RuntimeException | Error e) { // an out-of-memory condition may be transient
            LOG.error("repair failed", e);
            result = new Result(false, 0, e.toString().replaceAll("\\p{Cntrl}", " "));
        }
    }

    private Result repair(Supplier<@Nullable List<FunctionLibrary>> libraries) throws IOException {
        synchronized (replacer) { // the storage must not be reopened meanwhile
            Generation corrupt = active.generation();
            corrupt.keyspace().freeze(true);
            try (RowView rows = corrupt.keyspace().diskStore().holdCaches()) {
                LOG.warn("repair started; writes are refused until it ends reason={}", Refusal.REPAIRING.code());
                return replace(corrupt, rows, libraries.get());
            } finally {
                corrupt.keyspace().freeze(false);
            }
        }
    }

    private Result replace(Generation corrupt, RowView rows, @Nullable List<FunctionLibrary> libraries)
            throws IOException {
        Keyspace keyspace = corrupt.keyspace();
        AppliedState state = keyspace.state();
        BooleanSupplier mayProceed = () -> !closed && !active.isReplica() && active.keyspace() == keyspace;
        Losses losses = new Losses(state.hasSlots());
        String report = "repair-" + corrupt.name() + ".txt";
        long[] lostKeys = new long[1];
        AtomicReference<Generation> repaired = new AtomicReference<>(corrupt);
        BooleanSupplier isInstalled = () -> active.generation() != corrupt && active.generation() == repaired.get();
        ReadableKeys keys =
                new ReadableKeys(rows, state, AccessSource.of(context), losses, () -> !mayProceed.getAsBoolean());
        try {
            replacer.replaceWithCopy(
                    sink -> {
                        keys.copyTo(sink, libraries);
                        rows.close(); // the new store needs the memory of the caches
                    },
                    eviction,
                    mayProceed,
                    (copy, detached) -> {
                        repaired.set(copy);
                        long copied = copy.keyspace().state().allKeys();
                        lostKeys[0] = Math.max(losses.keys().count(), state.ownKeys() - copied);
                        List<String> lines = new ArrayList<>(losses.lines());
                        lines.add("repaired into " + copy.name() + ": keys=" + copied + " lost_keys=" + lostKeys[0]
                                + " offset=" + state.offset() + "\n");
                        data.file(report).write(String.join("\n", lines));
                        if (!losses.isEmpty() || keys.hasCorruptRanges()) {
                            data.announceReplaced(
                                    corrupt.name(), context.clock().wallMillis(), null);
                        }
                    });
            if (!isInstalled.getAsBoolean()) {
                throw new IOException("the node has changed its role or is shutting down");
            }
        } catch (IOException | RuntimeException e) {
            if (!isInstalled.getAsBoolean()) {
                Files.deleteIfExists(data.root().resolve(report));
                throw e;
            }
            LOG.error("the repaired store is in use, but the corrupt one could not be moved away or deleted", e);
        }
        return new Result(true, lostKeys[0], data.root().resolve(report).toString());
    }

    /** Cancels a repair in progress and waits for it to end. */
    synchronized void close() {
        closed = true;
        Thread last = thread;
        if (last != null) {
            Threads.join(last);
        }
    }
}
