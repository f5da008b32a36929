package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.DiskWait;
import io.cairn.engine.rows.PointReaderState;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.ReadPool;
import io.cairn.engine.rows.SplitRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Loads rows into the caches before the commands that need them take their locks: read in parallel, execute in order.
 *
 * <p>A command {@linkplain DeclaredKeys declares} only its keys. Its other rows are found by a {@link DryRun}, which covers every data type and reads
 * that depend on each other, such as a sorted set's head, a member and the nodes of its rank index.
 *
 * <p>A prefetch is only a hint. It changes nothing but the caches, which reject a row that was written while it was
 * being read. If it loads the wrong rows or they are evicted, the command reads from disk itself.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RowPrefetcher {
    /** Adjacent keys often share a block, which concurrent readers would each read from disk. */
    private static final int ADJACENT_KEYS = 4;

    private final EngineContext context;
    private final ParallelReads parallel;
    private final Deque<DryRunner> idleRunners = new ConcurrentLinkedDeque<>();
    /** Creates a prefetcher for the current keyspace of a context. */
    public RowPrefetcher(EngineContext context) {
        this.context = context;
        this.parallel = new ParallelReads(context);
    }

    /** Whether the current store reads from a disk. Otherwise there is nothing to prefetch. */
    public boolean hasDisk() {
        return context.keyspace().readPool() != null;
    }

    /** Whether the current store loads keys with its point reader. */
    public boolean hasPointReader() {
        return context.keyspace().store() instanceof DiskStore disk
                && disk.cold().pointReaderState() == PointReaderState.RUNNING;
    }

    /** The number of threads that a pool may use for disk reads now. */
    public int concurrency() {
        return context.diskThreads();
    }

    /** Whether the key's meta row is cached and belongs to a collection that is stored in rows. */
    public boolean isKnownInRows(int db, byte[] key) {
        byte[] prefix = cachedPrefix(db, key);
        return prefix != null && MetaRow.inRows(prefix);
    }

    /** Whether the key's whole value is cached, or a head for which the caller has the value. A dry run costs far more. */
    public boolean isCached(int db, byte[] key, byte @Nullable [] head) {
        byte[] prefix = db >= 0 && db < context.keyspace().state().databases() ? cachedPrefix(db, key) : null;
        return prefix != null && !MetaRow.inRows(prefix) && (!SplitRow.isHead(prefix) || Arrays.equals(prefix, head));
    }

    /** Caches and returns a key's meta row or head, without reading a value row. */
    public byte @Nullable [] readHead(int db, byte[] key) {
        Keyspace keyspace = context.keyspace();
        int namespace = keyspace.state().namespace(db, key);
        return keyspace.store().head(KeyHash.of(namespace, key), namespace, key, ReadMode.PREFETCH);
    }

    private byte @Nullable [] cachedPrefix(int db, byte[] key) {
        Keyspace keyspace = context.keyspace();
        int namespace = keyspace.state().namespace(db, key);
        return keyspace.store().peekPrefix(KeyHash.of(namespace, key), namespace, key, SplitRow.HEAD_MAX_BYTES);
    }

    /** Returns an empty set of keys to load. The store must {@linkplain #hasDisk have a disk}. */
    public DeclaredKeys declaredKeys() {
        return new DeclaredKeys(context, parallel);
    }

    /** Whether the disk is as slow as a network volume. */
    public boolean isDiskSlow() {
        ReadPool pool = context.keyspace().readPool();
        return pool != null && pool.reads().isSlow();
    }

    /** Loads the rows of a command. Returns false if they are too many, too large or unpredictable. */
    public boolean load(DryRun run) {
        return withRunner(runner -> runner.load(run));
    }

    /** Like {@link #load(DryRun)}, and charges the reads to {@code owner}. */
    public boolean load(DryRun run, DiskWait owner) {
        AtomicBoolean isComplete = new AtomicBoolean();
        owner.measure(() -> isComplete.set(load(run)));
        return isComplete.get();
    }

    /**
     * Loads the rows of several commands in parallel, and returns whether each {@link #load(DryRun)} was complete. Commands whose
     * rows are in memory wake no other thread.
     */
    public boolean loadAll(List<DryRun> runs) {
        return loadAll(runs, Collections.nCopies(runs.size(), new DiskWait()));
    }

    /** Like {@link #loadAll(List)}, and {@linkplain SharedWait charges} each command's reads to its owner. */
    public boolean loadAll(List<DryRun> runs, List<DiskWait> owners) {
        AtomicInteger loaded = new AtomicInteger();
        SharedWait cold = new SharedWait();
        for (int i = 0; i < runs.size(); i++) {
            DryRun run = runs.get(i);
            if (!withRunner(runner -> runner.isCached(run))) {
                cold.add(owners.get(i), () -> loaded.addAndGet(load(run) ? 1 : 0));
            }
        }
        cold.run(this::runInParallel);
        return loaded.get() == cold.size();
    }

    /** Loads the rows of commands on consecutive keys in parallel. */
    public void loadForScan(List<DryRun> runs) {
        List<Runnable> slices = new ArrayList<>();
        for (int from = 0; from < runs.size(); from += ADJACENT_KEYS) {
            List<DryRun> slice = runs.subList(from, Math.min(runs.size(), from + ADJACENT_KEYS));
            slices.add(() -> slice.forEach(this::load));
        }
        runInParallel(slices);
    }

    private boolean withRunner(Predicate<DryRunner> work) {
        DryRunner idle = idleRunners.pollLast();
        DryRunner runner = idle == null ? new DryRunner(context, this::runInParallel) : idle;
        AtomicBoolean result = new AtomicBoolean();
        new Prefetch(() -> result.set(work.test(runner))).run();
        idleRunners.add(runner);
        return result.get();
    }

    /** Starts reads on a pool thread. */
    public Prefetch start(Runnable reads) {
        return parallel.start(reads);
    }

    /** Performs reads on this thread and on the pool, and waits for them. Only a few are queued at a time. */
    public void runInParallel(List<Runnable> reads) {
        parallel.run(reads);
    }
}
