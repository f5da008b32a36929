package io.cairn.engine.types.bloom;

import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.ModuleValue.Int;
import io.cairn.engine.entry.ModuleValue.InvalidException;
import io.cairn.engine.entry.ModuleValue.Real;
import io.cairn.engine.entry.ModuleValue.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Builds the rows of one filter from its fields in an RDB file, in constant memory. Pages of zeros are left out.
 *
 * <pre>
 *   filter := items layers options expansion layer*            options since encoding 2, expansion since 4
 *   layer  := capacity rate hashes bits-per-item bits log2-bits bitmap items     bits and log2-bits since encoding 1
 * </pre>
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class BloomLoader {
    static final int NEWEST_ENCODING = 4;

    private static final int FIRST_WITH_BITS = 1;
    private static final int FIRST_WITH_OPTIONS = 2;
    private static final int FIRST_WITH_EXPANSION = 4;
    private static final int FORMER_EXPANSION = 2;

    private final ModuleValue value;
    private final LongSupplier versions;
    private final BiConsumer<byte[], byte[]> rows;
    private final byte[] buffer = new byte[4 * BloomRows.MAX_PACKED_BYTES];
    private int buffered;
    private long flushed;
    private long version;

    BloomLoader(ModuleValue value, LongSupplier versions, BiConsumer<byte[], byte[]> rows) {
        this.value = value;
        this.versions = versions;
        this.rows = rows;
    }

    /** Reads all fields and returns the meta row. */
    byte[] load(long expireAtMillis) throws IOException {
        if (value.version() > NEWEST_ENCODING) {
            throw new ModuleValue.UnknownEncodingException(
                    "encoding " + value.version() + " of Bloom filters is not supported");
        }
        long items = integer(Long.MAX_VALUE);
        long count = integer(BloomHeader.MAX_LAYERS);
        int options = value.version() >= FIRST_WITH_OPTIONS ? (int) integer(Integer.MAX_VALUE) : 0;
        int expansion = value.version() >= FIRST_WITH_EXPANSION ? (int) integer(0xFFFF_FFFFL) : FORMER_EXPANSION;
        List<BloomLayer> layers = new ArrayList<>();
        while (layers.size() < count) {
            layers.add(layer());
        }
        BloomHeader header = new BloomHeader(options, expansion, layers);
        if (!header.isValid(items) || value.next() != null) {
            throw new InvalidException("the parameters of a Bloom filter are inconsistent");
        }
        if (header.bytes() <= BloomRows.MAX_PACKED_BYTES) {
            return BloomRows.packed(header, Arrays.copyOf(buffer, buffered), expireAtMillis);
        }
        flush();
        return BloomRows.paged(header, version, expireAtMillis);
    }

    private BloomLayer layer() throws IOException {
        long capacity = integer(Long.MAX_VALUE);
        double rate = value.next(Real.class).value();
        int hashes = (int) integer(Integer.MAX_VALUE);
        double bitsPerItem = value.next(Real.class).value();
        boolean hasBits = value.version() >= FIRST_WITH_BITS;
        long bits = hasBits ? integer(Long.MAX_VALUE) : (long) (capacity * bitsPerItem);
        int log2Bits = hasBits ? (int) integer(Long.SIZE - 2) : 0;
        if (bits == 0 && log2Bits > 0) { // early releases stored only one of the two
            bits = 1L << log2Bits;
        }
        Text bitmap = value.next(Text.class);
        append(bitmap);
        return new BloomLayer(
                capacity, rate, hashes, bitsPerItem, bits, log2Bits, bitmap.length(), integer(Long.MAX_VALUE));
    }

    private long integer(long max) throws IOException {
        long found = value.next(Int.class).value();
        if (found < 0 || found > max) {
            throw new InvalidException("a parameter of a Bloom filter is out of range");
        }
        return found;
    }

    private void append(Text bitmap) throws IOException {
        for (long left = bitmap.length(); left > 0; ) {
            if (buffered == buffer.length) {
                flush();
            }
            int count = bitmap.bytes().readNBytes(buffer, buffered, (int) Math.min(left, buffer.length - buffered));
            if (count == 0) {
                throw new InvalidException("the bitmap of a Bloom filter is truncated");
            }
            buffered += count;
            left -= count;
        }
    }

    private void flush() {
        if (flushed == 0) {
            version = versions.getAsLong();
        }
        Arrays.fill(buffer, buffered, buffer.length, (byte) 0);
        for (int at = 0; at < buffered; at += BloomRows.PAGE_BYTES) {
            if (!BloomRows.isEmptyPage(buffer, at)) {
                rows.accept(
                        BloomRows.key(version, flushed + at),
                        Arrays.copyOfRange(buffer, at, at + BloomRows.PAGE_BYTES));
            }
        }
        flushed += buffered;
        buffered = 0;
    }
}
