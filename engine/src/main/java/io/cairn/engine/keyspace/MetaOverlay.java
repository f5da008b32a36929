package io.cairn.engine.keyspace;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowLimits;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a batch has loaded for writing: an open-addressing table that also keeps them in order of loading.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class MetaOverlay {
    /** One key: what the store holds, and what the batch makes of it. */
    static final class Entry {
        final int hash;
        final int db;
        final int namespace;
        final byte[] key;
        final byte @Nullable [] original;
        byte @Nullable [] row;
        private int touches;

        Entry(int hash, int db, int namespace, byte[] key, byte @Nullable [] original) {
            this.hash = hash;
            this.db = db;
            this.namespace = namespace;
            this.key = key;
            this.original = original;
            this.row = original;
        }

        boolean changed() {
            return row != original;
        }

        void become(byte @Nullable [] next) {
            touches++; // first: a change that fails below is taken back too
            if (next != null) {
                RowLimits.requireKey(key);
            }
            row = next;
        }

        /** Takes back a {@link #become}. */
        void becomeAgain(byte @Nullable [] before) {
            row = before;
            touches--;
        }

        boolean touched() {
            return touches > 0;
        }

        /** The change as rows, {@code left} being what becomes of the key: the meta row, and the index entries of its expiry. */
        void writeTo(RowBatch into, byte @Nullable [] left) {
            if (left != null && original != null) {
                into.replaceMeta(hash, namespace, key, left);
            } else if (left != null) {
                into.putMeta(hash, namespace, key, left);
            } else if (original != null) {
                into.deleteMeta(hash, namespace, key);
            }
            long dueBefore = expireAtMillis(original);
            long dueAfter = expireAtMillis(left);
            if (dueBefore != dueAfter) {
                if (dueBefore != MetaRow.NO_EXPIRY) {
                    into.delete(Family.EXPIRES, SystemRows.expiry(dueBefore, namespace, key));
                }
                if (dueAfter != MetaRow.NO_EXPIRY) {
                    into.put(Family.EXPIRES, SystemRows.expiry(dueAfter, namespace, key), SystemRows.EMPTY);
                }
            }
            writeFieldsDue(into, left);
        }

        private void writeFieldsDue(RowBatch into, byte @Nullable [] left) {
            long before = original == null ? MetaRow.NO_EXPIRY : MetaRow.fieldsExpireAtMillis(original);
            long after = left == null ? MetaRow.NO_EXPIRY : MetaRow.fieldsExpireAtMillis(left);
            if (before == after) {
                return;
            }
            if (before != MetaRow.NO_EXPIRY) {
                into.delete(Family.EXPIRES, SystemRows.fieldsExpiry(before, namespace, key));
            }
            if (after != MetaRow.NO_EXPIRY) {
                into.put(Family.EXPIRES, SystemRows.fieldsExpiry(after, namespace, key), SystemRows.EMPTY);
            }
        }

        /** By how much the change changes the count of keys. */
        int addedKeys() {
            return (row != null ? 1 : 0) - (original != null ? 1 : 0);
        }

        /** By how much the change changes the count of keys that expire. */
        int addedExpires() {
            return (expireAtMillis(row) != MetaRow.NO_EXPIRY ? 1 : 0)
                    - (expireAtMillis(original) != MetaRow.NO_EXPIRY ? 1 : 0);
        }

        private static long expireAtMillis(byte @Nullable [] row) {
            return row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
        }
    }

    private static final int INITIAL = 256;

    /** Random keys that the batch itself has deleted before it gives up. */
    private static final int DRAWS_MAX = 100;

    private static final int KEPT = 2 * RowChanges.KEPT;

    private @Nullable Entry[] table = new Entry[INITIAL];
    private Entry[] ordered = new Entry[INITIAL / 2];
    private int size;

    int size() {
        return size;
    }

    Entry entry(int index) {
        return ordered[index];
    }

    @Nullable
    Entry find(int hash, int namespace, byte[] key) {
        int mask = table.length - 1;
        for (int at = hash & mask; ; at = at + 1 & mask) {
            Entry entry = table[at];
            if (entry == null) {
                return null;
            }
            if (entry.hash == hash && entry.namespace == namespace && Arrays.equals(entry.key, key)) {
                return entry;
            }
        }
    }

    void add(Entry entry) {
        if (size == ordered.length) {
            grow();
        }
        ordered[size++] = entry;
        place(entry);
    }

    /** What changed, in key order, as rows of META from {@code from} to {@code to}. */
    NavigableMap<byte[], byte[]> changes(byte[] from, byte @Nullable [] to) {
        NavigableMap<byte[], byte[]> changes = new TreeMap<>(Arrays::compareUnsigned);
        for (int i = 0; i < size; i++) {
            Entry entry = ordered[i];
            if (entry.changed()) {
                byte[] row = entry.row;
                changes.put(SystemRows.meta(entry.namespace, entry.key), row == null ? RowChanges.DELETED : row);
            }
        }
        return to == null ? changes.tailMap(from, true) : changes.subMap(from, true, to, false);
    }

    /** Tells the listener, if it listens, of every key that was touched. */
    void tell(ChangeListener listener) {
        if (!listener.listens()) {
            return;
        }
        for (int i = 0; i < size; i++) {
            if (ordered[i].touched() || ordered[i].changed()) {
                listener.changed(ordered[i].db, ordered[i].key);
            }
        }
    }

    private void place(Entry entry) {
        int mask = table.length - 1;
        int at = entry.hash & mask;
        while (table[at] != null) {
            at = at + 1 & mask;
        }
        table[at] = entry;
    }

    private void grow() {
        ordered = Arrays.copyOf(ordered, ordered.length * 2);
        table = new Entry[table.length * 2];
        for (int i = 0; i < size; i++) {
            place(ordered[i]);
        }
    }

    @SuppressWarnings("NullAway") // slots past size are dead: cleared so that the entries can be collected
    void clear() {
        if (table.length > KEPT) {
            table = new Entry[INITIAL];
            ordered = new Entry[INITIAL / 2];
        } else {
            Arrays.fill(table, null);
            Arrays.fill(ordered, 0, size, null);
        }
        size = 0;
    }

    /**
     * Writes what changed. Keys of databases that were emptied after are deleted: a collection that was moved away before must not be
     * found where it was, or it would be collected with the rest.
     */
    void writeTo(RowBatch into, DroppedVersions trash, Predicate<Entry> isFlushed) {
        for (int i = 0; i < size; i++) {
            Entry entry = ordered[i];
            if (entry.changed()) {
                byte[] left = isFlushed.test(entry) ? null : entry.row;
                trash.replaced(entry.original, left);
                entry.writeTo(into, left);
            }
        }
    }

    /**
     * Adds how many keys are more or less; {@code swapped} if a namespace may belong to another database by now.
     *
     * @return how many keys expire that did not before
     */
    int countInto(AppliedState state, boolean swapped, Predicate<Entry> isFlushed) {
        int addedExpires = 0;
        for (int i = 0; i < size; i++) {
            Entry entry = ordered[i];
            if (entry.changed() && !isFlushed.test(entry)) {
                int db = swapped ? state.database(entry.namespace, entry.key) : entry.db;
                int expires = entry.addedExpires();
                state.count(db, entry.key, entry.addedKeys(), expires);
                addedExpires += Math.max(0, expires);
            }
        }
        return addedExpires;
    }

    /** By how many keys those have become more that {@code counts}. */
    long addedKeys(Predicate<Entry> counts) {
        long added = 0;
        for (int i = 0; i < size(); i++) {
            Entry entry = entry(i);
            if (counts.test(entry)) {
                added += (entry.row != null ? 1 : 0) - (entry.original != null ? 1 : 0);
            }
        }
        return added;
    }

    /**
     * A row drawn from keys as the batch sees them; null if there is none, or next to none.
     *
     * @param counts whether a key is one of them
     * @param stored how many the store has
     * @param draw draws one of those
     */
    RowCursor.@Nullable Pick random(
            Predicate<Entry> counts, long stored, RandomGenerator random, Supplier<RowCursor.@Nullable Pick> draw) {
        List<Entry> added = added(counts);
        for (int draws = 0; draws < DRAWS_MAX && stored + added.size() > 0; draws++) {
            long drawn = random.nextLong(stored + added.size());
            if (drawn >= stored) {
                return pick(added.get((int) (drawn - stored)));
            }
            RowCursor.Pick pick = draw.get();
            Entry own = pick == null ? null : find(pick.key());
            if (own == null && pick != null) {
                return pick;
            }
            if (own != null && own.row != null) {
                return pick(own);
            }
        }
        return null;
    }

    private static RowCursor.Pick pick(Entry entry) {
        return new RowCursor.Pick(1, SystemRows.meta(entry.namespace, entry.key), Objects.requireNonNull(entry.row));
    }

    /** Keys that are there and were not before. */
    private List<Entry> added(Predicate<Entry> counts) {
        List<Entry> added = new ArrayList<>(0);
        for (int i = 0; i < size; i++) {
            Entry entry = ordered[i];
            if (entry.original == null && entry.row != null && counts.test(entry)) {
                added.add(entry);
            }
        }
        return added;
    }

    /** The entry of a key of META, or null. */
    private @Nullable Entry find(byte[] metaKey) {
        if (size == 0) {
            return null;
        }
        int namespace = ByteBuffer.wrap(metaKey).getInt();
        byte[] key = Arrays.copyOfRange(metaKey, Integer.BYTES, metaKey.length);
        return find(KeyHash.of(namespace, key), namespace, key);
    }

    boolean isTouched(int namespace, byte[] key) {
        Entry entry = size == 0 ? null : find(KeyHash.of(namespace, key), namespace, key);
        return entry != null && entry.touched();
    }

    boolean isGone(int namespace, byte[] key) {
        Entry entry = find(KeyHash.of(namespace, key), namespace, key);
        return entry != null && entry.row == null;
    }

    boolean anyChanged() {
        for (int i = 0; i < size; i++) {
            if (ordered[i].changed()) {
                return true;
            }
        }
        return false;
    }

    /** Tells the watchers, if there are any, of keys that were modified. */
    void tell(Watches watches) {
        if (watches.none()) {
            return;
        }
        List<byte[]> modified = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            Entry entry = ordered[i];
            if (entry.touched()) {
                watches.tell(
                        entry.db, entry.key, entry.row == null ? Watches.Watcher::deleted : Watches.Watcher::modified);
                modified.add(entry.key);
            }
        }
        watches.tellOfAll(modified);
    }
}
