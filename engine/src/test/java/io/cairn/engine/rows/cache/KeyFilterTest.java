package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.BatchRows;
import io.cairn.testing.Seeded;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyFilterTest {
    private static final byte[] KEY = {};
    private static final int KEYS = 3_000_000;

    @Seeded
    void hasNoFalseNegativesAndFewFalsePositives(long seed) {
        KeyFilter filter = new KeyFilter(64 << 20, true);
        Random random = new Random(seed);
        for (int i = 0; i < KEYS; i++) {
            filter.put(random.nextInt(), 0, KEY, KEY);
        }
        Random again = new Random(seed);
        for (int i = 0; i < KEYS; i++) {
            assertFalse(filter.provesAbsent(again.nextInt()));
        }
        int taken = 0;
        for (int i = 0; i < 100_000; i++) {
            taken += filter.provesAbsent(again.nextInt()) ? 0 : 1;
        }
        assertTrue(taken < 10_000, () -> "takes others for keys that were put");
    }

    @Test
    void doesNotProveADeletedKeyAbsent() {
        KeyFilter filter = new KeyFilter(1 << 20, true);
        assertTrue(filter.provesAbsent(7));
        filter.put(7, 0, KEY, KEY);
        filter.delete(7, 0, KEY);
        assertFalse(filter.provesAbsent(7));
    }

    @Test
    void provesNothingUntilExistingKeysAreLoaded() {
        KeyFilter filter = new KeyFilter(1 << 20, false);
        filter.put(7, 0, KEY, KEY);
        assertFalse(filter.provesAbsent(8));
        filter.add(9);
        filter.complete(true);
        assertFalse(filter.provesAbsent(7));
        assertFalse(filter.provesAbsent(9));
        assertTrue(filter.provesAbsent(8));
    }

    @Test
    void provesNothingIfItLacksKeys() {
        KeyFilter filter = new KeyFilter(1 << 20, false);
        filter.complete(false);
        assertFalse(filter.provesAbsent(8));
    }

    @Test
    void learnsNewKeysFromABatch() {
        KeyFilter filter = new KeyFilter(1 << 20, true);
        BatchRows batch = new BatchRows();
        batch.putMeta(7, 0, KEY, KEY);
        filter.committed(batch);
        batch.clear();
        batch.replaceMeta(7, 0, KEY, KEY);
        filter.committed(batch);
        assertFalse(filter.provesAbsent(7));
        batch.replaceMeta(8, 0, KEY, KEY);
        assertThrows(AssertionError.class, () -> filter.committed(batch), "it would hide the key later");
    }

    private static KeyFilter withKeys(int count) {
        KeyFilter filter = new KeyFilter(64 << 20, true);
        for (int i = 0; i < count; i++) {
            filter.put(i * 0x9E3779B9, 0, KEY, KEY);
        }
        return filter;
    }

    @Test
    void isOutdatedOnlyIfItHasGrownAndHalfOfItsKeysAreDeleted() {
        KeyFilter small = withKeys(1000);
        small.namespaceDropped();
        assertFalse(small.isOutdated());

        KeyFilter grown = withKeys(600_000);
        assertFalse(grown.isOutdated());
        for (int i = 0; i < 300_000; i++) {
            grown.delete(i * 0x9E3779B9, 0, KEY);
        }
        assertTrue(grown.isOutdated());
        grown.clear();
        assertFalse(grown.isOutdated());
        assertFalse(grown.provesAbsent(0));
    }

    @Test
    void isNotOutdatedAgainBeforeItHasDoubled() {
        KeyFilter filter = withKeys(600_000);
        filter.complete(true);
        filter.namespaceDropped();
        assertFalse(filter.isOutdated());
    }

    @Test
    void usesTheRestOfItsMemoryForASmallerLayer() {
        KeyFilter filter = new KeyFilter(3 << 20, true);
        for (int i = 0; i < 1_500_000; i++) {
            filter.put(i * 0x9E3779B9, 0, KEY, KEY);
        }
        assertFalse(filter.isDisabled());
    }

    @Test
    void provesNothingWithoutMemory() {
        KeyFilter none = new KeyFilter(0, true);
        assertFalse(none.provesAbsent(1));
        none.put(1, 0, KEY, KEY);
        KeyFilter small = new KeyFilter(1 << 20, true);
        for (int i = 0; i < KEYS; i++) {
            small.put(i * 0x9E3779B9, 0, KEY, KEY);
        }
        assertFalse(small.provesAbsent(1));
        assertFalse(small.provesAbsent(-1));
    }
}
