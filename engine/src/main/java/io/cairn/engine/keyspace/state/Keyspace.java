package io.cairn.engine.keyspace.state;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.rows.Corruption;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.ReadPool;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.wal.CommitLog;
import io.cairn.wal.NoWal;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One generation of data: a row store, its WAL, and the applied state that ties them together.
 *
 * <p>On a primary the end of the WAL and the applied offset advance together. On a replica the WAL is ahead: the
 * primary's bytes are appended as they arrive ({@link WalAppender#receive}), and batches that replay them advance
 * the applied offset later.
 *
 * <p>Every writer uses the same commit path:
 *
 * <ol>
 *   <li>The batch serializes its rows into a write batch, without a lock.
 *   <li>In the first stage of the {@link CommitLock}, one record is appended to the WAL.
 *   <li>With both stages, the applied offset advances.
 *   <li>In the second stage, the rows and the state are written atomically, and watchers are notified.
 *   <li>After the commit lock is released, the record is released to the replicas, which therefore never show a write
 *       before this node does. Readers need not wait for the append, which may hang.
 *   <li>The row cache is updated. The batch still holds its stripes, which exclude other writers of its keys, and
 *       readers of those keys have waited since before the first row was written.
 *   <li>The batch releases its stripes, and the caller replies. Under {@code appendfsync always} the server's
 *       {@code ReplyGate} first waits until the WAL is durable up to the end of the batch.
 * </ol>
 *
 * <p>The first failure after the append is latched in the {@link WriteStatus}: this keyspace accepts no more writes,
 * reads continue, and the batch's outcome is known only when the store and the WAL are reopened. Its record is still
 * released, because recovery will apply it, and a handover waits for a replica that has all of the WAL. A WAL that is
 * merely full rejects the batch without leaving any part of it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Keyspace implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Keyspace.class);

    private final RowStore store;
    private final @Nullable DiskStore disk; // the same store, if it is on disk
    private final Consumer<RowBatch> commitWriter;
    private final @Nullable ReadPool readPool;
    private final CommitLog wal;
    private final AppliedState state;
    private final Versions versions;
    private final AtomicReference<@Nullable LiveSize> liveSize; // shared by the keyspaces that have the same rows
    private final CommitLock commitLock;
    private final WriteStatus status;
    private final WalAppender appender;
    private final StateRows stateRows;
    private final ReplicationIds ids;
    private final EarlyVersions earlyVersions;
    private volatile long replayingFrom = Long.MAX_VALUE; // where the replayed commit in progress starts
    private volatile Divergence divergence = Divergence.unrecorded();
    private volatile @Nullable HintLog hints;
    private volatile @Nullable AppliedBound appliedBound;
    private final OldestDeliveries oldestDeliveries = new OldestDeliveries();
    private final SpilledWrites spilledWrites = new SpilledWrites();
    private final LongAdder replayFallbacks = new LongAdder();

    /** Creates a keyspace over an open store and WAL. {@code wal} is null if the memory engine runs without one. */
    public Keyspace(RowStore store, @Nullable CommitLog wal, AppliedState state) {
        this(store, wal, state, new Versions(state.versions()), new AtomicReference<>(), new CommitLock());
        earlyVersions.markUnknown();
    }

    private Keyspace(
            RowStore store,
            @Nullable CommitLog wal,
            AppliedState state,
            Versions versions,
            AtomicReference<@Nullable LiveSize> liveSize,
            CommitLock commitLock) {
        this.liveSize = liveSize;
        this.store = store;
        this.disk = store instanceof DiskStore onDisk ? onDisk : null;
        if (wal instanceof Wal enabled) {
            this.wal = enabled;
            if (disk != null) {
                disk.beforeFlush(() -> sync(enabled));
            }
        } else {
            this.wal = new NoWal(state::offset, state::identity);
        }
        this.state = state;
        this.versions = versions;
        this.commitLock = commitLock;
        this.status = new WriteStatus(store, this.wal, state);
        this.appender = new WalAppender(this.wal, state, status);
        this.stateRows = new StateRows(store, state, versions, status);
        this.ids = new ReplicationIds(store, this.wal, state, stateRows, status, commitLock);
        this.earlyVersions = new EarlyVersions(store, versions, stateRows, status, commitLock);
        this.commitWriter = disk == null ? store::write : disk::writeExceptRowCache;
        this.readPool = disk == null ? null : disk.readPool();
    }

    /** Makes the WAL durable up to an offset, unless it is closed or has failed. */
    public void syncWal(long offset) {
        if (wal instanceof Wal log && log.durable() < offset) {
            sync(log);
        }
    }

    /** Syncs the WAL before a flush. Otherwise a power failure could leave the rows ahead of it and force a new WAL. */
    private static void sync(Wal log) {
        try {
            log.sync();
        } catch (IOException e) {
            LOG.debug("continuing without a WAL sync: the WAL is closed or has already failed", e);
        }
    }

    /** Returns the cache for claims in consumer groups. */
    public OldestDeliveries oldestDeliveries() {
        return oldestDeliveries;
    }

    /** Returns the record of commands that failed here but not on the primary. */
    public Divergence divergence() {
        return divergence;
    }

    /** Sets {@link #divergence()}, before any command is executed. */
    public void divergence(Divergence known) {
        divergence = known;
    }

    /** Returns the replay hints of the WAL, or null unless both the WAL and the rows are on disk. */
    public @Nullable HintLog hints() {
        return hints;
    }

    /** Sets {@link #hints()}, before any command is executed. */
    public void hints(HintLog ofWal) {
        hints = ofWal;
    }

    /** Returns the recorded bound of the applied offset, or null if this keyspace keeps none. */
    public @Nullable AppliedBound appliedBound() {
        return appliedBound;
    }

    /** Sets {@link #appliedBound()}, before any command is executed. */
    public void appliedBound(AppliedBound bound) {
        appliedBound = bound;
    }

    /** Returns whether there is a hint log, and no sign that the rows differ from those of other nodes. */
    public boolean trustsHints() {
        HintLog log = hints;
        return log != null && !log.isContradicted() && divergence.first() == null;
    }

    /** Counts a replay that has succeeded only without its optimizations. */
    public void countReplayFallback() {
        replayFallbacks.increment();
    }

    /** Returns how often {@link #countReplayFallback} has been called. */
    public long replayFallbacks() {
        return replayFallbacks.sum();
    }

    /** Returns whether commits should record hints, which save no reads if all rows are cached. */
    public boolean recordsHints() {
        return disk != null && disk.exceedsRowCache() && trustsHints();
    }

    /** Returns the record of the JSON dialects in the WAL. */
    public DialectUsage dialects() {
        return appender.dialects();
    }

    /** Sets {@link #dialects()}, before any command is executed. */
    public void dialects(DialectUsage known) {
        appender.dialects(known);
    }

    /**
     * Returns a keyspace with the same rows and another WAL. Both share the commit lock, so a garbage collector that
     * still uses this one cannot write concurrently.
     */
    public Keyspace with(Wal other) {
        Keyspace same = new Keyspace(store, other, state, versions, liveSize, commitLock);
        same.divergence = divergence;
        same.status.inherit(status);
        same.dialects(dialects());
        return same;
    }

    /** Reserves a range of namespace numbers and returns the first. */
    public int reserveNamespaces(int count) {
        commitLock.lock();
        try {
            return state.reserve(count);
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * Returns a keyspace with the same rows and WAL, and slots instead of databases. This keyspace must no longer be
     * used.
     *
     * @param keys the key count of each slot; the slots use the most recently reserved namespaces
     */
    public Keyspace inSlots(int[] keys, int[] expires) {
        Keyspace same = new Keyspace(store, wal, state.inSlots(keys, expires), versions, liveSize, commitLock);
        same.divergence = divergence;
        same.hints = hints;
        same.appliedBound = appliedBound;
        same.dialects(dialects());
        return same;
    }

    /** The applied offset that would survive a crash now, or -1 if none would. */
    public long durableOffset() {
        return stateRows.durableOffset();
    }

    /** The rows. */
    public RowStore store() {
        return store;
    }

    /** The rows, for a caller that knows that they are on disk. */
    public DiskStore diskStore() {
        if (disk != null) {
            return disk;
        }
        throw new IllegalStateException("the in-memory store has no files");
    }

    /** The threads that prefetch rows, or null if the rows are in memory. */
    public @Nullable ReadPool readPool() {
        return readPool;
    }

    /** The corrupt files of the store; none if the rows are in memory. */
    public Corruption corruption() {
        return disk != null ? disk.corruption() : new Corruption();
    }

    /** The size of the live data, or null if it is not tracked. */
    public @Nullable LiveSize liveSize() {
        return liveSize.get();
    }

    /** Starts or stops tracking the size. Only batches that begin afterwards report their changes correctly. */
    public void liveSize(@Nullable LiveSize size) {
        liveSize.set(size);
    }

    /** Starts warming the store's caches in the background, and subjects its optional work to a phase. */
    public void refillCaches(Supplier<Priorities> priorities) {
        if (disk != null) {
            disk.obey(priorities);
            disk.refillCaches(MetaRow::versionOfElements);
        }
    }

    /** Returns the WAL, which the memory engine may have disabled. */
    public CommitLog wal() {
        return wal;
    }

    /** Returns the applied state. */
    public AppliedState state() {
        return state;
    }

    /** Returns a search for the spaces that have keys. */
    public KeySearch search(ReadMode mode) {
        return state.search(store, mode);
    }

    /**
     * Returns false only if these spaces are certainly empty. The result is also true if the store has failed, or if the
     * mode forbids a disk read that would be needed.
     */
    public boolean mayHaveKeys(BitSet spaces, ReadMode mode) {
        try {
            return search(mode).isAnyInUse(spaces);
        } catch (WouldBlockException | StorageException unknown) {
            return true;
        }
    }

    /** Like {@link #mayHaveKeys(BitSet, ReadMode)}, for the whole keyspace. */
    public boolean mayHaveKeys(ReadMode mode) {
        return mayHaveKeys(state.allSpaces(), mode);
    }

    /** Returns the replication offset: the end of the WAL, or the applied offset if there is no WAL. */
    public long end() {
        return wal.end();
    }

    /** Returns the applied offset, without a replayed commit whose rows cannot be read yet. */
    public long applied() {
        long offset = state.offset(); // read first, because a commit sets it second
        return Math.min(offset, replayingFrom);
    }

    /** Returns the number of bytes that are in the WAL but not yet applied. */
    public long lagBytes() {
        return Math.max(0, end() - state.offset());
    }

    /** Returns whether this keyspace accepts writes, and why not. */
    public WriteStatus status() {
        return status;
    }

    /** Why nothing can be written to this keyspace any more, as an error reply, or null. */
    public @Nullable String failure() {
        return status.failure();
    }

    /** Refuses all writes while a repair copies the rows, or accepts them again. No commit is in progress on return. */
    public void freeze(boolean frozen) {
        runBetweenCommits(() -> status.freeze(frozen));
    }

    /** Returns the writer of the WAL, to which a replica passes its primary's stream. */
    public WalAppender appender() {
        return appender;
    }

    /** Returns the replication IDs, which the WAL and the rows both store. */
    public ReplicationIds ids() {
        return ids;
    }

    /** Returns the versions whose rows are written before their commit. */
    public EarlyVersions earlyVersions() {
        return earlyVersions;
    }

    /** Allocates the version of a new collection. */
    public long newVersion() {
        return versions.next();
    }

    /** Persists the committed rows and IDs. Writes may continue meanwhile. */
    public void flush() {
        ids.flush();
    }

    /**
     * Overrides the applied offset. There must be no concurrent writer.
     *
     * @param streamDb the database that the stream has selected there, or -1 for none
     */
    public void setPosition(long offset, int streamDb) {
        commitLock.lock();
        try {
            state.setPosition(offset, streamDb);
            maintain(rowBatch -> {});
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * Forces a SELECT before the next logged command. The currently selected database is retained, because the stream
     * continues with it if this node becomes a replica again before logging anything.
     */
    public void forceSelect() {
        runBetweenCommits(appender::forceSelect);
    }

    /** Waits until a commit that is in progress has published all its rows. */
    public void awaitCommit() {
        runBetweenCommits(() -> {});
    }

    /** Writes rows that correspond to no command, as in garbage collection. The applied offset is unchanged. */
    public void maintain(Consumer<RowBatch> changes) {
        RowBatch rowBatch = store.newBatch();
        changes.accept(rowBatch);
        commitLock.lock();
        try {
            status.requireWritable();
            stateRows.write(rowBatch);
        } finally {
            commitLock.unlock();
        }
    }

    /** Returns where the last large writes are in the WAL. */
    public SpilledWrites spilledWrites() {
        return spilledWrites;
    }

    /** Commits a batch; see the class comment. */
    public void commit(Commit commit) {
        long appendedTo = -1;
        try {
            if (disk != null) {
                disk.touch(commit.rows());
            }
            commitLock.wal.lock();
            try {
                long end = log(commit);
                appendedTo = commit.replayedTo() < 0 && commit.log().size() > 0 ? end : -1;
                afterAppend(commit, logged -> {
                    if (logged.isSpilled()) {
                        spilledWrites.add(end, logged.log().size());
                    }
                    commitLock.rows.lock();
                });
                advance(commit, end);
            } finally {
                commitLock.wal.unlock();
            }
            try {
                afterAppend(commit, this::write);
            } finally {
                commitLock.rows.unlock();
            }
            afterAppend(commit, Keyspace::beforeCacheUpdate);
        } finally {
            try {
                if (appendedTo >= 0) {
                    wal.release(appendedTo);
                }
                afterAppend(commit, this::updateRowCache); // also after a failure, if the store has the rows
            } finally {
                if (commit.replayedTo() >= 0) {
                    replayingFrom = Long.MAX_VALUE;
                }
                commit.ends();
            }
        }
        afterAppend(commit, published -> published.steps().at(Step.AFTER_PUBLISH));
    }

    /** Runs {@code work}, which must be quick, while no commit is in progress. */
    public <T> T betweenCommits(Supplier<T> work) {
        commitLock.lock();
        try {
            return readBetweenCommits(work);
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * Runs {@code read}, which must be quick, while the rows and the key counts include all of each commit or none of it.
     * Unlike {@link #betweenCommits}, this does not wait for an append, so the WAL may be ahead.
     */
    public <T> T readBetweenCommits(Supplier<T> read) {
        commitLock.rows.lock();
        try {
            if (disk != null) {
                disk.awaitRowCache();
            }
            return read.get();
        } finally {
            commitLock.rows.unlock();
        }
    }

    /** Runs {@code work}, which must be quick, while no commit is in progress. */
    public void runBetweenCommits(Runnable work) {
        betweenCommits(() -> {
            work.run();
            return true;
        });
    }

    /** Appends a commit to the WAL and returns the offset after it, or refuses it without any effect. */
    private long log(Commit commit) {
        status.requireWritable();
        commit.steps().at(Step.BEFORE_APPEND);
        try {
            store.requireSpace();
            long end = append(commit);
            status.accepted();
            return end;
        } catch (StorageException e) {
            status.refused(e);
            if (commit.isPrimary()) {
                appender.failed();
            }
            throw e;
        }
    }

    /** Runs a step of a commit that the WAL has. If it fails, the rows may lack changes, so nothing more is written. */
    private void afterAppend(Commit commit, Consumer<Commit> step) {
        try {
            step.accept(commit);
        } catch (RuntimeException | Error e) {
            StorageException known = status.isLatched() && e instanceof StorageException latched
                    ? latched
                    : status.latch("commit failed", e);
            throw wal.isEnabled() && commit.log().size() > 0 ? new OutcomeUnknownException(known) : known;
        }
    }

    private void write(Commit commit) {
        StepObserver steps = commit.steps();
        steps.at(Step.BEFORE_ROWS);

        commit.count(state);
        if (commit.log().definesIndex()) {
            state.definesIndex();
        }
        commit.begins();
        try {
            stateRows.write(commit.rows(), commitWriter);
            steps.at(Step.BEFORE_PUBLISH);
        } finally {
            commit.written();
        }
        commit.committed(state.offset());
    }

    private static void beforeCacheUpdate(Commit commit) {
        commit.steps().at(Step.BEFORE_CACHE_UPDATE);
        commit.steps().mayBeOvertaken();
    }

    private void updateRowCache(Commit commit) {
        if (disk != null) {
            disk.updateRowCache(commit.rows());
        }
    }

    private long append(Commit commit) {
        AppliedBound bound = appliedBound;
        if (bound != null) {
            bound.before(commit);
        }
        return commit.replayedTo() >= 0 ? commit.replayedTo() : appender.append(commit);
    }

    private void advance(Commit commit, long end) {
        if (commit.replayedTo() >= 0) {
            replayingFrom = state.offset();
            state.advance(end, commit.log().db());
        } else if (commit.log().size() > 0) {
            state.advance(end, appender.dbAfter(commit));
        }
    }

    /** Closes the store and then the WAL. */
    @Override
    public void close() {
        try (wal) {
            store.close();
        } catch (IOException e) {
            throw new StorageException("the WAL could not be closed cleanly", e);
        }
    }
}
