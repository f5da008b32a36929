package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.Switch;
import org.junit.jupiter.api.Test;

class RepaymentScheduleTest {
    private static final long MB = 1 << 20;
    private static final double PRECISION = 1e-9;
    private static final double SECONDS = Switch.REPAYMENT_SECONDS.value();

    private final RepaymentSchedule schedule = new RepaymentSchedule();

    @Test
    void aDebtThatHasNeverLimitedWritersIsDueAtOnce() {
        assertEquals(0.1, schedule.due(0.1, 0, 1));
        assertEquals(0.5, schedule.due(0.5, 0.1, 1));
    }

    @Test
    void theDebtOfABurstBecomesDueGradually() {
        assertEquals(0.6, schedule.due(0.6, 0.9, 1));
        assertEquals(0, schedule.due(0.6, 0.05, 0));
        assertEquals(0.1, schedule.due(0.6, 0.05, SECONDS / 10), PRECISION);
        assertEquals(0, schedule.due(0.3, 0.05, SECONDS / 10), "it is ahead of the schedule");
        assertEquals(0.3, schedule.due(0.3, 0.05, SECONDS));
    }

    @Test
    void newDebtIsDueAtOnce() {
        schedule.due(0.4, 1, 1);
        assertEquals(0.2, schedule.due(0.6, 0.1, 0), PRECISION);
    }

    @Test
    void allIsDueWhenTheWritersReturn() {
        schedule.due(0.6, 1, 1);
        schedule.due(0.6, 0, 1);
        assertEquals(0.5, schedule.due(0.5, 0.3, 1));
    }

    /** The load needs 30 % of the CPUs for compaction. A debt of 1 is a minute of all CPUs. */
    @Test
    void aSteadyLoadAfterABurstReturnsToItsUsualDebt() {
        CompactionCpuLimit limit = new CompactionCpuLimit(1);
        limit.measure(1_000_000, 100 * MB);
        double debt = 0.8;
        schedule.due(debt, 1, 1);
        for (int second = 0; second < SECONDS; second++) {
            long allowed = CompactionPacer.writeRate(debt, 8 * MB);
            double due = schedule.due(debt, allowed == 0 ? 0 : 2.0 * MB / allowed, 1);
            debt += (0.3 - Math.min(1, limit.bytesPerSecond(due) / (100.0 * MB))) / 60;
            assertTrue(debt < 0.8, "debt " + debt);
        }
        assertTrue(debt < CompactionPacer.THROTTLED_DEBT, "debt " + debt);
    }

    @Test
    void writersThatRocksDbHasStoppedDoNotCountAsGone() {
        schedule.due(0.9, 1, 1);
        assertEquals(1.2, schedule.due(1.2, 0, 1));
        assertEquals(1.2, schedule.due(1.2, 0, 1));
    }
}
