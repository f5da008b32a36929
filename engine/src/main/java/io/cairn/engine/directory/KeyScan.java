package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.ValueReadAhead;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Divides the keys of a checkpoint into consecutive {@link KeyRange}s, in the order of space and name. Several threads
 * can take turns calling {@link #next} and then read their ranges in parallel. The rows of small values are
 * {@linkplain ValueReadAhead read ahead}.
 *
 * <p>A scan in <em>version order</em> returns the keys that have rows after all others, as {@link DeferredKeys}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeyScan implements AutoCloseable {
    /** The space that denotes the keys in version order. In a position, their rank takes the place of their name. */
    public static final int VERSION_SPACE = Integer.MAX_VALUE - 1;

    /** The assumed size of an element that has its own row. */
    private static final int ELEMENT_BYTES = 32;

    private final RowView view;
    private final AppliedState state;
    private final BooleanSupplier isAbandoned;
    private final ValueReadAhead ahead;
    private final @Nullable DeferredKeys deferred;
    private final int fromSpace;
    private final byte[] fromKey;
    private boolean isBeforeStart; // the keys are read only to defer them again
    private BitSet spaces;
    private boolean hasBegun;
    private int space;
    private byte[] firstKey = SystemRows.EMPTY;
    private @Nullable RowCursor cursor;
    private byte @Nullable [] unreadable; // the key whose meta row could not be read

    KeyScan(
            RowView view,
            AppliedState state,
            BitSet spaces,
            int fromSpace,
            byte[] fromKey,
            BooleanSupplier isAbandoned,
            @Nullable DeferredKeys deferred) {
        this.view = view;
        this.state = state;
        this.spaces = spaces;
        this.isAbandoned = isAbandoned;
        this.deferred = deferred;
        this.fromSpace = fromSpace;
        this.fromKey = fromKey;
        this.isBeforeStart = deferred != null && deferred.isRepeated();
        this.ahead = new ValueReadAhead(view, this::read);
    }

    /** Returns the next keys, with values of roughly the given total size, or null after the last key. */
    public synchronized @Nullable KeyRange next(long bytes) throws IOException {
        try {
            List<KeyRange.Key> keys = nextInKeyOrder(bytes);
            if (keys.isEmpty() && deferred != null) {
                keys = nextInVersionOrder(deferred, bytes);
            }
            return keys.isEmpty() ? null : new KeyRange(keys);
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private List<KeyRange.Key> nextInKeyOrder(long bytes) throws IOException {
        List<KeyRange.Key> keys = new ArrayList<>();
        for (long taken = 0; taken < bytes; ) {
            ValueReadAhead.Key key = nextKey();
            if (key == null) {
                break;
            }
            byte[] name = MetaKey.name(key.metaKey());
            keys.add(new KeyRange.Key(key.space(), db(key), name, key.row(), key.rows(), null));
            taken += size(name, key.row(), key.loadedBytes());
        }
        return keys;
    }

    private List<KeyRange.Key> nextInVersionOrder(DeferredKeys sorted, long bytes) {
        List<KeyRange.Key> keys = new ArrayList<>();
        for (long taken = 0; taken < bytes; ) {
            KeyRange.Key key = sorted.next(fromSpace == VERSION_SPACE ? fromKey : SystemRows.EMPTY);
            if (key == null) {
                break;
            }
            keys.add(key);
            taken += size(key.name(), key.row(), sorted.loadedBytes());
        }
        return keys;
    }

    private static long size(byte[] name, byte[] row, long loadedBytes) {
        return Math.max(loadedBytes, estimatedRowBytes(row)) + name.length + row.length;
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
        while (advance()) {
            if (deferred == null) {
                return current();
            }
            isBeforeStart = isBeforeStart && precedesStart();
            if (!isBeforeStart || MetaRow.inRows(cursor().head())) {
                ValueReadAhead.Key key = current();
                if (!deferred.offer(key) && !isBeforeStart) {
                    return key;
                }
            }
            deferred.progress();
        }
        return null;
    }

    private boolean precedesStart() {
        return space < fromSpace
                || (space == fromSpace && Arrays.compareUnsigned(MetaKey.name(cursor().key()), fromKey) < 0);
    }

    /** Moves to the next key, and returns whether there is one. */
    private boolean advance() {
        if (!hasBegun) {
            begin();
        } else if (cursor != null) {
            cursor.next();
        }
        while (space >= 0 && !cursor().valid()) {
            closeCursor();
            space = spaces.nextSetBit(space + 1);
            firstKey = SystemRows.EMPTY;
        }
        return space >= 0;
    }

    /** Leaves out the empty spaces, because a cursor for each of thousands of slots would be slow. */
    private void begin() {
        if (spaces.cardinality() > 1) {
            spaces = state.search(view, ReadMode.DISK_ONCE).inUse(spaces);
        }
        space = spaces.nextSetBit(isBeforeStart ? 0 : fromSpace);
        firstKey = space == fromSpace && !isBeforeStart ? fromKey : SystemRows.EMPTY;
        hasBegun = true;
    }

    private ValueReadAhead.Key current() {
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
            open = view.cursor(Family.META, MetaKey.of(namespace, firstKey), end, ReadMode.DISK_ONCE);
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
        hasBegun = true;
        space = -1;
        ahead.close();
        closeCursor();
        if (deferred != null) {
            deferred.close();
        }
    }
}
