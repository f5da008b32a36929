package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.Gaps;
import io.cairn.engine.rows.MergedCursor;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.Spill;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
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
    private final List<Runnable> whenDiscarded = new ArrayList<>(0);
    private @Nullable Spill spill; // has the older changes of elements and scores

    RowOverlay of(Family family) {
        return switch (family) {
            case ROWS -> rows;
            case SCORES -> scores;
            case SYSTEM -> system;
            default -> throw new IllegalArgumentException("no uncommitted rows in " + family);
        };
    }

    /** Returns the row that the batch has given a key, or its tombstone, or null if it has not changed it. */
    byte @Nullable [] find(Family family, byte[] key) {
        byte[] own = of(family).find(key);
        return own != null || spill == null ? own : spill.find(family, key);
    }

    /** Returns whether some changes are not on the heap. */
    boolean isSpilled() {
        return spill != null;
    }

    /** Merges the spilled changes in a range over a cursor of the store, for a {@code GapCursor}. */
    RowCursor withSpilled(RowCursor stored, Family family, byte[] from, byte @Nullable [] to) {
        return spill == null || !spill.mayHave(family, from, to)
                ? stored
                : MergedCursor.withTombstones(spill.cursor(family, from, to, key -> false), stored);
    }

    /** Returns an element's row from the batch's changes or its cache, or null if it is in neither. */
    byte @Nullable [] element(byte[] key) {
        byte[] own = find(Family.ROWS, key);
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
    RowCursor.@Nullable Pick random(
            Family family,
            byte[] from,
            byte[] to,
            long count,
            RandomGenerator random,
            IntFunction<List<RowCursor.Pick>> draw) {
        return spill != null ? null : of(family).random(from, to, count, random, () -> drawn.next(from, draw));
    }

    boolean isEmpty() {
        return rows.isEmpty() && scores.isEmpty() && system.isEmpty() && spill == null;
    }

    void clear() {
        rows.clear();
        scores.clear();
        system.clear();
        spill = null;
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
        while (!whenDiscarded.isEmpty()) {
            whenDiscarded.remove(whenDiscarded.size() - 1).run();
        }
    }

    /** Adds a task for the next rollback, or for an end without a commit. The last one runs first. */
    void whenDiscarded(Runnable task) {
        whenDiscarded.add(task);
    }

    /** Records that the store has the changes. */
    void committed() {
        whenDiscarded.clear();
    }

    /** The ranges in which the batch has deleted all stored rows. */
    Gaps gaps(Family family) {
        return gaps.computeIfAbsent(family, absent -> new Gaps());
    }

    /** Returns the value types' decoded state by version. */
    Map<Long, Object> ahead() {
        return ahead;
    }

    /** Adds the new element rows, and subtracts those that they replace. */
    void addChanges(RowSizes sizes) {
        rows.addChanges(sizes);
        scores.addChanges(sizes);
    }

    /** Moves the changes of elements and scores to a spill, by way of an empty batch. */
    void spillTo(Spill into, RowBatch batch, List<Watches.Listener> listeners) {
        spill = into;
        drainElements(batch, listeners);
        into.take(batch);
        gaps(Family.ROWS).split(rows.puts());
        gaps(Family.SCORES).split(scores.puts());
        rows.clear();
        scores.clear();
        kept.clear();
        ahead = new HashMap<>(); // it may refer to writable rows
    }

    /** Leaves the rows of versions that the store has never had out of the commit that follows. */
    void omit(Set<Long> versions) {
        rows.omit(versions);
        scores.omit(versions);
    }

    void drainTo(RowBatch batch, List<Watches.Listener> listeners) {
        drainElements(batch, listeners);
        system.drainTo(batch, null);
    }

    private void drainElements(RowBatch batch, List<Watches.Listener> listeners) {
        if (!listeners.isEmpty()) {
            listeners.forEach(rows::notifyChanges);
            listeners.forEach(scores::notifyChanges);
        }
        rows.drainTo(batch, spill);
        scores.drainTo(batch, spill);
    }
}
