package io.cairn.engine.types.element;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import java.util.Arrays;
import java.util.function.LongFunction;

/**
 * The element rows of one value while its consistency is checked. A check throws a {@link CorruptStoreException} at the
 * first defect, and only counts rows that the value does not use, because those are harmless.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class CheckedRows {
    private final RowView view;
    private final long version;
    private long orphans;

    public CheckedRows(RowView view, long version) {
        this.view = view;
        this.version = version;
    }

    public long version() {
        return version;
    }

    /** Opens a cursor at the value's first row in a column family. */
    public RowCursor cursor(Family family) {
        return cursor(family, SystemRows.versionStart(version));
    }

    /** Opens a cursor at the value's first row at or after a key. */
    public RowCursor cursor(Family family, byte[] from) {
        RowCursor cursor = view.cursor(family, from, ElementRows.end(version), ReadMode.DISK);
        try {
            cursor.seekToFirst();
            return cursor;
        } catch (RuntimeException e) {
            cursor.close();
            throw e;
        }
    }

    /** Throws unless each possible ROWS key of a sparse value can be looked up, and a cursor finds the same rows. */
    public void requireLookups(long count, LongFunction<byte[]> keys) {
        try (RowCursor cursor = cursor(Family.ROWS)) {
            for (long number = 0; number < count; number++) {
                byte[] key = keys.apply(number);
                boolean isFound = cursor.valid() && Arrays.equals(cursor.key(), key);
                if (isFound) {
                    cursor.next();
                } else {
                    require(view.get(Family.ROWS, key, ReadMode.DISK) == null, "a scan misses a row");
                }
            }
            require(!cursor.valid(), "a row lies beyond the end of the value");
        }
    }

    /** Counts rows that the value does not use. */
    public void orphaned(long rows) {
        orphans += rows;
    }

    /** Counts all rows in a column family that this type of value does not use. */
    public void expectNone(Family family) {
        try (RowCursor cursor = cursor(family)) {
            for (; cursor.valid(); cursor.next()) {
                orphans++;
            }
        }
    }

    /** The number of rows that the value does not use. */
    public long orphans() {
        return orphans;
    }

    /** Throws unless a condition holds. */
    public static void require(boolean holds, String problem) {
        if (!holds) {
            throw new CorruptStoreException(problem);
        }
    }

    /** Throws unless a stored count is the number of items that were found. */
    public static void requireCount(String what, long stored, long found) {
        if (stored != found) {
            throw new CorruptStoreException("the " + what + " is " + stored + ", but " + found + " are stored");
        }
    }

    /** Throws unless a meta row holds as many {@link Packed} elements as it states, each of {@code stride} strings. */
    public static void requirePacked(byte[] row, int stride) {
        Packed strings = new Packed(row, MetaRow.payloadStart(row));
        long found = 0;
        for (; strings.next(); found++) {
            require(strings.start() <= strings.end() && strings.end() <= row.length, "an element is truncated");
        }
        require(found % stride == 0, "a field has no value");
        requireCount("element count", strings.count(), found / stride);
    }

    /** Throws unless the key of an element row has the hash of its member, without which lookups miss it. */
    public static void requireHash(byte[] key) {
        require(
                ElementRows.isStub(key)
                        || (int) ElementRows.hash(key) == MemberHash.of(key, ElementRows.MEMBER_START, key.length),
                "an element is stored under the wrong hash");
    }
}
