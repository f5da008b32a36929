package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.WouldBlockException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the rows of one collection that reads through a {@link RangeCache}, and fills it on a miss.
 *
 * <p>A cursor over the underlying store is opened on the first miss and then reused. Only the beginning of a scan is
 * cached. After that, or at a row that is too large to cache, this cursor reads directly from the store until the next
 * seek.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class RangeCursor implements RowCursor {
    private static final int MAX_CACHED_SCAN_ROWS = 2 << 10;
    private static final int ROW_BYTES = 40;

    /** Many threads can fill the cache at once, and none has reserved heap for that. */
    private static final int MAX_READ_BYTES = 256 << 10;

    /** The same range in the underlying store. */
    public interface Source {
        /** Opens a cursor over the range. */
        RowCursor open();

        /** A read-ahead hint; see {@link RowView#reading}. */
        void reading(byte[] key, byte[] last, boolean missed);

        /** Reports that only the last few rows of the range were not cached, as when a collection grows at its end. */
        default void hasGrown() {}
    }

    private final RangeCache cache;
    private final RangeShard shard;
    private final long id;
    private final byte[] from;
    private final byte[] to;
    private final boolean fillsCache;
    private final Source source;
    private @Nullable RowCursor stored;
    private int stamp;
    private boolean direct;
    private boolean valid;
    private int added;

    // The rows of the current range, which may exceed the bounds. Those from first to end are within them.
    private RowBlock rows = RowBlock.NONE;
    private byte[] rangeFrom = RowBlock.NO_KEY;
    private byte[] rangeTo = RowBlock.NO_KEY;
    private int first;
    private int end;
    private int at;

    RangeCursor(
            RangeCache cache, RangeShard shard, long id, byte[] from, byte[] to, boolean fillsCache, Source source) {
        this.cache = cache;
        this.shard = shard;
        this.id = id;
        this.from = from;
        this.to = to;
        this.fillsCache = fillsCache;
        this.source = source;
    }

    // ---- movement

    @Override
    public void seek(byte[] key) {
        added = 0;
        forward(Arrays.compareUnsigned(key, from) < 0 ? from : key);
    }

    @Override
    public void seekToFirst() {
        added = 0;
        forward(from);
    }

    @Override
    public void seekToLast() {
        added = 0;
        backward(to);
    }

    @Override
    public void seekForPrev(byte[] key) {
        added = 0;
        backward(Arrays.compareUnsigned(key, to) >= 0 ? to : RowCursor.successor(key));
    }

    @Override
    public boolean valid() {
        return valid;
    }

    @Override
    public void next() {
        requireValid();
        if (direct) {
            RowCursor cursor = stored();
            valid = false;
            cursor.next();
            valid = cursor.valid();
        } else if (++at >= end) {
            forward(rangeTo);
        }
    }

    @Override
    public void prev() {
        requireValid();
        if (direct) {
            RowCursor cursor = stored();
            valid = false;
            cursor.prev();
            valid = cursor.valid();
        } else if (--at < first) {
            backward(rangeFrom);
        }
    }

    @Override
    public Pick pick(byte[] low, byte[] high, int index, int maxRows) {
        seek(low);
        byte[] key = RowBlock.NO_KEY;
        byte[] value = RowBlock.NO_KEY;
        int count = 0;
        while (valid && count < maxRows) {
            if (direct) {
                return RowCursor.super.pick(low, high, index, maxRows);
            }
            int beyond = Arrays.compareUnsigned(rangeTo, high);
            int stop = beyond > 0 ? rows.ceiling(high) : end;
            int picked = at + index - count;
            if (picked >= at && picked < stop) {
                key = rows.key(picked);
                value = rows.value(picked);
            }
            count += stop - at;
            if (beyond >= 0) {
                break;
            }
            forward(rangeTo);
        }
        return new Pick(Math.min(count, maxRows), key, value);
    }

    /** Moves to the first row at or after a key. */
    private void forward(byte[] key) {
        valid = false;
        direct = false;
        byte[] next = key;
        while (Arrays.compareUnsigned(next, to) < 0) {
            if (!enterIfCached(shard.at(id, next)) && !readUp(next)) {
                direct = true;
                RowCursor cursor = stored();
                cursor.seek(next);
                valid = cursor.valid();
                return;
            }
            at = rows.ceiling(next);
            if (at < end) {
                valid = true;
                return;
            }
            next = rangeTo;
        }
    }

    /** Moves to the last row before a key. */
    private void backward(byte[] key) {
        valid = false;
        direct = false;
        byte[] before = key;
        while (Arrays.compareUnsigned(before, from) > 0) {
            if (!enterIfCached(shard.before(id, before)) && !readDown(before)) {
                direct = true;
                RowCursor cursor = stored();
                seekBefore(cursor, before);
                valid = cursor.valid();
                return;
            }
            at = rows.ceiling(before) - 1;
            if (at >= first) {
                valid = true;
                return;
            }
            before = rangeFrom;
        }
    }

    private boolean enterIfCached(@Nullable CachedRange range) {
        if (range == null) {
            cache.missed();
            return false;
        }
        cache.hit();
        enterRange(range.rows, range.from, range.to);
        return true;
    }

    private void enterRange(RowBlock block, byte[] start, byte[] stop) {
        rows = block;
        rangeFrom = start;
        rangeTo = stop;
        first = Arrays.compareUnsigned(start, from) < 0 ? block.ceiling(from) : 0;
        end = Arrays.compareUnsigned(stop, to) > 0 ? block.ceiling(to) : block.size();
    }

    // ---- cache misses

    /** Reads forward from a key and caches the result. Returns false if the first row should not be cached. */
    private boolean readUp(byte[] key) {
        if (!fillsCache || added >= MAX_CACHED_SCAN_ROWS) {
            return false;
        }
        int ahead = shard.rowsToRead(id, key);
        int maxRows = Math.min(ahead, MAX_CACHED_SCAN_ROWS - added);
        byte[] limit = shard.startAbove(id, key, to);
        byte[] stop = limit;
        RowBlock.Builder read = new RowBlock.Builder(maxRows, ROW_BYTES * maxRows);
        RowCursor cursor = stored();
        moveTo(key, to, ahead, () -> cursor.seek(key));
        while (cursor.valid()) {
            byte[] next = cursor.key();
            if (Arrays.compareUnsigned(next, limit) >= 0) {
                break;
            }
            if (read.size() == maxRows || !addIfSmall(cursor, next, read)) {
                stop = next;
                break;
            }
            try {
                cursor.next();
            } catch (WouldBlockException e) {
                hintReadAhead(next, to, ahead, true);
                stop = RowCursor.successor(next);
                break;
            }
        }
        return addToCache(read.block(), key, stop);
    }

    /**
     * Reads backward from just before a key and caches the result. Returns false if the first row should not be cached.
     */
    private boolean readDown(byte[] key) {
        if (!fillsCache || added >= MAX_CACHED_SCAN_ROWS) {
            return false;
        }
        int ahead = shard.rowsToRead(id, key);
        int maxRows = Math.min(ahead, MAX_CACHED_SCAN_ROWS - added);
        byte[] limit = shard.endBelow(id, key, from);
        byte[] start = limit;
        RowBlock.Builder read = new RowBlock.Builder(maxRows, ROW_BYTES * maxRows);
        RowCursor cursor = stored();
        moveTo(key, from, ahead, () -> seekBefore(cursor, key));
        while (cursor.valid()) {
            byte[] next = cursor.key();
            if (Arrays.compareUnsigned(next, limit) < 0) {
                break;
            }
            if (read.size() == maxRows || !addIfSmall(cursor, next, read)) {
                start = RowCursor.successor(next);
                break;
            }
            try {
                cursor.prev();
            } catch (WouldBlockException e) {
                hintReadAhead(next, from, ahead, true);
                start = next;
                break;
            }
        }
        read.reverse();
        if (Arrays.equals(key, to) && Arrays.equals(start, limit) && !Arrays.equals(limit, from)) {
            source.hasGrown();
        }
        return addToCache(read.block(), start, key);
    }

    private void moveTo(byte[] key, byte[] last, int ahead, Runnable movement) {
        try {
            movement.run();
        } catch (WouldBlockException e) {
            hintReadAhead(key, last, ahead, true);
            throw e;
        }
        hintReadAhead(key, last, ahead, false);
    }

    /** Gives a read-ahead hint if ranges are being read sequentially. */
    private void hintReadAhead(byte[] key, byte[] last, int ahead, boolean missed) {
        if (ahead > RangeShard.INITIAL_ROWS) {
            source.reading(key, last, missed);
        }
    }

    private static boolean addIfSmall(RowCursor cursor, byte[] key, RowBlock.Builder into) {
        if (into.usedBytes() >= MAX_READ_BYTES || RangeCache.isLarge(key, cursor.valueBytes())) {
            return false;
        }
        into.add(key, cursor.value());
        return true;
    }

    private boolean addToCache(RowBlock read, byte[] start, byte[] stop) {
        if (Arrays.equals(start, stop)) {
            return false;
        }
        added += read.size();
        shard.add(id, stamp, start, stop, read);
        cache.evict();
        enterRange(read, start, stop);
        return true;
    }

    private RowCursor stored() {
        RowCursor cursor = stored;
        if (cursor == null) {
            stamp = shard.stamp(id);
            cursor = source.open();
            stored = cursor;
        }
        return cursor;
    }

    private static void seekBefore(RowCursor cursor, byte[] key) {
        cursor.seekForPrev(key);
        if (cursor.valid() && Arrays.equals(cursor.key(), key)) {
            cursor.prev();
        }
    }

    // ---- current row

    @Override
    public byte[] key() {
        requireValid();
        return direct ? stored().key() : rows.key(at);
    }

    @Override
    public byte[] value() {
        requireValid();
        return direct ? stored().value() : rows.value(at);
    }

    @Override
    public int valueBytes() {
        requireValid();
        return direct ? stored().valueBytes() : rows.value(at).length;
    }

    private void requireValid() {
        if (!valid) {
            throw new IllegalStateException("cursor is not positioned on a row");
        }
    }

    @Override
    public void close() {
        RowCursor cursor = stored;
        if (cursor != null) {
            cursor.close();
        }
    }
}
