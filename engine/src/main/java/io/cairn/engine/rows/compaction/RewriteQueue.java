package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.rocks.FamilyFiles.Sst;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * The {@link Rewrite rewrites} that are due, in order of priority. Times are monotonic.
 *
 * <p><i>Confined to the {@code compaction} thread</i>, except for {@link #isRewriting}.
 */
final class RewriteQueue {
    /** Under writes, a file is recompressed only after it has lasted this long, and is likely to last longer. */
    private static final long SETTLED_MILLIS = 10 * 60_000;

    private final FileInventory inventory;
    private final CompactionSeries.Factory series;
    private final boolean recompresses;
    private final Queue<Rewrite> due = new ArrayDeque<>();
    private Map<String, Long> plannedSinceMillis = Map.of(); // by the name of the first file of a rewrite
    private volatile boolean isRewriting;

    RewriteQueue(FileInventory inventory, CompactionSeries.Factory series, boolean recompresses) {
        this.inventory = inventory;
        this.series = series;
        this.recompresses = recompresses;
    }

    /** Replaces the queue with the rewrites that the last listing of the files calls for. */
    void plan(long nowMillis, boolean isIdle) {
        List<Rewrite> plan = inventory.families.stream()
                .flatMap(state -> Rewrite.plan(state.family, state.files, recompresses).stream())
                .sorted(Comparator.comparing(Rewrite::reason))
                .toList();
        Map<String, Long> since = new HashMap<>();
        due.clear();
        for (Rewrite rewrite : plan) {
            String name = rewrite.files().get(0).name();
            long sinceMillis = plannedSinceMillis.getOrDefault(name, nowMillis);
            since.put(name, sinceMillis);
            if (rewrite.reason() != Rewrite.Reason.RECOMPRESSION
                    || (isIdle && inventory.of(rewrite.family()).schedule.isSettled())
                    || nowMillis - sinceMillis >= SETTLED_MILLIS) {
                due.add(rewrite);
            }
        }
        plannedSinceMillis = since;
    }

    boolean isEmpty() {
        return due.isEmpty();
    }

    boolean isRewriting() {
        return isRewriting;
    }

    /**
     * Runs or skips the next rewrite, and returns the bytes that it has rewritten.
     *
     * @param reservedBytes the spare disk space that it leaves for writes, because a checkpoint may keep the replaced files
     */
    long runNext(long spareBytes, long reservedBytes) {
        Rewrite next = due.remove();
        List<String> names = next.files().stream().map(Sst::name).toList();
        boolean usesZstd = next.reason() == Rewrite.Reason.RECOMPRESSION;
        isRewriting = true;
        try {
            boolean isRewritten = series.begin(2 * next.bytes() + reservedBytes, false, () -> false)
                    .rewrite(next.family(), names, next.files().get(0).level(), usesZstd, spareBytes);
            return isRewritten ? next.bytes() : 0;
        } finally {
            isRewriting = false;
        }
    }
}
