package io.cairn.engine.types.bloom;

import io.cairn.engine.types.element.MurmurHash2;

/**
 * The two hashes of an item, from which all its bit positions follow by double hashing.
 *
 * <p><i>Immutable.</i>
 */
record ItemHash(long first, long step) {
    private static final long SEED_64 = 0xC6A4_A793_5BD1_E995L;
    private static final int SEED_32 = 0x9747_B28C;

    static ItemHash of(byte[] item, int hashBits) {
        if (hashBits == Long.SIZE) {
            long first = MurmurHash2.hash64(item, SEED_64);
            return new ItemHash(first, MurmurHash2.hash64(item, first));
        }
        int first = MurmurHash2.hash32(item, SEED_32);
        return new ItemHash(Integer.toUnsignedLong(first), Integer.toUnsignedLong(MurmurHash2.hash32(item, first)));
    }
}
