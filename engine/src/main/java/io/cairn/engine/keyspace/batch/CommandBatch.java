package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WouldBlockException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The uncommitted work of one thread. Commands read the store through the batch's own changes, and {@link #commit()}
 * logs them, updates the counts and makes them visible atomically.
 *
 * <p>A batch is reused. Each cycle is {@link #begin}; then for each command {@link #mark}, {@link #beginUnit}, reads
 * and writes, and {@link #endUnit} (or {@link #rollback} to the mark if the command is aborted); then
 * {@link #commit()}. An <em>atomic unit</em> is a command, transaction or script whose effects are logged together.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A key is changed only while its lock stripe is held ({@link #tryLock}) or in exclusive mode. Stripes are held
 *       until the commit, so the row that {@link #write} returns matches the store, and counts are exact.
 *   <li>A command handler specifies only the new state of keys ({@link #set}) and rows. Counts, the expiry index and
 *       the garbage marks of dropped versions are derived at commit from each key's old and new state.
 *   <li>A batch with changes takes effect at its commit, so it also holds the stripes of the keys that it has read
 *       since its first change ({@link #tryLockForRead}).
 *   <li>Other reads take no locks but wait while the key is being published, so a committed batch is seen atomically.
 *       {@link #read} takes the stripe if one row cannot give the answer: for a collection stored in rows, and for an
 *       expired key or field, which the holder of the stripe may have renewed in time.
 *   <li>The keyspace lock is not released during a read. If the stripe is not free, the command is retried.
 * </ul>
 *
 * <p>The next class on the write path is {@link Keyspace}.
 *
 * <p><i>Confined to the owning thread.</i>
 */
public final class CommandBatch {
    /** A savepoint taken before a command, for {@link #rollback}. */
    public record Mark(
            long cycle,
            int undo,
            int enclosingUndo,
            int keyChanges,
            BatchEffects.Mark log,
            int allocated,
            long eventCount,
            long changedBytes,
            long heldBytes) {}

    private final EngineContext context;
    private final int owner;
    private final KeyspaceAccess access;
    private final BatchMode mode;
    private final MetaOverlay metas = new MetaOverlay();
    private final MetaIndex metaIndex = new MetaIndex(metas);
    private final RowOverlays rows = new RowOverlays();
    private final BatchEffects log;
    private final UndoLog undo = new UndoLog();
    private final ModifiedKeys modified = new ModifiedKeys();
    final DroppedVersions trash = new DroppedVersions();
    private final Outcomes outcomes = new Outcomes();
    private final BatchLayout layout = new BatchLayout();
    private final WholeDatabases whole = new WholeDatabases(this, layout, metaIndex, undo);
    private final BatchDependencies dependencies;
    private final HeldStripes held;
    private final Isolation isolation;
    private final BatchEvents events;
    private final BatchCommit changes;
    private final BatchNeeds needs = new BatchNeeds(this);
    private final KeyLookups lookups = new KeyLookups();
    private final RowAccess rowAccess;

    private boolean writing;
    private long replayedTo = -1;
    private long cycle;

    /**
     * Creates a batch for one thread. On event loops, which must not block, reads that need the disk throw
     * WouldBlockException.
     */
    public CommandBatch(EngineContext context, boolean mayWaitForDisk) {
        this(context, context.newOwner(mayWaitForDisk), mayWaitForDisk, null);
    }

    /** Creates a batch for dry runs, which owns no stripes and cannot commit. */
    CommandBatch(EngineContext context, DryRunReads dryRun) {
        this(context, 0, false, dryRun);
    }

    private CommandBatch(EngineContext context, int owner, boolean mayWaitForDisk, @Nullable DryRunReads dryRun) {
        this.context = context;
        this.owner = owner;
        this.held = new HeldStripes(context, owner);
        this.access = new KeyspaceAccess(context, owner, mayWaitForDisk, held, dryRun);
        this.log = new BatchEffects(new WalBuffer(!mayWaitForDisk));
        this.mode = new BatchMode(context);
        this.rowAccess = new RowAccess(access, mode, rows, metaIndex, undo, trash, needs, this::holdsAllKeys);
        this.isolation = new Isolation(this, context.latestReadMicros);
        this.events = new BatchEvents(context);
        this.dependencies = new BatchDependencies(context.committed(), metas, layout);
        this.changes = new BatchCommit(context, owner, log, metas, rows, trash, layout, events, dependencies);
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

    private void open() {
        if (!access.isOpen()) {
            access.open();
            mode.begin();
            events.begin();
        }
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
            if (isDirty()) {
                current.commit(changes.of(current, replayedTo, mode.nowMillis(), access.isExclusive()));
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

    /** Discards all uncommitted changes and releases all stripes. */
    public void abandon() {
        if (access.isOpen()) {
            end();
            outcomes.failed(null);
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

    /** Registers a callback for the outcome of the batch's current changes. */
    public void whenEnded(Outcome outcome) {
        outcomes.add(outcome);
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

    /** Returns whether the batch is in exclusive mode, in which no other batch runs. */
    public boolean isExclusive() {
        return access.isExclusive();
    }

    private boolean isDirty() {
        return log.size() > 0
                || metas.anyChanged()
                || !rows.isEmpty()
                || replayedTo >= 0
                || layout.isChanged()
                || (access.isExclusive() && current().state().layoutChanged());
    }

    private boolean isUnitChanged() {
        return !undo.isEmpty() || modified.size() > 0;
    }

    private void clear() {
        cycle++;
        metas.clear();
        metaIndex.clear();
        rows.clear();
        log.clear();
        undo.clear();
        modified.clear();
        trash.clear();
        events.rollback(0);
        layout.clear();
        dependencies.clear();
        replayedTo = -1;
        needs.endBatch();
    }

    // ---- context for commands

    /** Wall clock of the batch, Unix milliseconds. */
    public long nowMillis() {
        return mode.nowMillis();
    }

    /** Returns the settings that depend on the origin of the commands. */
    public BatchMode mode() {
        return mode;
    }

    /** Thresholds of packed encodings. */
    public Limits limits() {
        return context.limits();
    }

    /** Returns the context with the current keyspace and the engine's settings. */
    public EngineContext context() {
        return context;
    }

    /** Returns the announcements that the batch publishes when it commits. */
    public BatchEvents events() {
        return events;
    }

    /** Returns the tracking of the unconfirmed writes that the batch's clients depend on. */
    public BatchDependencies dependencies() {
        return dependencies;
    }

    /** Returns the operations on whole databases and cluster slots. */
    public WholeDatabases whole() {
        return whole;
    }

    /** Returns access to the rows in which large collections are stored. */
    public RowAccess rows() {
        return rowAccess;
    }

    /** Number of databases. */
    public int databases() {
        return current().state().databases();
    }

    /** Returns the namespace of a database, or of a slot in cluster mode. */
    public int namespace(int db) {
        return layout.namespace(current().state(), db);
    }

    /** Namespace of a key: its database's, or its slot's. */
    public int namespace(int db, byte[] key) {
        return layout.namespace(current().state(), hasSlots() ? slot(key) : db);
    }

    /** Returns a key's slot. The last result is cached, since the same key is often requested repeatedly. */
    public int slot(byte[] key) {
        return layout.slot(key);
    }

    /** Returns whether keys are stored by cluster hash slot. */
    public boolean hasSlots() {
        return current().state().hasSlots();
    }

    // ---- stripes

    /** Takes the key's stripe until the commit; false if another batch has it. */
    public boolean tryLock(int db, byte[] key) {
        return needsNoStripes() || held.tryTake(KeyHash.of(namespace(db, key), key));
    }

    /** Whether the batch has changes or announcements, which take effect only when it commits. */
    public boolean hasEffects() {
        return isDirty() || events.size() > 0;
    }

    /**
     * Takes the stripe of a key that a read-only command is about to read in a batch that {@link #hasEffects}. The value
     * is then still current when those take effect.
     *
     * @return false if the batch must commit first, because another batch holds the stripe, or because the command would
     *     see a change that may still fail
     */
    public boolean tryLockForRead(int db, byte[] key) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        return metas.find(hash, namespace, key) == null && (needsNoStripes() || held.tryTake(hash));
    }

    /**
     * Locks the stripes of the keys, waiting as long as necessary. The batch must hold no stripes, as it does right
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
        return access.isExclusive() ? null : held.tryTakeAll(hashes(keys), access.isOnEventLoop());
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

    boolean holdsAllKeys() {
        return access.isExclusive() || held.holdsEveryStripe();
    }

    private boolean needsNoStripes() {
        return access.isExclusive() || access.isDryRun();
    }

    private boolean holds(int hash) {
        return needsNoStripes() || held.holds(hash);
    }

    boolean holds(int db, byte[] key) {
        return holds(KeyHash.of(namespace(db, key), key));
    }

    /** What a script or transaction needs besides the locks of its keys. */
    public Isolation isolation() {
        return isolation;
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

    /** Returns the interface through which the current command requests resources that it did not declare. */
    public BatchNeeds needs() {
        return needs;
    }

    // ---- keys

    /**
     * Returns a key's meta row for reading, or null if the key does not exist or has expired (except in streaming
     * mode). If the value is stored in rows, or it or one of its fields has expired, the key's stripe is held from then
     * on.
     *
     * <p>In a write command, this also deletes an expired key whose stripe was already held, as {@link #write} does. The
     * command's writes may depend on the key being absent, and a node that replays the WAL sees an expired key until it
     * is deleted.
     *
     * @throws WouldBlockException if another batch holds a stripe that is needed; the command must be aborted
     */
    public byte @Nullable [] read(int db, byte[] key) {
        return counted(db, key, peek(db, key, true));
    }

    /**
     * Like {@link #read}, for a command that needs only the key's existence, type, encoding or expiry time, or the
     * length of a string. The result may be a {@linkplain MetaRow head}.
     */
    public byte @Nullable [] readHead(int db, byte[] key) {
        return counted(db, key, peek(db, key, false));
    }

    private byte @Nullable [] counted(int db, byte[] key, byte @Nullable [] row) {
        lookups.add(row != null);
        if (row == null) {
            events.notify(Event.KEY_MISS, "keymiss", db, key);
        }
        return row;
    }

    /** Returns the hit and miss counts of {@link #read}. */
    public KeyLookups lookups() {
        return lookups;
    }

    /** Like {@link #read}, but does not count the lookup or emit a key-miss event. */
    public byte @Nullable [] peek(int db, byte[] key) {
        return peek(db, key, true);
    }

    /** Like {@link #readHead}, but does not count the lookup or emit a key-miss event. */
    public byte @Nullable [] peekHead(int db, byte[] key) {
        return peek(db, key, false);
    }

    private byte @Nullable [] peek(int db, byte[] key, boolean withValue) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        byte[] row = lookup(namespace, key, hash, withValue);
        boolean locks = row != null && needsStripe(hash, row);
        if (locks) {
            if (!held.tryTake(hash)) {
                throw new WouldBlockException(new BatchNeeds.Key(new DbKey(db, key)));
            }
            mode.renewClock();
            row = lookup(namespace, key, hash, withValue);
        }
        if (row == null || !mode.isHidden(row)) {
            accessed(hash, row, mode.isQuiet());
            return row;
        }
        return writing && !locks ? write(db, key) : null;
    }

    /** Whether a row that may have been read without its stripe does not suffice to answer a read. */
    private boolean needsStripe(int hash, byte[] row) {
        if (MetaRow.inRows(row)) {
            return !holds(hash);
        }
        long firstMillis = MetaRow.firstExpiryMillis(row);
        if (firstMillis == MetaRow.NO_EXPIRY || holds(hash)) {
            return false;
        }
        mode.renewClock(); // The row may have been written after the command read the clock.
        return firstMillis <= mode.expiryClockMillis();
    }

    /** Records an access for eviction on disk. The in-memory store does that itself. */
    private void accessed(int hash, byte @Nullable [] row, boolean isQuiet) {
        AccessTable table = context.accessTable();
        if (table != null && row != null && !isQuiet && !access.isDryRun()) {
            table.accessed(hash, row);
        }
    }

    /** Like {@link #peekHead}, but also returns expired keys. */
    public byte @Nullable [] readStored(int db, byte[] key) {
        int namespace = namespace(db, key);
        return lookup(namespace, key, KeyHash.of(namespace, key), false);
    }

    /**
     * Returns a key's meta row for writing, or null. An expired key is deleted here, and the deletion is logged before
     * the command's own effects. The stripe must be held.
     */
    public byte @Nullable [] write(int db, byte[] key) {
        return complete(loadAlive(db, key));
    }

    /**
     * Like {@link #write}, for a command that replaces or deletes the key or changes its expiry time. The result may be
     * a {@linkplain MetaRow head}, which can be {@linkplain #set set} only for the same key.
     */
    public byte @Nullable [] writeHead(int db, byte[] key) {
        return metas.untrimmed(loadAlive(db, key), access);
    }

    /** Returns an entry's row with its value. The stripe is held, so the stored value is the one of the head. */
    private byte @Nullable [] complete(MetaOverlay.Entry entry) {
        byte[] row = metas.untrimmed(entry, access);
        return row == null || !SplitRow.isHead(row)
                ? row
                : SplitRow.join(row, access.value(entry.hash, entry.namespace, entry.key));
    }

    private MetaOverlay.Entry loadAlive(int db, byte[] key) {
        MetaOverlay.Entry entry = load(db, key);
        if (entry.row != null && mode.isHidden(entry.row)) {
            change(entry, null);
            log.effect(db, context.expireCommand(), key);
            events.expired(db, key);
        }
        return entry;
    }

    /** Whether this batch has modified the key. */
    public boolean isTouched(int db, byte[] key) {
        return metas.isTouched(namespace(db, key), key);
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

    /** Whether this batch has deleted the key. */
    public boolean isGone(int db, byte[] key) {
        return metas.isGone(namespace(db, key), key);
    }

    /**
     * Sets a key's meta row, or deletes the key if {@code row} is null. An expired key is deleted first. The stripe
     * must be held.
     */
    public void set(int db, byte[] key, byte @Nullable [] row) {
        change(loadAlive(db, key), row);
    }

    /**
     * Like {@link #set}, for a change that readers of the value cannot see. It does not count as a modification for
     * WATCH.
     */
    public void amend(int db, byte[] key, byte[] row) {
        MetaOverlay.Entry entry = load(db, key);
        save(entry, row);
        modified.amend(entry, row);
    }

    /** Marks a key as modified when only its element rows have changed. */
    public void touch(int db, byte[] key) {
        MetaOverlay.Entry entry = load(db, key);
        modified.modify(entry, entry.row);
    }

    private MetaOverlay.Entry load(int db, byte[] key) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        MetaOverlay.Entry entry = metas.find(hash, namespace, key);
        if (entry == null) {
            if (!holds(hash)) {
                throw new IllegalStateException("write to a key whose stripe is not held");
            }
            RowStore store = current().store();
            byte[] stored = access.meta(hash, namespace, key, false, false);
            entry = metas.add(hash, db, namespace, key, stored, store.copiesRows());
            accessed(hash, stored, mode.areWritesQuiet());
            if (entry.original != null && store.copiesRows()) {
                needs.countLoaded(entry.original);
            }
        } else if (entry.db != db) { // after SWAPDB, so the commit would notify the wrong database's watchers
            if (entry.touched()) {
                entry.notifyChanges(context.watches());
            }
            entry.db = db;
        }
        dependencies.read(namespace, hash, entry.row, entry);
        return entry;
    }

    private void change(MetaOverlay.Entry entry, byte @Nullable [] row) {
        if (row != null && SplitRow.isHead(row) && (entry.row == null || !SplitRow.isHead(entry.row))) {
            throw new IllegalStateException("a head can only replace the head that it was derived from");
        }
        if (entry.row == null && row != null) {
            events.notify(Event.NEW, "new", entry.db, entry.key);
        }
        save(entry, row);
        modified.modify(entry, row);
    }

    /** Counts the row that a key is about to get, and records its current one for rollback. */
    private void save(MetaOverlay.Entry entry, byte @Nullable [] next) {
        needs.countKeyChange(entry.key, next);
        needs.count(-undo.save(entry, 0, entry.row));
    }

    private byte @Nullable [] lookup(int namespace, byte[] key, int hash, boolean withValue) {
        MetaOverlay.Entry entry = metas.size() > 0 ? metas.find(hash, namespace, key) : null;
        byte[] row;
        if (entry != null) {
            row = withValue ? complete(entry) : metas.untrimmed(entry, access);
        } else {
            held.awaitPublication(hash);
            context.steps().mayBeOvertaken();
            row = access.meta(hash, namespace, key, withValue, mode.isQuiet());
            context.steps().mayBeOvertaken();
        }
        dependencies.read(namespace, hash, row, entry);
        return row;
    }

    /** Returns whether the thread may block, which an event loop may do only in exclusive mode. */
    public boolean mayWaitForDisk() {
        return access.mayWaitForDisk();
    }

    /**
     * Sets whether a read that needs the disk throws {@link WouldBlockException} while the batch holds a stripe, as it does on
     * an event loop. The caller can then release the locks, prefetch the rows and retry the command. The setting is
     * cleared when a command visits so many rows that a retry would be expensive.
     */
    public void avoidDiskUnderLock(boolean avoids) {
        access.avoidDiskUnderLock(avoids);
    }

    // ---- units and effects

    /** Sets a savepoint at the batch's current state. It is active until it is released or the unit ends. */
    public Mark mark() {
        int enclosing = undo.savepoint();
        return new Mark(
                cycle,
                undo.newSavepoint(),
                enclosing,
                modified.size(),
                log.mark(),
                trash.allocated(),
                events.mark(),
                needs.changedBytes(),
                needs.heldBytes());
    }

    /**
     * Returns how often the batch has committed or been abandoned, which shows whether a command caused a commit.
     */
    public long cycle() {
        return cycle;
    }

    /** Undoes everything since the mark, or since the last commit if that is later. Stripes stay held. */
    public void rollback(Mark mark) {
        Mark to = mark.cycle() == cycle ? mark : new Mark(cycle, 0, 0, 0, BatchEffects.Mark.EMPTY, 0, 0, 0, 0);
        rows.forgetReads();
        undo.rollback(to.undo());
        modified.rollback(to.keyChanges());
        log.rollback(to.log());
        trash.rollback(to.allocated());
        events.rollback(to.eventCount());
        needs.rollback(to.changedBytes(), to.heldBytes());
    }

    /**
     * Releases the savepoint of a command within a unit, and all later ones. This frees the intermediate values of rows
     * that the unit changes repeatedly. Earlier savepoints remain valid.
     */
    public void release(Mark mark) {
        if (mark.cycle() == cycle) {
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
     * Adds a command to the unit in the form that replicas and recovery execute: deterministic, with absolute times.
     */
    public void effect(int db, byte[]... args) {
        if (!mode.isStreaming() && !access.isDryRun()) {
            log.effect(db, args);
        }
    }

    /** Adds a command from another primary's stream to the unit unchanged. This node logs it as its own write. */
    public void passOn(int db, byte[]... args) {
        log.effect(db, args);
    }

    /** Counts the changes that commands have made, also in streaming mode. */
    public void changed(long changes) {
        log.changed(changes);
    }

    /** Closes the unit and starts another. Both can be rolled back until {@link #endUnit}. */
    public void nextUnit() {
        dependencies.endUnit(isUnitChanged());
        log.close();
    }

    /** Returns the keys set since a mark of this unit, in the order in which they got their current type. */
    public List<DbKey> changedKeys(Mark since) {
        return modified.since(since.keyChanges());
    }

    /** Closes the unit, after which it can no longer be rolled back. */
    public void endUnit() {
        needs.endUnit();
        dependencies.endUnit(isUnitChanged());
        log.close(); // may run out of memory, so the undo log is cleared afterwards
        undo.clear();
        modified.clear();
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

    /** Returns what the batch will append to the WAL so far. */
    BatchEffects log() {
        return log;
    }

    ReadOptions readOptions() {
        return access.readOptions();
    }

    Keyspace current() {
        return access.keyspace();
    }
}
