package io.cairn.engine.rows.disk;

import static io.cairn.engine.rows.Family.META;
import static io.cairn.engine.rows.Family.ROWS;
import static io.cairn.engine.rows.disk.RefillDemand.BUSY_HITS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.cache.CachedRows;
import io.cairn.engine.rows.cache.RowCache;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RefillDemandTest {
    private static final byte[] KEY = {1};

    private final CachedRows rows = CachedRows.open(1 << 20, MemoryPool.unlimited());
    private final RowCache keys = rows.of(RowCache.Kind.METAS);
    private final RowCache elements = rows.of(RowCache.Kind.ELEMENTS);
    private long nanos;
    private boolean isServingRequest;
    private final RefillDemand demand = new RefillDemand(keys, elements, () -> isServingRequest, () -> nanos);

    /** Returns the dispensable scans after a period with the given lookups. */
    private List<Family> dispensableAfter(int keyHits, int keyMisses, int elementMisses) {
        keys.fill(1, 0, KEY, KEY, keys.stamp(1));
        IntStream.range(0, keyHits).forEach(i -> keys.find(1, 0, KEY));
        IntStream.range(0, keyMisses).forEach(i -> keys.find(2, 0, KEY));
        IntStream.range(0, elementMisses).forEach(i -> elements.find(3, 0, KEY));
        nanos += RefillDemand.PERIOD_NANOS;
        return Stream.of(META, ROWS).filter(demand::isDispensable).toList();
    }

    @Test
    void aQuietServerRefillsAtFullSpeed() {
        assertEquals(List.of(), dispensableAfter(0, 0, 0));
        assertEquals(List.of(), dispensableAfter(BUSY_HITS - 1, 0, 0));
    }

    @Test
    void oneMissResumesTheScanThatPreventsIt() {
        assertEquals(List.of(META, ROWS), dispensableAfter(BUSY_HITS, 0, 0));
        assertEquals(List.of(ROWS), dispensableAfter(BUSY_HITS, 1, 0));
        assertEquals(List.of(META, ROWS), dispensableAfter(BUSY_HITS, 0, 0));
    }

    @Test
    void aScanWithoutTheValuesYieldsToClientsThatMiss() {
        demand.omitsWantedValues(() -> true);
        assertEquals(List.of(), dispensableAfter(0, BUSY_HITS - 1, 0));
        assertEquals(List.of(META), dispensableAfter(0, BUSY_HITS, 0));
    }

    @Test
    void missedElementsNeedTheKeysUnlessTheirCollectionWasRequested() {
        assertEquals(List.of(), dispensableAfter(BUSY_HITS, 0, 1));
        isServingRequest = true;
        assertEquals(List.of(META), dispensableAfter(BUSY_HITS, 0, 1));
    }
}
