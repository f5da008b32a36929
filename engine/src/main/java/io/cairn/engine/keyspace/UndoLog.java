package io.cairn.engine.keyspace;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.RowChanges;
import java.util.Arrays;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records what a batch's changes replaced, so that they can be undone in reverse order. It also yields the changed
 * keys.
 *
 * <p>The log is a flat list. A key change takes two items (entry, previous meta row). The other changes take three: a
 * row change (overlay, key, previous value), a layout change (layout, unused, previous layout), and an in-place edit
 * (row, edit, unused).
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class UndoLog {
    private static final Object NOTHING = new Object();

    /** A changed key and the log position at which it got its current type. */
    private static final class Changed {
        private final MetaOverlay.Entry entry;
        private int step;
        private byte @Nullable [] before;

        private Changed(MetaOverlay.Entry entry, int step, byte @Nullable [] before) {
            this.entry = entry;
            this.step = step;
            this.before = before;
        }
    }

    /** Wraps an entry whose change does not count as a modification. */
    private record Amended(MetaOverlay.Entry entry) {}

    private static final int KEPT = 4 * RowChanges.KEPT;

    private static final int INITIAL = 64;

    private Object[] steps = new Object[INITIAL];
    private int size;

    int size() {
        return size;
    }

    boolean isEmpty() {
        return size == 0;
    }

    void clear() {
        if (steps.length > KEPT) {
            steps = new Object[INITIAL];
        } else {
            Arrays.fill(steps, 0, size, NOTHING);
        }
        size = 0;
    }

    private void add(Object what, @Nullable Object before) {
        reserve();
        steps[size++] = what;
        steps[size++] = before == null ? NOTHING : before;
    }

    private void add(Object where, Object what, @Nullable Object before) {
        reserve();
        steps[size++] = where;
        steps[size++] = what;
        steps[size++] = before == null ? NOTHING : before;
    }

    private void reserve() {
        if (steps.length - size < 3) {
            steps = Arrays.copyOf(steps, size + size / 2);
        }
    }

    private Object removeLast() {
        Object last = steps[--size];
        steps[size] = NOTHING;
        return last;
    }

    /** The entry's row is about to be replaced. */
    void meta(MetaOverlay.Entry entry) {
        add(entry, entry.row);
    }

    /** The entry's row is about to be replaced without counting as a modification. */
    void amended(MetaOverlay.Entry entry) {
        add(new Amended(entry), entry.row);
    }

    /** Marks the entry as modified, though its row stays the same. */
    void touch(MetaOverlay.Entry entry) {
        meta(entry);
        entry.become(entry.row);
    }

    /** A row of the overlay was replaced. */
    void row(RowOverlay overlay, byte[] key, byte @Nullable [] before) {
        add(overlay, key, before);
    }

    /** Returns a row if it belongs to the overlay, and otherwise a copy that is added to the overlay. */
    byte[] writable(RowOverlay overlay, byte[] key, byte[] row) {
        if (overlay.find(key) == row) {
            return row;
        }
        byte[] own = row.clone();
        row(overlay, key, overlay.put(key, own, false));
        return own;
    }

    /** Edits a {@link #writable} row in place. */
    void edit(byte[] own, RowEdit edit) {
        add(own, edit, null);
        edit.apply(own);
    }

    /** A database layout that can be restored. */
    interface Layout {
        /** Undoes a change. {@code before} is the previous pending layout, or null if there was none. */
        void restore(@Nullable PendingLayout before);
    }

    /** Whole databases are about to be emptied or swapped. */
    void layout(Layout layout, @Nullable PendingLayout before) {
        add(layout, NOTHING, before);
    }

    /** Undoes everything but the first {@code kept} items. */
    void rollback(int kept) {
        while (size > kept) {
            Object before = removeLast();
            Object what = removeLast();
            if (what instanceof MetaOverlay.Entry entry) {
                entry.becomeAgain(row(before));
                continue;
            }
            if (what instanceof Amended amended) {
                amended.entry().set(row(before));
                continue;
            }
            Object where = removeLast();
            if (what instanceof RowEdit edit) {
                edit.revert((byte[]) where);
            } else if (where instanceof Layout layout) {
                layout.restore(before == NOTHING ? null : (PendingLayout) before);
            } else if (before == NOTHING) {
                ((RowOverlay) where).forget((byte[]) what);
            } else {
                ((RowOverlay) where).put((byte[]) what, (byte[]) before, false);
            }
        }
    }

    /**
     * Returns the keys changed after the first {@code kept} items, ordered by when each first got its current type. A
     * key that no longer exists is ordered by when it was first deleted or first changed as a stream, so that a blocked
     * client learns of its deletion at the point where it would have been served.
     */
    List<DbKey> changedKeys(int kept) {
        IdentityHashMap<MetaOverlay.Entry, Changed> changed = new IdentityHashMap<>();
        int at = size;
        while (at > kept) {
            Object before = steps[at - 1];
            MetaOverlay.Entry entry = entry(steps[at - 2]);
            if (entry == null) {
                at -= 3;
                continue;
            }
            at -= 2;
            Changed known = changed.get(entry);
            if (row(before) == (known == null ? entry.row : known.before)) {
                continue; // only its element rows changed
            }
            if (known == null) {
                changed.put(entry, new Changed(entry, at, row(before)));
            } else {
                Object type = type(known.before);
                if (type == type(entry.row) || entry.row == null && type == ValueType.STREAM) {
                    known.step = at;
                }
                known.before = row(before);
            }
        }
        return changed.values().stream()
                .sorted(Comparator.comparingInt(key -> key.step))
                .map(key -> new DbKey(key.entry.db, key.entry.key))
                .toList();
    }

    private static MetaOverlay.@Nullable Entry entry(Object what) {
        return what instanceof Amended amended
                ? amended.entry()
                : what instanceof MetaOverlay.Entry entry ? entry : null;
    }

    private static @Nullable Object type(byte @Nullable [] row) {
        return row == null ? null : MetaRow.type(row);
    }

    private static byte @Nullable [] row(Object before) {
        return before == NOTHING ? null : (byte[]) before;
    }
}
