package io.cairn.engine.types.bloom;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.SystemRows;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The rows of a Bloom filter.
 *
 * <pre>
 *   packed   meta payload = {@link BloomHeader} bitmap               up to {@value #MAX_PACKED_BYTES} bytes of bitmap
 *   paged    meta payload = version(8) {@link BloomHeader}
 *            ROWS: version(8) page number(8) = {@value #PAGE_BYTES} bytes of bitmap
 * </pre>
 *
 * <p>Bit {@code x} is {@code 1 << x % 8} of byte {@code x / 8}. An absent page is all zeros, so a new filter has no pages.
 * Pages are small because an item sets its bits in as many different pages. A page may span two layers.
 *
 * <p><i>Immutable.</i>
 */
public final class BloomRows {
    static final int PAGE_BYTES = 128;
    static final int MAX_PACKED_BYTES = 1024;

    /** The page that stands for an absent one. It must not be modified. */
    static final byte[] ZEROS = new byte[PAGE_BYTES];

    static final int KEY_BYTES = 2 * Long.BYTES;

    private BloomRows() {}

    /** Returns the header in a meta row. */
    public static BloomHeader header(byte[] row) {
        return BloomHeader.decode(row, headerStart(row));
    }

    static int headerStart(byte[] row) {
        return MetaRow.payloadStart(row) + (MetaRow.inRows(row) ? Long.BYTES : 0);
    }

    /** Returns a copy of the bitmap of a packed filter. */
    static byte[] bitmap(byte[] row, BloomHeader header) {
        return Arrays.copyOfRange(row, headerStart(row) + header.encodedBytes(), row.length);
    }

    static byte[] packed(BloomHeader header, byte[] bitmap, long expireAtMillis) {
        return row(false, header.encode(), bitmap, expireAtMillis);
    }

    static byte[] paged(BloomHeader header, long version, long expireAtMillis) {
        return row(true, SystemRows.versionStart(version), header.encode(), expireAtMillis);
    }

    private static byte[] row(boolean inRows, byte[] first, byte[] second, long expireAtMillis) {
        byte[] row =
                MetaRow.allocate(ValueType.BLOOM, Encoding.RAW, inRows, expireAtMillis, first.length + second.length);
        ByteBuffer.wrap(row).position(MetaRow.payloadStart(row)).put(first).put(second);
        return row;
    }

    /** Returns the key of the page that contains a byte of the bitmap. */
    static byte[] key(long version, long offset) {
        return ByteBuffer.allocate(KEY_BYTES)
                .putLong(version)
                .putLong(offset / PAGE_BYTES)
                .array();
    }

    /** Returns the offset of the first byte of the page with a key. */
    static long offset(byte[] key) {
        return ByteBuffer.wrap(key).getLong(Long.BYTES) * PAGE_BYTES;
    }

    /** Returns whether {@value #PAGE_BYTES} bytes are all zeros. */
    static boolean isEmptyPage(byte[] bytes, int from) {
        return Arrays.equals(bytes, from, from + PAGE_BYTES, ZEROS, 0, PAGE_BYTES);
    }
}
