package io.cairn.engine.types.zset;

import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.PackedScores;
import io.cairn.engine.types.element.Scored;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a range of a sorted set in ascending or descending order.
 *
 * <p>{@link #next()} advances and {@link #current()} returns the current member. The set must not be modified
 * meanwhile, and the cursor must be closed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public abstract sealed class ScoredCursor implements AutoCloseable {
    private ScoredCursor() {}

    /** Advances to the next member and returns false after the last. */
    public abstract boolean next();

    /** Returns the current member and its score. */
    public abstract Scored current();

    /**
     * Skips {@code count} members and returns this cursor, or an empty one if there are fewer. Closes this cursor on
     * failure.
     */
    final ScoredCursor skip(long count) {
        try {
            long passed = 0;
            while (passed < count && next()) {
                passed++;
            }
            if (passed == count) {
                return this;
            }
        } catch (RuntimeException e) {
            close();
            throw e;
        }
        close();
        return empty();
    }

    @Override
    public void close() {}

    /** Returns an empty cursor. */
    public static ScoredCursor empty() {
        return new OverRows(null, key -> null, false, 0);
    }

    /** A cursor over the members from index {@code from} to {@code to} (exclusive), the last one first if reverse. */
    static ScoredCursor packed(PackedScores packed, int from, int to, boolean reverse) {
        return new OverPacked(packed, from, to, reverse);
    }

    /**
     * A cursor over at most {@code limit} SCORES rows from the current position of {@code rows}, which it closes.
     *
     * @param byMember looks up the rows of long members
     */
    static ScoredCursor rows(RowCursor rows, ScoreRows.Rows byMember, boolean reverse, long limit) {
        return new OverRows(rows, byMember, reverse, limit);
    }

    private static final class OverPacked extends ScoredCursor {
        private final PackedScores packed;
        private final int last;
        private final int step;
        private int index;

        OverPacked(PackedScores packed, int from, int to, boolean reverse) {
            this.packed = packed;
            this.step = reverse ? -1 : 1;
            this.index = reverse ? to : from - 1;
            this.last = reverse ? from : to - 1;
        }

        @Override
        public boolean next() {
            if (step > 0 ? index >= last : index <= last) {
                return false;
            }
            index += step;
            return true;
        }

        @Override
        public Scored current() {
            return packed.at(index);
        }
    }

    private static final class OverRows extends ScoredCursor {
        private final @Nullable RowCursor rows;
        private final ScoreRows.Rows byMember;
        private final boolean reverse;
        private final long limit;
        private long moved;

        OverRows(@Nullable RowCursor rows, ScoreRows.Rows byMember, boolean reverse, long limit) {
            this.rows = rows;
            this.byMember = byMember;
            this.reverse = reverse;
            this.limit = limit;
        }

        @Override
        public boolean next() {
            RowCursor cursor = rows;
            if (cursor == null || moved >= limit) {
                return false;
            }
            if (moved > 0) {
                if (reverse) {
                    cursor.prev();
                } else {
                    cursor.next();
                }
            }
            moved++;
            return cursor.valid();
        }

        @Override
        public Scored current() {
            RowCursor cursor = rows;
            if (cursor == null) {
                throw new IllegalStateException("cursor is not on a member");
            }
            return ScoreRows.scored(cursor, byMember);
        }

        @Override
        public void close() {
            RowCursor cursor = rows;
            if (cursor != null) {
                cursor.close();
            }
        }
    }
}
