package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.RowCursor;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over a batch's uncommitted rows, to be merged with the store's. Rows may be added and removed meanwhile.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class MapCursor implements RowCursor {
    private final NavigableMap<byte[], byte[]> rows;
    private Map.@Nullable Entry<byte[], byte[]> at;

    private MapCursor(NavigableMap<byte[], byte[]> rows) {
        this.rows = rows;
    }

    /** Returns a cursor over a range of a map, or none if the map is empty. */
    static List<RowCursor> within(NavigableMap<byte[], byte[]> rows, byte[] from, byte @Nullable [] to) {
        return rows.isEmpty()
                ? List.of()
                : List.of(new MapCursor(to == null ? rows.tailMap(from, true) : rows.subMap(from, true, to, false)));
    }

    @Override
    public void seek(byte[] key) {
        at = rows.ceilingEntry(key);
    }

    @Override
    public void seekToFirst() {
        at = rows.firstEntry();
    }

    @Override
    public void seekToLast() {
        at = rows.lastEntry();
    }

    @Override
    public void seekForPrev(byte[] key) {
        at = rows.floorEntry(key);
    }

    @Override
    public boolean valid() {
        return at != null;
    }

    @Override
    public void next() {
        at = rows.higherEntry(key());
    }

    @Override
    public void prev() {
        at = rows.lowerEntry(key());
    }

    @Override
    public byte[] key() {
        return entry().getKey();
    }

    @Override
    public byte[] value() {
        return entry().getValue();
    }

    private Map.Entry<byte[], byte[]> entry() {
        Map.Entry<byte[], byte[]> entry = at;
        if (entry == null) {
            throw new IllegalStateException("cursor is not on a row");
        }
        return entry;
    }

    @Override
    public void close() {
        // there is nothing to close
    }
}
