package io.cairn.engine.rows;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over rows that lie in layers: a batch's own over those of the write buffer, these over RocksDB's. Of rows with
 * the same key the uppermost counts; {@link RowChanges#DELETED} there hides the others.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class MergedCursor implements RowCursor {
    /** A layer and the key that it is on. */
    private static final class Layer {
        final RowCursor rows;
        byte @Nullable [] key;

        Layer(RowCursor rows) {
            this.rows = rows;
        }

        void look() {
            key = rows.valid() ? rows.key() : null;
        }
    }

    private final Layer[] layers;
    private final RowCursor store;
    private final long skippedMax;
    private boolean forward = true;
    private byte @Nullable [] key;

    /** The row; null if it is the store's, which is read only if it is asked for. */
    private byte @Nullable [] row;

    /** Lays rows, the uppermost first, over those of a store. Closes all of them. */
    public MergedCursor(List<? extends RowCursor> above, RowCursor store) {
        this(above, store, 0);
    }

    /** The same; a movement that has to step over more than so many deleted rows throws {@link WouldBlockException}, unless that is 0. */
    public MergedCursor(List<? extends RowCursor> above, RowCursor store, long skippedMax) {
        this.skippedMax = skippedMax == 0 ? Long.MAX_VALUE : skippedMax;
        List<Layer> all = new ArrayList<>(above.size() + 1);
        above.forEach(rows -> all.add(new Layer(rows)));
        all.add(new Layer(store));
        this.layers = all.toArray(Layer[]::new);
        this.store = store;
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
            layer.look();
        }
        settle();
    }

    @Override
    public void next() {
        if (!forward) {
            seek(key());
        }
        advance(key());
        settle();
    }

    @Override
    public void prev() {
        if (forward) {
            seekForPrev(key());
        }
        advance(key());
        settle();
    }

    /** Moves all layers that are on a key. */
    private void advance(byte[] from) {
        for (Layer layer : layers) {
            if (layer.key != null && Arrays.equals(layer.key, from)) {
                if (forward) {
                    layer.rows.next();
                } else {
                    layer.rows.prev();
                }
                layer.look();
            }
        }
    }

    /** Finds the nearest row that is not deleted. */
    private void settle() {
        for (long skipped = 0; ; skipped++) {
            Layer nearest = null;
            byte[] least = null;
            for (Layer layer : layers) {
                byte[] next = layer.key;
                if (next != null && (least == null || isBefore(next, least))) {
                    nearest = layer;
                    least = next;
                }
            }
            key = least;
            row = nearest == null || nearest.rows == store ? null : nearest.rows.value();
            if (least == null || row != RowChanges.DELETED) {
                return;
            }
            if (skipped == skippedMax) {
                key = null;
                throw WouldBlockException.INSTANCE;
            }
            advance(least);
        }
    }

    private boolean isBefore(byte[] one, byte[] other) {
        int order = Arrays.compareUnsigned(one, other);
        return forward ? order < 0 : order > 0;
    }

    @Override
    public Pick pick(byte[] low, byte[] high, int index, int most) {
        for (Layer layer : layers) {
            if (layer.rows != store) {
                layer.rows.seek(low);
                if (layer.rows.valid() && Arrays.compareUnsigned(layer.rows.key(), high) < 0) {
                    return RowCursor.super.pick(low, high, index, most);
                }
            }
        }
        return store.pick(low, high, index, most);
    }

    // ---- what it is on

    @Override
    public boolean valid() {
        return key != null;
    }

    @Override
    public byte[] key() {
        byte[] known = key;
        if (known == null) {
            throw new IllegalStateException("cursor is on no row");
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
    public void close() {
        for (Layer layer : layers) {
            layer.rows.close();
        }
    }
}
