package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.cache.RowCache;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Finds the scans of a {@link CacheRefill} that only take CPU time from clients: the cache is busy, and none of its
 * recent misses would be prevented by the scan. While the engine warms up, a scan that omits the values counts too,
 * because a read still needs the disk after it.
 *
 * <p><i>Thread-safe.</i>
 */
final class RefillDemand {
    static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The keys that are found in the cache in one period from which the server counts as busy. */
    static final int BUSY_HITS = 50;

    private record Sample(long nanos, long keyHits, long keyMisses, long elementMisses) {}

    private final RowCache keys;
    private final RowCache elements;
    private final BooleanSupplier isServingRequest;
    private final LongSupplier clock;

    // Guarded by this.
    private Sample last;
    private boolean areKeysDispensable;
    private boolean areElementsDispensable;
    private BooleanSupplier omitsWantedValues = () -> false;

    /** @param isServingRequest whether the elements that clients miss are being loaded without waiting for the keys */
    RefillDemand(RowCache keys, RowCache elements, BooleanSupplier isServingRequest, LongSupplier clock) {
        this.keys = keys;
        this.elements = elements;
        this.isServingRequest = isServingRequest;
        this.clock = clock;
        this.last = new Sample(clock.getAsLong(), keys.hits(), keys.misses(), elements.misses());
    }

    /** Sets the check whether the scan of the keys lacks the values that the present lookups want. */
    synchronized void omitsWantedValues(BooleanSupplier check) {
        omitsWantedValues = check;
    }

    /** Whether the scan of META or ROWS should leave the CPUs to clients. */
    synchronized boolean isDispensable(Family family) {
        long nanos = clock.getAsLong();
        if (nanos - last.nanos >= PERIOD_NANOS) {
            Sample now = new Sample(nanos, keys.hits(), keys.misses(), elements.misses());
            boolean isBusy = now.keyHits - last.keyHits >= BUSY_HITS;
            boolean missesElements = now.elementMisses > last.elementMisses;
            areElementsDispensable = isBusy && !missesElements;
            areKeysDispensable =
                    isBusy && now.keyMisses == last.keyMisses && (!missesElements || isServingRequest.getAsBoolean());
            long lookups = now.keyHits - last.keyHits + now.keyMisses - last.keyMisses;
            areKeysDispensable |= lookups >= BUSY_HITS && omitsWantedValues.getAsBoolean();
            last = now;
        }
        return family == Family.META ? areKeysDispensable : areElementsDispensable;
    }
}
