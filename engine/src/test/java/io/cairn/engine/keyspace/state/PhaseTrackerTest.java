package io.cairn.engine.keyspace.state;

import static io.cairn.engine.keyspace.state.PhaseTracker.MAX_DEFERRED_MILLIS;
import static io.cairn.engine.keyspace.state.PhaseTracker.MAX_WARMING_MILLIS;
import static io.cairn.engine.keyspace.state.PhaseTracker.MIN_BACKLOG_BYTES;
import static io.cairn.engine.keyspace.state.PhaseTracker.SHORT_BACKLOG_BYTES;
import static io.cairn.engine.keyspace.state.PhaseTracker.SHORT_BACKLOG_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Phase;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.Refill;
import io.cairn.platform.time.Clock;
import io.cairn.testing.Seeded;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Checks the table of the phases, and that no sequence of them starves the upkeep. */
class PhaseTrackerTest {
    private static final Priorities SHORT = new Priorities(Phase.CATCHING_UP, true, true, false);
    private static final Priorities LONG = new Priorities(Phase.CATCHING_UP, false, true, false);
    private static final Priorities WARMING = new Priorities(Phase.WARMING, false, true, false);
    private static final long MIB = 1 << 20;

    private final PhaseTracker tracker = new PhaseTracker(Clock.SYSTEM, () -> {
        throw new AssertionError("the test supplies the facts");
    });
    private long millis = Clock.SYSTEM.monotonicMillis();
    private long applied;
    private boolean awaitsPrimary;
    private Refill refill = Refill.NONE;

    private Priorities after(long elapsedMillis, long appliedBytes, long backlogBytes) {
        millis += elapsedMillis;
        applied += appliedBytes;
        return tracker.update(new PhaseTracker.Facts(millis, applied, backlogBytes, awaitsPrimary, refill));
    }

    @Test
    void everythingWaitsForRecovery() {
        tracker.recovering(true);
        assertEquals(new Priorities(Phase.RECOVERING, true, true, false), tracker.priorities());
    }

    @Test
    void aRestartedReplicaAppliesAllOfAShortBacklogBeforeItWarmsUp() {
        refill = Refill.OTHER;
        awaitsPrimary = true;
        assertEquals(SHORT, after(0, 0, 0));
        awaitsPrimary = false;
        assertEquals(SHORT, after(100, 0, MIB));
        assertEquals(SHORT, after(100, MIB - 1, 1));
        assertEquals(WARMING, after(100, 1, 5000));
        refill = Refill.NONE;
        assertEquals(Priorities.NORMAL, after(100, 0, MIN_BACKLOG_BYTES));
    }

    @Test
    void aLargeBacklogGetsTheWarmupUntilItsEnd() {
        assertEquals(LONG, after(0, 0, SHORT_BACKLOG_BYTES));
        assertEquals(LONG, after(100, SHORT_BACKLOG_BYTES - MIB, MIB));
        assertEquals(Priorities.NORMAL, after(100, MIB, 0));
        assertEquals(SHORT, after(100, 0, MIB));
    }

    @Test
    void aSlowBacklogBecomesALongOne() {
        assertEquals(SHORT, after(0, 0, MIB));
        assertEquals(SHORT, after(SHORT_BACKLOG_MILLIS - 1, 10, MIB));
        assertEquals(LONG, after(1, 10, MIB));
    }

    @Test
    void aPrimaryThatDoesNotAnswerIsAwaitedOnce() {
        awaitsPrimary = true;
        assertEquals(SHORT, after(0, 0, 0));
        assertEquals(Priorities.NORMAL, after(SHORT_BACKLOG_MILLIS, 0, 0));
        assertEquals(Priorities.NORMAL, after(1, 0, 0));
    }

    @Test
    void aBacklogThatCannotBeAppliedIsNotUrgent() {
        assertEquals(SHORT, after(0, 0, MIB));
        assertEquals(Priorities.NORMAL, after(1, 0, 0));
    }

    @Test
    void aFullResyncToALowerOffsetEndsTheBacklog() {
        assertEquals(SHORT, after(0, 100 * MIB, MIB));
        assertEquals(Priorities.NORMAL, after(1, -99 * MIB, 0));
    }

    @Test
    void aLongRefillContinuesInTheNormalPhase() {
        refill = Refill.OTHER;
        assertEquals(LONG, after(0, 0, SHORT_BACKLOG_BYTES));
        assertEquals(WARMING, after(2 * MAX_WARMING_MILLIS, SHORT_BACKLOG_BYTES, 0));
        assertEquals(WARMING, after(MAX_WARMING_MILLIS - 1, 0, 0));
        assertEquals(Priorities.NORMAL, after(1, 0, 0));
        assertEquals(Priorities.NORMAL, after(1, 0, 0));
    }

    @Test
    void missesWaitOnlyForTheFirstSecondsOfABriefRefill() {
        refill = Refill.BRIEF;
        assertEquals(SHORT, after(0, 0, MIB));
        assertEquals(new Priorities(Phase.WARMING, false, true, true), after(1000, MIB, 0));
        assertTrue(after(PhaseTracker.REFILL_FIRST_MILLIS - 1, 0, 0).defersMisses());
        assertEquals(WARMING, after(1, 0, 0));
    }

    @Test
    void aReplicaThatLagsForeverAlternates() {
        for (int round = 0; round < 3; round++) {
            assertEquals(LONG, after(round == 0 ? 0 : 1, 1, SHORT_BACKLOG_BYTES));
            assertEquals(LONG, after(MAX_DEFERRED_MILLIS - 1, 1, SHORT_BACKLOG_BYTES));
            assertEquals(new Priorities(Phase.CATCHING_UP, false, false, false), after(1, 1, SHORT_BACKLOG_BYTES));
            assertEquals(
                    new Priorities(Phase.CATCHING_UP, false, false, false),
                    after(MAX_DEFERRED_MILLIS - 1, 1, SHORT_BACKLOG_BYTES));
        }
    }

    @Seeded(runs = 3, longRuns = 100)
    void briefPausesBetweenBacklogsDoNotStarveTheUpkeep(long seed) {
        Random random = new Random(seed);
        long excessMillis = 0;
        for (int second = 0; second < 10_000; second++) {
            excessMillis += after(1000, 100, random.nextInt(100) == 0 ? 0 : MIB).defersUpkeep() ? 1000 : -1000;
            assertTrue(
                    excessMillis <= MAX_DEFERRED_MILLIS + 1000,
                    "deferred for " + excessMillis + " ms more than it ran");
        }
    }
}
