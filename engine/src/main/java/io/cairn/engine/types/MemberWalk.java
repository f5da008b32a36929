package io.cairn.engine.types;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.zset.ScoreRows;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Uses a merge join to look up members of a large set or sorted set, which is stored as element rows. The members must
 * be requested in row order, as an {@link io.cairn.engine.types.element.ElementCursor} over another collection returns
 * them. Advancing a cursor costs a fraction of a point lookup.
 *
 * <p>The collection must not be modified meanwhile, and this object must be closed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class MemberWalk implements AutoCloseable {
    /** A command uses point lookups in any further collections, because each open cursor takes memory. */
    public static final int MAX_OPEN = 32;

    /** The number of rows to step over before a seek is cheaper. */
    private static final int MAX_STEPS = 64;

    /** The same for a lookup that the row cache answers. */
    private static final int CACHED_STEPS = 4;

    private static final byte[] NO_ROW = {};

    private final long version;
    private final RowCursor rows;
    private byte[] current = NO_ROW; // key of the row that the cursor is on
    private boolean begun;

    private MemberWalk(CommandBatch batch, byte[] row) {
        version = MetaRow.version(row);
        rows = ElementRows.cursor(batch, row);
    }

    /**
     * Returns an instance for {@code lookups} lookups, or null if point lookups are cheaper because the collection is
     * packed or much larger.
     */
    public static @Nullable MemberWalk along(long lookups, CommandBatch batch, byte[] row) {
        return pays(lookups, batch, row) ? new MemberWalk(batch, row) : null;
    }

    /** Estimates the rows that these lookups visit, with or without an instance. */
    public static long rows(long lookups, CommandBatch batch, byte[] row) {
        return pays(lookups, batch, row) ? ElementRows.count(row) : MetaRow.inRows(row) ? lookups : 0;
    }

    private static boolean pays(long lookups, CommandBatch batch, byte[] row) {
        return MetaRow.inRows(row)
                && ElementRows.count(row) / (batch.rows().isCached(MetaRow.version(row)) ? CACHED_STEPS : MAX_STEPS)
                        < lookups;
    }

    /**
     * Returns whether the collection contains the member in {@code bytes[start, end)}, as returned by the other
     * collection's cursor. The member must not precede the previous one.
     */
    public boolean contains(byte[] bytes, int start, int end) {
        return isAt(row(bytes, start, end));
    }

    /** Like {@link #contains}, but returns the score of a sorted set member, or NaN if it is absent. */
    public double score(byte[] bytes, int start, int end) {
        return contains(bytes, start, end) ? ScoreRows.score(current, rows.value()) : Double.NaN;
    }

    /** Returns the other collection's row key if the member is a slice of it, or builds an equivalent key. */
    private byte[] row(byte[] bytes, int start, int end) {
        return start == ElementRows.MEMBER_START && end == bytes.length
                ? bytes
                : ElementRows.key(version, Arrays.copyOfRange(bytes, start, end));
    }

    /** The row keys of both collections differ only in the version, and sort by the bytes after it. */
    private boolean isAt(byte[] wanted) {
        if (!begun) {
            begun = true;
            seek(wanted);
        }
        for (int steps = 0; current.length > 0; steps++) {
            int order = Arrays.compareUnsigned(
                    current, ElementRows.HASH_START, current.length, wanted, ElementRows.HASH_START, wanted.length);
            if (order >= 0) {
                return order == 0;
            }
            if (steps == MAX_STEPS) {
                seek(wanted);
            } else {
                rows.next();
                current = rows.valid() ? rows.key() : NO_ROW;
            }
        }
        return false;
    }

    private void seek(byte[] wanted) {
        rows.seek(ElementRows.withVersion(version, wanted));
        current = rows.valid() ? rows.key() : NO_ROW;
    }

    @Override
    public void close() {
        rows.close();
    }
}
