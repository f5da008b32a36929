package io.cairn.engine.types.element;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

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
    private @Nullable Naming naming;

    /** The place of a row. */
    public record Row(Family family, ByteBuffer key) {}

    private record Naming(Set<Row> used, List<Row> unused) {}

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

    /** Makes the check name the unused rows, which takes heap, and returns the list that it fills. */
    public List<Row> namingOrphans() {
        naming = new Naming(new HashSet<>(), new ArrayList<>());
        return naming.unused();
    }

    /** Counts a row that the value does not use. */
    public void orphaned(Family family, byte[] key) {
        orphans++;
        if (naming != null) {
            naming.unused().add(new Row(family, ByteBuffer.wrap(key)));
        }
    }

    /** Notes a row that the value uses, for {@link #orphanedBesidesUsed}. */
    public void used(Family family, byte[] key) {
        if (naming != null) {
            naming.used().add(new Row(family, ByteBuffer.wrap(key)));
        }
    }

    /** Counts the given number of unused rows: those from a key onward that have not been noted as {@link #used}. */
    public void orphanedBesidesUsed(long rows, Family family, byte[] from) {
        orphans += rows;
        if (naming != null && rows > 0) {
            try (RowCursor cursor = cursor(family, from)) {
                for (; cursor.valid(); cursor.next()) {
                    Row row = new Row(family, ByteBuffer.wrap(cursor.key()));
                    if (!naming.used().contains(row)) {
                        naming.unused().add(row);
                    }
                }
            }
        }
    }

    /** Counts all rows in a column family that this type of value does not use. */
    public void expectNone(Family family) {
        try (RowCursor cursor = cursor(family)) {
            for (; cursor.valid(); cursor.next()) {
                orphaned(family, cursor.key());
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
