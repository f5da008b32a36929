package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptRangeSearch;
import io.cairn.engine.rows.CorruptStoreException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.Slice;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/**
 * Finds the keys of one SST file within a range, without the database and its other files.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SstKeys implements AutoCloseable {
    private final RocksDatabase database;
    private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();
    private final SstFileReaderIterator iterator;
    private final byte[] to;
    private byte @Nullable [] key; // the iterator's current key

    /** Opens a file of a database for the keys from {@code from} (inclusive) to {@code to} (exclusive). */
    SstKeys(RocksDatabase database, Path file, byte[] from, byte[] to) {
        this.database = database;
        this.to = to;
        try {
            SstFileReader reader = own(new SstFileReader(own(new Options())));
            reader.open(file.toString());
            ReadOptions bounds = own(new ReadOptions()).setFillCache(false);
            bounds.setIterateLowerBound(own(new Slice(from))).setIterateUpperBound(own(new Slice(to)));
            iterator = own(reader.newIterator(bounds));
        } catch (RocksDBException e) {
            close();
            throw database.readFailure(e);
        }
    }

    private <T extends AbstractNativeReference> T own(T created) {
        owned.push(created);
        return created;
    }

    /** Returns the lowest key that is not below a position, or null if there is none. */
    byte @Nullable [] ceiling(byte[] position) {
        if (Arrays.compareUnsigned(position, to) >= 0) {
            return null;
        }
        if (key != null && isSuccessor(position, key)) {
            iterator.next();
        } else {
            iterator.seek(position);
        }
        return current();
    }

    private static boolean isSuccessor(byte[] position, byte[] of) {
        return position.length == of.length + 1
                && position[of.length] == 0
                && Arrays.equals(position, 0, of.length, of, 0, of.length);
    }

    /** Like {@link #ceiling}, but continues after corrupt blocks. */
    byte @Nullable [] readableCeiling(byte[] position) {
        for (byte[] from = position; ; ) {
            try {
                return ceiling(from);
            } catch (CorruptStoreException e) {
                from = new CorruptRangeSearch(this::canSeek, to).end(from);
            }
        }
    }

    private boolean canSeek(byte[] position) {
        try {
            ceiling(position);
            return true;
        } catch (CorruptStoreException e) {
            return false;
        }
    }

    /** Returns the highest key below a position, or null if there is none. */
    byte @Nullable [] lower(byte[] position) {
        iterator.seekForPrev(position);
        if (Arrays.equals(current(), position)) {
            iterator.prev();
        }
        return current();
    }

    private byte @Nullable [] current() {
        key = iterator.isValid() ? iterator.key() : null;
        if (key != null) {
            return key;
        }
        try {
            iterator.status();
            return null;
        } catch (RocksDBException e) {
            throw database.readFailure(e);
        }
    }

    @Override
    public void close() {
        while (!owned.isEmpty()) {
            owned.pop().close();
        }
    }
}
