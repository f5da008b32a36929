package io.cairn.server.search.index;

import io.cairn.engine.Engine;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.event.IndexHooks;
import io.cairn.engine.keyspace.event.KeyChange;
import io.cairn.engine.purge.PurgeParticipant;
import io.cairn.engine.purge.PurgeParticipant.Duration;
import io.cairn.engine.purge.PurgeParticipant.Obstacle;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.server.search.lucene.Resources;
import io.cairn.wal.CommitLog;
import io.cairn.wal.Pin;
import io.cairn.wal.WalTruncatedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The indexes of a node, and the two threads that maintain them.
 *
 * <p>Indexes count towards the memory budget in two ways. Their buffers and pending documents are reserved from the heap
 * budget. Their files are read through the page cache, so their size, up to half of the memory pool, is withheld from
 * the row cache.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Indexes implements IndexHooks.Listener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Indexes.class);
    private static final long IDLE_MILLIS = 250;
    private static final long BLOCKED_MILLIS = 2;

    private final EngineContext context;
    private final MemoryPool pool;
    private final MemoryPool.Lease lease;
    private final Backlog backlog;
    private final IndexDirectories directories;
    private final Indexer indexer;
    private final PeriodicTask indexing;
    private final PeriodicTask upkeep;
    private final Upkeep work;
    private final List<Index> dropped = new ArrayList<>(); // this and the next four are guarded by this
    private boolean hasChanged;
    private boolean isDefined;
    private @Nullable Pin pin;
    private @Nullable CommitLog pinned;
    private volatile Map<IndexDefinition, Index> byDefinition = Map.of();
    private volatile List<Index> all = List.of();
    private volatile List<Index> maintained = List.of(); // also the predecessors
    private volatile long cacheBytes;
    private Runnable everyRound = () -> {}; // set before the threads start

    /**
     * Creates an empty set of indexes.
     *
     * @param executor finds the keys of the commands in the WAL
     * @param directory the parent of the directories of the indexes
     */
    public Indexes(Engine engine, CommandExecutor executor, Path directory) {
        context = engine.context();
        pool = engine.options().rocks().pool();
        Resources resources = new Resources(
                HeapLimit.heapBytes(),
                engine.janitor().freeSpace()::spareBytes,
                engine.clock(),
                new Semaphore(1),
                () -> cacheBytes > 0 && cacheBytes < pool.bytes() / 2);
        backlog = new Backlog(HeapBudget.PROCESS, engine.clock(), () -> maintained.size(), this::wake);
        directories = new IndexDirectories(directory);
        indexer = new Indexer(engine, executor, directories, resources, backlog);
        work = new Upkeep(engine.clock());
        indexing = context.scheduler()
                .task("search-indexer", () -> isBehind() ? BLOCKED_MILLIS : IDLE_MILLIS, this::index);
        upkeep = context.scheduler().task("search-upkeep", () -> IDLE_MILLIS, () -> {
            everyRound.run();
            return work.run(maintained);
        });
        indexing.pendingWhile(() -> maintained.stream().anyMatch(Indexes::isBusy));
        engine.janitor()
                .scrubber()
                .includeDerived(() -> maintained.stream()
                        .flatMap(index -> SegmentCheck.of(index).stream())
                        .toList());
        lease = pool.count(() -> cacheBytes);
    }

    /** Starts the threads, one of which also runs a task several times per second. */
    public void start(Runnable task) {
        everyRound = task;
        indexing.start();
        upkeep.start();
    }

    private static boolean isBusy(Index index) {
        return index.problem() == null
                && (index.state() != Index.State.READY || index.pendingKeys() > 0 || index.isMerging());
    }

    private void wake() {
        indexing.wake();
    }

    /** Adopts the committed definitions of the current keyspace. No batch may be in progress. */
    public synchronized void define(List<IndexDefinition> definitions) {
        Map<IndexDefinition, Index> next = new LinkedHashMap<>();
        for (IndexDefinition definition : definitions) {
            Index index = find(definition);
            next.put(definition.withoutAliases(), index == null ? create(definition.withoutAliases()) : index);
        }
        isDefined = true;
        maintained.forEach(index -> index.follow(context.keyspace()));
        byDefinition = next;
        all = List.copyOf(next.values());
        dropUnused();
        context.indexes().listener(all.isEmpty() ? null : this);
        pin(all.isEmpty() ? null : context.keyspace().wal());
    }

    /** Records that the current indexes came with the keyspace, so that they are {@linkplain Index#isLoading loading}. */
    public void loading() {
        all.forEach(Index::loading);
    }

    private Index create(IndexDefinition definition) {
        Index index = new Index(definition, context.clock());
        if (index.state() == Index.State.UNSUPPORTED) {
            LOG.warn(
                    "search index is kept but cannot be searched index={} reason=\"{}\"",
                    index.name(),
                    index.problem());
            return index;
        }
        Index former = isDefined
                ? definition.history().stream()
                        .map(byDefinition::get)
                        .filter(Objects::nonNull)
                        .findAny()
                        .orElse(null)
                : directories.findPredecessor(index, context.clock());
        if (former != null) {
            index.succeed(former);
        }
        return index;
    }

    /** Drops the indexes that are neither defined nor a predecessor. */
    private synchronized void dropUnused() {
        Set<Index> unused = new HashSet<>(maintained);
        List<Index> used = all.stream().flatMap(Index::withPredecessor).toList();
        used.forEach(unused::remove);
        unused.forEach(Index::drop); // first, so that no search relies on an index that misses writes
        maintained = used;
        dropped.addAll(unused);
        hasChanged = true;
        wake();
    }

    private synchronized void releasePredecessors() {
        boolean hasReleased = false;
        for (Index index : all) {
            hasReleased |= index.releasePredecessor();
        }
        if (hasReleased) {
            dropUnused();
        }
    }

    /** Keeps all of a WAL until the indexes have found out how much of it they need. */
    private synchronized void pin(@Nullable CommitLog log) {
        if (log == pinned) {
            return;
        }
        if (pin != null) {
            pin.close();
        }
        pin = null;
        pinned = log;
        while (pin == null && log != null) {
            try {
                pin = log.pin(log.start(), false);
            } catch (WalTruncatedException e) {
                LOG.debug("retention has moved the start of the WAL; pinning it again", e);
            }
        }
    }

    private synchronized void advancePin() {
        long needed = context.keyspace().state().offset();
        for (Index index : maintained) {
            OpenIndex open = index.open();
            if (index.problem() == null) {
                needed = Math.min(needed, open == null || open.pending().isOutdated() ? 0 : open.neededOffset());
            }
        }
        if (pin != null && pinned == context.keyspace().wal()) {
            pin.advance(needed);
        }
    }

    private boolean index() {
        releasePredecessors();
        List<Index> indexes;
        List<Index> closing;
        boolean deletes;
        synchronized (this) {
            indexes = maintained;
            closing = List.copyOf(dropped);
            deletes = hasChanged;
            dropped.clear();
            hasChanged = false;
        }
        closing.forEach(indexer::drop);
        if (deletes) {
            directories.deleteAllBut(indexes);
        }
        boolean hasMore = indexer.advance(indexes);
        if (indexes.stream().anyMatch(index -> index.state() == Index.State.READY && !index.isComplete())) {
            upkeep.wake();
        }
        advancePin();
        cacheBytes = Math.min(all.stream().mapToLong(Index::diskBytes).sum(), pool.bytes() / 2);
        return hasMore;
    }

    @Override
    public void committing(List<KeyChange> changes, boolean changesLayout, long offset) {
        List<Index> indexes = maintained;
        for (int i = 0; i < indexes.size(); i++) {
            PendingWrites pending = indexes.get(i).pending();
            if (pending != null) {
                pending.committing(changes, changesLayout, offset);
            }
        }
    }

    @Override
    public boolean isBehind() {
        return backlog.indexesBehind.get() > 0;
    }

    @Override
    public boolean isBehindOnDeletions() {
        return backlog.indexesBehindOnDeletions.get() > 0;
    }

    @Override
    public void admit(KeyChange change) {
        for (Index index : maintained) {
            PendingWrites pending = index.pending();
            if (pending != null) {
                pending.admit(change);
            }
        }
    }

    /** Implements {@link PurgeParticipant#purge}. */
    public List<Obstacle> purge(long offset) throws IOException {
        List<Obstacle> obstacles = new ArrayList<>();
        List<Index> indexes = maintained;
        for (Index index : indexes) {
            OpenIndex open = index.open();
            if (index.state() != Index.State.UNSUPPORTED && (open == null || !open.isPurged(offset))) {
                obstacles.add(new Obstacle(
                        "search index " + index.name(), isBusy(index) ? Duration.WORKING : Duration.BRIEF));
            }
        }
        if (directories.hasOtherThan(indexes)) {
            obstacles.add(new Obstacle("dropped search index", Duration.BRIEF));
        }
        work.purge(obstacles.isEmpty() ? -1 : offset);
        return obstacles;
    }

    /** Returns the index of a definition, or null if that is not committed yet. */
    public @Nullable Index find(IndexDefinition definition) {
        return byDefinition.get(definition.withoutAliases());
    }

    /** Returns all indexes, ordered by name. */
    public List<Index> all() {
        return all;
    }

    /** Returns how often an index has been built from the keyspace. */
    public long builds() {
        return indexer.builds.get();
    }

    /** Returns how much of the WAL the indexes have read to catch up. */
    public long walBytes() {
        return indexer.walScan.readBytes();
    }

    /** Returns how often an index has failed or was found corrupt. */
    public long failures() {
        return indexer.failures.get();
    }

    /** Returns the part of the memory pool that is left to the page cache for the files. */
    public long cacheBytes() {
        return cacheBytes;
    }

    /** Stops the threads and commits the indexes. The engine must still be open. */
    @Override
    public void close() {
        indexing.stop();
        upkeep.stop();
        indexing.join();
        upkeep.join();
        for (Index index : maintained) {
            OpenIndex open = index.open();
            try {
                if (open != null) {
                    open.commit();
                }
            } catch (IOException | RuntimeException e) {
                LOG.warn("cannot commit a search index at shutdown index={} reason=\"{}\"", index.name(), e.toString());
            }
            indexer.close(index, false);
        }
        synchronized (this) {
            dropped.forEach(indexer::drop);
        }
        context.indexes().listener(null);
        indexer.close();
        backlog.close();
        pin(null);
        lease.close();
    }
}
