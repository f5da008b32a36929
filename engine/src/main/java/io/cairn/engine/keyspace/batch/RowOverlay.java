package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowLimits;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.Spill;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The uncommitted rows of one column family. {@link RowChanges#DELETED} marks a deleted row.
 *
 * <p>It is a hash table, since most commands use point lookups. A batch's first few cursors scan the whole table for
 * their range, and later ones use a sorted map of the live rows that is maintained alongside it. Rows are removed only in reverse
 * insertion order, so freeing a slot never breaks a probe sequence.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class RowOverlay implements NewerRows, UndoLog.Target {
    private static final int INITIAL = 64;
    private static final int DRAWS_MAX = 16;
    private static final int[] NO_LENGTHS = new int[0];

    /** The most changes that a draw scans on average. */
    private static final int SCANNED_PER_DRAW_MAX = 256;

    /** Up to this many cursors per batch, scanning is cheaper than sorting all rows. */
    private static final int CURSORS_WITHOUT_ORDER = 8;

    private final Family family;
    private RowChanges changes = new RowChanges(INITIAL);
    private int[] slots = new int[2 * INITIAL];
    private int[] undoPositions = new int[INITIAL];
    private int[] storedBytes = NO_LENGTHS; // of the rows that are replaced, while the live size is tracked
    private final BitSet versions = new BitSet(); // the lowest byte of each changed version
    private int puts;
    private int cursors;
    private @Nullable TreeMap<byte[], byte[]> ordered;

    /** The number of rows, in insertion order, that have been added to the sorted map. */
    private int inOrder;

    RowOverlay(Family family) {
        this.family = family;
    }

    boolean isEmpty() {
        return changes.isEmpty();
    }

    /** Returns false if no row in a range has been changed, which is usually known for a range within one version. */
    boolean mayHave(byte[] from, byte @Nullable [] to) {
        return !isEmpty() && (RowRange.version(from, to) < 0 || versions.get(from[Long.BYTES - 1] & 0xFF));
    }

    /**
     * Draws a uniformly random row of a range as the batch sees it. Returns null if the store offers none, if most draws
     * hit changed rows, or if the batch has too many changes to scan.
     *
     * @param count the exact number of rows in the range, as the batch sees it
     */
    RowCursor.@Nullable Pick random(
            byte[] from, byte[] to, long count, RandomGenerator random, Supplier<RowCursor.@Nullable Pick> ofStore) {
        if (Math.min(puts, count) * changes.size() > SCANNED_PER_DRAW_MAX * count) {
            return null;
        }
        // This draw comes first. If only the choice of a stored row could fail, the batch's own rows would be favoured.
        RowCursor.Pick stored = randomUnchanged(ofStore);
        if (stored == null || puts == 0) {
            return stored;
        }
        long index = random.nextLong(count);
        RowCursor.Pick own = index < puts ? putAt(index, from, to) : null;
        return own == null ? stored : own;
    }

    /** Returns the row at an index among those that were put in a range, or null if there are too few. */
    private RowCursor.@Nullable Pick putAt(long index, byte[] from, byte[] to) {
        long left = index;
        for (int i = 0; i < changes.size(); i++) {
            if (changes.row(i) != RowChanges.DELETED && isWithin(changes.key(i), from, to) && left-- == 0) {
                return new RowCursor.Pick(1, changes.key(i), changes.row(i));
            }
        }
        return null;
    }

    private static boolean isWithin(byte[] key, byte[] from, byte[] to) {
        return Arrays.compareUnsigned(key, from) >= 0 && Arrays.compareUnsigned(key, to) < 0;
    }

    private RowCursor.@Nullable Pick randomUnchanged(Supplier<RowCursor.@Nullable Pick> ofStore) {
        for (int draws = 0; draws < DRAWS_MAX; draws++) {
            RowCursor.Pick drawn = ofStore.get();
            if (drawn == null || find(drawn.key()) == null) {
                return drawn;
            }
        }
        return null;
    }

    @Override
    public byte @Nullable [] find(byte[] key) {
        if (changes.isEmpty()) {
            return null;
        }
        int entry = slots[slot(RowHash.of(key), key)] - 1;
        return entry < 0 ? null : changes.row(entry);
    }

    /** The slot of a key, or the free one where it belongs. */
    private int slot(int hash, byte[] key) {
        int mask = slots.length - 1;
        int slot = hash & mask;
        for (int entry = slots[slot] - 1; entry >= 0; entry = slots[slot] - 1) {
            if (changes.hash(entry) == hash && Arrays.equals(changes.key(entry), key)) {
                break;
            }
            slot = slot + 1 & mask;
        }
        return slot;
    }

    /**
     * Sets a row, or deletes it with {@link RowChanges#DELETED}, and records the change for rollback.
     *
     * @param isNew whether the store has no such row; ignored if the overlay already has the key
     * @return the heap that is freed because no rollback needs the replaced row
     */
    long put(byte[] key, byte[] value, boolean isNew, UndoLog undo) {
        int hash = RowHash.of(key);
        int slot = slot(hash, key);
        int entry = slots[slot] - 1;
        if (entry >= 0) {
            long freed = undo.save(this, entry, changes.row(entry));
            replace(entry, value);
            return freed;
        }
        RowLimits.requireKey(key);
        entry = changes.size();
        if (2 * entry == slots.length) {
            grow();
            slot = slot(hash, key);
        }
        changes.add(hash, 0, key, value);
        if (key.length >= Long.BYTES) {
            versions.set(key[Long.BYTES - 1] & 0xFF);
        }
        slots[slot] = entry + 1;
        if (isNew) {
            changes.lastIsNew();
        }
        puts += value == RowChanges.DELETED ? 0 : 1;
        return undo.save(this, entry, null);
    }

    /** Records the length of the stored row, or -1 if there is none, for the key that was added last. */
    void lastReplaces(int bytes) {
        if (storedBytes.length < changes.size()) {
            storedBytes = Arrays.copyOf(storedBytes, undoPositions.length);
        }
        storedBytes[changes.size() - 1] = bytes;
    }

    /** Adds the new rows, and subtracts those that they replace. */
    void addChanges(RowSizes sizes) {
        for (int i = 0; i < Math.min(changes.size(), storedBytes.length); i++) {
            sizes.subtractRow(family, changes.key(i), storedBytes[i]);
            if (changes.row(i) != RowChanges.DELETED) {
                sizes.addRow(family, changes.key(i), changes.row(i));
            }
        }
    }

    private void replace(int entry, byte[] value) {
        puts += (value == RowChanges.DELETED ? 0 : 1) - (changes.row(entry) == RowChanges.DELETED ? 0 : 1);
        changes.set(entry, value);
        TreeMap<byte[], byte[]> map = ordered;
        if (map != null && entry < inOrder) {
            order(map, changes.key(entry), value);
        }
    }

    @Override
    public int undoPosition(int entry) {
        return undoPositions[entry];
    }

    @Override
    public void undoPosition(int entry, int position) {
        undoPositions[entry] = position;
    }

    @Override
    public void restore(int entry, @Nullable Object before) {
        if (before == null) {
            forget(changes.key(entry));
        } else {
            replace(entry, (byte[]) before);
        }
    }

    @Override
    public long countedBytes(int entry, @Nullable Object value) {
        return value instanceof byte[] row ? ChangeBytes.ofRow(changes.key(entry), row) : 0;
    }

    private void grow() {
        undoPositions = Arrays.copyOf(undoPositions, slots.length);
        slots = new int[2 * slots.length];
        int mask = slots.length - 1;
        for (int entry = 0; entry < changes.size(); entry++) {
            int slot = changes.hash(entry) & mask;
            while (slots[slot] != 0) {
                slot = slot + 1 & mask;
            }
            slots[slot] = entry + 1;
        }
    }

    /** Removes the most recently added key. */
    private void forget(byte[] key) {
        int slot = slot(RowHash.of(key), key);
        int last = changes.size() - 1;
        if (last < 0 || slots[slot] != last + 1) {
            throw new IllegalStateException("rows must be removed in reverse insertion order");
        }
        slots[slot] = 0;
        puts -= changes.row(last) == RowChanges.DELETED ? 0 : 1;
        changes.removeLast();
        TreeMap<byte[], byte[]> map = ordered;
        if (map != null && last < inOrder) {
            map.remove(key);
            inOrder = last;
        }
    }

    @Override
    public List<RowCursor> cursors(byte[] from, byte @Nullable [] to, boolean mayWait) {
        if (puts == 0) {
            return List.of();
        }
        TreeMap<byte[], byte[]> map = ordered;
        if (map == null) {
            map = new TreeMap<>(Arrays::compareUnsigned);
            if (cursors++ < CURSORS_WITHOUT_ORDER) {
                putWithin(map, from, to);
                return MapCursor.within(map, from, to);
            }
            ordered = map;
        }
        for (; inOrder < changes.size(); inOrder++) {
            order(map, changes.key(inOrder), changes.row(inOrder));
        }
        return MapCursor.within(map, from, to);
    }

    private static void order(Map<byte[], byte[]> map, byte[] key, byte[] row) {
        if (row == RowChanges.DELETED) {
            map.remove(key);
        } else {
            map.put(key, row);
        }
    }

    /** Returns the size of the rows and their keys for each value, whose version starts the keys. */
    Map<Long, Long> bytesByVersion() {
        Map<Long, Long> bytes = new HashMap<>();
        for (int i = 0; i < changes.size(); i++) {
            byte[] key = changes.key(i);
            bytes.merge(ByteBuffer.wrap(key).getLong(), (long) key.length + changes.row(i).length, Long::sum);
        }
        return bytes;
    }

    void notifyChanges(Watches.Listener listener) {
        for (int i = 0; i < changes.size(); i++) {
            listener.written(family, changes.key(i));
        }
    }

    private void putWithin(Map<byte[], byte[]> map, byte[] from, byte @Nullable [] to) {
        for (int i = 0; i < changes.size(); i++) {
            if (Arrays.compareUnsigned(changes.key(i), from) >= 0
                    && (to == null || Arrays.compareUnsigned(changes.key(i), to) < 0)) {
                order(map, changes.key(i), changes.row(i));
            }
        }
    }

    /** See {@link RowOverlays#omit}. */
    void omit(Set<Long> temporary) {
        for (int i = 0; !temporary.isEmpty() && i < changes.size(); i++) {
            if (temporary.contains(ByteBuffer.wrap(changes.key(i)).getLong())) {
                changes.cancel(i);
            }
        }
    }

    /** Adds the changes to a batch. If there is a spill, it takes them from there in parts. */
    void drainTo(RowBatch batch, @Nullable Spill spill) {
        for (int i = 0; i < changes.size(); i++) {
            if (!changes.isNew(i) || changes.row(i) != RowChanges.DELETED) {
                batch.change(family, changes.hash(i), changes.key(i), changes.row(i), changes.isNew(i));
            }
            if (spill != null && batch.isFull()) {
                spill.take(batch);
            }
        }
    }

    /** Returns a range that contains all rows that were put, or null if there are none. */
    @Nullable
    RowRange puts() {
        RowRange range = null;
        for (int i = 0; i < changes.size(); i++) {
            if (changes.row(i) != RowChanges.DELETED) {
                range = RowRange.including(range, family, changes.key(i));
            }
        }
        return range;
    }

    void clear() {
        versions.clear();
        ordered = null;
        inOrder = 0;
        cursors = 0;
        if (slots.length > 2 * RowChanges.KEPT) { // even if everything was rolled back
            slots = new int[2 * INITIAL];
            undoPositions = new int[INITIAL];
            storedBytes = NO_LENGTHS;
        } else if (!changes.isEmpty()) {
            Arrays.fill(slots, 0);
        }
        changes = changes.cleared(INITIAL);
        puts = 0;
    }
}
