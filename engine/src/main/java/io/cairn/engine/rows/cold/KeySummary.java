package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a structure in memory that summarizes the keys in RocksDB, and so saves lookups. The key filter, the
 * {@link MatchingHeaders} and the {@link HeadTable} are such summaries.
 *
 * <ol>
 *   <li>A subclass {@linkplain #beginIfDue begins} an empty structure when that is worth a scan. From then on, each flush
 *       applies its rows to it while the write buffer still has them. Readers look at the write buffer first.
 *   <li>A scan adds the older rows in key order. Each {@link Step} opens new cursors, because a cursor keeps compacted files
 *       on disk. No step is taken while the phase defers upkeep.
 *   <li>A scan is abandoned after a failure, and while the store has corrupt files. The next one begins after a delay that
 *       grows if this recurs.
 *   <li>In each {@link #round}, the subclass can {@linkplain #review shrink or release} the structure.
 * </ol>
 *
 * <p>A round holds the monitor, which neither flushes nor readers may take.
 *
 * <p><i>Thread-safe.</i>
 */
public abstract class KeySummary {
    /** What a scan reads while clients wait for a slow disk: a quarter of the throughput of a small cloud volume. */
    public static final long YIELDING_BYTES_PER_SECOND = 32 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(KeySummary.class);

    /** A shutdown waits for a step, and for a pause. */
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The delay after a failure or a lack of memory. It doubles if these recur within the longest delay. */
    private static final long MIN_RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long MAX_RETRY_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** A full scan of the keys, which is divided into steps. */
    protected interface Scan {
        /** Whether the next step may be taken now. */
        default boolean isDue() {
            return true;
        }

        /** Whether it must be abandoned, because its structure has been released or lacks memory. */
        boolean isObsolete();

        /** Reads rows, and stops when the step is over. Returns the first key that it has not read, or null at the end. */
        byte @Nullable [] read(Step step);

        /** Is called once, after the last step. */
        void ended(boolean isComplete) throws IOException;
    }

    /** A part of a scan that takes about a second at most. */
    protected final class Step {
        private final long endNanos = Stopwatch.nanos() + STEP_NANOS;
        private long metaRowBytes = -1;

        private Step() {}

        /** The first key that the scan has not read. */
        public byte[] from() {
            return unscanned;
        }

        /** Opens a cursor over the rows from that key on. The caller must position and close it. */
        public RowCursor cursor(Family family) {
            return database.cursor(family, unscanned, null, ReadMode.DISK_ONCE);
        }

        public boolean isOver() {
            return isClosed || Stopwatch.nanos() - endNanos >= 0;
        }

        /** Pauses after some rows of META while clients wait for a slow disk. It never pauses for the CPU, because its result saves CPU time. */
        public void pauseAfter(int rows) {
            if (database.reads().isSlowAndBusy()) {
                if (metaRowBytes < 0) {
                    metaRowBytes = database.bytes(Family.META) / Math.max(1, database.estimatedRows(Family.META));
                }
                double nanos = 1e9 * rows * metaRowBytes / YIELDING_BYTES_PER_SECOND;
                LockSupport.parkNanos(this, Math.min(STEP_NANOS, (long) nanos));
            }
        }
    }

    protected final RocksDatabase database;

    private final String name;
    private final AtomicLong scans = new AtomicLong();
    private volatile boolean isClosed;

    // Guarded by this.
    private @Nullable Scan scan;
    private byte[] unscanned = {};
    private long retryNanos = MIN_RETRY_NANOS;
    private long notBeforeNanos = Stopwatch.nanos();

    /** @param name what the log calls the summary */
    protected KeySummary(String name, RocksDatabase database) {
        this.name = name;
        this.database = database;
    }

    /** Releases the structure if it has become useless, or if the memory pool has no room for it. */
    protected abstract void review();

    /** Whether its scan runs in every phase. */
    protected boolean isUrgent() {
        return false;
    }

    /** Returns the scan that is due, if there is one. From this call on, flushes must update the structure that it fills. */
    protected abstract @Nullable Scan beginIfDue() throws IOException;

    /** Reviews the summary, and takes a step of its scan. Returns whether another step is due at once. */
    protected final synchronized boolean round() {
        if (isClosed) {
            return false;
        }
        try {
            review();
            if (database.priorities().defersUpkeep() && !isUrgent() && (scan == null || !scan.isObsolete())) {
                return false;
            }
            if (scan == null && Stopwatch.nanos() - notBeforeNanos >= 0) {
                begin();
            }
            return step();
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            abandon();
            if (!database.isClosed()) {
                LOG.warn("cannot maintain {}; will retry reason=\"{}\"", name, e.toString());
            }
            return false;
        }
    }

    private void begin() throws IOException {
        if (Stopwatch.nanos() - notBeforeNanos > MAX_RETRY_NANOS) {
            retryNanos = MIN_RETRY_NANOS;
        }
        scan = beginIfDue();
        if (scan != null) {
            unscanned = new byte[0];
            scans.incrementAndGet();
        }
    }

    private boolean step() throws IOException {
        Scan running = scan;
        if (running == null) {
            return false;
        }
        boolean isWanted = !running.isObsolete() && isIntact();
        byte[] next = isWanted && running.isDue() ? running.read(new Step()) : unscanned;
        if (!isWanted || !isIntact()) {
            abandon();
            return false;
        }
        if (next == null) {
            scan = null;
            running.ended(true);
            return false;
        }
        unscanned = next;
        return running.isDue();
    }

    private void abandon() {
        delayRetry();
        Scan running = scan;
        scan = null;
        if (running != null) {
            try {
                running.ended(false);
            } catch (IOException e) {
                LOG.warn("cannot end the scan for {} reason=\"{}\"", name, e.toString());
            }
        }
    }

    /** Keeps the next scan from beginning for a while. */
    protected final synchronized void delayRetry() {
        notBeforeNanos = Stopwatch.nanos() + retryNanos;
        retryNanos = Math.min(MAX_RETRY_NANOS, 2 * retryNanos);
    }

    protected final synchronized boolean isScanning() {
        return scan != null;
    }

    /** Whether no corrupt file is known. Otherwise no scan should begin. */
    protected final boolean isIntact() {
        return database.corruption().files().isEmpty();
    }

    /** The number of scans that have begun. */
    protected final long scans() {
        return scans.get();
    }

    /** Prevents further rounds, and abandons the scan. It waits for a round in progress, which ends early. */
    protected final void endRounds() {
        isClosed = true;
        synchronized (this) {
            abandon();
        }
    }

    protected final boolean isClosed() {
        return isClosed;
    }
}
