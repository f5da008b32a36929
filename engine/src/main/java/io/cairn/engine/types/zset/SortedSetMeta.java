package io.cairn.engine.types.zset;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.Packed;
import java.util.Arrays;

/**
 * The meta row of a sorted set in rows, in particular the bounds of its members.
 *
 * <pre>
 *   payload := version(8) count(8) counted(1) lowest:str highest:str
 *   str     := length(1) bytes
 * </pre>
 *
 * <p>{@code counted} is 2 if there is a {@link ScoreIndex} and 0 otherwise. {@code lowest} is the first member's SCORES
 * key without the version, truncated to {@link #TAIL_MAX} bytes. {@code highest} is the last member's, or empty if it
 * is longer than that.
 *
 * <p>The bounds are stored because members removed from an end leave tombstones until compaction, and a cursor that
 * starts before them must skip each one. A priority queue would get slower with every pop. A cursor that starts at
 * {@link #from()} avoids them.
 *
 * <p>{@link #added} and {@link #removed} track changes, and {@link #refresh} makes the bounds exact again. In a set
 * with an index they are recomputed only when an end segment is rebalanced, and otherwise merely enclose the members,
 * since recomputing them on every removal would need a cursor each time.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SortedSetMeta {
    /** The stored length of a key: a score plus the default maximum member length of a packed set. */
    static final int TAIL_MAX = 8 + 64;

    private static final byte INDEXED = 2; // 1 was an earlier format with a flat list of segments
    private static final int COUNTED_AT = 16;
    private static final int FIXED_BYTES = 17;

    private final long version;
    private byte[] lowest = ElementRows.NOTHING;
    private byte[] highest = ElementRows.NOTHING;
    private boolean lowestRemoved;
    private boolean highestRemoved;
    private boolean changed;

    /** Creates the bounds of an empty set. */
    SortedSetMeta(long version) {
        this.version = version;
    }

    /** Reads the bounds from a meta row. */
    SortedSetMeta(byte[] row) {
        version = MetaRow.version(row);
        int at = MetaRow.payloadStart(row) + FIXED_BYTES;
        lowest = Arrays.copyOfRange(row, at + 1, at + 1 + row[at]);
        at += 1 + row[at];
        highest = Arrays.copyOfRange(row, at + 1, at + 1 + row[at]);
    }

    /** Whether a sorted set in rows has an index. */
    static boolean isCounted(byte[] row) {
        byte counted = row[MetaRow.payloadStart(row) + COUNTED_AT];
        if (counted != 0 && counted != INDEXED) {
            throw new StorageException("sorted set with an unknown index format " + counted);
        }
        return counted == INDEXED;
    }

    /** The meta row. */
    byte[] row(Encoding encoding, long expireAtMillis, long count, boolean counted) {
        int size = FIXED_BYTES + 1 + lowest.length + 1 + highest.length;
        byte[] row = MetaRow.allocate(ValueType.ZSET, encoding, true, expireAtMillis, size);
        MetaRow.payloadLong(row, 0, version);
        MetaRow.payloadLong(row, 8, count);
        int at = MetaRow.payloadStart(row) + COUNTED_AT;
        row[at++] = counted ? INDEXED : 0;
        at = Packed.putElement(row, at, lowest);
        Packed.putElement(row, at, highest);
        return row;
    }

    /** Returns an inclusive lower bound of the members' SCORES keys. */
    byte[] from() {
        return key(lowest, 0);
    }

    /** Returns an exclusive upper bound of the members' SCORES keys. */
    byte[] to() {
        return highest.length == 0
                ? ScoreRows.bound(version, Double.POSITIVE_INFINITY, true)
                : key(highest, 1); // appending a zero byte gives the next possible key
    }

    private byte[] key(byte[] tail, int zeroes) {
        byte[] key = Arrays.copyOf(ElementRows.bound(version, 0), Long.BYTES + tail.length + zeroes);
        System.arraycopy(tail, 0, key, Long.BYTES, tail.length);
        return key;
    }

    /** A cursor over all members as the batch sees them. */
    RowCursor members(CommandBatch batch) {
        return batch.rows().cursor(Family.SCORES, from(), to());
    }

    /** Returns whether a bound differs from the meta row. */
    boolean haveChanged() {
        return changed;
    }

    /** Records that a member with this SCORES key was added. */
    void added(byte[] key) {
        boolean first = lowest.length == 0;
        int order = Arrays.compareUnsigned(key, Long.BYTES, tailEnd(key), lowest, 0, lowest.length);
        if (first || order <= 0) {
            lowestRemoved = false;
            changed |= order != 0;
            lowest = tail(key);
        }
        boolean known = highest.length > 0;
        int toHighest = Arrays.compareUnsigned(key, Long.BYTES, key.length, highest, 0, highest.length);
        if (first || (known && toHighest >= 0)) {
            highestRemoved = false;
            changed |= toHighest != 0;
            highest = orUnknown(key);
        }
    }

    /** Records that a member with this SCORES key was removed. */
    void removed(byte[] key) {
        lowestRemoved |= Arrays.equals(key, Long.BYTES, tailEnd(key), lowest, 0, lowest.length);
        highestRemoved |= Arrays.equals(key, Long.BYTES, key.length, highest, 0, highest.length);
    }

    /** Sets one bound to the key of the member known to be at that end. */
    void setEnd(byte[] key, boolean atHighest) {
        byte[] found = atHighest ? orUnknown(key) : tail(key);
        changed |= !Arrays.equals(found, atHighest ? highest : lowest);
        if (atHighest) {
            highest = found;
            highestRemoved = false;
        } else {
            lowest = found;
            lowestRemoved = false;
        }
    }

    /** Records that members near an end were removed, though not necessarily the one at the bound. */
    void moved(boolean lowestMoved, boolean highestMoved) {
        lowestRemoved |= lowestMoved;
        highestRemoved |= highestMoved;
    }

    /** Recomputes the bounds at which members were removed. The set must not be empty. */
    void refresh(CommandBatch batch) {
        if (!lowestRemoved && !highestRemoved) {
            return;
        }
        try (RowCursor members = members(batch)) {
            if (lowestRemoved) {
                members.seekToFirst();
                byte[] found = tail(member(members));
                changed |= !Arrays.equals(found, lowest);
                lowest = found;
            }
            if (highestRemoved) {
                members.seekToLast();
                byte[] found = orUnknown(member(members));
                changed |= !Arrays.equals(found, highest);
                highest = found;
            }
        }
        lowestRemoved = false;
        highestRemoved = false;
    }

    private byte[] member(RowCursor members) {
        if (!members.valid()) {
            throw new StorageException("sorted set of version " + version + " has fewer members than counted");
        }
        return members.key();
    }

    private static byte[] tail(byte[] key) {
        return Arrays.copyOfRange(key, Long.BYTES, tailEnd(key));
    }

    private static int tailEnd(byte[] key) {
        return Math.min(key.length, Long.BYTES + TAIL_MAX);
    }

    private static byte[] orUnknown(byte[] key) {
        return key.length - Long.BYTES > TAIL_MAX ? ElementRows.NOTHING : tail(key);
    }
}
