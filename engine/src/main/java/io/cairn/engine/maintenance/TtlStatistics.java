package io.cairn.engine.maintenance;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.SkippingCursor;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Computes the average TTL and the number of hashes with expiring fields for INFO. After a write, the janitor scans the
 * expiry index, one chunk per round, and then pauses for nine times the duration of the scan, and for a second per
 * 100,000 rows, which bounds its disk reads. With many expiring keys the values are correspondingly stale.
 *
 * <p><i>Thread-safe.</i> Only the janitor calls {@link #runOnce}.
 */
final class TtlStatistics {
    private static final int ROWS_PER_ROUND = 4096;
    private static final int PAUSE_FACTOR = 9;
    private static final long MIN_PAUSE_MILLIS = 900;
    private static final int ROWS_PER_PAUSE_MILLI = 100;

    private final EngineContext context;
    private final CommittableBatch batch;
    private volatile long[] dueMillis = new long[0]; // average expiry time per database; 0 if no key has a TTL
    private volatile long[] hashes = new long[0]; // hashes with expiring fields per database

    // ---- confined to the janitor thread

    private byte[] from = SystemRows.EMPTY; // where the scan resumes
    private double[] sums = new double[0];
    private long[] counts = new long[0];
    private long[] hashCounts = new long[0];
    private long offset = -1; // applied offset at the start of the last scan
    private long beganMillis;
    private long endedMillis;
    private volatile boolean isScanning;

    TtlStatistics(EngineContext context) {
        this.context = context;
        this.batch = new CommittableBatch(context, true);
    }

    /** Returns the average TTL in milliseconds of a database's expiring keys, or 0 if there are none. */
    long average(int db, long nowMillis) {
        long[] known = dueMillis;
        return db < known.length && known[db] > 0 ? Math.max(0, known[db] - nowMillis) : 0;
    }

    /** Returns the number of hashes with expiring fields in a database. */
    long hashes(int db) {
        long[] known = hashes;
        return db < known.length ? known[db] : 0;
    }

    /** Returns whether a scan is in progress, and need not wait. */
    boolean isScanning() {
        return isScanning && !context.phases().priorities().defersUpkeep();
    }

    /** Continues the scan, or starts one if the pause is over, unless the phase defers upkeep. */
    void runOnce() {
        if (context.phases().priorities().defersUpkeep()) {
            return;
        }
        long nowMillis = context.clock().monotonicMillis();
        long written = context.keyspace().state().offset();
        if (!isScanning) {
            long rows = Arrays.stream(counts).sum() + Arrays.stream(hashCounts).sum();
            long pauseMillis = Math.max(
                    Math.max(MIN_PAUSE_MILLIS, rows / ROWS_PER_PAUSE_MILLI),
                    PAUSE_FACTOR * (endedMillis - beganMillis));
            if (written == offset || nowMillis - endedMillis < pauseMillis) {
                return;
            }
            offset = written;
            beganMillis = nowMillis;
            isScanning = true;
        }
        batch.begin();
        try {
            walk(nowMillis);
        } finally {
            batch.abandon();
        }
    }

    private void walk(long nowMillis) {
        AppliedState state = context.keyspace().state();
        if (from.length == 0) {
            from = ByteBuffer.allocate(Long.BYTES).putLong(batch.nowMillis()).array();
            sums = new double[state.databases()];
            counts = new long[state.databases()];
            hashCounts = new long[state.databases()];
        }
        int walked = 0;
        byte[] end = SystemRows.expiry(Long.MAX_VALUE, 0, SystemRows.EMPTY);
        try (SkippingCursor cursor = SkippingCursor.over(context.keyspace().store(), Family.EXPIRES, from, end)) {
            for (; cursor.valid(); cursor.next()) {
                ByteBuffer entry = ByteBuffer.wrap(cursor.key());
                if (walked++ == ROWS_PER_ROUND) {
                    from = entry.array();
                    return;
                }
                count(state, entry);
            }
        }
        long[] averages = new long[sums.length];
        Arrays.setAll(averages, db -> counts[db] == 0 ? 0 : (long) (sums[db] / counts[db]));
        dueMillis = averages;
        hashes = hashCounts;
        from = SystemRows.EMPTY;
        endedMillis = nowMillis;
        isScanning = false;
    }

    private void count(AppliedState state, ByteBuffer entry) {
        long atMillis = entry.getLong();
        int namespace = entry.getInt();
        byte[] key = new byte[entry.remaining()];
        entry.get(key);
        int db = state.database(namespace & ~SystemRows.OF_FIELDS, key);
        if (db < 0 || db >= sums.length) {
            return;
        }
        if ((namespace & SystemRows.OF_FIELDS) != 0) {
            hashCounts[db]++;
        } else {
            sums[db] += atMillis;
            counts[db]++;
        }
    }
}
