package io.cairn.engine.inspect;

import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells what a namespace is used for: a database or slot, garbage that awaits collection, or nothing.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Namespaces {
    private final RowView rows;
    private final long[] spaces; // namespace in the high half, space in the low half, sorted
    private final List<int[]> copies = new ArrayList<>();

    Namespaces(RowView rows, AppliedState state) {
        this.rows = rows;
        this.spaces = new long[state.spaces()];
        Arrays.setAll(spaces, space -> (long) state.namespace(space) << 32 | space);
        Arrays.sort(spaces);
        byte[] from = {SystemRows.COPIES};
        byte[] to = {SystemRows.COPIES + 1};
        try (RowCursor marks = rows.cursor(Family.SYSTEM, from, to, ReadMode.DISK)) {
            for (marks.seekToFirst(); marks.valid(); marks.next()) {
                ByteBuffer key = ByteBuffer.wrap(marks.key()).position(1);
                copies.add(new int[] {key.getInt(), key.getInt()});
            }
        }
    }

    /** Returns the database or slot that uses a namespace, or -1. */
    int space(int namespace) {
        int found = Arrays.binarySearch(spaces, (long) namespace << 32);
        int at = found >= 0 ? found : -found - 1;
        return at < spaces.length && spaces[at] >> 32 == namespace && !isCopy(namespace) ? (int) spaces[at] : -1;
    }

    /** Whether the namespace holds copies of keys from a conversion to cluster mode, which the next start deletes. */
    boolean isCopy(int namespace) {
        for (int[] range : copies) {
            if (namespace >= range[0] && namespace < range[1]) {
                return true;
            }
        }
        return false;
    }

    /** Returns the META key up to which a namespace has been collected, or null if it has no garbage marker. */
    byte @Nullable [] collectedTo(int namespace) {
        return rows.get(Family.SYSTEM, SystemRows.trashedNamespace(namespace), ReadMode.DISK);
    }
}
