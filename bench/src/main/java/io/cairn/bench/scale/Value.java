package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import java.util.SplittableRandom;

/**
 * The kinds of value in a dataset.
 *
 * <p><i>Immutable.</i>
 */
enum Value {
    /** Random bytes. */
    SHORT(60),
    /** Random bytes. */
    LONG(1000),
    /** A decimal integer, which HINCRBY accepts. */
    NUMBER(18);

    private static final long MIN_NUMBER = 100_000_000_000_000_000L;

    private final int bytes;

    Value(int bytes) {
        this.bytes = bytes;
    }

    int bytes() {
        return bytes;
    }

    byte[] next(SplittableRandom random) {
        if (this == NUMBER) {
            return ascii(Long.toString(random.nextLong(MIN_NUMBER, 9 * MIN_NUMBER)));
        }
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return value;
    }
}
