package io.cairn.engine.types.json;

import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.StorageException;
import java.util.Arrays;
import java.util.function.LongConsumer;

/**
 * A growing byte array that reserves heap before it allocates. The reservation covers the old and the new array, which
 * exist together while the contents are copied.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class TextBuffer {
    /** Stands for the reservation of a buffer whose size is bounded in another way. */
    static final LongConsumer UNRESERVED = bytes -> {};

    private static final int MAX_BYTES = Integer.MAX_VALUE - 16;

    private final LongConsumer reserve;
    private byte[] bytes = {};
    private int length;
    private long reservedBytes;

    /** Creates a buffer that reports each increase of its reservation to {@code reserve}, which may throw. */
    public TextBuffer(long capacity, LongConsumer reserve) {
        this.reserve = reserve;
        makeRoom(capacity);
    }

    TextBuffer(long capacity) {
        this(capacity, UNRESERVED);
    }

    /** Returns the array, whose first {@link #length} bytes are valid until the next change. */
    public byte[] bytes() {
        return bytes;
    }

    /** Returns the number of bytes. */
    public int length() {
        return length;
    }

    /** Appends the low byte of the argument. */
    public TextBuffer add(int value) {
        if (length == bytes.length) {
            makeRoom(1);
        }
        bytes[length++] = (byte) value;
        return this;
    }

    /** Appends an array. */
    public TextBuffer add(byte[] source) {
        return add(source, 0, source.length);
    }

    /** Appends a range of an array. */
    public TextBuffer add(byte[] source, int from, int to) {
        makeRoom(to - from);
        System.arraycopy(source, from, bytes, length, to - from);
        length += to - from;
        return this;
    }

    TextBuffer addAscii(CharSequence text) {
        for (int i = 0; i < text.length(); i++) {
            add(text.charAt(i));
        }
        return this;
    }

    /** Appends characters up to the first that is not printable ASCII or needs an escape, and returns its index. */
    int addPlain(char[] chars, int from, int to) {
        makeRoom(to - from);
        byte[] target = bytes;
        int shift = length - from;
        int at = from;
        for (; at < to; at++) {
            char c = chars[at];
            if (c < ' ' || c > '~' || c == '"' || c == '\\') {
                break;
            }
            target[at + shift] = (byte) c;
        }
        length = at + shift;
        return at;
    }

    TextBuffer addLong(long value) {
        for (int shift = Long.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
            add((int) (value >>> shift));
        }
        return this;
    }

    void truncate(int newLength) {
        length = newLength;
    }

    void removeFirst(int count) {
        System.arraycopy(bytes, count, bytes, 0, length - count);
        length -= count;
    }

    /** Returns the contents. The array may be the buffer's own, so the buffer must not be changed afterwards. */
    public byte[] toArray() {
        return length == bytes.length ? bytes : copy(length);
    }

    private void makeRoom(long more) {
        long needed = length + more;
        if (needed <= bytes.length) {
            return;
        }
        if (needed > MAX_BYTES) {
            throw new StorageException("ERR the JSON text would be longer than 2 GB");
        }
        // A large buffer grows by less, so that its reservation exceeds its length by less.
        long step = bytes.length < LargeRows.THRESHOLD_BYTES ? bytes.length : bytes.length / 2;
        bytes = copy((int) Math.min(MAX_BYTES, Math.max(needed, Math.max(16, bytes.length + step))));
    }

    private byte[] copy(int capacity) {
        long peakBytes = (long) bytes.length + capacity;
        if (peakBytes > reservedBytes) {
            reserve.accept(peakBytes - reservedBytes);
            reservedBytes = peakBytes;
        }
        return Arrays.copyOf(bytes, capacity);
    }
}
