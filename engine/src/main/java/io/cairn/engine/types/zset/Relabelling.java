package io.cairn.engine.types.zset;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.Slices;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Makes room in a group of {@link ScoreLabels} by spreading the members of one range of labels evenly over that range.
 *
 * <ul>
 *   <li>The range is the smallest aligned one that is sparse enough. Wider ranges must be sparser, so many insertions
 *       pass before one is relabelled again, and an insertion moves a logarithmic number of rows on average.
 *   <li>A single relabelling can still move most of the group, so it works in {@link Slices}.
 *   <li>The rows are in member order after every move. Those that get a lower label move first, in ascending order, and
 *       then the others in descending order.
 * </ul>
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Relabelling {
    /** The narrowest range has 2^16 labels, and is sparse enough with 16 members. */
    private static final int MIN_RANGE_BITS = 16;

    private static final int MIN_RANGE_MEMBERS = 16;

    /** Each further range is 16 times as wide, and may have four times as many members. */
    private static final int WIDENING_BITS = 4;

    private static final int MEMBER_GROWTH = 4;

    /** Is notified of relabelled rows. */
    interface Moves {
        /** Called when the key of a SCORES row changes. */
        void moved(byte[] before, byte[] after);

        /** Must settle and forget all that refers to uncommitted rows, because the batch may spill next. */
        void beforeSpill();
    }

    private record Move(byte[] from, byte[] to, byte[] value) {}

    private final CommandBatch batch;
    private final LongFunction<byte[]> keys;
    private final Moves moves;
    private final Slices slices;

    // The first and last label of the range, and the number of its members.
    private long first;
    private long last;
    private long count;

    /** Creates a relabelling of the group whose SCORES keys {@code keys} derives from labels. */
    Relabelling(CommandBatch batch, LongFunction<byte[]> keys, Moves moves) {
        this.batch = batch;
        this.keys = keys;
        this.moves = moves;
        this.slices = new Slices(batch);
    }

    /** Leaves free labels on both sides of each member near a label. */
    void around(long label) {
        long maxMembers = MIN_RANGE_MEMBERS;
        for (int bits = MIN_RANGE_BITS; !choose(label, bits, maxMembers); bits += WIDENING_BITS) {
            maxMembers *= MEMBER_GROWTH;
        }
        move(true);
        move(false);
    }

    /** Chooses the range of {@code 2^bits} labels, and returns whether it is sparse enough. The widest always is. */
    private boolean choose(long label, int bits, long maxMembers) {
        long mask = -1L >>> (Long.SIZE - bits);
        first = label & ~mask;
        last = label | mask;
        count = 0;
        try (RowCursor rows = open(first, last)) {
            for (rows.seekToFirst(); rows.valid(); rows.next()) {
                if (++count > maxMembers && bits < Long.SIZE) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Moves the members whose label falls, or else those whose label rises. */
    private void move(boolean falls) {
        long distance = Long.divideUnsigned(last - first, count + 1);
        long next = falls ? first : last; // the rows that have moved are behind this label
        for (long visited = 0; visited < count; ) {
            List<Move> slice = new ArrayList<>();
            try (RowCursor rows = falls ? open(next, last) : open(first, next)) {
                for (start(rows, falls); visited < count && !slices.isFull(); advance(rows, falls)) {
                    byte[] key = rows.key();
                    long label = ScoreRows.label(key);
                    long target = first + distance * (falls ? visited + 1 : count - visited);
                    if (Long.compareUnsigned(falls ? target : label, falls ? label : target) < 0) {
                        slice.add(new Move(key, keys.apply(target), rows.value()));
                        slices.add(2L * key.length);
                    }
                    next = falls ? label + 1 : label - 1;
                    visited++;
                }
            }
            slice.forEach(this::apply);
            if (slices.isFull()) {
                moves.beforeSpill();
                slices.next();
            }
        }
    }

    private void apply(Move move) {
        batch.rows().delete(Family.SCORES, move.from());
        batch.rows().put(Family.SCORES, move.to(), move.value());
        moves.moved(move.from(), move.to());
    }

    private static void start(RowCursor rows, boolean ascends) {
        if (ascends) {
            rows.seekToFirst();
        } else {
            rows.seekToLast();
        }
    }

    private static void advance(RowCursor rows, boolean ascends) {
        if (ascends) {
            rows.next();
        } else {
            rows.prev();
        }
    }

    /** Opens a cursor over the rows from one label to another, both inclusive. */
    private RowCursor open(long from, long to) {
        byte[] end = keys.apply(to);
        return batch.rows().cursor(Family.SCORES, keys.apply(from), Arrays.copyOf(end, end.length + 1));
    }
}
