package io.cairn.server.command.hyperloglog;

import io.cairn.engine.types.element.MurmurHash2;

/**
 * MurmurHash64A of elements, with the seed of Redis's HyperLogLogs.
 *
 * <p><i>Immutable.</i>
 */
final class ElementHash {
    private static final long SEED = 0xADC8_3B19L;

    private ElementHash() {}

    static long of(byte[] element) {
        return MurmurHash2.hash64(element, SEED);
    }
}
