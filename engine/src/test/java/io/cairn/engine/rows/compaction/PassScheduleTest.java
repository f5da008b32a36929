package io.cairn.engine.rows.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.ManualCompaction.Result;
import org.junit.jupiter.api.Test;

/** Tests when automatic passes may begin, on a simulated clock. */
final class PassScheduleTest {
    private final PassSchedule schedule = new PassSchedule();

    @Test
    void pendingCompactionsDelayAPassForTwoMinutesOrWhileWritersAreThrottled() {
        for (long nowMillis = 0; nowMillis < 300_000; nowMillis += 5000) {
            schedule.listed(nowMillis, true);
            assertEquals(nowMillis >= 120_000, schedule.allows(nowMillis, false, false));
            assertFalse(schedule.allows(nowMillis, false, true));
        }
    }

    @Test
    void theOverheadOfAPassDefersOnlySmallOnes() {
        schedule.ended(0, Result.OK, 300 << 20);
        assertTrue(schedule.defers(5000, 8 << 20));
        assertFalse(schedule.defers(5000, 200 << 20));
    }
}
