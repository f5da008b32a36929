package io.cairn.server.command.streams;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Comparator;

/**
 * Names that stand for an entry's fields and values ({@code XADD .. IDMPAUTO}), in whatever order they come.
 *
 * <pre>
 *   name = XXH3, 128 bits, of (length(8) field length(8) value)*       lengths little endian, the name big endian
 * </pre>
 *
 * Pairs are taken in the order of their fields' bytes, then of their values'.
 *
 * <p><i>Immutable.</i>
 */
final class ContentNames {
    private ContentNames() {}

    /** The name of the fields and values from an index on. */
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
     * The name that earlier versions gave, and Redis 8.6 gives, by which messages of theirs are found: each pair's hash is added to a sum and to a
     * parity; the name is the halves of the sum, each with the other half of the parity in it.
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
