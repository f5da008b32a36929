package io.cairn.engine.rows;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that merges layers of rows: a batch's uncommitted rows over the write buffer, and that over RocksDB. For
 * equal keys the top layer wins, and {@link RowChanges#DELETED} hides the rows below it.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class MergedCursor implements RowCursor {
    /** A layer and its current key. */
    private static final class Layer {
        final RowCursor rows;
        byte @Nullable [] key;

        Layer(RowCursor rows) {
            this.rows = rows;
        }

        void loadKey() {
            key = rows.valid() ? rows.key() : null;
        }
    }

    private final Layer[] layers;
    private final RowCursor store;
    private boolean keepsTombstones;
    private boolean forward = true;
    private byte @Nullable [] key;

    /** The current row, or null if it comes from the store, whose values are read lazily. */
    private byte @Nullable [] row;

    /** Merges the given layers, topmost first, over a store cursor. Closing this cursor closes all of them. */
    public MergedCursor(List<? extends RowCursor> above, RowCursor store) {
        List<Layer> all = new ArrayList<>(above.size() + 1);
        above.forEach(rows -> all.add(new Layer(rows)));
        all.add(new Layer(store));
        this.layers = all.toArray(Layer[]::new);
        this.store = store;
    }

    /** Merges a layer over a store cursor for a {@link GapCursor}, which skips the deletions itself to record them. */
    public static RowCursor withTombstones(RowCursor above, RowCursor store) {
        MergedCursor merged = new MergedCursor(List.of(above), store);
        merged.keepsTombstones = true;
        return merged;
    }

    // ---- movement

    @Override
    public void seek(byte[] to) {
        move(true, rows -> rows.seek(to));
    }

    @Override
    public void seekToFirst() {
        move(true, RowCursor::seekToFirst);
    }

    @Override
    public void seekToLast() {
        move(false, RowCursor::seekToLast);
    }

    @Override
    public void seekForPrev(byte[] to) {
        move(false, rows -> rows.seekForPrev(to));
    }

    private void move(boolean upwards, Consumer<RowCursor> movement) {
        forward = upwards;
        for (Layer layer : layers) {
            movement.accept(layer.rows);
            layer.loadKey();
        }
        findNextLiveRow();
    }

    @Override
    public void next() {
        if (!forward) {
            seek(key());
        }
        advance(key());
        findNextLiveRow();
    }

    @Override
    public void prev() {
        if (forward) {
            seekForPrev(key());
        }
        advance(key());
        findNextLiveRow();
    }

    /** Advances every layer that is positioned on the given key. */
    private void advance(byte[] from) {
        for (Layer layer : layers) {
            if (layer.key != null && Arrays.equals(layer.key, from)) {
                if (forward) {
                    layer.rows.next();
                } else {
                    layer.rows.prev();
                }
                layer.loadKey();
            }
        }
    }

    /** Moves to the nearest row that is not deleted. */
    private void findNextLiveRow() {
        while (true) {
            Layer nearest = null;
            byte[] nearestKey = null;
            for (Layer layer : layers) {
                byte[] next = layer.key;
                if (next != null && (nearestKey == null || isBefore(next, nearestKey))) {
                    nearest = layer;
                    nearestKey = next;
                }
            }
            key = nearestKey;
            row = nearest == null || nearest.rows == store ? null : nearest.rows.value();
            if (nearestKey == null || row != RowChanges.DELETED || keepsTombstones) {
                return;
            }
            advance(nearestKey);
        }
    }

    private boolean isBefore(byte[] one, byte[] other) {
        int order = Arrays.compareUnsigned(one, other);
        return forward ? order < 0 : order > 0;
    }

    @Override
    public Pick pick(byte[] low, byte[] high, int index, int limit) {
        for (Layer layer : layers) {
            if (layer.rows != store) {
                layer.rows.seek(low);
                if (layer.rows.valid() && Arrays.compareUnsigned(layer.rows.key(), high) < 0) {
                    return RowCursor.super.pick(low, high, index, limit);
                }
            }
        }
        return store.pick(low, high, index, limit);
    }

    // ---- current row

    @Override
    public boolean valid() {
        return key != null;
    }

    @Override
    public byte[] key() {
        byte[] known = key;
        if (known == null) {
            throw new IllegalStateException("cursor is not positioned on a row");
        }
        return known;
    }

    @Override
    public byte[] value() {
        byte[] own = row;
        return own == null ? store.value() : own;
    }

    @Override
    public int valueBytes() {
        byte[] own = row;
        return own == null ? store.valueBytes() : own.length;
    }

    @Override
    public boolean isTombstone() {
        return row == RowChanges.DELETED;
    }

    @Override
    public void close() {
        for (Layer layer : layers) {
            layer.rows.close();
        }
    }
}
