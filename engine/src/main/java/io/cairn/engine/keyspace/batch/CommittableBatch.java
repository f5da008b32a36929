package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.IndexHooks;
import io.cairn.engine.keyspace.hint.OldRow;
import io.cairn.engine.keyspace.hint.OldString;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.engine.keyspace.state.Commit;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link CommandBatch} as its owner sees it, with its life cycle, locks and savepoints. {@link #commit()} logs the
 * changes, updates the counts and makes them visible atomically.
 *
 * <p>A batch is reused. Each cycle is {@link #begin}; then for each command {@link #mark}, {@link #beginUnit}, reads
 * and writes, and {@link #endUnit} (or {@link #rollback} to the mark if the command is aborted); then
 * {@link #commit()}. An <em>atomic unit</em> is a command, transaction or script whose effects are logged together.
 *
 * <p>The next class on the write path is {@link Keyspace}.
 *
 * <p><i>Confined to the owning thread.</i>
 */
public final class CommittableBatch extends CommandBatch implements AutoCloseable {
    /** A savepoint taken before a command, for {@link #rollback}. */
    public record Mark(
            long cycle,
            int spills,
            int undo,
            int enclosingUndo,
            int keyChanges,
            BatchEffects.Mark log,
            int allocated,
            long eventCount,
            long changedBytes,
            long heldBytes,
            long writtenBytes) {}

    private final BatchCommit changes;
    private final List<MetaOverlay.Entry> supplied = new ArrayList<>();
    private long replayedTo = -1;
    private long cycle;
    private boolean isClosed;

    /**
     * Creates a batch for one thread. On event loops, which must not block, reads that need the disk throw
     * WouldBlockException.
     */
    public CommittableBatch(EngineContext context, boolean mayWaitForDisk) {
        this(context, context.newOwner(mayWaitForDisk), mayWaitForDisk, null);
    }

    /** Creates a batch for dry runs, which owns no stripes and cannot commit. */
    CommittableBatch(EngineContext context, DryRunReads dryRun) {
        this(context, 0, false, dryRun);
    }

    private CommittableBatch(EngineContext context, int owner, boolean mayWaitForDisk, @Nullable DryRunReads dryRun) {
        super(context, owner, mayWaitForDisk, dryRun);
        this.changes = new BatchCommit(context, owner, log, metas, rows, trash, layout, events, dependencies);
    }

    /**
     * Returns the owner's view of a batch, for the few commands that control it, such as EXEC, MIGRATE and SAVE. Data
     * commands and data types must not use it.
     */
    public static CommittableBatch of(CommandBatch batch) {
        return (CommittableBatch) batch;
    }

    // ---- life cycle

    /** Begins the batch if necessary, and sets its time to the current wall time. */
    public void begin() {
        mode.followClock();
        open();
    }

    /** Begins the batch if necessary, and sets the wall time that it uses for expiry and for the WAL record. */
    public void begin(long nowMillis) {
        mode.clock(nowMillis);
        open();
    }

    /** Whether the batch has begun and not yet committed. */
    public boolean isOpen() {
        return access.isOpen();
    }

    /**
     * Commits all changes, if any, and releases all stripes.
     *
     * @return the WAL offset that must be durable under {@code appendfsync always} before any of this batch's commands,
     *     including reads, is answered
     * @throws io.cairn.engine.rows.OutcomeUnknownException if the commit failed after part of it reached the WAL
     * @throws io.cairn.engine.rows.StorageException if the commit failed without any effect; the message is the error
     *     reply for the batch's writes
     */
    public long commit() {
        if (access.isDryRun()) {
            throw new IllegalStateException("a dry run cannot commit");
        }
        if (!access.isOpen()) {
            return context.keyspace().state().offset();
        }
        Keyspace current = current();
        dependencies.endUnit(isUnitChanged()); // a command may commit before it ends
        long offset;
        try {
            if (log.effects() > 0) { // such as the deletion of an expired key that MIGRATE has read
                log.close();
            }
            if (isDirty()) {
                spill.beforeCommit(needs.uncommittedBytes());
                Commit commit = changes.of(current, replayedTo, mode.nowMillis(), access.isExclusive(), spill);
                Spill spilled = spill.rows();
                if (spilled == null) {
                    current.commit(commit);
                } else {
                    commit(current, commit, spilled);
                }
                rows.committed();
                context.counted(log.changes());
            } else {
                metas.notifyChanges(context.watches()); // even an LTRIM that trims nothing counts as a modification
                events.committed(current.state().offset(), replayedTo);
            }
            offset = current.state().offset();
        } catch (RuntimeException | Error e) {
            end();
            outcomes.failed(e);
            throw e;
        }
        end();
        outcomes.committed(offset);
        return offset;
    }

    private void commit(Keyspace current, Commit commit, Spill spilled) {
        current.diskStore().commit(spilled, commit.rows(), () -> current.commit(commit));
        context.spilledWrites.increment();
    }

    /** Discards all uncommitted changes and releases all stripes. */
    public void abandon() {
        if (access.isOpen()) {
            end();
            outcomes.failed(null);
        }
    }

    /**
     * Abandons the batch permanently, and frees its ID. There are few IDs, so every batch that does not last as long as its
     * context must be closed.
     */
    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            abandon();
            context.keyspaceLock.releaseOwner(owner);
        }
    }

    private void end() {
        if (!rows.of(Family.SYSTEM).isEmpty()) {
            context.systemChanged(); // whether or not the batch committed
        }
        clear();
        held.release();
        access.close();
        context.steps().mayBeOvertaken();
        changes.clear();
    }

    /** Declares that this batch's owner serves blocked clients itself, so the change listener is not notified. */
    public void serves() {
        changes.serves();
    }

    /**
     * Commits, runs {@code work} in exclusive mode, and commits again. Reads in exclusive mode may wait for the disk.
     */
    public void exclusively(Runnable work) {
        exclusively(context.clock().wallMillis(), work);
    }

    /** Like {@link #exclusively(Runnable)}, at the given wall time. */
    public void exclusively(long nowMillis, Runnable work) {
        if (access.isExclusive()) {
            begin(nowMillis);
            work.run();
            return;
        }
        commit();
        access.lockExclusive();
        runExclusively(nowMillis, work);
    }

    /**
     * Like {@link #exclusively}, but waits only briefly for other batches. If one is long-running, returns it without
     * running {@code work}.
     */
    public @Nullable BlockingBatch tryExclusively(Runnable work) {
        commit();
        BlockingBatch blockingBatch = access.tryLockExclusive();
        if (blockingBatch == null) {
            runExclusively(context.clock().wallMillis(), work);
        }
        return blockingBatch;
    }

    private void runExclusively(long nowMillis, Runnable work) {
        try {
            begin(nowMillis);
            work.run();
            commit();
        } finally {
            abandon();
            access.unlockExclusive();
        }
    }

    /**
     * Runs {@code work} with the exclusive lock released. Does nothing and returns false unless the batch is exclusive
     * and has no changes.
     */
    public boolean runUnlocked(Runnable work) {
        if (!access.isExclusive() || (access.isOpen() && isDirty())) {
            return false;
        }
        commit();
        context.keyspaceLock.runUnlocked(work);
        begin(mode.nowMillis());
        return true;
    }

    /** Whether the batch has changes or announcements, which take effect only when it commits. */
    public boolean hasEffects() {
        return isDirty() || events.size() > 0;
    }

    /** Returns the number of keys that the batch has loaded for writing. */
    public int loadedKeys() {
        return metas.size();
    }

    private boolean isDirty() {
        return log.size() > 0
                || metas.anyChanged()
                || !rows.isEmpty()
                || replayedTo >= 0
                || layout.isChanged()
                || (access.isExclusive() && hasUnwrittenLayout());
    }

    /** A failed keyspace cannot write its layout, which must not fail work that changes no data, such as reopening. */
    private boolean hasUnwrittenLayout() {
        return current().state().layoutChanged() && current().failure() == null;
    }

    private void clear() {
        cycle++;
        clearChanges();
        spill.forbid();
        log.clear();
        trash.clear();
        events.rollback(0);
        dependencies.clear();
        replayedTo = -1;
        needs.endBatch();
    }

    private void clearChanges() {
        metas.clear();
        metaIndex.clear();
        rows.clear();
        undo.clear();
        modified.clear();
        layout.clear();
        spill.clear();
    }

    /**
     * Returns how often the batch has committed or been abandoned, which shows whether a command caused a commit.
     */
    public long cycle() {
        return cycle;
    }

    /** Returns the size of all rows that commands have set or deleted since this object was created. */
    public long writtenBytes() {
        return writtenBytes;
    }

    /** Returns the context with the current keyspace and the engine's settings. */
    public EngineContext context() {
        return context;
    }

    // ---- locks

    /**
     * Takes the stripe of a key that a read-only command is about to read. In a batch that {@link #hasEffects}, the
     * value is then still current when those take effect.
     *
     * @return false if the batch must commit first, because another batch holds the stripe, or because the command would
     *     see a change that may still fail
     */
    public boolean tryLockForRead(int db, byte[] key, LockMode lock) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        return metas.find(hash, namespace, key) == null && (needsNoStripes() || held.tryTake(hash, lock));
    }

    /**
     * Locks the stripes of the keys exclusively, waiting as long as necessary. The batch must hold no stripes, as it does right
     * after {@link #begin}.
     */
    public void lockAll(List<DbKey> keys) {
        if (!access.isExclusive()) {
            held.takeAll(hashes(keys));
        }
    }

    /**
     * Like {@link #lockAll}, but waits only briefly, and hardly at all on event loops. Returns null on success, or the
     * long-running batch that holds a stripe.
     */
    public @Nullable BlockingBatch tryLockAll(List<DbKey> keys) {
        return tryLockAll(keys, LockMode.EXCLUSIVE);
    }

    /** Like {@link #tryLockAll(List)}, in the given mode. */
    public @Nullable BlockingBatch tryLockAll(List<DbKey> keys, LockMode lock) {
        return access.isExclusive() ? null : held.tryTakeAll(hashes(keys), lock);
    }

    /**
     * Commits, and begins again with the stripes of all keys. Unlike exclusive mode, this lets other batches run
     * commands that take no locks.
     *
     * @return a long-running batch that prevents it, or null if the stripes are held
     */
    public @Nullable BlockingBatch tryLockAllKeys() {
        commit();
        BlockingBatch blockingBatch = held.awaitOwnerOfAll();
        if (blockingBatch == null) {
            blockingBatch = context.keyspaceLock.tryLockExclusively();
        }
        if (blockingBatch == null) {
            try {
                begin();
                held.takeEveryStripe();
            } finally {
                context.keyspaceLock.unlockExclusively();
            }
        }
        return blockingBatch;
    }

    private int[] hashes(List<DbKey> keys) {
        return keys.stream()
                .mapToInt(key -> KeyHash.of(namespace(key.db(), key.key()), key.key()))
                .toArray();
    }

    /** Returns the batch's ID as an owner of stripes. May be called from any thread. */
    public int owner() {
        return owner;
    }

    /**
     * Sets whether a read that needs the disk throws {@link WouldBlockException} while the batch holds a stripe, as it does on
     * an event loop. The caller can then release the locks, prefetch the rows and retry the command. The setting is
     * cleared when a command visits so many rows that a retry would be expensive.
     */
    public void avoidDiskUnderLock(boolean avoids) {
        access.avoidDiskUnderLock(avoids);
    }

    // ---- units and savepoints

    /** Sets a savepoint at the batch's current state. It is active until it is released or the unit ends. */
    public Mark mark() {
        int enclosing = undo.savepoint();
        return new Mark(
                cycle,
                spill.count(),
                undo.newSavepoint(),
                enclosing,
                modified.size(),
                log.mark(),
                trash.allocated(),
                events.mark(),
                needs.changedBytes(),
                needs.heldBytes(),
                writtenBytes);
    }

    /**
     * Undoes everything since the mark, or since the last commit if that is later. Stripes stay held.
     *
     * @throws StorageException if a spill has mixed changes from before and after the mark; the whole unit must then be
     *     rolled back
     */
    public void rollback(Mark mark) {
        Mark to = mark.cycle() == cycle ? mark : new Mark(cycle, 0, 0, 0, 0, BatchEffects.Mark.EMPTY, 0, 0, 0, 0, 0);
        if (to.spills() != spill.count()) {
            if (to.spills() > 0 || to.undo() > 0 || to.keyChanges() > 0) {
                throw new StorageException(
                        "ERR a command has failed within a large write, so the whole transaction or script is discarded");
            }
            clearChanges();
        }
        rows.forgetReads();
        undo.rollback(to.undo());
        modified.rollback(to.keyChanges());
        log.rollback(to.log());
        trash.rollback(to.allocated());
        events.rollback(to.eventCount());
        needs.rollback(to.changedBytes(), to.heldBytes());
        writtenBytes = mark.writtenBytes();
    }

    /**
     * Releases the savepoint of a command within a unit, and all later ones. This frees the intermediate values of rows
     * that the unit changes repeatedly. Earlier savepoints remain valid.
     */
    public void release(Mark mark) {
        if (mark.cycle() == cycle && mark.spills() == spill.count()) {
            needs.countSuperseded(undo.release(mark.undo(), mark.enclosingUndo()));
        }
    }

    /**
     * Opens an atomic unit. The effects up to {@link #endUnit} are logged together, in MULTI and EXEC if there are
     * several.
     *
     * @param writes whether the unit includes a write command, in which case expired keys that it reads are deleted
     */
    public void beginUnit(boolean writes) {
        writing = writes;
        if (writes) {
            dependencies.accessesData();
        }
        needs.beginUnit();
        if (log.effects() > 0) {
            throw new IllegalStateException("units cannot be nested");
        }
    }

    /**
     * Lets the unit that begins now {@linkplain #spillIfLarge spill}. After a {@link WouldBlockException}, the owner must
     * roll it back, commit, and run it again.
     */
    public void allowSpill() {
        spill.allow(layout.isChanged());
    }

    /** Keeps the rest of the unit from spilling, so that each of its further commands can be rolled back alone. */
    public void forbidSpill() {
        spill.forbid();
    }

    @Override
    public void nextUnit() {
        super.nextUnit();
    }

    /** Returns the keys set since a mark of this unit, in the order in which they got their current type. */
    public List<DbKey> changedKeys(Mark since) {
        return modified.since(since.keyChanges());
    }

    /**
     * Requires that the changes since a mark add nothing to the full backlog of a search index. A command that cannot be
     * rolled back is exempt.
     *
     * @throws WouldBlockException if they do; the command must be aborted
     */
    public void requireIndexCapacity(Mark since) {
        IndexHooks.Listener indexes = context.indexes().listener();
        boolean mayWait = !isExclusive() || (isolation().isActive() && needs.mayRetry());
        if (indexes != null && since.cycle() == cycle && modified.size() > since.keyChanges() && mayWait) {
            modified.changesSince(since.keyChanges(), new ChangedRows(rows)).forEach(indexes::admit);
        }
    }

    /** Closes the unit, after which it can no longer be rolled back. */
    public void endUnit() {
        spill.forbid();
        needs.endUnit();
        dependencies.endUnit(isUnitChanged());
        log.close(); // may run out of memory, so the undo log is cleared afterwards
        undo.clear();
        modified.clear();
    }

    /**
     * Deletes an expired key if its expiry time is {@code atMillis}. Returns false if the key does not exist or has a
     * different expiry time. The stripe must be held.
     */
    public boolean expire(int db, byte[] key, long atMillis) {
        byte[] row = load(db, key).row;
        if (row == null || MetaRow.expireAtMillis(row) != atMillis) {
            return false;
        }
        loadAlive(db, key);
        return true;
    }

    /**
     * Loads a key for writing without reading it. The caller must then replace its value, or end the batch.
     *
     * @return false, without any effect, if the stripe is not held, or if the real head or its absence is
     *     known without a read
     */
    public boolean assume(int db, byte[] key, OldString stored) {
        boolean isAssumed = !isExclusive() && assume(db, key, stored.placeholder());
        if (isAssumed && current().store() instanceof DiskStore disk) {
            disk.cold().overwrites().replayedUnread();
        }
        return isAssumed;
    }

    /**
     * Like {@link #assume(int, byte[], OldString)}, for a {@linkplain OldRow#isShortString short string}. Any command may
     * follow, because that row refers to no other.
     */
    public boolean assumeShortString(int db, byte[] key, byte[] row) {
        return OldRow.isShortString(row) && assume(db, key, row);
    }

    private boolean assume(int db, byte[] key, byte[] row) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        if (!(isExclusive() || held.holds(hash))
                || metas.find(hash, namespace, key) != null
                || current().store().peekPrefix(hash, namespace, key, SplitRow.HEAD_MAX_BYTES) != null
                || (current().store() instanceof DiskStore disk && disk.provesAbsent(hash, namespace, key))) {
            return false;
        }
        if (current().store() instanceof DiskStore disk) {
            disk.cold().assumesHead();
        }
        metas.add(hash, db, namespace, key, row, false).isAssumed = true;
        accessed(hash, row, mode.areWritesQuiet());
        return true;
    }

    /** Makes the batch take the value of a locked key, whose row is a head, from this row instead of the store. */
    public void supplyValue(int db, byte[] key, byte[] row) {
        MetaOverlay.Entry entry = load(db, key);
        entry.suppliedValue = row;
        supplied.add(entry);
    }

    /** Ends the effect of {@link #supplyValue}. */
    public void forgetSuppliedValues() {
        while (!supplied.isEmpty()) {
            supplied.remove(supplied.size() - 1).suppliedValue = null;
        }
    }

    /** Adds a command from another primary's stream to the unit unchanged. This node logs it as its own write. */
    public void passOn(int db, byte[]... args) {
        log.effect(db, args);
    }

    /** Declares that the batch has replayed the WAL up to {@code position}, so that nothing is appended. */
    public void replayed(long position, int dbAfter) {
        replayedTo = position;
        log.selected(dbAfter);
    }

    /** Logs a command that changes no key (PING, REPLCONF GETACK, PUBLISH) in whatever database is selected. */
    public void logOutOfBand(byte[]... args) {
        log.outOfBand(args);
    }
}
