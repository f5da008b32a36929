package io.cairn.engine.keyspace;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MergedCursor;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.WouldBlockException;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The work of one thread between two commits: commands read the store through the batch's own uncommitted rows, and
 * everything becomes visible, logged and countable at once in {@link #commit()}.
 *
 * <p>Life cycle, again and again: {@link #begin} - per command {@link #mark}, {@link #beginUnit}, reads and changes,
 * {@link #endUnit} (or {@link #rollback} to the mark when the command is abandoned) - {@link #commit()}.
 *
 * <p>What must stay true:
 *
 * <ul>
 *   <li>A key is changed only while its stripe is held ({@link #tryLock}) or in exclusive mode. Stripes are held until
 *       the commit. So what {@link #write} returned is what the store holds, and counts are exact.
 *   <li>A handler states only what becomes of keys ({@link #set}) and rows. Counts, the expiry index and the garbage of
 *       dropped versions follow at commit from what each key was and is.
 *   <li>Reads take no locks, but wait while the key is being published, so a committed batch is seen whole. A collection
 *       whose elements stand in rows is read under its stripe, which {@link #read} takes.
 * </ul>
 *
 * <p>On the way of a write {@link Keyspace} is next.
 *
 * <p><i>Confined to the owning thread.</i>
 */
public final class CommandBatch {
    /** Where the batch stood before a command: what {@link #rollback} goes back to. */
    public record Mark(
            long cycle, int undo, BatchEffects.Mark log, int allocated, long told, long changedBytes, long heldBytes) {}

    private final EngineContext handle;
    private final int owner;
    private final boolean mayWaitForDisk;
    private final MetaOverlay metas = new MetaOverlay();
    private final RowOverlays rows = new RowOverlays();
    private final BatchEffects log = new BatchEffects();
    private final UndoLog undo = new UndoLog();
    final DroppedVersions trash = new DroppedVersions();
    private final Outcomes outcomes = new Outcomes();
    private final BatchLayout layout = new BatchLayout();
    private final WholeDatabases whole = new WholeDatabases(this, layout, metas, undo);
    private final HeldStripes held;
    private final BatchEvents events;
    private final BatchCommit changes;
    private final BatchNeeds wants = new BatchNeeds(this);
    private final KeyLookups lookups = new KeyLookups();

    private @Nullable Keyspace keyspace;
    private boolean open;
    private boolean exclusive;
    private boolean stream;
    private boolean importing;
    private boolean quiet;
    private boolean writing;
    private long replayedTo = -1;
    private long nowMillis;
    private long cycle;

    /** A batch for one thread; on event loops, which may not wait, reads that need the disk throw WouldBlockException. */
    public CommandBatch(EngineContext handle, boolean mayWaitForDisk) {
        this.handle = handle;
        this.mayWaitForDisk = mayWaitForDisk;
        this.owner = handle.newOwner(mayWaitForDisk);
        this.held = new HeldStripes(handle, owner);
        this.events = new BatchEvents(handle);
        this.changes = new BatchCommit(handle, owner, log, metas, rows, trash, layout, events);
    }

    // ---- life cycle

    /** Begins the batch if it has not begun; {@code nowMillis} is its wall clock from now on, for expiry and the log. */
    public void begin(long nowMillis) {
        this.nowMillis = nowMillis;
        if (open) {
            return;
        }
        if (!exclusive) {
            handle.keyspaceLock.enter(owner);
        }
        open = true;
        events.begin();
        keyspace = handle.keyspace();
    }

    /** Whether the batch has begun and not yet committed. */
    public boolean isOpen() {
        return open;
    }

    /**
     * Commits everything and releases all stripes. Without a change only the stripes.
     *
     * @return position of the log up to which a reply to this batch's commands (reads too) must be durable under
     *     {@code appendfsync always}
     * @throws io.cairn.engine.rows.OutcomeUnknownException if it could not be committed, but the log has something of it
     * @throws io.cairn.engine.rows.StorageException if it could not be committed: there is nothing of it; the message is the
     *     error reply for the batch's writes
     */
    public long commit() {
        if (!open) {
            return handle.keyspace().state().offset();
        }
        Keyspace current = current();
        long offset;
        try {
            if (isDirty()) {
                current.commit(changes.of(current, replayedTo, nowMillis, exclusive));
                handle.counted(log.changes());
            } else {
                metas.tell(handle.watches()); // LTRIM that trims nothing is a modification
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

    /** Drops everything uncommitted and releases all stripes. */
    public void abandon() {
        if (open) {
            end();
            outcomes.failed(null);
        }
    }

    private void end() {
        if (!rows.of(Family.SYSTEM).isEmpty()) {
            handle.systemChanged(); // whatever came of it
        }
        clear();
        held.release();
        open = false;
        if (!exclusive) {
            handle.keyspaceLock.leave(owner);
        }
        changes.clear();
    }

    /** Says that the owner of the batch serves clients that wait: nothing else need look after them. */
    public void serves() {
        changes.serves();
    }

    /** Has somebody told what becomes of what the batch has done so far. */
    public void whenEnded(Outcome outcome) {
        outcomes.add(outcome);
    }

    /** Commits, runs {@code work} while no other batch is under way, and commits that. Reads inside wait for the disk. */
    public void exclusively(long nowMillis, Runnable work) {
        if (exclusive) {
            begin(nowMillis);
            work.run();
            return;
        }
        commit();
        handle.keyspaceLock.lockAlone();
        runAlone(nowMillis, work);
    }

    /** As {@link #exclusively}, but waits for other batches a moment only: returns one that lasts, and nothing was run. */
    public @Nullable Obstacle tryExclusively(long nowMillis, Runnable work) {
        commit();
        Obstacle obstacle = handle.keyspaceLock.tryLockAlone();
        if (obstacle == null) {
            runAlone(nowMillis, work);
        }
        return obstacle;
    }

    private void runAlone(long nowMillis, Runnable work) {
        exclusive = true;
        try {
            begin(nowMillis);
            work.run();
            commit();
        } finally {
            abandon();
            exclusive = false;
            handle.keyspaceLock.unlockAlone();
        }
    }

    /** Lets other batches go on meanwhile, if the batch runs alone and has changed nothing; else false, and nothing is done. */
    public boolean runUnlocked(Runnable work) {
        if (!exclusive || (open && isDirty())) {
            return false;
        }
        commit();
        handle.keyspaceLock.runUnlocked(work);
        begin(nowMillis);
        return true;
    }

    /** Whether the batch runs alone. */
    public boolean isExclusive() {
        return exclusive;
    }

    private boolean isDirty() {
        return log.size() > 0
                || metas.anyChanged()
                || !rows.isEmpty()
                || replayedTo >= 0
                || layout.isChanged()
                || (exclusive && current().state().layoutChanged());
    }

    private void clear() {
        cycle++;
        metas.clear();
        rows.clear();
        log.clear();
        undo.clear();
        trash.clear();
        events.rollback(0);
        layout.clear();
        replayedTo = -1;
        wants.endBatch();
    }

    // ---- what a command is told

    /** Wall clock of the batch, Unix milliseconds. */
    public long nowMillis() {
        return nowMillis;
    }

    /**
     * The time that stored expiry times are compared with. Nothing is expired for a replication stream or an import source: their
     * commands ran earlier on another server, which also sends the deletions.
     */
    public long expiryClockMillis() {
        return stream || importing ? Long.MIN_VALUE : nowMillis;
    }

    /** Whether a command that sets this expiry time deletes the key or field instead, because the time has passed. */
    public boolean expiresImmediately(long expireAtMillis) {
        return expireAtMillis <= nowMillis && !stream && !handle.importMode();
    }

    /** Thresholds of packed encodings. */
    public Limits limits() {
        return handle.limits();
    }

    /** Where the keyspace is, and what is set for it. */
    public EngineContext handle() {
        return handle;
    }

    /** What the batch tells others when it is committed. */
    public BatchEvents events() {
        return events;
    }

    /** Databases as a whole, and the slots of a cluster. */
    public WholeDatabases whole() {
        return whole;
    }

    /** Number of databases. */
    public int databases() {
        return current().state().databases();
    }

    /** Namespace of a database where there are no slots. */
    public int namespace(int db) {
        return layout.namespace(current().state(), db);
    }

    /** Namespace of a key: its database's, or its slot's. */
    public int namespace(int db, byte[] key) {
        return layout.namespace(current().state(), hasSlots() ? slot(key) : db);
    }

    /** Slot of a key, which is worked out once for a key that is asked for again and again. */
    public int slot(byte[] key) {
        return layout.slot(key);
    }

    /** Whether keys stand in the slots of a cluster. */
    public boolean hasSlots() {
        return current().state().hasSlots();
    }

    /** Applying a stream (a primary's, or the log at recovery): expired keys count as alive, no effect is logged. */
    public void streaming(boolean applying) {
        stream = applying;
    }

    /** Sets whether the current command is an import source's (see {@link #expiryClockMillis}), and returns the previous value. */
    public boolean importing(boolean now) {
        boolean before = importing;
        importing = now;
        return before;
    }

    /** Says whether looking at a key from now on is no use of it. */
    public void quiet(boolean now) {
        quiet = now || handle.usageForm().changesOnly();
    }

    /** Whether the batch applies a stream. */
    public boolean isStreaming() {
        return stream;
    }

    /** Whether a command that only reads may change on the side what it has read: a remembered result. */
    public boolean mayWrite() {
        return stream || handle.primary() && handle.writeError() == null;
    }

    /** Whether what changes no data is logged for replicas: once one has followed this node. */
    public boolean mayLogMessage() {
        return mayWrite() && (stream || handle.isFollowed());
    }

    // ---- stripes

    /** Takes the key's stripe until the commit; false if another batch has it. */
    public boolean tryLock(int db, byte[] key) {
        return exclusive || held.tryTake(KeyHash.of(namespace(db, key), key));
    }

    /** Takes the stripes of keys, however long others have them. Only while this batch holds none, right after {@link #begin}. */
    public void lockAll(List<DbKey> keys) {
        if (!exclusive) {
            held.takeAll(hashes(keys));
        }
    }

    /** As {@link #lockAll}, but waits a moment only, on event loops hardly that: returns an owner that lasts, or null and holds them. */
    public @Nullable Obstacle tryLockAll(List<DbKey> keys) {
        return exclusive ? null : held.tryTakeAll(hashes(keys), !mayWaitForDisk);
    }

    private int[] hashes(List<DbKey> keys) {
        return keys.stream()
                .mapToInt(key -> KeyHash.of(namespace(key.db(), key.key()), key.key()))
                .toArray();
    }

    /** Number of the batch, as the owner of its keys; from any thread. */
    public int owner() {
        return owner;
    }

    private boolean holds(int hash) {
        return exclusive || held.holds(hash);
    }

    /** What the command under way comes to that it had not named. */
    public BatchNeeds wants() {
        return wants;
    }

    // ---- keys

    /**
     * The meta row of a key for reading, or null if there is none or it has expired (and expiry is this batch's to see).
     * If the elements stand in rows, the key's stripe is held from then on.
     *
     * <p>A command that writes deletes an expired key whose stripe it holds here too, as {@link #write} does: what it writes
     * may follow from there being no such key, and to a node that runs the log an expired key is there until it is deleted.
     */
    public byte @Nullable [] read(int db, byte[] key) {
        byte[] row = peek(db, key);
        lookups.add(row != null);
        if (row == null) {
            events.notify(Event.KEY_MISS, "keymiss", db, key);
        }
        return row;
    }

    /** Counts of what {@link #read} has found. */
    public KeyLookups lookups() {
        return lookups;
    }

    /** As {@link #read}, but nobody hears that there is no such key. */
    public byte @Nullable [] peek(int db, byte[] key) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        byte[] row = lookup(namespace, key, hash);
        if (row != null && MetaRow.inRows(row) && !holds(hash)) {
            lockForRead(hash);
            row = lookup(namespace, key, hash);
        }
        if (row == null || !isHidden(row)) {
            return row;
        }
        return writing && holds(hash) ? write(db, key) : null;
    }

    /** As {@link #read}, but returns expired keys too. */
    public byte @Nullable [] readStored(int db, byte[] key) {
        int namespace = namespace(db, key);
        return lookup(namespace, key, KeyHash.of(namespace, key));
    }

    /**
     * The meta row of a key for writing, or null. A key that has expired is deleted here, and logged so, before the
     * command's own effects. The stripe must be held.
     */
    public byte @Nullable [] write(int db, byte[] key) {
        return loadAlive(db, key).row;
    }

    private MetaOverlay.Entry loadAlive(int db, byte[] key) {
        MetaOverlay.Entry entry = load(db, key);
        if (entry.row != null && isHidden(entry.row)) {
            change(entry, null);
            log.effect(db, handle.expireCommand(), key);
            events.expired(db, key);
        }
        return entry;
    }

    /** Whether this batch has modified the key. */
    public boolean isTouched(int db, byte[] key) {
        return metas.isTouched(namespace(db, key), key);
    }

    /** Deletes a key that is due if that was to be at this time; false if it is gone, or expires at another. The stripe must be held. */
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

    /** Sets the meta row of a key, null to delete it; one that has expired is deleted before. The stripe must be held. */
    public void set(int db, byte[] key, byte @Nullable [] row) {
        change(loadAlive(db, key), row);
    }

    /** As {@link #set}, where clients that read the value find it as it was: no modification for clients that watch the key. */
    public void amend(int db, byte[] key, byte[] row) {
        MetaOverlay.Entry entry = load(db, key);
        undo.amended(entry);
        entry.row = row;
    }

    /** Marks a key as modified whose meta row stays the same (only rows of its own changed). */
    public void touch(int db, byte[] key) {
        undo.touch(load(db, key));
    }

    private MetaOverlay.Entry load(int db, byte[] key) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        MetaOverlay.Entry entry = metas.find(hash, namespace, key);
        if (entry == null) {
            if (!holds(hash)) {
                throw new IllegalStateException("write to a key whose stripe is not held");
            }
            entry = new MetaOverlay.Entry(
                    hash, db, namespace, key, current().store().meta(hash, namespace, key, mode()));
            metas.add(entry);
        }
        return entry;
    }

    private void change(MetaOverlay.Entry entry, byte @Nullable [] row) {
        if (entry.row == null && row != null) {
            events.notify(Event.NEW, "new", entry.db, entry.key);
        }
        wants.countKeyChange(entry.key, row);
        undo.meta(entry);
        entry.become(row);
    }

    private byte @Nullable [] lookup(int namespace, byte[] key, int hash) {
        MetaOverlay.Entry entry = metas.size() > 0 ? metas.find(hash, namespace, key) : null;
        if (entry != null) {
            return entry.row;
        }
        held.awaitPublication(hash);
        return current().store().meta(hash, namespace, key, mode(quiet));
    }

    /** Takes the stripe of a collection in rows for reading it; earlier commands of the batch are committed if need be. */
    private void lockForRead(int hash) {
        if (!held.tryTake(hash)) {
            if (!undo.isEmpty() || log.effects() > 0) {
                throw new IllegalStateException("a unit under way must have locked its keys before");
            }
            commit();
            begin(nowMillis);
            if (!held.take(hash, !mayWaitForDisk)) {
                throw WouldBlockException.INSTANCE;
            }
        }
    }

    private boolean isHidden(byte[] row) {
        long expireAtMillis = MetaRow.expireAtMillis(row);
        return expireAtMillis != MetaRow.NO_EXPIRY && expireAtMillis <= expiryClockMillis();
    }

    // ---- rows

    /** A row of ROWS, SCORES or SYSTEM as the batch sees it, or null. The array must not be changed. */
    public byte @Nullable [] row(Family family, byte[] key) {
        wants.countRow();
        byte[] own = rows.of(family).find(key);
        byte[] row = own == null ? current().store().get(family, key, mode()) : own;
        return row == RowChanges.DELETED ? null : row;
    }

    /** A large row of ROWS that further commands of the batch are likely to ask for; {@code once}: and no other batch. */
    public byte @Nullable [] keptRow(byte[] key, boolean once) {
        wants.countRow();
        byte[] known = rows.element(key);
        byte[] row = known == null ? rows.keep(key, current().store().get(Family.ROWS, key, mode(once))) : known;
        return row == RowChanges.DELETED ? null : row;
    }

    /** A hint of what will be read: {@link io.cairn.engine.rows.RowView#reading}. */
    public void reading(Family family, byte[] key, byte[] last, boolean missed) {
        current().store().reading(family, key, last, missed);
    }

    /** Sets a row of ROWS or SCORES, or in an exclusive batch of SYSTEM. */
    public void putRow(Family family, byte[] key, byte[] value) {
        changeRow(family, key, value, false);
    }

    /** Sets a row that is known not to be there. If it is deleted again soon, nothing of it reaches the disk. */
    public void putNewRow(Family family, byte[] key, byte[] value) {
        changeRow(family, key, value, true);
    }

    /** Deletes a row of ROWS or SCORES. */
    public void deleteRow(Family family, byte[] key) {
        changeRow(family, key, RowChanges.DELETED, false);
    }

    /** Changes something within a row that {@link #row} returned: where it stands, if the row is the batch's own already. */
    public void editRow(Family family, byte[] key, byte[] row, RowEdit edit) {
        undo.edit(rows.of(family), key, row, edit);
    }

    private void changeRow(Family family, byte[] key, byte[] value, boolean isNew) {
        wants.countRowChange(key, value);
        undo.row(rows.of(family), key, rows.of(family).put(key, value, isNew));
    }

    /** A cursor over rows of any family as the batch sees them (EXPIRES: only what is committed). */
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to) {
        RowCursor stored = current().store().cursor(family, from, to, mode(quiet));
        RowCursor seen = switch (family) {
            case META ->
                metas.anyChanged() ? new MergedCursor(List.of(new MapCursor(metas.changes(from, to))), stored) : stored;
            case EXPIRES -> stored;
            default -> rows.of(family).over(stored, from, to);
        };
        return mayWaitForDisk() ? seen : new CountedCursor(seen, wants::countRow);
    }

    /** As {@link RowStore#random}, but one row, of those as the batch sees them; null if none is to be had so. */
    public RowCursor.@Nullable Pick random(Family family, byte[] from, byte[] to, long count, RandomGenerator random) {
        return rows.random(
                family, from, wanted -> current().store().random(family, from, to, count, wanted, mode(), random));
    }

    /** What types have read ahead, by version; empty again as soon as the batch ends or takes something back. */
    public Map<Long, Object> ahead() {
        return rows.ahead();
    }

    /** A version for a new collection in rows: unique for ever in this keyspace. */
    public long newVersion() {
        return trash.allocated(current().newVersion());
    }

    /** As {@link #newVersion}, where the code that adds a row has looked for it before, and says that it is new. */
    public long newVersionOfElements() {
        return trash.ofElements(newVersion());
    }

    ReadOptions mode() {
        return mayWaitForDisk() ? ReadOptions.DISK : ReadOptions.MEMORY;
    }

    private ReadOptions mode(boolean once) {
        return once ? mode().once() : mode();
    }

    /** Whether the thread may be held up: it is no event loop's. */
    public boolean mayWaitForDisk() {
        return mayWaitForDisk || exclusive;
    }

    // ---- units and effects

    /** Where the batch stands now. */
    public Mark mark() {
        return new Mark(
                cycle,
                undo.size(),
                log.mark(),
                trash.allocated(),
                events.mark(),
                wants.changedBytes(),
                wants.heldBytes());
    }

    /** How often the batch was committed or abandoned so far: tells whether a command caused a commit ({@link #read}). */
    public long cycle() {
        return cycle;
    }

    /** Takes back everything since the mark, or since the last commit if that came later. Stripes stay held. */
    public void rollback(Mark mark) {
        Mark to = mark.cycle() == cycle ? mark : new Mark(cycle, 0, BatchEffects.Mark.EMPTY, 0, 0, 0, 0);
        rows.ahead().clear();
        undo.rollback(to.undo());
        log.rollback(to.log());
        trash.rollback(to.allocated());
        events.rollback(to.told());
        wants.rollback(to.changedBytes(), to.heldBytes());
    }

    /**
     * Opens a unit: what is logged until {@link #endUnit} goes out together, in MULTI and EXEC if more than one.
     * {@code writes}: a command that writes is among it, so expired keys are deleted that it reads.
     */
    public void beginUnit(boolean writes) {
        writing = writes;
        wants.beginUnit();
        if (log.effects() > 0) {
            throw new IllegalStateException("unit in unit");
        }
    }

    /** Adds a command to the unit, as replicas and recovery shall run it: deterministic, absolute. */
    public void effect(int db, byte[]... args) {
        if (!stream) {
            log.effect(db, args);
        }
    }

    /** Adds a command of another primary's stream to the unit, as it came: this node logs it as a write of its own. */
    public void passOn(int db, byte[]... args) {
        log.effect(db, args);
    }

    /** Counts what commands have changed, in a stream, too. */
    public void changed(long changes) {
        log.changed(changes);
    }

    /** Closes the unit, so that another one follows; both can be rolled back until {@link #endUnit}. */
    public void nextUnit() {
        log.close();
    }

    /** Keys set since the mark, which is of this unit, in the order in which each came to be of the type it has now. */
    public List<DbKey> changedKeys(Mark since) {
        return undo.changedKeys(since.undo());
    }

    /** Closes the unit; it can no longer be rolled back. */
    public void endUnit() {
        wants.endUnit();
        log.close(); // may run out of memory: until it is done the unit can be rolled back
        undo.clear();
    }

    /** Says that the batch is what the log holds up to {@code position}: it is not appended again. */
    public void replayed(long position, int dbAfter) {
        replayedTo = position;
        log.selected(dbAfter);
    }

    /** Logs a command that changes no key (PING, REPLCONF GETACK, PUBLISH) in whatever database is selected. */
    public void logOutOfBand(byte[]... args) {
        log.outOfBand(args);
    }

    // ---- commit

    /** What the batch has for the log so far. */
    BatchEffects log() {
        return log;
    }

    Keyspace current() {
        Keyspace now = keyspace;
        if (now == null || !open) {
            throw new IllegalStateException("turn has not begun");
        }
        return now;
    }
}
