package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.engine.rows.LargeRows;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.LongConsumer;

/**
 * Decodes the primitives of an RDB stream: numbers, lengths and strings.
 *
 * <pre>
 *   length := 00llllll | 01llllll byte | 80 4 bytes | 81 8 bytes      big endian
 *   string := length byte*
 *           | C0 1 byte | C1 2 bytes | C2 4 bytes                     a number, little endian, in place of its text
 *           | C3 length length byte*                                  LZF: compressed length, length, compressed bytes
 * </pre>
 *
 * <p>The buffer holds input that was read but not yet consumed. The checksum is computed in bulk, when the buffer is
 * refilled and at the end. A string's array grows as its bytes arrive, so a false length allocates no more than twice
 * the bytes received plus {@link #FIRST_STEP}.
 */
final class RdbSource {
    /** Limited by the maximum array length. */
    static final int MAX_STRING = Integer.MAX_VALUE - 16;

    static final int FIRST_STEP = 1 << 20;

    private static final VarHandle INT_LE = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT_BE = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG_LE =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG_BE = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final RdbInput input;
    private final boolean checksum;

    private final byte[] buffer;

    /** The stream position of the start of the buffer. */
    private long base;

    private int at;
    private int limit;
    private int summedTo;
    private long crc;
    private boolean isPortable = true;
    private LongConsumer heap = bytes -> {};
    private long heldBytes; // of the large strings since the last release

    RdbSource(RdbInput input, RdbReadOptions options) {
        this.input = input;
        this.checksum = options.checksum();

        this.buffer = new byte[options.bufferBytes()];
    }

    /** The number of bytes consumed. */
    long position() {
        return base + at;
    }

    /** The bytes that were read from the input but not consumed. */
    ByteBuffer rest() {
        return ByteBuffer.wrap(buffer, at, limit - at).slice();
    }

    /** The checksum of all consumed bytes, or 0 if checksums are disabled. */
    long crc() {
        sum();
        return crc;
    }

    private void sum() {
        if (checksum) {
            crc = Crc64.update(crc, buffer, summedTo, at - summedTo);
        }
        summedTo = at;
    }

    CorruptRdbException corrupt(String what) {
        return new CorruptRdbException("Corrupt RDB: " + what, position());
    }

    /** Makes {@code count} bytes available from {@link #at} onwards. {@code count} must not exceed the buffer size. */
    private void need(int count) throws IOException {
        if (limit - at < count) {
            fill(count);
        }
    }

    private void fill(int count) throws IOException {
        sum();
        System.arraycopy(buffer, at, buffer, 0, limit - at);
        base += at;
        limit -= at;
        at = 0;
        summedTo = 0;
        while (limit < count) {
            int received = input.read(ByteBuffer.wrap(buffer, limit, buffer.length - limit));
            if (received < 0) {
                at = limit;
                throw corrupt("the stream ends too early:");
            }
            if (received == 0) {
                throw new IOException("input returned zero bytes");
            }
            limit += received;
        }
    }

    int unsignedByte() throws IOException {
        need(1);
        return buffer[at++] & 0xFF;
    }

    int intLittleEndian() throws IOException {
        need(Integer.BYTES);
        int value = (int) INT_LE.get(buffer, at);
        at += Integer.BYTES;
        return value;
    }

    private int intBigEndian() throws IOException {
        need(Integer.BYTES);
        int value = (int) INT_BE.get(buffer, at);
        at += Integer.BYTES;
        return value;
    }

    long longLittleEndian() throws IOException {
        need(Long.BYTES);
        long value = (long) LONG_LE.get(buffer, at);
        at += Long.BYTES;
        return value;
    }

    private long longBigEndian() throws IOException {
        need(Long.BYTES);
        long value = (long) LONG_BE.get(buffer, at);
        at += Long.BYTES;
        return value;
    }

    /** Reads a count or length, which is never negative. */
    long length() throws IOException {
        return length(unsignedByte());
    }

    private long length(int first) throws IOException {
        if (first < 0x40) {
            return first;
        }
        if (first < 0x80) {
            return (first & 0x3FL) << 8 | unsignedByte();
        }
        if (first == RdbCodes.LENGTH_32_BIT) {
            return intBigEndian() & 0xFFFF_FFFFL;
        }
        if (first != RdbCodes.LENGTH_64_BIT) {
            throw corrupt("length begins with byte " + first);
        }
        long length = longBigEndian();
        if (length < 0) {
            throw corrupt("length=" + Long.toUnsignedString(length));
        }
        return length;
    }

    /** Reads an unsigned 64-bit number in the length encoding. */
    long number() throws IOException {
        int first = unsignedByte();
        return first == RdbCodes.LENGTH_64_BIT ? longBigEndian() : length(first);
    }

    /** Sets the receiver of the bytes that the large strings of the current element take, which is 0 after the element. */
    void reportHeapTo(LongConsumer receiver) {
        heap = receiver;
    }

    /**
     * Signals that the strings that have been read are no longer referenced. The interpreter keeps the value of every local
     * variable alive, so the method that has read them must have returned.
     */
    void release() {
        if (heldBytes > 0) {
            heldBytes = 0;
            heap.accept(0);
        }
    }

    /** Reserves heap for a part of the current element, if that part is large. */
    void reserve(long bytes) throws IOException {
        if (bytes > LargeRows.THRESHOLD_BYTES) {
            heldBytes += bytes;
            if (heldBytes > ElementHeap.MAX_BYTES) {
                throw new ElementTooLargeException(heldBytes, position());
            }
            heap.accept(heldBytes);
        }
    }

    /** Reads a string into the heap. A length beyond the limit is verified before it is refused, because it may only be corrupt. */
    private byte[] whole(boolean isCompressed, long bytes, long length) throws IOException {
        if (length > MAX_STRING) {
            throw corrupt("string of " + length + " bytes");
        }
        long largest = Math.max(bytes, length);
        try {
            reserve(largest);
        } catch (ElementTooLargeException e) {
            stream(isCompressed, bytes, length).transferTo(OutputStream.nullOutputStream());
            throw e;
        }
        try {
            return isCompressed ? Lzf.decompress(bytes(bytes), length) : bytes(bytes);
        } catch (BadEncodingException e) {
            throw corrupt(e.what());
        }
    }

    /** Reads a string in any of its encodings. */
    byte[] string() throws IOException {
        return string(unsignedByte());
    }

    private byte[] string(int first) throws IOException {
        if (first < 0xC0) {
            long length = length(first);
            return whole(false, length, length);
        }
        switch (first & 0x3F) {
            case RdbCodes.STRING_INT8 -> {
                return DecimalText.text((byte) unsignedByte());
            }
            case RdbCodes.STRING_INT16 -> {
                int low = unsignedByte();
                return DecimalText.text((short) (low | unsignedByte() << 8));
            }
            case RdbCodes.STRING_INT32 -> {
                return DecimalText.text(intLittleEndian());
            }
            case RdbCodes.STRING_LZF -> {
                return whole(true, length(), length());
            }
            default -> throw corrupt("string begins with byte " + first);
        }
    }

    /** Reads a string that holds a listpack. */
    Listpack listpack() throws IOException, BadEncodingException {
        Listpack listpack = new Listpack(string());
        isPortable &= listpack.isPortable();
        return listpack;
    }

    /** Whether all listpacks so far were {@linkplain Listpack#isPortable portable}. */
    boolean isPortable() {
        return isPortable;
    }

    /** Reads the value of a string key and passes it to the sink, as a stream if it is long. */
    void value(EntrySink sink, int db, byte[] key, long expireAtMillis) throws IOException {
        int first = unsignedByte();
        boolean isCompressed = first == (0xC0 | RdbCodes.STRING_LZF);
        if (first >= 0xC0 && !isCompressed) {
            sink.string(db, key, expireAtMillis, string(first));
            return;
        }
        long bytes = isCompressed ? length() : length(first);
        long length = isCompressed ? length() : bytes;
        if (length <= EntrySink.LONG_STRING_BYTES) {
            sink.string(db, key, expireAtMillis, whole(isCompressed, bytes, length));
            return;
        }
        if (length > MAX_STRING) {
            throw corrupt("string of " + length + " bytes");
        }
        InputStream value = stream(isCompressed, bytes, length);
        sink.longString(db, key, expireAtMillis, (int) length, value);
        value.transferTo(OutputStream.nullOutputStream());
    }

    /** Opens a string of any length. It must be read to its end before anything else. */
    ModuleValue.Text text() throws IOException {
        int first = unsignedByte();
        boolean isCompressed = first == (0xC0 | RdbCodes.STRING_LZF);
        if (first >= 0xC0 && !isCompressed) {
            byte[] number = string(first);
            return new ModuleValue.Text(number.length, new ByteArrayInputStream(number));
        }
        long bytes = isCompressed ? length() : length(first);
        long length = isCompressed ? length() : bytes;
        return new ModuleValue.Text(length, stream(isCompressed, bytes, length));
    }

    private InputStream stream(boolean isCompressed, long bytes, long length) {
        return isCompressed ? new LzfStream(new Plain(bytes), length, this::corrupt) : new Plain(length);
    }

    /** Streams the raw bytes of a long string. */
    private final class Plain extends InputStream {
        private long left;

        Plain(long length) {
            left = length;
        }

        @Override
        public int read() throws IOException {
            if (left == 0) {
                return -1;
            }
            left--;
            return unsignedByte();
        }

        @Override
        public int read(byte[] into, int offset, int maxBytes) throws IOException {
            if (maxBytes == 0 || left == 0) {
                return maxBytes == 0 ? 0 : -1;
            }
            need(1);
            int part = (int) Math.min(Math.min(maxBytes, left), limit - at);
            System.arraycopy(buffer, at, into, offset, part);
            at += part;
            left -= part;
            return part;
        }
    }

    /** Skips a string and returns its stored length, which is the compressed length if it is compressed. */
    long skipString() throws IOException {
        int first = unsignedByte();
        long bytes;
        if (first < 0xC0) {
            bytes = length(first);
        } else {
            switch (first & 0x3F) {
                case RdbCodes.STRING_INT8 -> bytes = 1;
                case RdbCodes.STRING_INT16 -> bytes = 2;
                case RdbCodes.STRING_INT32 -> bytes = 4;
                case RdbCodes.STRING_LZF -> {
                    bytes = length();
                    length();
                }
                default -> throw corrupt("string begins with byte " + first);
            }
        }
        skip(bytes);
        return bytes;
    }

    /** Reads exactly {@code length} bytes. */
    byte[] bytes(long length) throws IOException {
        if (length <= limit - at) {
            byte[] bytes = Arrays.copyOfRange(buffer, at, at + (int) length);
            at += (int) length;
            return bytes;
        }
        if (length > MAX_STRING) {
            throw corrupt("string of " + length + " bytes");
        }
        byte[] bytes = new byte[(int) Math.min(length, FIRST_STEP)];
        int filled = 0;
        while (true) {
            while (filled < bytes.length) {
                need(1);
                int part = Math.min(bytes.length - filled, limit - at);
                System.arraycopy(buffer, at, bytes, filled, part);
                at += part;
                filled += part;
            }
            if (filled == length) {
                return bytes;
            }
            // The old array and the new one are on the heap together, so the last step is a large one.
            bytes = Arrays.copyOf(bytes, (int) (length <= 8L * filled ? length : 2L * filled));
        }
    }

    void skip(long count) throws IOException {
        long left = count;
        while (left > 0) {
            need(1);
            int part = (int) Math.min(left, limit - at);
            at += part;
            left -= part;
        }
    }
}
