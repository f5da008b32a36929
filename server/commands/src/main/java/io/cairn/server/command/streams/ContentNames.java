package io.cairn.server.command.streams;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Comparator;

/**
 * Derives the idempotent ID for {@code XADD .. IDMPAUTO} from the fields and values of an entry, independently of their
 * order.
 *
 * <pre>
 *   name = XXH3, 128 bits, of (length(8) field length(8) value)*       lengths little endian, the name big endian
 * </pre>
 *
 * <p>The pairs are sorted by the bytes of the field and then of the value.
 *
 * <p><i>Immutable.</i>
 */
final class ContentNames {
    private ContentNames() {}

    /** The ID for the fields and values that start at argument {@code from}. */
    static byte[] of(byte[][] args, int from) {
        byte[][][] pairs = new byte[(args.length - from) / 2][][];
        for (int i = 0; i < pairs.length; i++) {
            pairs[i] = new byte[][] {args[from + 2 * i], args[from + 2 * i + 1]};
        }
        Arrays.sort(
                pairs,
                Comparator.<byte[][], byte[]>comparing(pair -> pair[0], Arrays::compareUnsigned)
                        .thenComparing(pair -> pair[1], Arrays::compareUnsigned));
        HashStream128 hash = Hashing.xxh3_128().hashStream();
        for (byte[][] pair : pairs) {
            for (byte[] word : pair) {
                hash.putLong(word.length).putBytes(word);
            }
        }
        HashValue128 name = hash.get();
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(name.getMostSignificantBits())
                .putLong(name.getLeastSignificantBits())
                .array();
    }

    /**
     * The ID that Redis 8.6 and earlier versions of Cairn compute, which is needed to find the messages that they
     * recorded. The hashes of all pairs are both summed and XORed, and each half of the sum is then mixed with the
     * opposite half of the XOR.
     */
    static byte[] former(byte[][] args, int from) {
        long high = 0;
        long low = 0;
        long highParity = 0;
        long lowParity = 0;
        for (int i = from; i < args.length; i += 2) {
            HashValue128 pair = Hashing.xxh3_128()
                    .hashStream()
                    .putBytes(args[i])
                    .putLong(args[i].length)
                    .putBytes(args[i + 1])
                    .get();
            high += pair.getMostSignificantBits();
            low += pair.getLeastSignificantBits();
            highParity ^= pair.getMostSignificantBits();
            lowParity ^= pair.getLeastSignificantBits();
        }
        return ByteBuffer.allocate(2 * Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(low ^ Long.rotateLeft(highParity, 1))
                .putLong(high ^ Long.rotateLeft(lowParity, 1))
                .array();
    }
}
