package io.cairn.engine.types.bloom;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Everything about a filter except its bits. It is stored in the encoding of the first chunk of BF.SCANDUMP:
 *
 * <pre>
 *   header := items(8) layers(4) options(4) expansion(4) layer*                       little-endian
 *   layer  := bytes(8) bits(8) items(8) rate(8) bits per item(8) hashes(4) capacity(8) log2 bits(1)
 * </pre>
 *
 * <p>The bitmaps of the layers are addressed as one, in this order. Items are added only to the last layer.
 *
 * <p><i>Immutable.</i>
 *
 * @param options the flags of Redis, of which a new filter has {@link #EXACT_SIZE} and {@link #HASHES_OF_64_BITS}
 * @param expansion the factor by which the capacity of a new layer exceeds that of the last one; unsigned
 */
public record BloomHeader(int options, int expansion, List<BloomLayer> layers) {
    static final int EXACT_SIZE = 1;
    static final int CAPACITY_IS_LOG2_BITS = 2;
    static final int HASHES_OF_64_BITS = 4;
    static final int NON_SCALING = 8;

    /** The rate of each layer is half that of the one before, so it reaches 0 before this number. */
    static final int MAX_LAYERS = 1_100;

    private static final int ALL_OPTIONS = 15;
    private static final double TIGHTENING = 0.5;
    private static final int FIXED_BYTES = 20;
    private static final int LAYER_BYTES = 53;

    /** Copies the list. */
    public BloomHeader {
        layers = List.copyOf(layers);
    }

    /** Returns the header of a new filter, or null if none can have these parameters. */
    public static @Nullable BloomHeader create(long capacity, double rate, int expansion, boolean isScaling) {
        int options = EXACT_SIZE | HASHES_OF_64_BITS | (isScaling ? 0 : NON_SCALING);
        BloomLayer first = BloomLayer.create(capacity, isScaling ? rate * TIGHTENING : rate, options);
        return first == null ? null : new BloomHeader(options, expansion, List.of(first));
    }

    /** Returns whether the filter adds a layer when it is full. */
    public boolean isScaling() {
        return (options & NON_SCALING) == 0;
    }

    /** Returns the width of the hashes, which is 32 in filters of early RedisBloom releases and otherwise 64. */
    public int hashBits() {
        return (options & HASHES_OF_64_BITS) == 0 ? Integer.SIZE : Long.SIZE;
    }

    /** Returns the number of items that were added. */
    public long items() {
        return sum(BloomLayer::items, layers.size());
    }

    /** Returns the total capacity of the layers. */
    public long capacity() {
        return sum(BloomLayer::capacity, layers.size());
    }

    /** Returns the total length of the bitmaps. */
    public long bytes() {
        return start(layers.size());
    }

    /** Returns the offset in bytes of a layer's bitmap. */
    long start(int layer) {
        return sum(BloomLayer::bytes, layer);
    }

    private long sum(ToLongFunction<BloomLayer> field, int count) {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += field.applyAsLong(layers.get(i));
        }
        return sum;
    }

    /** Returns the end of the bitmap that contains an offset, or -1 if none does. */
    public long layerEnd(long offset) {
        long end = 0;
        for (BloomLayer layer : layers) {
            end += layer.bytes();
            if (offset >= 0 && offset < end) {
                return end;
            }
        }
        return -1;
    }

    BloomLayer last() {
        return layers.get(layers.size() - 1);
    }

    /** Returns a copy in which the last layer has one more item. */
    BloomHeader withOneMoreItem() {
        List<BloomLayer> changed = new ArrayList<>(layers);
        changed.set(layers.size() - 1, last().withItems(last().items() + 1));
        return new BloomHeader(options, expansion, changed);
    }

    /** Returns a copy with another layer, or null if the filter cannot grow. */
    @Nullable
    BloomHeader grown() {
        long factor = Integer.toUnsignedLong(expansion);
        if (!isScaling() || factor == 0 || last().capacity() > Long.MAX_VALUE / factor || layers.size() == MAX_LAYERS) {
            return null;
        }
        BloomLayer next = BloomLayer.create(last().capacity() * factor, last().rate() * TIGHTENING, options);
        if (next == null) {
            return null;
        }
        List<BloomLayer> more = new ArrayList<>(layers);
        more.add(next);
        return new BloomHeader(options, expansion, more);
    }

    /** Returns whether this header can result from adding items to a filter with an earlier one. */
    public boolean continues(BloomHeader earlier) {
        boolean continues =
                options == earlier.options && expansion == earlier.expansion && layers.size() >= earlier.layers.size();
        for (int i = 0; continues && i < earlier.layers.size(); i++) {
            continues = layers.get(i).withItems(0).equals(earlier.layers.get(i).withItems(0));
        }
        return continues;
    }

    /** Returns whether the fields are consistent, and add up to the item count that came with them. */
    boolean isValid(long statedItems) {
        long left = statedItems;
        for (BloomLayer layer : layers) {
            if (!layer.isValid() || layer.items() > left) {
                return false;
            }
            left -= layer.items();
        }
        return left == 0 && !layers.isEmpty() && layers.size() <= MAX_LAYERS && (options & ~ALL_OPTIONS) == 0;
    }

    int encodedBytes() {
        return FIXED_BYTES + LAYER_BYTES * layers.size();
    }

    /** Returns the encoding. */
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(encodedBytes()).order(ByteOrder.LITTLE_ENDIAN);
        out.putLong(items()).putInt(layers.size()).putInt(options).putInt(expansion);
        for (BloomLayer layer : layers) {
            out.putLong(layer.bytes()).putLong(layer.bits()).putLong(layer.items());
            out.putDouble(layer.rate()).putDouble(layer.bitsPerItem()).putInt(layer.hashes());
            out.putLong(layer.capacity()).put((byte) layer.log2Bits());
        }
        return out.array();
    }

    /** Decodes untrusted bytes. Returns null unless they are exactly one valid header. */
    public static @Nullable BloomHeader parse(byte[] encoded) {
        ByteBuffer in = ByteBuffer.wrap(encoded).order(ByteOrder.LITTLE_ENDIAN);
        long layers = encoded.length < FIXED_BYTES ? 0 : in.getInt(Long.BYTES);
        if (layers < 1 || layers > MAX_LAYERS || encoded.length != FIXED_BYTES + LAYER_BYTES * layers) {
            return null;
        }
        BloomHeader header = decode(encoded, 0);
        return header.isValid(in.getLong()) ? header : null;
    }

    /** Decodes a stored header. */
    static BloomHeader decode(byte[] bytes, int from) {
        ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).position(from + Long.BYTES);
        int count = in.getInt();
        int options = in.getInt();
        int expansion = in.getInt();
        List<BloomLayer> layers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long length = in.getLong();
            long bits = in.getLong();
            long items = in.getLong();
            double rate = in.getDouble();
            double bitsPerItem = in.getDouble();
            int hashes = in.getInt();
            long capacity = in.getLong();
            layers.add(new BloomLayer(capacity, rate, hashes, bitsPerItem, bits, in.get(), length, items));
        }
        return new BloomHeader(options, expansion, layers);
    }
}
