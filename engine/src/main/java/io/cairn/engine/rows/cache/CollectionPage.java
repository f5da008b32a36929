package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.IndexedCursor;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All rows of a collection in a slotted page, which is searched and changed in place. It is never stored.
 *
 * <pre>
 *   page := count(2) top(2) gap(2) slot{count} free row*
 *                                                     top: where the rows begin; gap: the last removed row, or 0
 *   slot := head(2) start(2)                          in key order; head: the first two bytes of the name
 *   row  := name length(2) value length(2) name value name: the key without its version
 * </pre>
 *
 * <p>A deleted or replaced row leaves a gap until the page is {@linkplain #rebuiltWith rebuilt}. The next new row takes that
 * gap if it fits, as the row of a member does whose score has changed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class CollectionPage {
    /** The limit on the names and values together. */
    static final int MAX_DATA_BYTES = 16 << 10;

    static final int MAX_ROWS = 1 << 10;
    static final byte[] NO_VALUE = new byte[0];

    private static final int VERSION_BYTES = Long.BYTES;
    private static final int TOP_AT = 2;
    private static final int GAP_AT = 4;
    private static final int HEADER_BYTES = 6;
    private static final int SLOT_BYTES = 4;
    private static final int LENGTHS_BYTES = 4;

    /** After this many rows, a read assumes that none of the others is shorter than the shortest of them. */
    private static final int SAMPLE_ROWS = 8;

    /** The divisor of a page's size that gives its free space when it has to grow. */
    private static final int FREE_SHARE = 8;

    private final ByteBuffer page;

    CollectionPage(ByteBuffer page) {
        this.page = page;
    }

    /** Returns a page without free space that has about {@code expected} rows, or null if they are too large. */
    static byte @Nullable [] read(CollectionPart part, RowCursor rows, long expected) {
        List<byte[]> keys = new ArrayList<>();
        List<byte[]> values = new ArrayList<>();
        long bytes = 0;
        long shortest = MAX_DATA_BYTES;
        for (rows.seekToFirst(); rows.valid(); rows.next()) {
            byte[] key = rows.key();
            keys.add(key);
            if (part.hasValue(key) && rows.valueBytes() > MAX_DATA_BYTES) {
                return null;
            }
            byte[] value = part.hasValue(key) ? rows.value() : NO_VALUE;
            values.add(value);
            long rowBytes = (long) key.length - VERSION_BYTES + value.length;
            bytes += rowBytes;
            shortest = Math.min(shortest, rowBytes);
            long unread = keys.size() < SAMPLE_ROWS ? 0 : Math.max(0, expected - keys.size());
            if (keys.size() > MAX_ROWS || bytes + unread * shortest > MAX_DATA_BYTES) {
                return null;
            }
        }
        CollectionPage built = empty(pageBytes(keys.size(), (int) bytes));
        for (int i = 0; i < keys.size(); i++) {
            built.insert(i, keys.get(i), values.get(i));
        }
        return built.page.array();
    }

    private static int pageBytes(int rows, int dataBytes) {
        return HEADER_BYTES + rows * (SLOT_BYTES + LENGTHS_BYTES) + dataBytes;
    }

    private static CollectionPage empty(int bytes) {
        return new CollectionPage(ByteBuffer.allocate(bytes).putChar(TOP_AT, (char) bytes));
    }

    // ---- reads

    int count() {
        return page.getChar(0);
    }

    /** Returns the value of a row, or {@link RowChanges#DELETED} if there is none. */
    byte[] get(byte[] key) {
        int row = search(key);
        return row < 0 ? RowChanges.DELETED : value(row);
    }

    /** Opens a cursor over a range that begins within the collection. The page must not change meanwhile. */
    IndexedCursor cursor(byte[] from, byte[] to) {
        int first = ceiling(from);
        int end = RangeCache.version(to) == RangeCache.version(from) ? ceiling(to) : count();
        return new IndexedCursor(Math.max(0, end - first), i -> key(from, first + i), i -> value(first + i));
    }

    private int ceiling(byte[] key) {
        int row = search(key);
        return row < 0 ? ~row : row;
    }

    /** Returns the index of a row, or the complement of the index that it would have. */
    private int search(byte[] key) {
        char head = head(key);
        int low = 0;
        for (int high = count(); low < high; ) {
            int middle = (low + high) >>> 1;
            int order = page.getChar(slot(middle)) - head;
            order = order == 0 ? compare(start(middle), key) : order;
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return ~low;
    }

    private int compare(int start, byte[] key) {
        int length = nameBytes(start);
        for (int i = 0, common = Math.min(length, key.length - VERSION_BYTES); i < common; i++) {
            int order = Byte.compareUnsigned(page.get(start + LENGTHS_BYTES + i), key[VERSION_BYTES + i]);
            if (order != 0) {
                return order;
            }
        }
        return length - (key.length - VERSION_BYTES);
    }

    private static char head(byte[] key) {
        int high = key.length > VERSION_BYTES ? key[VERSION_BYTES] & 0xFF : 0;
        int low = key.length > VERSION_BYTES + 1 ? key[VERSION_BYTES + 1] & 0xFF : 0;
        return (char) (high << Byte.SIZE | low);
    }

    private static int slot(int row) {
        return HEADER_BYTES + row * SLOT_BYTES;
    }

    private int start(int row) {
        return page.getChar(slot(row) + Character.BYTES);
    }

    private int nameBytes(int start) {
        return page.getChar(start);
    }

    private int valueBytes(int start) {
        return page.getChar(start + Character.BYTES);
    }

    private int dataBytes(int row) {
        return nameBytes(start(row)) + valueBytes(start(row));
    }

    private byte[] key(byte[] ofVersion, int row) {
        int start = start(row);
        byte[] key = Arrays.copyOf(ofVersion, VERSION_BYTES + nameBytes(start));
        page.get(start + LENGTHS_BYTES, key, VERSION_BYTES, key.length - VERSION_BYTES);
        return key;
    }

    private byte[] value(int row) {
        int start = start(row);
        byte[] value = new byte[valueBytes(start)];
        page.get(start + LENGTHS_BYTES + nameBytes(start), value);
        return value;
    }

    // ---- changes

    /** Sets a row, or deletes it with {@link RowChanges#DELETED}. Without enough space it only returns false. */
    boolean change(byte[] key, byte[] value) {
        int row = search(key);
        int nameBytes = key.length - VERSION_BYTES;
        if (value == RowChanges.DELETED) {
            remove(row);
        } else if (row >= 0 && value.length <= valueBytes(start(row))) {
            page.putChar(start(row) + Character.BYTES, (char) value.length);
            page.put(start(row) + LENGTHS_BYTES + nameBytes, value);
        } else if (row < 0 && fitsGap(nameBytes + (long) value.length)) {
            write(addSlot(~row, head(key), page.getChar(GAP_AT)), key, value);
            page.putChar(GAP_AT, (char) 0);
        } else if (value.length <= page.getChar(TOP_AT) - slot(count() + 1) - LENGTHS_BYTES - nameBytes) {
            remove(row);
            insert(row < 0 ? ~row : row, key, value);
        } else {
            return false;
        }
        return true;
    }

    private boolean fitsGap(long dataBytes) {
        int gap = page.getChar(GAP_AT);
        return gap != 0 && dataBytes <= nameBytes(gap) + valueBytes(gap) && slot(count() + 1) <= page.getChar(TOP_AT);
    }

    /**
     * Returns a copy without gaps in which a row is set, or null if the rows are too large. It has the size of this page
     * if that leaves some free space, so that it can replace it in place.
     */
    byte @Nullable [] rebuiltWith(byte[] key, byte[] value) {
        int replaced = search(key);
        int rows = count() + (replaced < 0 ? 1 : 0);
        long bytes = (long) key.length - VERSION_BYTES + value.length;
        for (int row = 0; row < count(); row++) {
            bytes += row == replaced ? 0 : dataBytes(row);
        }
        if (rows > MAX_ROWS || bytes > MAX_DATA_BYTES) {
            return null;
        }
        int needed = pageBytes(rows, (int) bytes);
        int free = needed / FREE_SHARE;
        CollectionPage built = empty(needed + free / 2 <= page.limit() ? page.limit() : needed + free);
        for (int row = 0; row < count(); row++) {
            if (row != replaced) {
                int length = LENGTHS_BYTES + dataBytes(row);
                built.page.put(
                        built.allocate(built.count(), page.getChar(slot(row)), length), page, start(row), length);
            }
        }
        built.insert(replaced < 0 ? ~replaced : replaced, key, value);
        return built.page.array();
    }

    /** Removes the slot that {@link #search} has found, if any. */
    private void remove(int row) {
        if (row >= 0) {
            page.putChar(GAP_AT, (char) start(row));
            page.put(slot(row), page, slot(row + 1), slot(count()) - slot(row + 1));
            page.putChar(0, (char) (count() - 1));
        }
    }

    private void insert(int row, byte[] key, byte[] value) {
        write(allocate(row, head(key), LENGTHS_BYTES + key.length - VERSION_BYTES + value.length), key, value);
    }

    private void write(int start, byte[] key, byte[] value) {
        int nameBytes = key.length - VERSION_BYTES;
        page.putChar(start, (char) nameBytes).putChar(start + Character.BYTES, (char) value.length);
        page.put(start + LENGTHS_BYTES, key, VERSION_BYTES, nameBytes).put(start + LENGTHS_BYTES + nameBytes, value);
    }

    /** Adds a slot at an index, and returns the start of the space for its row. */
    private int allocate(int row, char head, int bytes) {
        int start = page.getChar(TOP_AT) - bytes;
        page.putChar(TOP_AT, (char) start);
        return addSlot(row, head, start);
    }

    private int addSlot(int row, char head, int start) {
        int count = count();
        if (row < count) {
            page.put(slot(row + 1), page, slot(row), slot(count) - slot(row));
        }
        page.putChar(slot(row), head).putChar(slot(row) + Character.BYTES, (char) start);
        page.putChar(0, (char) (count + 1));
        return start;
    }
}
