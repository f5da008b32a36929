package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.ValueReadAhead;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Divides the keys of a checkpoint into consecutive {@link KeyRange}s, in the order of space and name. Several threads
 * can take turns calling {@link #next} and then read their ranges in parallel. The rows of small values are
 * {@linkplain ValueReadAhead read ahead}.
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
    private final ValueReadAhead ahead;
    private int space;
    private byte[] firstKey;
    private @Nullable RowCursor cursor;
    private byte @Nullable [] unreadable; // the key whose meta row could not be read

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
        this.ahead = new ValueReadAhead(view, this::read);
    }

    /** Returns the next keys, with values of roughly the given total size, or null after the last key. */
    public synchronized @Nullable KeyRange next(long bytes) throws IOException {
        List<KeyRange.Key> keys = new ArrayList<>();
        for (long taken = 0; taken < bytes; ) {
            ValueReadAhead.Key key = nextKey();
            if (key == null) {
                break;
            }
            byte[] name = MetaKey.name(key.metaKey());
            keys.add(new KeyRange.Key(key.space(), db(key), name, key.row(), key.rows()));
            taken += name.length + key.row().length + Math.max(key.loadedBytes(), estimatedRowBytes(key.row()));
        }
        return keys.isEmpty() ? null : new KeyRange(keys);
    }

    /** Implements {@link Checkpoint#drain(int, byte[], Predicate, EntrySink)} for the remaining keys. */
    synchronized byte @Nullable [] drain(Predicate<byte[]> continues, EntrySink sink) throws IOException {
        while (true) {
            ValueReadAhead.Key key;
            try {
                key = nextKey();
            } catch (RuntimeException e) {
                if (unreadable != null && !continues.test(unreadable)) {
                    return unreadable;
                }
                throw e;
            }
            if (key == null) {
                return null;
            }
            byte[] name = MetaKey.name(key.metaKey());
            if (!continues.test(name)) {
                return name;
            }
            DataTypes.drain(db(key), name, key.row(), key.rows(), sink);
        }
    }

    private ValueReadAhead.@Nullable Key nextKey() throws InterruptedIOException {
        if (isAbandoned.getAsBoolean()) {
            throw new InterruptedIOException("checkpoint read was cancelled");
        }
        return ahead.next();
    }

    private int db(ValueReadAhead.Key key) {
        return state.hasSlots() ? 0 : key.space();
    }

    private ValueReadAhead.@Nullable Key read() {
        if (cursor != null) {
            cursor.next();
        }
        while (space >= 0 && !cursor().valid()) {
            closeCursor();
            space = spaces.nextSetBit(space + 1);
            firstKey = SystemRows.EMPTY;
        }
        if (space < 0) {
            return null;
        }
        byte[] metaKey = cursor().key();
        try {
            return new ValueReadAhead.Key(space, metaKey, cursor().value(), view);
        } catch (RuntimeException e) {
            unreadable = MetaKey.name(metaKey);
            throw e;
        }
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

    private static long estimatedRowBytes(byte[] row) {
        if (!MetaRow.inRows(row)) {
            return 0;
        }
        long known = DataTypes.of(row).bytes(row);
        return known >= 0 ? known : ELEMENT_BYTES * DataTypes.count(row);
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
        ahead.close();
        closeCursor();
    }
}
