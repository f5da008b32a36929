package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.Mechanism;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.keyspace.hint.OldRow;
import io.cairn.engine.keyspace.hint.OldString;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.Overwrites;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.time.Clock;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The data access of a command: it reads the store through the uncommitted changes of its thread, and adds its own.
 * Command handlers and the data types see only this class. Only the owner of a batch has the subclass
 * {@link CommittableBatch}, which begins, rolls back and commits it.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A key is changed only while its stripe is held exclusively ({@link #tryLock}) or in exclusive mode. Stripes are held
 *       until the commit, so the row that {@link #write} returns matches the store, and counts are exact.
 *   <li>A command handler specifies only the new state of keys ({@link #set}) and rows. Counts, the expiry index and
 *       the garbage marks of dropped versions are derived at commit from each key's old and new state.
 *   <li>A batch with changes takes effect at its commit, so it also holds the stripes of the keys that it has read
 *       since its first change ({@link CommittableBatch#tryLockForRead}).
 *   <li>Other reads take no locks but wait while the key is being published, so a committed batch is seen atomically.
 *       {@link #read} takes the stripe if one row cannot give the answer. It shares it for a collection stored in rows.
 *   <li>A key or field is found expired only under the exclusive stripe. Its owner may have renewed it in time, and a
 *       reader may have found it alive in a batch that has not yet taken effect.
 *   <li>The keyspace lock is not released during a read. If the stripe is not free, the command is retried.
 * </ul>
 *
 * <p><i>Confined to the owning thread.</i>
 */
public abstract sealed class CommandBatch permits CommittableBatch {
    final EngineContext context;
    final int owner;
    final KeyspaceAccess access;
    final BatchMode mode;
    final MetaOverlay metas = new MetaOverlay();
    final MetaIndex metaIndex = new MetaIndex(metas);
    final RowOverlays rows = new RowOverlays();
    final BatchEffects log;
    final UndoLog undo = new UndoLog();
    final ModifiedKeys modified = new ModifiedKeys();
    final DroppedVersions trash = new DroppedVersions();
    final Outcomes outcomes = new Outcomes();
    final BatchLayout layout = new BatchLayout();
    private final WholeDatabases whole = new WholeDatabases(this, layout, metaIndex, undo);
    final BatchDependencies dependencies;
    final HeldStripes held;
    private final Isolation isolation;
    final BatchEvents events;
    final BatchNeeds needs = new BatchNeeds(this);
    final BatchSpill spill;
    private final KeyLookups lookups = new KeyLookups();
    private final RowAccess rowAccess;

    /** Whether the current unit includes a write command. */
    boolean writing;

    /** The size of all rows that commands have set or deleted, except for changes that were rolled back. */
    long writtenBytes;

    private boolean listsOldRows;

    private boolean allowsUnreadOverwrites;

    CommandBatch(EngineContext context, int owner, boolean mayWaitForDisk, @Nullable DryRunReads dryRun) {
        this.context = context;
        this.owner = owner;
        this.held = new HeldStripes(context, owner, !mayWaitForDisk);
        this.access = new KeyspaceAccess(context, owner, mayWaitForDisk, held, dryRun);
        this.log = new BatchEffects(new WalBuffer(!mayWaitForDisk));
        this.mode = new BatchMode(context);
        this.spill = new BatchSpill(context, access, metas, rows, log, undo);
        this.rowAccess = new RowAccess(
                access, mode, rows, metaIndex, undo, trash, needs, this::holdsAllKeys, new ParallelReads(context)::run);
        this.isolation = new Isolation(this, context.latestReadMicros);
        this.events = new BatchEvents(context, mode, needs::countAnnounced);
        this.dependencies = new BatchDependencies(context.committed(), metas, layout);
    }

    /** Registers a callback for the outcome of the batch's current changes. */
    public void whenEnded(Outcome outcome) {
        outcomes.add(outcome);
    }

    void open() {
        if (!access.isOpen()) {
            access.open();
            boolean recordsHints = current().recordsHints();
            log.listSets(recordsHints);
            listsOldRows = recordsHints
                    && context.isFollowed()
                    && context.primary()
                    && !isDryRun()
                    && settings().usesOldRows(current());
            allowsUnreadOverwrites = recordsHints && context.allowsUnreadOverwrites(current());
            mode.begin();
            events.begin();
        }
    }

    /** Returns whether the batch is in exclusive mode, in which no other batch runs. */
    public boolean isExclusive() {
        return access.isExclusive();
    }

    /** Returns whether the command runs only to load its rows; see {@link DryRun}. */
    public boolean isDryRun() {
        return access.isDryRun();
    }

    boolean isUnitChanged() {
        return !undo.isEmpty() || modified.size() > 0 || rows.isSpilled();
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

    /** Returns the clock of the node. Commands that read or change data use {@link #nowMillis} instead. */
    public Clock clock() {
        return context.clock();
    }

    /** Returns the current settings. */
    public KeyspaceSettings settings() {
        return context.settings();
    }

    /** Thresholds of packed encodings. */
    public Limits limits() {
        return context.settings().limits();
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

    /** Takes the key's stripe exclusively until the commit; false if another batch holds it. */
    public boolean tryLock(int db, byte[] key) {
        return needsNoStripes() || held.tryTake(KeyHash.of(namespace(db, key), key), LockMode.EXCLUSIVE);
    }

    boolean holdsAllKeys() {
        return access.isExclusive() || held.holdsEveryStripe();
    }

    boolean needsNoStripes() {
        return access.isExclusive() || access.isDryRun();
    }

    private boolean holds(int hash) {
        return needsNoStripes() || held.holds(hash);
    }

    /** Returns whether the batch may change a key without taking another lock. */
    public boolean holds(int db, byte[] key) {
        return holds(KeyHash.of(namespace(db, key), key));
    }

    /** What a script or transaction needs besides the locks of its keys. */
    public Isolation isolation() {
        return isolation;
    }

    /** Returns the interface through which the current command requests resources that it did not declare. */
    public BatchNeeds needs() {
        return needs;
    }

    /**
     * Moves the uncommitted rows to temporary files if they take much heap. The command must have no open cursor, and no
     * {@linkplain RowAccess#writable writable} row. It must not fail with an error reply afterwards.
     *
     * @throws WouldBlockException if the unit must be retried in a batch of its own
     */
    public void spillIfLarge() {
        long eventBytes = events.heapBytes(); // they cannot spill
        long bytes = needs.uncommittedBytes() - eventBytes;
        if (spill.isDue(bytes, needs.limitOfChanges() - eventBytes)) {
            mode.uses(Mechanism.SPILL, true);
            needs.spilled(spill.spill(bytes) + eventBytes);
        }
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
        boolean locks = false;
        for (LockMode needed = missingLock(hash, row); needed != null; needed = missingLock(hash, row)) {
            boolean isUpgrade = held.shares(hash);
            if (!held.tryTake(hash, needed)) {
                throw new WouldBlockException(new BatchNeeds.Key(new DbKey(db, key), needed));
            }
            locks = true;
            if (!isUpgrade) {
                mode.renewClock();
                row = lookup(namespace, key, hash, withValue);
            }
        }
        if (row == null || !mode.isHidden(row)) {
            accessed(hash, row, mode.isQuiet());
            return row;
        }
        return writing && !locks ? write(db, key) : null;
    }

    /** Returns the lock that is still needed to answer a read from this row, or null if there is none. */
    private @Nullable LockMode missingLock(int hash, byte @Nullable [] row) {
        if (row == null) {
            return null;
        }
        long firstMillis = MetaRow.firstExpiryMillis(row);
        if ((firstMillis == MetaRow.NO_EXPIRY && !MetaRow.inRows(row)) || holds(hash)) {
            return null;
        }
        boolean isShared = held.shares(hash);
        if (firstMillis != MetaRow.NO_EXPIRY) {
            if (!isShared) {
                mode.renewClock(); // The row may have been written after the command read the clock.
            }
            if (firstMillis <= mode.expiryClockMillis()) {
                return LockMode.EXCLUSIVE;
            }
        }
        return MetaRow.inRows(row) && !isShared ? LockMode.SHARED : null;
    }

    /** Records an access for eviction on disk. The in-memory store does that itself. */
    void accessed(int hash, byte @Nullable [] row, boolean isQuiet) {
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
        MetaOverlay.Entry entry = loadAlive(db, key);
        byte[] row = complete(entry);
        if (listsOldRows && row != null) {
            listOldRow(entry, row);
        }
        return row;
    }

    private void listOldRow(MetaOverlay.Entry entry, byte[] row) {
        if (!entry.touched()
                && !entry.changed()
                && current().diskStore().cold().wasValueRead(entry.hash)
                && OldRow.isEligible(entry.key, row)) {
            log.oldRow(entry.db, entry.key, row);
        }
    }

    /**
     * Like {@link #write}, for a command that replaces or deletes the key or changes its expiry time. The result may be
     * a {@linkplain MetaRow head}, which can be {@linkplain #set set} only for the same key.
     */
    public byte @Nullable [] writeHead(int db, byte[] key) {
        MetaOverlay.Entry entry = loadAlive(db, key);
        byte[] row = metas.untrimmed(entry, access);
        if (listsOldRows && row != null && !SplitRow.hasValueRow(row)) {
            listOldRow(entry, row);
        }
        return row;
    }

    /** Returns an entry's row with its value. The stripe is held, so the stored value is the one of the head. */
    private byte @Nullable [] complete(MetaOverlay.Entry entry) {
        byte[] row = metas.untrimmed(entry, access);
        if (row == null || !SplitRow.isHead(row)) {
            return row;
        }
        byte[] supplied = entry.suppliedValue;
        return SplitRow.join(row, supplied != null ? supplied : access.value(entry.hash, entry.namespace, entry.key));
    }

    MetaOverlay.Entry loadAlive(int db, byte[] key) {
        MetaOverlay.Entry entry = load(db, key);
        if (entry.row != null && mode.isHidden(entry.row)) {
            change(entry, null);
            log.effect(db, context.settings().expireCommand(), key);
            events.expired(db, key);
        }
        return entry;
    }

    /** Reports that a key is being set to the value of another key, which a purge must follow. */
    public void relocated(int db, byte[] key, byte[] row) {
        BiConsumer<byte[], byte[]> listener = context.onRelocation();
        if (listener != null) {
            listener.accept(MetaKey.of(namespace(db, key), key), row);
        }
    }

    /** Whether this batch has modified the key. */
    public boolean isTouched(int db, byte[] key) {
        return metas.size() > 0 && metas.isTouched(namespace(db, key), key);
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
     * Like {@link #set}, for a command that is logged as a plain SET, and whose result does not depend on the old value. It
     * may take the old state of a cold string from the head table instead of the disk.
     */
    public void overwrite(int db, byte[] key, byte[] row) {
        Overwrites table = allowsUnreadOverwrites ? current().diskStore().cold().overwrites() : null;
        MetaOverlay.Entry entry = table == null ? null : assumeFrom(table, db, key);
        if (entry == null) {
            entry = loadAlive(db, key);
            if (table != null && !isDryRun()) {
                table.usedHead(entry.hash);
            }
        }
        change(entry, row);
    }

    /** An exclusive batch records no hints. A replay has those of its primary, and checks a sample against the real heads. */
    private MetaOverlay.@Nullable Entry assumeFrom(Overwrites table, int db, byte[] key) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        if (mode.isStreaming()
                || isExclusive()
                || current().liveSize() != null
                || !holds(hash)
                || metas.find(hash, namespace, key) != null) {
            return null;
        }
        long attributes = table.find(hash, namespace, key);
        if (attributes == HeadAttributes.NONE) {
            return null;
        }
        byte[] placeholder = new OldString(
                        HeadAttributes.hasValueRow(attributes), HeadAttributes.expireAtMillis(attributes))
                .placeholder();
        if (mode.isHidden(placeholder)) {
            return null; // the deletion of an expired key is logged and announced
        }
        if (!isDryRun()) {
            table.assumed(key, attributes);
        }
        MetaOverlay.Entry entry = metas.add(hash, db, namespace, key, placeholder, false);
        entry.isAssumed = true;
        entry.isPlaceholder = true;
        accessed(hash, placeholder, mode.areWritesQuiet());
        dependencies.read(namespace, hash, placeholder, entry);
        return entry;
    }

    /**
     * Deletes a key without a lookup, unless the batch has loaded it. The stripe must be held.
     *
     * @param stored the current META row of the disk store, which has not expired
     * @return whether the key was deleted
     */
    boolean deleteUnread(int db, byte[] key, int hash, byte[] stored) {
        int namespace = namespace(db, key);
        if (metas.find(hash, namespace, key) != null) {
            return false;
        }
        MetaOverlay.Entry entry = metas.add(hash, db, namespace, key, stored, false);
        entry.isPlaceholder = true; // a head must not be changed while its value row is in the write buffer
        needs.countLoaded(stored.length);
        dependencies.read(namespace, hash, stored, entry);
        change(entry, null);
        return true;
    }

    /** Returns the entry of a key that the batch has loaded for writing, with its real head if it is unchanged. */
    private MetaOverlay.@Nullable Entry loaded(int hash, int namespace, byte[] key) {
        MetaOverlay.Entry entry = metas.size() > 0 ? metas.find(hash, namespace, key) : null;
        if (entry != null && entry.showsPlaceholder()) {
            entry.settle(access.meta(hash, namespace, key, false, false));
        }
        return entry;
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

    /**
     * Counts a command that changes or removes elements of a collection that is packed by size. Returns whether that
     * happens so often that the collection should move to rows.
     *
     * <p>The move is optional, so it is left to a later command if the batch is large. A replay counts by the time of its
     * records. It lacks the reads that keep a collection packed, so it moves none in the in-memory store, where rows take
     * many times the space.
     */
    public boolean countUpdate(int db, byte[] key) {
        if (isDryRun() || (mode.isStreaming() && !(current().store() instanceof DiskStore))) {
            return false;
        }
        boolean isHot = context.updateRates.updated(KeyHash.of(namespace(db, key), key), nowMillis());
        return mode.uses(Mechanism.UNPACKING, isHot && !needs.isFull());
    }

    /** Counts a read that would need a cursor if the collection were in rows, which is a reason to keep it packed. */
    public void countScan(int db, byte[] key, byte[] row) {
        if (MetaRow.encoding(row).isPackedBySize() && !isDryRun()) {
            context.updateRates.scanned(KeyHash.of(namespace(db, key), key), nowMillis());
        }
    }

    MetaOverlay.Entry load(int db, byte[] key) {
        int namespace = namespace(db, key);
        int hash = KeyHash.of(namespace, key);
        MetaOverlay.Entry entry = loaded(hash, namespace, key);
        if (entry == null) {
            if (!holds(hash)) {
                if (!held.shares(hash)) {
                    throw new IllegalStateException("write to a key whose stripe is not held");
                }
                needs.require(db, key); // a read-only command may share code with one that stores its result
            }
            RowStore store = current().store();
            byte[] stored = access.meta(hash, namespace, key, false, false);
            boolean isCopy = stored != null && store.isCopy(stored);
            entry = metas.add(hash, db, namespace, key, stored, isCopy);
            accessed(hash, stored, mode.areWritesQuiet());
            if (entry.original != null && isCopy) {
                needs.countLoaded(entry.original.length);
            }
        } else if (entry.db != db) { // after SWAPDB, so the commit would notify the wrong database's watchers
            if (entry.touched()) {
                entry.notifyChanges(context.watches());
            }
            entry.db = db;
        }
        if (entry.isParked()) {
            needs.countLoaded(metas.unpark(entry));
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
        if (row != null
                && row.length > SplitRow.INLINE_MAX_BYTES
                && context.indexes().listener() != null) {
            metas.keepOriginal(entry, row);
        }
        save(entry, row);
        modified.modify(entry, row);
    }

    /** Counts the row that a key is about to get, and records its current one for rollback. */
    private void save(MetaOverlay.Entry entry, byte @Nullable [] next) {
        needs.countKeyChange(entry.key, next);
        if (needs.retained.hasLargeRows() && entry.changed()) {
            needs.retained.remove(entry.row);
        }
        needs.count(-undo.save(entry, 0, entry.row));
    }

    private byte @Nullable [] lookup(int namespace, byte[] key, int hash, boolean withValue) {
        MetaOverlay.Entry entry = loaded(hash, namespace, key);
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

    // ---- effects

    /**
     * Adds a command to the unit in the form that replicas and recovery execute: deterministic, with absolute times.
     */
    public void effect(int db, byte[]... args) {
        if (!mode.isStreaming() && !access.isDryRun()) {
            log.effect(db, args);
        }
    }

    /** Records that the batch stores the definition of a search index. */
    public void indexDefined() {
        log.indexDefined();
    }

    /** Counts the changes that commands have made, also in streaming mode. */
    public void changed(long changes) {
        log.changed(changes);
    }

    /** Closes the unit and starts another. Both can be rolled back until the last one ends. */
    void nextUnit() {
        spill.forbid();
        dependencies.endUnit(isUnitChanged());
        log.close();
    }

    /** Returns what the batch will append to the WAL so far. */
    BatchEffects log() {
        return log;
    }

    ReadMode readMode() {
        return access.readMode();
    }

    Keyspace current() {
        return access.keyspace();
    }
}
