package io.cairn.engine.rows.cold;

/**
 * The share of successes among the last few dozen events. It starts as if all had been successes.
 *
 * <p><i>Thread-safe.</i> A race loses one event.
 */
final class RecentShare {
    private static final int ALL = 1 << 12;
    private static final int EVENTS = 32;

    private int share = ALL;

    boolean reaches(long percent) {
        return 100L * share >= percent * ALL;
    }

    void record(boolean isSuccess) {
        int before = share;
        int step = ((isSuccess ? ALL : 0) - before) / EVENTS;
        if (step != 0) { // while all events are alike, threads write no shared field
            share = before + step;
        }
    }
}
