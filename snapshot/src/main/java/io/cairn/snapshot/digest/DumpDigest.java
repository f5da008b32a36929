package io.cairn.snapshot.digest;

import java.util.HexFormat;

/**
 * Computes a 128-bit digest of any number of keys, independent of their order, in constant memory.
 *
 * <p>Two keyspaces with the same {@link Sum} agree in everything that {@link KeyDigests} covers, except with a
 * probability of about 2^-128.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class DumpDigest extends KeyDigests {
    private long keys;
    private long elements;
    private long high;
    private long low;

    /**
     * The digest and size of a keyspace.
     *
     * <p><i>Immutable.</i>
     *
     * @param keys number of keys
     * @param elements total number of elements, where a string counts as one
     * @param high first 64 bits of the digest
     * @param low last 64 bits of the digest
     */
    public record Sum(long keys, long elements, long high, long low) {
        /** The sum of an empty keyspace. */
        public static final Sum EMPTY = new Sum(0, 0, 0, 0);

        /** The digest as 32 hexadecimal digits. */
        public String hex() {
            return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
        }

        @Override
        public String toString() {
            return "keys=" + keys + " elements=" + elements + " digest=" + hex();
        }
    }

    /** Creates an empty digest. */
    public DumpDigest() {
        this(false);
    }

    private DumpDigest(boolean convertsJson) {
        super(0, convertsJson);
    }

    /** Creates an empty digest for data that any server has saved. It parses JSON documents, which takes longer. */
    public static DumpDigest ofAnyServer() {
        return new DumpDigest(true);
    }

    @Override
    protected void key(int db, byte[] key, KeyDigest digest) {
        if (db != LIBRARIES) {
            keys++;
            elements += digest.elements();
        }
        high += digest.high();
        low += digest.low();
    }

    /** The sum of all keys so far. */
    public Sum sum() {
        return new Sum(keys, elements, high, low);
    }
}
