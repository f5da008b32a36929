package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * A cursor over the changes of one column family in a {@link RocksSpill}, including the deletions.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SpillCursor implements RowCursor {
    private static final byte MARK = (byte) 0xA7;

    private final Family family;
    private final Predicate<byte[]> isDeleted;
    private final Consumer<SpillCursor> onClose;
    private final Slice lower;
    private final Slice upper;
    private final ReadOptions options;
    private final RocksIterator iterator;
    private byte @Nullable [] key;

    SpillCursor(
            RocksDB db,
            Family family,
            byte[] from,
            byte @Nullable [] to,
            Predicate<byte[]> isDeleted,
            Consumer<SpillCursor> onClose) {
        this.family = family;
        this.isDeleted = isDeleted;
        this.onClose = onClose;
        this.lower = new Slice(prefixed(family.id(), from));
        this.upper = new Slice(to == null ? new byte[] {(byte) (family.id() + 1)} : prefixed(family.id(), to));
        this.options = new ReadOptions().setIterateLowerBound(lower).setIterateUpperBound(upper);
        this.iterator = db.newIterator(options);
    }

    @Override
    public void seek(byte[] target) {
        move(at -> at.seek(prefixed(family.id(), target)));
    }

    @Override
    public void seekToFirst() {
        move(RocksIterator::seekToFirst);
    }

    @Override
    public void seekToLast() {
        move(RocksIterator::seekToLast);
    }

    @Override
    public void seekForPrev(byte[] target) {
        move(at -> at.seekForPrev(prefixed(family.id(), target)));
    }

    @Override
    public void next() {
        key();
        move(RocksIterator::next);
    }

    @Override
    public void prev() {
        key();
        move(RocksIterator::prev);
    }

    private void move(Consumer<RocksIterator> movement) {
        if (!iterator.isOwningHandle()) {
            throw new IllegalStateException("cursor is closed");
        }
        key = null;
        movement.accept(iterator);
        if (iterator.isValid()) {
            byte[] prefixed = iterator.key();
            key = Arrays.copyOfRange(prefixed, 1, prefixed.length);
            return;
        }
        try {
            iterator.status();
        } catch (RocksDBException e) {
            throw readFailure(e);
        }
    }

    @Override
    public boolean valid() {
        return key != null;
    }

    @Override
    public byte[] key() {
        if (key == null) {
            throw new IllegalStateException("cursor is not positioned on a row");
        }
        return key;
    }

    @Override
    public byte[] value() {
        return isDeleted.test(key()) ? RowChanges.DELETED : row(iterator.value());
    }

    @Override
    public void close() {
        key = null;
        try (lower;
                upper;
                options;
                iterator) {
            onClose.accept(this);
        }
    }

    /** A corrupt temporary file says nothing about the store, so it is an ordinary failure. */
    static StorageException readFailure(RocksDBException e) {
        return new StorageException(
                "row store could not read the temporary files of a large write: " + e.getMessage(), e);
    }

    static byte[] prefixed(int first, byte[] rest) {
        byte[] all = new byte[1 + rest.length];
        all[0] = (byte) first;
        System.arraycopy(rest, 0, all, 1, rest.length);
        return all;
    }

    static byte[] row(byte[] value) {
        if (value.length == 0) {
            return RowChanges.DELETED;
        }
        return isOnlyMarks(value) ? Arrays.copyOf(value, value.length - 1) : value;
    }

    /** Encodes a row for {@link #row}. Nearly every row is its own encoding, so that a large one is not copied. */
    static byte[] value(byte[] row) {
        return isOnlyMarks(row) ? prefixed(MARK, row) : row;
    }

    private static boolean isOnlyMarks(byte[] bytes) {
        for (byte each : bytes) {
            if (each != MARK) {
                return false;
            }
        }
        return true;
    }
}
