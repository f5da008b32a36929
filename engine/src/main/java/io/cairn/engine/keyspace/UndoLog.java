package io.cairn.engine.keyspace;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.RowChanges;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a batch's changes replaced, in order, so that they can be taken back from the end; and hence which keys changed.
 *
 * <p>A change of a key is two steps, its entry and the meta row before; a change of a row is three: overlay, key, value
 * before; one of whole databases, too, of which the second says nothing; one within a row: row, edit, nothing.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class UndoLog {
    private static final Object NOTHING = new Object();

    /** A key that changed: the type that it came to have, and the step at which it did. */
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

    /** In the place of an entry whose change is no modification. */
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

    /** The entry's row is about to be replaced, and that is no modification. */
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

    /** Changes something within a row: where it stands, if the overlay has it, else in a copy there. */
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

    /** Has whole databases as they were. */
    interface Layout {
        /** Takes back a change: {@code before} is what there was, null for nothing. */
        void restore(@Nullable PendingLayout before);
    }

    /** Whole databases are about to be emptied or swapped. */
    void layout(Layout layout, @Nullable PendingLayout before) {
        steps.add(layout);
        steps.add(NOTHING);
        steps.add(before == null ? NOTHING : before);
    }

    /** Takes back all steps but the first {@code size}. */
    void rollback(int size) {
        while (steps.size() > size) {
            Object before = steps.remove(steps.size() - 1);
            Object what = steps.remove(steps.size() - 1);
            if (what instanceof MetaOverlay.Entry entry) {
                entry.becomeAgain(row(before));
                continue;
            }
            if (what instanceof Amended amended) {
                amended.entry().row = row(before);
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
     * Keys that changed behind the first {@code size} steps, in the order in which each first came to be of the type that
     * it has now. Those that are missing now, in the order in which each first was, or was a stream that changed: a client that waits
     * for one is told of its loss when it would have been served.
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
                continue; // only rows of its own changed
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
