package io.cairn.engine.keyspace.state;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StateKeys;
import io.cairn.engine.rows.StorageException;
import io.cairn.wal.WalIdentity;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The metadata that ties a keyspace's rows to the WAL: replication IDs, applied offset, selected database, key counts,
 * version counter and namespaces. It is written with every batch, so rows and state change atomically on disk.
 *
 * <pre>
 *   SYSTEM "applied":  format(1) offset(8) stream db(4) versions(8) n(1) n x ( db(1) keys(8) expires(8) )
 *   SYSTEM "layout":   format(1) type(1) id(40) has former(1) [ latest former id(40) its end(8) ]
 *                      next namespace(4) databases(4) databases x namespace(4) {@link SlotImports}
 * </pre>
 *
 * <p>Integers are big-endian. The applied row changes with every batch, and the layout row is written only when it
 * changes. A database index refers to a <em>namespace</em>, the prefix of its keys: FLUSHDB assigns a new namespace,
 * and SWAPDB swaps two.
 *
 * <p>With more than 255 databases the applied row has format 2 and ends after the versions. Each database that was ever
 * used then has its own count row ({@link CountRows}), written when its counts change.
 *
 * <p>In cluster mode there is one database, and each hash slot is a namespace. The layout row then has one namespace per
 * slot, the applied row has no counts (n = 0), and each slot has a count row. A <em>space</em> is a slot in cluster mode
 * and a database index otherwise.
 *
 * <p>A count can be wrong, but is never negative. Only a {@link KeySearch} proves that a space is empty.
 *
 * <p>The layout row is written in format 16, or 17 in cluster mode. Its type is the code of {@link ValueType#INDEX} once the
 * rows have held the definition of a search index, and otherwise the preceding code. Earlier releases also wrote 2
 * to 15, of which the odd ones are those of cluster mode. They differ only in that 2 to 5 and 10 to 13 have no type.
 *
 * <p><i>Guarded by the commit lock; {@link #offset}, {@link #keys} and {@link #expires} may be read by any thread.</i>
 */
public final class AppliedState {
    static final byte[] APPLIED_KEY = StateKeys.APPLIED;
    static final byte[] LAYOUT_KEY = StateKeys.LAYOUT;

    /** The maximum number of databases. */
    public static final int MAX_DATABASES = 65_536;

    private static final byte FORMAT = 1;

    private static final byte MANY_FORMAT = 2;

    /** The maximum number of databases whose counts fit in the applied row. */
    private static final int MAX_INLINE_COUNTS = 255;

    /**
     * The format of the layout row and thereby of all rows. Format 1 stored long collection members in full in row
     * keys.
     */
    private static final byte LAYOUT_FORMAT = 16;

    private static final byte SLOTS_FORMAT = 17;
    private static final byte OLDEST_LAYOUT_FORMAT = 2;

    private static final int ID_BYTES = 40;

    private volatile WalIdentity identity;
    private volatile long offset;
    private volatile int streamDb;
    private long versions;
    private int nextNamespace;
    private volatile int[] namespaces;
    private volatile SlotImports imports = SlotImports.NONE;
    private final AtomicLongArray keys;
    private final AtomicLongArray expires;
    private final boolean hasSlots;
    private final @Nullable CountRows rows; // null if the applied row holds the counts
    private boolean layoutChanged = true;
    private volatile boolean mayHaveIndexes;
    private boolean hasAllCounts = true; // only a salvage does without some

    private AppliedState(WalIdentity identity, int[] namespaces, int nextNamespace, boolean hasSlots) {
        this.identity = identity;
        this.namespaces = namespaces;
        this.nextNamespace = nextNamespace;
        keys = new AtomicLongArray(namespaces.length);
        expires = new AtomicLongArray(namespaces.length);
        this.hasSlots = hasSlots;
        boolean areMany = namespaces.length > MAX_INLINE_COUNTS;
        rows = hasSlots || areMany ? new CountRows(hasSlots ? SystemRows.SLOT : SystemRows.DATABASE) : null;
    }

    /** Returns the state of an empty keyspace whose WAL starts at {@code offset}. */
    public static AppliedState empty(WalIdentity identity, int databases, long offset, int streamDb) {
        return empty(identity, databases, false, offset, streamDb);
    }

    /** Returns the state of an empty keyspace, in cluster mode (with one database) if {@code inSlots}. */
    public static AppliedState empty(WalIdentity identity, int databases, boolean inSlots, long offset, int streamDb) {
        int spaces = inSlots ? KeySlot.COUNT : databases;
        AppliedState state = new AppliedState(identity, numbers(0, spaces), spaces, inSlots);
        state.setPosition(offset, streamDb);
        return state;
    }

    private static int[] numbers(int from, int count) {
        int[] numbers = new int[count];
        Arrays.setAll(numbers, index -> from + index);
        return numbers;
    }

    /**
     * Returns a copy with slots instead of databases. They use the most recently {@link #reserve reserved} namespaces.
     */
    AppliedState inSlots(int[] keysOf, int[] expiresOf) {
        AppliedState state =
                new AppliedState(identity, numbers(nextNamespace - KeySlot.COUNT, KeySlot.COUNT), nextNamespace, true);
        state.setPosition(offset, streamDb);
        state.versions = versions;
        state.imports = imports;
        state.mayHaveIndexes = mayHaveIndexes;
        for (int slot = 0; slot < keysOf.length; slot++) {
            state.count(slot, keysOf[slot], expiresOf[slot]);
        }
        return state;
    }

    /** Returns whether the rows may hold the definition of a search index. */
    public boolean mayHaveIndexes() {
        return mayHaveIndexes;
    }

    /** Records that the rows are about to hold the definition of a search index. */
    public void definesIndex() {
        layoutChanged |= !mayHaveIndexes;
        mayHaveIndexes = true;
    }

    /** Reserves a range of namespace numbers and returns the first. */
    int reserve(int count) {
        int first = nextNamespace;
        nextNamespace = Math.addExact(first, count);
        layoutChanged = true;
        return first;
    }

    /** Returns the replication IDs. The row store itself records only the most recent former ID. */
    public WalIdentity identity() {
        return identity;
    }

    void identity(WalIdentity next) {
        identity = next;
        layoutChanged = true;
    }

    /** Returns the applied offset: the WAL offset up to which the rows include all changes. */
    public long offset() {
        return offset;
    }

    /** Database that the stream has selected at {@link #offset}; -1 if the next command must select one. */
    public int streamDb() {
        return streamDb;
    }

    void advance(long toOffset, int toStreamDb) {
        offset = toOffset;
        streamDb = toStreamDb;
    }

    /** Returns whether keys are stored by cluster hash slot. */
    public boolean hasSlots() {
        return hasSlots;
    }

    /** Number of databases. */
    public int databases() {
        return hasSlots ? 1 : keys.length();
    }

    /** Returns the number of keys in a database, including expired keys that are not yet deleted. */
    public long keys(int db) {
        CountRows all = rows;
        return hasSlots && all != null ? all.keys() : keys.get(db);
    }

    /** Keys in all databases. */
    public long allKeys() {
        CountRows all = rows;
        if (all != null) {
            return all.keys();
        }
        long sum = 0;
        for (int db = 0; db < databases(); db++) {
            sum += keys(db);
        }
        return sum;
    }

    /** Returns the number of keys without those of slots that another node has taken over. */
    public long ownKeys() {
        return allKeys() - imports().lost().stream().mapToLong(this::keysOf).sum();
    }

    /** Keys with an expiry in all databases. */
    public long allExpires() {
        CountRows all = rows;
        if (all != null) {
            return all.expires();
        }
        long sum = 0;
        for (int db = 0; db < databases(); db++) {
            sum += expires(db);
        }
        return sum;
    }

    /** Keys with an expiry in a database. */
    public long expires(int db) {
        CountRows all = rows;
        return hasSlots && all != null ? all.expires() : expires.get(db);
    }

    /** Returns the number of keys visible to clients, which excludes slots that are being imported or were lost. */
    public long seenKeys(int db) {
        return keys(db) - arriving(keys);
    }

    /** Returns the number of visible keys that have an expiry. */
    public long seenExpires(int db) {
        return expires(db) - arriving(expires);
    }

    private long arriving(AtomicLongArray counts) {
        return !hasSlots ? 0 : imports.slots().stream().mapToLong(counts::get).sum();
    }

    /** Returns the number of spaces: one per database, or one per slot. */
    public int spaces() {
        return keys.length();
    }

    /** Returns a new set of all spaces. */
    public BitSet allSpaces() {
        BitSet all = new BitSet(spaces());
        all.set(0, spaces());
        return all;
    }

    /** Returns a new set of all spaces except the slots that another node has taken over. */
    public BitSet ownSpaces() {
        BitSet own = allSpaces();
        if (hasSlots) {
            own.andNot(imports.lost());
        }
        return own;
    }

    /** Returns a search for the spaces that have keys in the rows to which this state belongs. */
    public KeySearch search(RowView view, ReadMode mode) {
        return new KeySearch(this::namespace, this::keysOf, (from, to) -> view.cursor(Family.META, from, to, mode));
    }

    /** Returns the space of a key: its database, or its slot in cluster mode. */
    public int space(int db, byte[] key) {
        return hasSlots ? KeySlot.of(key) : db;
    }

    /** Returns the number of keys in a space. */
    public long keysOf(int space) {
        return keys.get(space);
    }

    /** Returns whether the count of a space could be read. */
    public boolean isCounted(int space) {
        return keysOf(space) > 0 || hasAllCounts;
    }

    /** Returns the number of keys with an expiry in a space. */
    public long expiresOf(int space) {
        return expires.get(space);
    }

    public void count(int db, byte[] key, long moreKeys, long moreExpires) {
        if (moreKeys != 0 || moreExpires != 0) {
            count(space(db, key), moreKeys, moreExpires);
        }
    }

    /** A count that was too low stops at zero, which brings it closer to the truth. */
    private void count(int space, long addedKeys, long addedExpires) {
        long moreKeys = Math.max(addedKeys, -keys.get(space));
        long moreExpires = Math.max(addedExpires, -expires.get(space));
        CountRows all = rows;
        if (all != null) {
            all.count(space, moreKeys, moreExpires);
        }
        keys.addAndGet(space, moreKeys);
        expires.addAndGet(space, moreExpires);
    }

    /** Sets the offset and selected database of a bulk load, before the keyspace is published. */
    public void setPosition(long atOffset, int selectedDb) {
        advance(atOffset, selectedDb);
    }

    /** Adopts the WAL's replication IDs, before the keyspace is published. */
    public void restored(WalIdentity ofLog) {
        byte[] stored = encodeLayout();
        identity = ofLog;
        layoutChanged |= !Arrays.equals(stored, encodeLayout());
    }

    /** Returns the slots that have keys here but do not belong to this node. */
    public SlotImports imports() {
        return imports;
    }

    /** Returns whether a key's slot is being imported or was lost, so that another primary controls the key. */
    public boolean isArriving(byte[] key) {
        SlotImports now = imports;
        return !now.isEmpty() && hasSlots && now.slots().get(KeySlot.of(key));
    }

    /** Records slots that a bulk load contains although their import has not finished. */
    public void loading(String move, BitSet slots) {
        imports = imports.with(move, slots);
        layoutChanged = true;
    }

    /** Counts a key written by a bulk load. */
    public void loaded(int db, byte[] key, boolean withExpiry) {
        count(db, key, 1, withExpiry ? 1 : 0);
    }

    /** Adds the key counts and slot imports of a separately loaded part, whose versions end at {@code lastVersion}. */
    public void add(AppliedState part, long lastVersion) {
        for (int space = 0; space < spaces(); space++) {
            count(space, part.keysOf(space), part.expiresOf(space));
        }
        part.imports().arriving().forEach(this::loading);
        if (part.mayHaveIndexes) {
            definesIndex();
        }
        versions = Math.max(versions, lastVersion);
    }

    /** Adds both state rows to a batch, for stores that are filled outside the commit path. */
    public void writeTo(RowBatch batch, long versionHighWaterMark) {
        versions = versionHighWaterMark;
        batch.put(Family.SYSTEM, LAYOUT_KEY, encodeLayout());
        batch.put(Family.SYSTEM, APPLIED_KEY, encodeApplied());
        writeCounts(batch);
        layoutChanged = false;
    }

    /** High-water mark of versions. */
    public long versions() {
        return versions;
    }

    void versions(long highWaterMark) {
        versions = highWaterMark;
    }

    /** Adds the changed count rows, if the counts are stored separately. */
    void writeCounts(RowBatch batch) {
        CountRows all = rows;
        if (all != null) {
            all.writeTo(batch, keys, expires);
        }
    }

    /** Returns the current namespace of a database or slot. */
    public int namespace(int space) {
        return namespaces[space];
    }

    /** Namespace of a key. */
    public int namespace(int db, byte[] key) {
        return namespaces[space(db, key)];
    }

    /** Returns a random namespace that holds keys of a database. */
    public int someNamespace(int db, RandomGenerator random) {
        if (!hasSlots) {
            return namespace(db);
        }
        int slot = random.nextInt(KeySlot.COUNT);
        for (int tries = 1; tries < KeySlot.COUNT && keys.get(slot) == 0; tries++) {
            slot = slot + 1 & KeySlot.COUNT - 1;
        }
        return namespaces[slot];
    }

    /** Returns the namespace of each space. The array must not be modified. */
    public int[] namespaces() {
        return namespaces;
    }

    /** Returns the database of a key found in a namespace, or -1 if the namespace is no longer in use. */
    public int database(int namespace, byte[] key) {
        return database(namespaces, namespace, key);
    }

    public int database(int[] namespaces, int namespace, byte[] key) {
        if (hasSlots) {
            return namespaces[KeySlot.of(key)] == namespace ? 0 : -1;
        }
        if (namespace >= 0 && namespace < namespaces.length && namespaces[namespace] == namespace) {
            return namespace; // holds until a database is flushed or swapped
        }
        for (int db = 0; db < namespaces.length; db++) {
            if (namespaces[db] == namespace) {
                return db;
            }
        }
        return -1;
    }

    public int nextNamespace() {
        return nextNamespace;
    }

    /** Applies a committing batch's changes to whole databases: their namespaces, counts and slot imports. */
    public void take(int[] ofSpaces, int next, long[] keysOf, long[] expiresOf, SlotImports imported) {
        namespaces = ofSpaces;
        imports = imported;
        nextNamespace = next;
        for (int space = 0; space < ofSpaces.length; space++) {
            count(space, keysOf[space] - keys.get(space), expiresOf[space] - expires.get(space));
        }
        layoutChanged = true;
    }

    public boolean layoutChanged() {
        return layoutChanged;
    }

    void layoutWritten() {
        layoutChanged = false;
    }

    byte[] encodeApplied() {
        if (rows != null && !hasSlots) {
            return ByteBuffer.allocate(21)
                    .put(MANY_FORMAT)
                    .putLong(offset)
                    .putInt(streamDb)
                    .putLong(versions)
                    .array();
        }
        int used = 0;
        int databases = hasSlots ? 0 : keys.length();
        for (int db = 0; db < databases; db++) {
            used += keys.get(db) != 0 ? 1 : 0;
        }
        ByteBuffer row = ByteBuffer.allocate(22 + 17 * used);
        row.put(FORMAT).putLong(offset).putInt(streamDb).putLong(versions).put((byte) used);
        for (int db = 0; db < databases; db++) {
            if (keys.get(db) != 0) {
                row.put((byte) db).putLong(keys.get(db)).putLong(expires.get(db));
            }
        }
        return row.array();
    }

    byte[] encodeLayout() {
        String previous = identity.previousId();
        int[] all = namespaces;
        byte[] moves = imports.encode();
        byte[] format = {
            hasSlots ? SLOTS_FORMAT : LAYOUT_FORMAT, (byte) (ValueType.INDEX.code() - (mayHaveIndexes ? 0 : 1))
        };
        ByteBuffer row = ByteBuffer.allocate(format.length
                + ID_BYTES
                + 1
                + (previous == null ? 0 : ID_BYTES + 8)
                + 8
                + 4 * all.length
                + moves.length);
        row.put(format).put(identity.id().getBytes(StandardCharsets.US_ASCII));
        row.put((byte) (previous == null ? 0 : 1));
        if (previous != null) {
            row.put(previous.getBytes(StandardCharsets.US_ASCII)).putLong(identity.previousEnd());
        }
        row.putInt(nextNamespace).putInt(all.length);
        for (int namespace : all) {
            row.putInt(namespace);
        }
        return row.put(moves).array();
    }

    /** Returns the offset in the row {@link #APPLIED_KEY}, where it follows the format. */
    static long offsetIn(byte[] applied) {
        return ByteBuffer.wrap(applied).getLong(Byte.BYTES);
    }

    /**
     * Decodes the stored state. Databases beyond the stored number get new namespaces.
     *
     * @throws StorageException if a row has an unknown format, or a database beyond the configured number holds keys
     */
    static AppliedState read(RowView view, byte[] applied, byte[] layout, int databases, boolean skipsCorrupt) {
        AppliedState state = decodeLayout(view, ByteBuffer.wrap(layout), databases);
        ByteBuffer row = ByteBuffer.wrap(applied);
        byte format = row.get();
        boolean wereMany = format == MANY_FORMAT;
        if (format != FORMAT && !wereMany) {
            throw unknownFormat("applied", format, Byte.toString(FORMAT));
        }
        state.offset = row.getLong();
        state.streamDb = row.getInt();
        state.versions = row.getLong();
        CountRows rows = state.rows;
        if (wereMany || state.hasSlots) {
            state.hasAllCounts = CountRows.read(
                    view, state.hasSlots ? SystemRows.SLOT : SystemRows.DATABASE, skipsCorrupt, state::stored);
            if (rows != null) {
                rows.written();
            }
            return state;
        }
        for (int used = row.get() & 0xFF; used > 0; used--) {
            state.stored(row.get() & 0xFF, row.getLong(), row.getLong());
        }
        if (rows != null) {
            rows.outdated(databases);
        }
        return state;
    }

    private void stored(int space, long keysOf, long expiresOf) {
        if (space < keys.length()) {
            count(space, keysOf, expiresOf);
        }
    }

    /** Throws unless the stored databases beyond the configured number are empty. */
    private static void requireNoKeys(RowView view, int[] stored, int databases) {
        BitSet beyond = new BitSet();
        beyond.set(databases, stored.length);
        BitSet withKeys = new KeySearch(
                        db -> stored[db], db -> 0, (from, to) -> view.cursor(Family.META, from, to, ReadMode.DISK))
                .withKeys(beyond);
        if (!withKeys.isEmpty()) {
            throw new StorageException("database " + (withKeys.length() - 1) + " holds keys, but databases is only "
                    + databases + ": raise it to at least " + withKeys.length());
        }
    }

    private static AppliedState decodeLayout(RowView view, ByteBuffer row, int databases) {
        byte format = row.get();
        if (format < OLDEST_LAYOUT_FORMAT || format > SLOTS_FORMAT) {
            throw unknownFormat("layout", format, OLDEST_LAYOUT_FORMAT + " to " + SLOTS_FORMAT);
        }
        boolean hasSlots = format % 2 == 1;
        boolean hasType = (format - OLDEST_LAYOUT_FORMAT) % 8 >= 4;
        int newestCode = hasType ? row.get() & 0xFF : 0;
        if (newestCode > ValueType.NEWEST.code()) {
            throw new StorageException("the rows hold values of type " + newestCode
                    + ", which this version does not have: use the version of Cairn that wrote them");
        }
        String id = id(row);
        @Nullable String previous = null;
        long previousEnd = -1;
        if (row.get() != 0) {
            previous = id(row);
            previousEnd = row.getLong();
        }
        int nextNamespace = row.getInt();
        int stored = row.getInt();
        int[] storedNamespaces = new int[stored];
        Arrays.setAll(storedNamespaces, space -> row.getInt());
        int[] namespaces = Arrays.copyOf(storedNamespaces, hasSlots ? stored : Math.max(databases, 1));
        if (namespaces.length < stored) {
            requireNoKeys(view, storedNamespaces, namespaces.length);
        }
        boolean grown = namespaces.length > stored;
        for (int db = stored; db < namespaces.length; db++) {
            namespaces[db] = nextNamespace;
            nextNamespace = Math.incrementExact(nextNamespace);
        }
        WalIdentity identity =
                previous == null ? WalIdentity.of(id) : WalIdentity.of(previous).continuedAs(id, previousEnd);
        AppliedState state = new AppliedState(identity, namespaces, nextNamespace, hasSlots);
        state.imports = SlotImports.decode(row);
        state.layoutChanged = grown || format < LAYOUT_FORMAT;
        state.mayHaveIndexes = newestCode >= ValueType.INDEX.code();
        return state;
    }

    /** The highest format of the layout row that this release writes. */
    public static int newestLayoutFormat() {
        return SLOTS_FORMAT;
    }

    private static String id(ByteBuffer row) {
        byte[] id = new byte[ID_BYTES];
        row.get(id);
        return new String(id, StandardCharsets.US_ASCII);
    }

    private static StorageException unknownFormat(String name, byte format, String known) {
        return new StorageException("system row '" + name + "' has format " + format + ", this version reads " + known
                + ": use the version of Cairn that wrote it");
    }
}
