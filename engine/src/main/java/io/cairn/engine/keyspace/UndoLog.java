package io.cairn.engine.keyspace;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.RowChanges;
import java.util.ArrayList;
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

    private List<Object> steps = new ArrayList<>();

    int size() {
        return steps.size();
    }

    boolean isEmpty() {
        return steps.isEmpty();
    }

    void clear() {
        if (steps.size() > KEPT) {
            steps = new ArrayList<>();
        } else {
            steps.clear();
        }
    }

    /** The entry's row is about to be replaced. */
    void meta(MetaOverlay.Entry entry) {
        byte[] before = entry.row;
        steps.add(entry);
        steps.add(before == null ? NOTHING : before);
    }

    /** The entry's row is about to be replaced without counting as a modification. */
    void amended(MetaOverlay.Entry entry) {
        steps.add(new Amended(entry));
        steps.add(entry.row == null ? NOTHING : entry.row);
    }

    /** Marks the entry as modified, though its row stays the same. */
    void touch(MetaOverlay.Entry entry) {
        meta(entry);
        entry.become(entry.row);
    }

    /** A row of the overlay was replaced. */
    void row(RowOverlay overlay, byte[] key, byte @Nullable [] before) {
        steps.add(overlay);
        steps.add(key);
        steps.add(before == null ? NOTHING : before);
    }

    /** Edits a row in place if it belongs to the overlay, and otherwise edits a copy that is added to the overlay. */
    void edit(RowOverlay overlay, byte[] key, byte[] row, RowEdit edit) {
        byte[] own = row;
        if (overlay.find(key) != row) {
            own = row.clone();
            row(overlay, key, overlay.put(key, own, false));
        }
        steps.add(own);
        steps.add(edit);
        steps.add(NOTHING);
        edit.apply(own);
    }

    /** A database layout that can be restored. */
    interface Layout {
        /** Undoes a change. {@code before} is the previous pending layout, or null if there was none. */
        void restore(@Nullable PendingLayout before);
    }

    /** Whole databases are about to be emptied or swapped. */
    void layout(Layout layout, @Nullable PendingLayout before) {
        steps.add(layout);
        steps.add(NOTHING);
        steps.add(before == null ? NOTHING : before);
    }

    /** Undoes everything but the first {@code size} items. */
    void rollback(int size) {
        while (steps.size() > size) {
            Object before = steps.remove(steps.size() - 1);
            Object what = steps.remove(steps.size() - 1);
            if (what instanceof MetaOverlay.Entry entry) {
                entry.becomeAgain(row(before));
                continue;
            }
            if (what instanceof Amended amended) {
                amended.entry().set(row(before));
                continue;
            }
            Object where = steps.remove(steps.size() - 1);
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
     * Returns the keys changed after the first {@code size} items, ordered by when each first got its current type. A
     * key that no longer exists is ordered by when it was first deleted or first changed as a stream, so that a blocked
     * client learns of its deletion at the point where it would have been served.
     */
    List<DbKey> changedKeys(int size) {
        IdentityHashMap<MetaOverlay.Entry, Changed> changed = new IdentityHashMap<>();
        int at = steps.size();
        while (at > size) {
            Object before = steps.get(at - 1);
            MetaOverlay.Entry entry = entry(steps.get(at - 2));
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
