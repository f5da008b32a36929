package io.cairn.engine.directory;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.DataTypes;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Divides the keys of a checkpoint into consecutive {@link KeyRange}s, in the order of space and name. Several threads
 * can take turns calling {@link #next} and then read their ranges in parallel.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeyScan implements AutoCloseable {
    /** The assumed size of an element that has its own row. */
    private static final int ELEMENT_BYTES = 32;

    private final RowView view;
    private final AppliedState state;
    private final BitSet spaces;
    private final BooleanSupplier isAbandoned;
    private int space;
    private byte[] firstKey;
    private @Nullable RowCursor cursor;

    KeyScan(
            RowView view,
            AppliedState state,
            BitSet spaces,
            int fromSpace,
            byte[] fromKey,
            BooleanSupplier isAbandoned) {
        this.view = view;
        this.state = state;
        this.spaces = spaces;
        this.isAbandoned = isAbandoned;
        this.space = spaces.nextSetBit(fromSpace);
        this.firstKey = space == fromSpace ? fromKey : SystemRows.EMPTY;
    }

    /** Returns the next keys, with values of roughly the given total size, or null after the last key. */
    public synchronized @Nullable KeyRange next(long bytes) throws IOException {
        if (isAbandoned.getAsBoolean()) {
            throw new InterruptedIOException("checkpoint read was cancelled");
        }
        List<KeyRange.Key> keys = new ArrayList<>();
        for (long taken = 0; taken < bytes && space >= 0; ) {
            RowCursor rows = cursor();
            if (rows.valid()) {
                KeyRange.Key key =
                        new KeyRange.Key(space, state.hasSlots() ? 0 : space, MetaKey.name(rows.key()), rows.value());
                keys.add(key);
                taken += estimatedBytes(key);
                rows.next();
            } else {
                closeCursor();
                space = spaces.nextSetBit(space + 1);
                firstKey = SystemRows.EMPTY;
            }
        }
        return keys.isEmpty() ? null : new KeyRange(view, keys);
    }

    private RowCursor cursor() {
        RowCursor open = cursor;
        if (open == null) {
            int namespace = state.namespace(space);
            byte[] end = SystemRows.namespaceStart(namespace + 1);
            open = view.cursor(Family.META, MetaKey.of(namespace, firstKey), end, ReadOptions.DISK_ONCE);
            cursor = open;
            open.seekToFirst();
        }
        return open;
    }

    private static long estimatedBytes(KeyRange.Key key) {
        byte[] row = key.row();
        long bytes = (long) key.name().length + row.length;
        if (!MetaRow.inRows(row)) {
            return bytes;
        }
        long known = DataTypes.of(row).bytes(row);
        return bytes + (known >= 0 ? known : ELEMENT_BYTES * DataTypes.count(row));
    }

    private void closeCursor() {
        RowCursor open = cursor;
        cursor = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public synchronized void close() {
        space = -1;
        closeCursor();
    }
}
