package io.cairn.engine.keyspace;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.Refusal;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.wal.LogIdentity;
import io.cairn.wal.RecordInDoubtException;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One generation of data: a row store, the log that leads to it, and the applied state that ties them.
 *
 * <p>On a primary the log's end and the applied offset move together. On a replica the log comes first: its primary's
 * bytes are appended as they arrive ({@link #receive}), and batches that say how far they replayed the log
 * follow behind.
 *
 * <p>The commit path, the same for every writer:
 *
 * <ol>
 *   <li>the batch serialises its rows into a write batch (no lock);
 *   <li>under the commit lock: append to the log (one record), advance the applied state, write batch and state as one
 *       unit, tell watchers, release stripes;
 *   <li>the caller replies (with {@code appendfsync always} once the log is durable up to the batch's end): {@code ReplyGate} in the
 *       server.
 * </ol>
 *
 * The first failure behind the append latches: nothing more is written to this keyspace, reads go on, and what becomes of the batch shows only
 * the next opening of rows and log. A log that is merely full refuses the batch and leaves nothing of it behind.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Keyspace implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Keyspace.class);
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);
    private static final long BEHIND_NANOS = 1_000_000;
    private static final String RENEWABLE = ". Reads go on, and writes come back by themselves when the cause is gone.";
    private static final String LASTING = ". Reads go on. See the log of the server and the disk, then restart.";

    private final RowStore store;
    private final @Nullable Wal wal;
    private final AppliedState state;
    private final Versions versions;
    private final ReentrantLock commitLock;
    private final ReentrantLock appendLock = new ReentrantLock(); // taken last; the log wants one append at a time
    private long identityChanges; // since the start; guarded by commitLock, as the next one
    private long identityDurable; // so many of them the rows have durably
    private boolean selects; // the next record that needs a database selects it; guarded by commitLock
    private volatile @Nullable StorageException failure;
    private volatile @Nullable StorageException refused; // what the last commit was, where the next one may succeed

    private volatile Divergence divergence = Divergence.unrecorded();

    /** A keyspace over open parts; {@code wal} is null where memory mode runs without a log. */
    public Keyspace(RowStore store, @Nullable Wal wal, AppliedState state) {
        this(store, wal, state, new Versions(state.versions()), new ReentrantLock());
        markUnknown();
    }

    private Keyspace(
            RowStore store, @Nullable Wal wal, AppliedState state, Versions versions, ReentrantLock commitLock) {
        this.store = store;
        this.wal = wal;
        this.state = state;
        this.versions = versions;
        this.commitLock = commitLock;
        if (wal != null) {
            store.beforeFlush(() -> sync(wal));
        }
    }

    /** Else a power cut could leave rows ahead of the log, which would have to begin anew behind them. */
    private static void sync(Wal log) {
        try {
            log.sync();
        } catch (IOException e) {
            LOG.debug("rows are flushed ahead of a log that is closed, or has said why it failed", e);
        }
    }

    /** What is known of commands that failed here and not on the primary. */
    public Divergence divergence() {
        return divergence;
    }

    /** Sets {@link #divergence()}, before anything is run. */
    public void divergence(Divergence known) {
        divergence = known;
    }

    /** The same rows with another log. A collector that still deletes garbage through this one does not write beside it. */
    public Keyspace with(Wal other) {
        Keyspace same = new Keyspace(store, other, state, versions, commitLock);
        same.divergence = divergence;
        return same;
    }

    /** Keeps numbers from being used for namespaces by others; returns the first. */
    public int reserveNamespaces(int count) {
        commitLock.lock();
        try {
            return state.reserve(count);
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * The same rows and log with slots in place of databases; this keyspace must not be used any more.
     *
     * @param keys how many stand in each slot's namespace, which are those that were reserved last
     */
    public Keyspace inSlots(int[] keys, int[] expires) {
        Keyspace same = new Keyspace(store, wal, state.inSlots(keys, expires), versions, commitLock);
        same.divergence = divergence;
        return same;
    }

    /** The applied state that a store holds, or null if the store is new. */
    public static @Nullable AppliedState readState(io.cairn.engine.rows.RowView view, int databases) {
        byte[] applied = view.get(Family.SYSTEM, AppliedState.APPLIED_KEY, ReadOptions.DISK);
        byte[] layout = view.get(Family.SYSTEM, AppliedState.LAYOUT_KEY, ReadOptions.DISK);
        if (applied == null && layout == null) {
            return null;
        }
        if (applied == null || layout == null) {
            throw new StorageException("row store has only one of its two state rows: restore it from a backup, or "
                    + "start with an empty directory and resynchronize from another node");
        }
        return AppliedState.read(view, applied, layout, databases);
    }

    /** The applied offset that would survive a crash now, or -1 if none would. */
    public long durableOffset() {
        byte[] applied = store.persisted(Family.SYSTEM, AppliedState.APPLIED_KEY);
        return applied == null ? -1 : ByteBuffer.wrap(applied).getLong(1);
    }

    /** Offset up to which a restart would have everything, also after a power cut; -1 if that is nothing. */
    public long safe() {
        Wal log = wal;
        return log == null ? -1 : Math.min(state.offset(), log.durable());
    }

    /** The rows. */
    public RowStore store() {
        return store;
    }

    /** Has the store bring rows back into its caches, in the background. */
    public void refillCaches() {
        store.refillCaches(MetaRow::versionOfElements);
    }

    /** The log, or null where memory mode runs without one. */
    public @Nullable Wal wal() {
        return wal;
    }

    /** What the rows are the result of. */
    public AppliedState state() {
        return state;
    }

    /** Position of the stream: end of the log, or of what would be in it. */
    public long end() {
        Wal log = wal;
        return log == null ? state.offset() : log.end();
    }

    /** Stream bytes that are in the log and not applied yet. */
    public long lagBytes() {
        return Math.max(0, end() - state.offset());
    }

    /** Why nothing can be written to this keyspace any more, as an error reply, or null. */
    public @Nullable String failure() {
        Throwable cause = failure;
        cause = cause == null ? store.failure() : cause;
        Wal log = wal;
        cause = cause == null && log != null ? log.failure() : cause;
        return cause == null
                ? null
                : Refusal.STORAGE_FAILURE.text() + ": " + cause.getMessage() + (isRenewable() ? RENEWABLE : LASTING);
    }

    /** Why the last write was refused, as an error reply, or null if it was not; the next one may succeed. */
    public @Nullable String refusal() {
        StorageException last = refused;
        return last == null ? failure() : last.getMessage();
    }

    /** Whether the rows are those of the last commit, whatever has become of the log. */
    public boolean hasSoundRows() {
        return failure == null && store.failure() == null;
    }

    /** Whether what stopped writes may be over when rows and log are opened anew, as by a restart. */
    public boolean isRenewable() {
        Throwable cause = failure;
        cause = cause == null ? store.failure() : cause;
        return cause == null || store.durable() && !(cause instanceof CorruptStoreException);
    }

    /**
     * Whether the disk does not keep up with what is written: the row store has too much that waits, or the log too much that
     * is not synced. Commits do not wait for it, since they hold locks; a writer does, before it takes any.
     */
    public boolean isBehind() {
        Wal log = wal;
        return store.isBehind() || log != null && log.isBehind();
    }

    /** Waits until the row store keeps up again and has some room for clients; for threads that hold nothing. */
    public void awaitRows() {
        while (store.isNearlyBehind()) {
            LockSupport.parkNanos(this, BEHIND_NANOS);
        }
    }

    long newVersion() {
        return versions.next();
    }

    /**
     * A version whose rows are written before the commit that makes them reachable. Until then it is marked as garbage: whatever state a crash
     * leaves knows the mark, or not even the number ({@link #markUnknown}).
     */
    long newEarlyVersion() {
        RowBatch rowBatch = store.newBatch();
        commitLock.lock();
        try {
            requireSound();
            long version = versions.nextEarly();
            rowBatch.put(Family.SYSTEM, SystemRows.trashedVersion(version), SystemRows.EMPTY);
            writeState(rowBatch);
            return version;
        } finally {
            commitLock.unlock();
        }
    }

    /** Says that the commit of an early version has come, or never will. */
    void ended(long earlyVersion) {
        versions.ended(earlyVersion);
    }

    /** Whether a version that was found marked is garbage indeed. */
    public boolean isGarbage(long version) {
        // In this order: a commit first takes back the mark, then says that it has come.
        return !versions.isEarly(version)
                && store.get(Family.SYSTEM, SystemRows.trashedVersion(version), ReadOptions.DISK) != null;
    }

    /** Marks rows that came early, right before a crash that took their mark and the number of their version: it must not be given again. */
    private void markUnknown() {
        byte[] from = SystemRows.versionStart(state.versions() + 1);
        byte[] to = SystemRows.versionStart(Long.MAX_VALUE);
        RowBatch marks = store.newBatch();
        for (Family family : List.of(Family.ROWS, Family.SCORES)) {
            try (RowCursor rows = store.cursor(family, from, to, ReadOptions.DISK)) {
                rows.seekToFirst();
                while (rows.valid()) {
                    long version = ByteBuffer.wrap(rows.key()).getLong();
                    versions.taken(version);
                    marks.put(Family.SYSTEM, SystemRows.trashedVersion(version), SystemRows.EMPTY);
                    rows.seek(SystemRows.versionStart(version + 1));
                }
            }
        }
        if (marks.size() > 0) {
            writeState(marks); // with the numbers: a mark must never meet a version that is given later
        }
    }

    /**
     * Replaces the replication ids, durably, between two commits. The rows have them durably a little later, by {@link #flush}, since
     * clients wait here.
     */
    public void identity(LogIdentity next) {
        identity(next, StepObserver.NONE);
    }

    /** The same, observed. */
    public void identity(LogIdentity next, StepObserver steps) {
        commitLock.lock();
        try {
            persistIdentity();
            Wal log = wal;
            if (log != null) {
                log.identity(next);
            }
            steps.at(Step.IDENTITY_LOGGED);
            state.identity(next);
            writeIdentity();
        } catch (IOException e) {
            throw new StorageException("MISCONF the replication id could not be stored: " + e.getMessage(), e);
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * Writes ids that the rows do not have yet, durably. The ids of log and rows may be one change apart, since a crash
     * may come between the two, but never two: then they would not be known to belong together.
     */
    private void persistIdentity() {
        if (state.layoutChanged()) {
            writeIdentity();
        }
        if (identityDurable == identityChanges) {
            return;
        }
        try {
            store.flush();
            identityDurable = identityChanges;
        } catch (StoreFullException e) {
            throw e; // the same works when there is room
        } catch (StorageException e) {
            throw latch("row store could not be flushed", e);
        }
    }

    private void writeIdentity() {
        identityChanges++;
        writeState(store.newBatch());
    }

    /** Whether the rows have the ids durably that the log has. */
    public boolean isIdentityDurable() {
        commitLock.lock();
        try {
            return identityDurable == identityChanges;
        } finally {
            commitLock.unlock();
        }
    }

    /** Makes durable what is committed, ids and rows, while others write. */
    public void flush() {
        long changes;
        commitLock.lock();
        try {
            changes = identityChanges;
        } finally {
            commitLock.unlock();
        }
        store.flush();
        commitLock.lock();
        try {
            identityDurable = Math.max(identityDurable, changes);
        } finally {
            commitLock.unlock();
        }
    }

    /** Takes over the ids that the log has, before anybody else sees the keyspace. */
    public void restored(LogIdentity ofLog) {
        commitLock.lock();
        try {
            state.restored(ofLog);
            persistIdentity();
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * Says that the rows are those of another position than they said, while nobody else writes them.
     *
     * @param streamDb database that the stream has selected there, -1 for none
     */
    public void standsAt(long offset, int streamDb) {
        commitLock.lock();
        try {
            state.standsAt(offset, streamDb);
            maintain(rowBatch -> {});
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * Makes the next logged command select its database, whatever the stream has selected. What it has selected stays known: if nothing
     * is logged before this node follows a primary again, the stream goes on with that.
     */
    public void forceSelect() {
        commitLock.lock();
        try {
            selects = true;
        } finally {
            commitLock.unlock();
        }
    }

    /** Writes rows that no command stands for (garbage collection); the applied offset stays. */
    public void maintain(Consumer<RowBatch> changes) {
        RowBatch rowBatch = store.newBatch();
        changes.accept(rowBatch);
        commitLock.lock();
        try {
            requireSound();
            writeState(rowBatch);
        } finally {
            commitLock.unlock();
        }
    }

    /** Commits a batch; see the class comment. */
    void commit(Commit commit) {
        commitLock.lock();
        try {
            requireSound();
            commit.steps().at(Step.BEFORE_APPEND);
            try {
                store.requireRoom();
                append(commit);
            } catch (StorageException e) {
                refused = e;
                throw e;
            }
            if (refused != null) {
                refused = null;
            }
            try {
                publish(commit);
            } catch (RuntimeException | Error e) {
                // The log has what the rows lack: whatever went wrong, nothing may be written behind it.
                StorageException known =
                        failure != null && e instanceof StorageException latched ? latched : latch("commit failed", e);
                throw wal != null && commit.log().size() > 0 ? new OutcomeUnknownException(known) : known;
            }
        } finally {
            commitLock.unlock();
        }
    }

    private void publish(Commit commit) {
        StepObserver steps = commit.steps();
        steps.at(Step.BEFORE_ROWS);
        commit.count(state);
        commit.begins();
        try {
            writeState(commit.rows());
            steps.at(Step.BEFORE_PUBLISH);
        } finally {
            commit.ends();
        }
        commit.committed(state.offset());
        steps.at(Step.AFTER_PUBLISH);
    }

    private void append(Commit commit) {
        long replayedTo = commit.replayedTo();
        if (replayedTo >= 0) {
            state.advance(replayedTo, commit.log().db());
            return;
        }
        if (commit.log().size() == 0) {
            return;
        }
        if (!commit.isPrimary()) { // on a replica the log is its primary's to write
            throw new StorageException("READONLY You can't write against a read only replica.");
        }
        int firstDb = commit.log().firstDb();
        int dbAfter = commit.log().db() < 0 ? state.streamDb() : commit.log().db();
        ByteBuffer prefix = firstDb < 0 || firstDb == state.streamDb() && !selects
                ? NOTHING
                : ByteBuffer.wrap(LogBuffer.select(firstDb));
        Wal log = wal;
        if (log == null) {
            state.advance(state.offset() + prefix.remaining() + commit.log().size(), dbAfter);
            selects &= firstDb < 0;
            return;
        }
        appendLock.lock();
        try {
            if (log.end() != state.offset()) {
                throw new StorageException(
                        "MISCONF the log goes on to " + log.end() + ", but the keyspace stands at " + state.offset());
            }
            state.advance(append(log, prefix, commit.log(), dbAfter, commit.nowMillis()), dbAfter);
            selects &= firstDb < 0;
        } catch (IOException e) {
            throw refused(e);
        } finally {
            appendLock.unlock();
        }
    }

    /** Appends one record; a large value is not put together with the rest of it before. */
    private static long append(Wal log, ByteBuffer prefix, BatchEffects units, int dbAfter, long nowMillis)
            throws IOException {
        List<ByteBuffer> parts = units.parts();
        if (parts.size() == 1) {
            return log.append(prefix, parts.get(0), dbAfter, nowMillis);
        }
        log.dropParts();
        long rest = units.size();
        log.appendPart(prefix, rest);
        for (ByteBuffer part : parts) {
            rest -= part.remaining();
            log.appendPart(part, rest);
        }
        return log.completeParts(dbAfter, nowMillis);
    }

    private static StorageException refused(IOException e) {
        if (e instanceof RecordInDoubtException) {
            return new OutcomeUnknownException(e);
        }
        return new StorageException(Refusal.LOG_NOT_WRITTEN.text() + ": " + e.getMessage(), e);
    }

    // ---- a primary's stream, which is logged before it is applied

    /**
     * Appends whole units of a primary's stream, as one record.
     *
     * @param dbAfter database that the stream has selected after them
     * @throws StorageException if they could not be appended: nothing of them is in the log
     */
    public void receive(ByteBuffer units, int dbAfter, long wallMillis) {
        toLog(log -> log.append(units, dbAfter, wallMillis));
    }

    /** Appends a part of a unit that is too large to be held until it is whole; see {@link Wal#appendPart}. */
    public void receivePart(ByteBuffer part, long moreAtLeast) {
        toLog(log -> log.appendPart(part, moreAtLeast));
    }

    /** Appends what came in parts as one record. */
    public void completeParts(int dbAfter, long wallMillis) {
        toLog(log -> log.completeParts(dbAfter, wallMillis));
    }

    /** Forgets what came in parts. */
    public void dropParts() {
        toLog(Wal::dropParts);
    }

    private interface LogWork {
        void on(Wal log) throws IOException;
    }

    private void toLog(LogWork work) {
        Wal log = wal;
        if (log == null) {
            throw new IllegalStateException("there is no log");
        }
        requireSound();
        appendLock.lock();
        try {
            if (log.isBehind()) {
                log.sync(); // a primary sends more, and nobody else appends
            }
            work.on(log);
        } catch (IOException e) {
            throw refused(e);
        } finally {
            appendLock.unlock();
        }
    }

    private void writeState(RowBatch rowBatch) {
        state.versions(versions.last());
        if (state.layoutChanged()) {
            rowBatch.put(Family.SYSTEM, AppliedState.LAYOUT_KEY, state.encodeLayout());
        }
        rowBatch.put(Family.SYSTEM, AppliedState.APPLIED_KEY, state.encodeApplied());
        state.writeCounts(rowBatch);
        try {
            store.write(rowBatch);
            state.layoutWritten();
        } catch (StorageException e) {
            throw latch("row store failed", e);
        }
    }

    private void requireSound() {
        String reason = failure();
        if (reason != null) {
            throw new StorageException(reason);
        }
    }

    private StorageException latch(String what, Throwable cause) {
        LOG.error(
                "writes stop reason={} what=\"{}\" offset={}",
                Refusal.STORAGE_FAILURE.code(),
                what,
                state.offset(),
                cause);
        failure = cause instanceof StorageException known ? known : new StorageException(what + ": " + cause, cause);
        return new StorageException(String.valueOf(failure()), cause);
    }

    /** Closes the store, then the log. */
    @Override
    public void close() {
        store.close();
        Wal log = wal;
        if (log != null) {
            try {
                log.close();
            } catch (IOException e) {
                throw new StorageException("the log could not be closed cleanly", e);
            }
        }
    }
}
