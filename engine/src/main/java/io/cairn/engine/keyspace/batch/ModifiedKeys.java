package io.cairn.engine.keyspace.batch;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.KeyChange;
import io.cairn.engine.rows.RowChanges;
import java.util.Arrays;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sequence in which the current atomic unit has changed keys, which decides the order in which blocked clients are
 * served. It records the type that each change left, and refers to no replaced row.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class ModifiedKeys {
    private static final int INITIAL = 32;

    // A change is the ordinal of the resulting type or DELETED or SAME_ROW, combined with the flag AMENDED.
    private static final int DELETED = 0x3E;
    private static final int SAME_ROW = 0x3F;
    private static final int AMENDED = 0x40;

    private MetaOverlay.@Nullable Entry[] entries = new MetaOverlay.Entry[INITIAL];
    private byte[] changes = new byte[INITIAL];
    private int size;

    int size() {
        return size;
    }

    void clear() {
        if (entries.length > RowChanges.KEPT) {
            entries = new MetaOverlay.Entry[INITIAL];
            changes = new byte[INITIAL];
        } else {
            Arrays.fill(entries, 0, size, null);
        }
        size = 0;
    }

    /** Sets the row of a key and counts that as a modification. The row may be the current one. */
    void modify(MetaOverlay.Entry entry, byte @Nullable [] row) {
        add(entry, row == entry.row ? SAME_ROW : outcome(row));
        entry.become(row);
    }

    /** Sets the row of a key without counting that as a modification. */
    void amend(MetaOverlay.Entry entry, byte[] row) {
        add(entry, AMENDED | (row == entry.row ? SAME_ROW : outcome(row)));
        entry.set(row);
    }

    private static int outcome(byte @Nullable [] row) {
        return row == null ? DELETED : MetaRow.type(row).ordinal();
    }

    private void add(MetaOverlay.Entry entry, int change) {
        if (size == entries.length) {
            changes = Arrays.copyOf(changes, size + size / 2);
            entries = Arrays.copyOf(entries, changes.length);
        }
        entries[size] = entry;
        changes[size++] = (byte) change;
    }

    /** Returns the changes in database 0 after the first {@code kept} ones. A key may occur several times. */
    Stream<KeyChange> changesSince(int kept, ChangedRows rows) {
        return Arrays.stream(entries, kept, size)
                .filter(Objects::nonNull)
                .filter(entry -> entry.db == 0)
                .map(entry -> entry.change(rows));
    }

    /** Forgets all but the first {@code kept} changes. The {@link UndoLog} restores the rows. */
    void rollback(int kept) {
        while (size > kept) {
            MetaOverlay.Entry entry = entries[--size];
            entries[size] = null;
            if (entry != null && (changes[size] & AMENDED) == 0) {
                entry.untouch();
            }
        }
    }

    /**
     * Returns the keys whose meta rows were replaced after the first {@code kept} changes, ordered by when each first
     * got its current type. A key that no longer exists is ordered by when it was first deleted or first changed as a
     * stream, so that a blocked client learns of its deletion at the point where it would have been served.
     */
    List<DbKey> since(int kept) {
        IdentityHashMap<MetaOverlay.Entry, Integer> positions = new IdentityHashMap<>();
        for (int at = kept; at < size; at++) {
            MetaOverlay.Entry entry = entries[at];
            int outcome = changes[at] & ~AMENDED;
            if (entry != null
                    && (outcome == outcome(entry.row)
                            || (entry.row == null && outcome == ValueType.STREAM.ordinal()))) {
                positions.putIfAbsent(entry, at);
            }
        }
        return positions.entrySet().stream()
                .sorted(Comparator.comparingInt(Map.Entry::getValue))
                .map(position -> new DbKey(position.getKey().db, position.getKey().key))
                .toList();
    }
}
