package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.Switch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Skips the lookups that may not wait for the disk while most of them miss the block cache. A miss checks as many filters
 * and indexes as the read that follows it.
 *
 * <p><i>Thread-safe.</i>
 */
final class BlockCacheProbes {
    /** One in this many probes is made whatever the hit rate, so that it can recover. */
    private static final int SAMPLE_INTERVAL = 32;

    private final RecentShare hits = new RecentShare();

    /** Returns the result of a lookup, or throws {@link WouldBlockException} if it has missed or is likely to. */
    byte @Nullable [] probe(Supplier<byte @Nullable []> lookup) {
        if (!hits.reaches(Switch.PROBE_HIT_PERCENT.value())
                && ThreadLocalRandom.current().nextInt(SAMPLE_INTERVAL) != 0) {
            throw WouldBlockException.INSTANCE;
        }
        boolean isHit = false;
        try {
            byte[] row = lookup.get();
            isHit = true;
            return row;
        } finally {
            hits.record(isHit);
        }
    }
}
