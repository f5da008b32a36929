package io.cairn.server.search.index;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.KeyChange;
import io.cairn.platform.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The keys whose documents lack only a new expiry time. Until the old or the new time is reached, they make no
 * difference to a search, so many of them are collected and then written together.
 *
 * <p><i>Guarded by the monitor of the PendingWrites.</i>
 */
final class PendingExpiries {
    /** A change is collected if it has no effect for this long, and is written when half of that is left. */
    private static final long HORIZON_MILLIS = 10_000;

    private static final int MAX_TURN_KEYS = 32_768;

    /** The time in the reader, and the current one. The largest long means never. */
    record Change(String key, long startOffset, long indexedMillis, long millis) {
        long effectiveMillis() {
            return Math.min(indexedMillis, millis);
        }
    }

    private final Map<String, Change> byKey = new LinkedHashMap<>();
    private long earliestMillis = Long.MAX_VALUE; // a lower bound of the effective times
    private long beganNanos;
    private long heapBytes;

    static boolean canCollect(KeyChange change, long nowMillis) {
        return Math.min(millis(change.before()), millis(change.after())) > nowMillis + HORIZON_MILLIS;
    }

    private static long millis(byte @Nullable [] row) {
        long millis = MetaRow.expireAtMillis(Objects.requireNonNull(row));
        return millis == MetaRow.NO_EXPIRY ? Long.MAX_VALUE : millis;
    }

    void add(String key, KeyChange change, long startOffset, long nanos) {
        if (byKey.isEmpty()) {
            beganNanos = nanos;
            earliestMillis = Long.MAX_VALUE;
        }
        Change former = byKey.get(key);
        Change next = new Change(
                key,
                startOffset,
                former == null ? millis(change.before()) : former.indexedMillis(),
                millis(change.after()));
        byKey.put(key, next);
        heapBytes += former == null ? Backlog.heapBytes(key) : 0;
        earliestMillis = Math.min(earliestMillis, next.effectiveMillis());
    }

    void remove(String key) {
        heapBytes -= byKey.remove(key) == null ? 0 : Backlog.heapBytes(key);
    }

    void clear() {
        byKey.clear();
        heapBytes = 0;
    }

    long heapBytes() {
        return heapBytes;
    }

    long fromOffset() {
        return byKey.values().stream().mapToLong(Change::startOffset).min().orElse(Long.MAX_VALUE);
    }

    /** Removes and returns the changes that have taken effect, because the indexer is late or the clock has stepped. */
    List<Change> removeEffective(long nowMillis) {
        if (earliestMillis > nowMillis) {
            return List.of();
        }
        List<Change> effective = byKey.values().stream()
                .filter(change -> change.effectiveMillis() <= nowMillis)
                .toList();
        effective.forEach(change -> remove(change.key()));
        findEarliest();
        return effective;
    }

    /** Returns the oldest changes if they have been collected for a period, or one will soon take effect. */
    List<Change> due(Clock clock, long periodNanos) {
        boolean isDue = !byKey.isEmpty()
                && (clock.monotonicNanos() - beganNanos >= periodNanos
                        || earliestMillis <= clock.wallMillis() + HORIZON_MILLIS / 2);
        return isDue ? byKey.values().stream().limit(MAX_TURN_KEYS).toList() : List.of();
    }

    /** Records that the reader now has these changes. A key that has changed again moves to the end. */
    void indexed(List<Change> changes, long nanos) {
        for (Change written : changes) {
            Change now = byKey.get(written.key());
            if (now == null || now.millis() == written.millis()) {
                remove(written.key());
            } else {
                byKey.remove(now.key());
                byKey.put(now.key(), new Change(now.key(), now.startOffset(), written.millis(), now.millis()));
            }
        }
        if (!changes.isEmpty()) {
            beganNanos = changes.size() < MAX_TURN_KEYS ? nanos : beganNanos;
            findEarliest();
        }
    }

    private void findEarliest() {
        earliestMillis =
                byKey.values().stream().mapToLong(Change::effectiveMillis).min().orElse(Long.MAX_VALUE);
    }
}
