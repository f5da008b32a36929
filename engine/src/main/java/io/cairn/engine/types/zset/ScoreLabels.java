package io.cairn.engine.types.zset;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.LongMemberKey;
import java.util.Arrays;

/**
 * Orders the long members of a sorted set that share a score and a prefix. Such members form a <em>group</em>.
 *
 * <p>A member's SCORES key must sort in member order, which a {@link LongMemberKey} stub cannot ensure because two
 * members may differ only in their last byte. The prefix is therefore followed by a <em>label</em>, a number assigned
 * on insertion that lies between the labels of the member's neighbours. The neighbours are found by binary search,
 * reading and comparing members. When no number is left between two neighbours, {@link Relabelling} makes room
 * around them.
 *
 * <p>Labels are unsigned and range from 1 to 2^64 - 2. They affect only the order of rows. With labels, ZADD takes 0.2
 * ms in a group of ten thousand members. Without them it would have to read the whole group, which takes ZRANGE 50 ms.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class ScoreLabels {
    /** The label of a group's first member. */
    static final long FIRST = 1L << 63;

    /** A member at either end of a group takes one part in 2^23 of the labels there, so 200 million can follow. */
    private static final int END_STEP_SHIFT = 23;

    /** Below all labels. */
    static final long BELOW_ALL = 0;

    /** Above all labels. */
    static final long ABOVE_ALL = -1;

    /** Labels of a member's neighbours, or its own. */
    private record Place(long below, long above, boolean isThere) {}

    private final CommandBatch batch;
    private final long version;

    ScoreLabels(CommandBatch batch, long version) {
        this.batch = batch;
        this.version = version;
    }

    /** Key in SCORES of a long member that is in the set with this score. */
    byte[] key(double score, byte[] member) {
        Place place = find(score, member);
        if (!place.isThere) {
            throw lost();
        }
        return ScoreRows.key(version, score, member, place.below);
    }

    /** Returns the SCORES key for a long member that is being added. The batch may spill meanwhile. */
    byte[] newKey(double score, byte[] member, Relabelling.Moves moves) {
        Place place = find(score, member);
        long label = between(place.below, place.above);
        if (label == BELOW_ALL) {
            new Relabelling(batch, each -> ScoreRows.key(version, score, member, each), moves).around(place.below);
            place = find(score, member);
            label = between(place.below, place.above);
        }
        return ScoreRows.key(version, score, member, label);
    }

    /**
     * Returns a SCORES key that separates the members of this score that are less than {@code member} from the rest.
     * With {@code after}, the member itself is on the lower side.
     */
    byte[] cut(double score, byte[] member, boolean after) {
        Place place = find(score, member);
        byte[] key = ScoreRows.key(version, score, member, place.isThere ? place.below : place.above);
        // Appending a byte gives a key that sorts directly after the row itself.
        return place.isThere ? Arrays.copyOf(key, key.length + (after ? 1 : 0)) : key;
    }

    /** Returns a label between two others, or 0 if there is none. */
    static long between(long below, long above) {
        long gap = above - below;
        if (gap == 1) {
            return 0;
        }
        if (below == BELOW_ALL && above == ABOVE_ALL) {
            return FIRST;
        }
        long step = Math.max(1, gap >>> END_STEP_SHIFT);
        if (above == ABOVE_ALL) {
            return below + step;
        }
        return below == BELOW_ALL ? above - step : below + (gap >>> 1);
    }

    private Place find(double score, byte[] member) {
        byte[] name = LongMemberKey.name(member);
        long below = BELOW_ALL;
        long above = ABOVE_ALL;
        try (RowCursor group = group(score, member)) {
            while (above - below != 1) {
                byte[] middle = ScoreRows.key(version, score, member, below + ((above - below) >>> 1));
                group.seek(middle);
                if (!group.valid() || Long.compareUnsigned(ScoreRows.label(group.key()), above) >= 0) {
                    group.seekForPrev(middle);
                    if (!group.valid() || Long.compareUnsigned(ScoreRows.label(group.key()), below) <= 0) {
                        break;
                    }
                }
                long label = ScoreRows.label(group.key());
                int order = compare(name, member, group.value());
                if (order == 0) {
                    return new Place(label, label, true);
                }
                if (order < 0) {
                    above = label;
                } else {
                    below = label;
                }
            }
        }
        return new Place(below, above, false);
    }

    /** A cursor over the rows of the group to which a member belongs. */
    private RowCursor group(double score, byte[] member) {
        byte[] end = ScoreRows.key(version, score, member, ABOVE_ALL);
        return batch.rows().cursor(Family.SCORES, ScoreRows.key(version, score, member, BELOW_ALL), end);
    }

    /** Compares a member with another of its group, which is identified by the value of its SCORES row. */
    private int compare(byte[] name, byte[] member, byte[] value) {
        if (ScoreRows.isOf(value, name)) {
            return 0;
        }
        byte[] row = batch.rows().get(Family.ROWS, ScoreRows.rowKey(version, name, value));
        if (row == null) {
            throw lost();
        }
        int tailStart = LongMemberKey.tailStart(row);
        return Arrays.compareUnsigned(member, LongMemberKey.HEAD_BYTES, member.length, row, tailStart, row.length);
    }

    private StorageException lost() {
        return new StorageException("sorted set of version " + version + " is missing a long member");
    }
}
