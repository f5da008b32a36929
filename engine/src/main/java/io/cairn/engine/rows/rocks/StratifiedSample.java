package io.cairn.engine.rows.rocks;

import java.util.SplittableRandom;
import java.util.stream.LongStream;

/**
 * Spreads a random sample evenly, so that it cannot miss a long run of deleted rows.
 *
 * <p><i>Immutable.</i>
 */
final class StratifiedSample {
    private StratifiedSample() {}

    /** Returns one random offset from each of {@code count} equal parts of a length, in ascending order. */
    static long[] offsets(long length, int count, SplittableRandom random) {
        return LongStream.range(0, length == 0 ? 0 : count)
                .map(part -> (part * length + random.nextLong(length)) / count)
                .toArray();
    }
}
