package io.cairn.engine.maintenance;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims the space of deleted rows while the disk is nearly full. RocksDB normally does so during compaction, but
 * compaction is driven by writes and may never run while writes are refused.
 *
 * <p>The compaction runs on its own thread once deletions have paused, or every few seconds while they continue. It is
 * followed by a pause of equal length.
 *
 * <p><i>Confined to the free-space thread, except for the compaction.</i>
 */
final class UrgentCompactor {
    private static final Logger LOG = LoggerFactory.getLogger(UrgentCompactor.class);

    private static final long DELAY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private long seen = -1;
    private long compacted = -1;
    private volatile boolean working;
    private volatile long notBeforeNanos = Stopwatch.nanos();

    /** Starts a compaction if there is new space to reclaim. Called at each check while the disk is nearly full. */
    void check(Keyspace keyspace) {
        long offset = keyspace.state().offset();
        boolean paused = offset == seen;
        seen = offset;
        long overdueNanos = Stopwatch.nanos() - notBeforeNanos;
        if (offset == compacted || working || overdueNanos < (paused ? 0 : DELAY_NANOS)) {
            return;
        }
        compacted = offset;
        working = true;
        Threads.startDaemon("urgent-compaction", () -> compact(keyspace));
    }

    private void compact(Keyspace keyspace) {
        long started = Stopwatch.nanos();
        try {
            if (keyspace.store() instanceof DiskStore disk) {
                disk.compactions().compactUrgently();
            }
            LOG.info(
                    "compacted to reclaim disk space millis={}",
                    TimeUnit.NANOSECONDS.toMillis(Stopwatch.nanos() - started));
        } catch (StoreFullException e) {
            LOG.debug("compaction is postponed until there is enough disk space", e);
        } catch (StorageException e) {
            LOG.warn("compaction to reclaim disk space failed", e);
        } finally {
            long ended = Stopwatch.nanos();
            notBeforeNanos = ended + (ended - started);
            working = false;
        }
    }
}
