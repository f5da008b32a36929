package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.Gaps;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A batch's uncommitted rows for all column families: elements, scores and, in exclusive batches, function libraries.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class RowOverlays {
    private final RowOverlay rows = new RowOverlay(Family.ROWS);
    private final RowOverlay scores = new RowOverlay(Family.SCORES);
    private final RowOverlay system = new RowOverlay(Family.SYSTEM);
    private final BatchRowCache kept = new BatchRowCache();
    private final RandomRowBuffer drawn = new RandomRowBuffer();
    private Map<Long, Object> ahead = new HashMap<>(0);
    private final Map<Family, Gaps> gaps = new HashMap<>(0);

    RowOverlay of(Family family) {
        return switch (family) {
            case ROWS -> rows;
            case SCORES -> scores;
            case SYSTEM -> system;
            default -> throw new IllegalArgumentException("no uncommitted rows in " + family);
        };
    }

    /** Returns an element's row from the batch's changes or its cache, or null if it is in neither. */
    byte @Nullable [] element(byte[] key) {
        byte[] own = rows.find(key);
        return own == null ? kept.find(key) : own;
    }

    /** Caches an element's stored row, if it exists. */
    byte @Nullable [] keep(byte[] key, byte @Nullable [] row) {
        if (row != null) {
            kept.keep(key, row);
        }
        return row;
    }

    /**
     * A row drawn from a collection as the batch sees it; see {@link RowOverlay#random} and
     * {@link RandomRowBuffer#next}.
     */
    RowCursor.@Nullable Pick random(Family family, byte[] from, IntFunction<List<RowCursor.Pick>> draw) {
        return of(family).random(() -> drawn.next(from, draw));
    }

    boolean isEmpty() {
        return rows.isEmpty() && scores.isEmpty() && system.isEmpty();
    }

    void clear() {
        rows.clear();
        scores.clear();
        system.clear();
        kept.clear();
        drawn.clear();
        forgetReads();
    }

    /** Discards what reads have learned, which a rollback or a commit makes invalid. */
    void forgetReads() {
        if (!ahead.isEmpty()) {
            ahead = new HashMap<>(); // clearing would keep a large table, and fill it again after every batch
        }
        gaps.clear();
    }

    /** The ranges in which the batch has deleted all stored rows. */
    Gaps gaps(Family family) {
        return gaps.computeIfAbsent(family, absent -> new Gaps());
    }

    /** Returns the value types' decoded state by version. */
    Map<Long, Object> ahead() {
        return ahead;
    }

    void drainTo(RowBatch batch, List<Watches.Listener> listeners) {
        if (!listeners.isEmpty()) {
            listeners.forEach(rows::notifyChanges);
            listeners.forEach(scores::notifyChanges);
        }
        rows.drainTo(batch);
        scores.drainTo(batch);
        system.drainTo(batch);
    }
}
