package io.cairn.engine.maintenance;

import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.KeyspaceSettings;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.RetentionClock;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the WAL: deletes segments that are past retention, and flushes the rows before a restart would have too much
 * to replay.
 *
 * <p>The retention time also applies while little is written. The active segment is sealed once its first record has a
 * part of that age, and the rows are flushed as soon as a restart would need an expired segment.
 *
 * <p>When writes pause, the WAL {@linkplain Wal#recordDurable records how far it is durable}.
 *
 * <p>When disk space runs low, segments that are no longer needed are deleted before writes are refused.
 *
 * <p><i>Confined to the wal-retention thread.</i>
 */
final class WalRetentionTask {
    private static final Logger LOG = LoggerFactory.getLogger(WalRetentionTask.class);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** With this much unflushed WAL the rows are flushed periodically, well before the replay limit is reached. */
    private static final long EARLY_BYTES = 4 << 20;

    private static final long EARLY_MILLIS = TimeUnit.SECONDS.toMillis(10);

    /** The divisor of the spare disk space that limits the old rows. */
    private static final int OLD_ROW_SHARE = 16;

    /** The divisor of the retention time that gives the age at which the active segment is sealed. */
    private static final int SEGMENT_AGE_SHARE = 8;

    private static final long MIN_SEGMENT_AGE_MILLIS = TimeUnit.SECONDS.toMillis(1);

    /** Longer than the period of {@code appendfsync everysec}, so that steady writes cause no further syncs. */
    private static final long PAUSE_MILLIS = TimeUnit.SECONDS.toMillis(2);

    /** The first record of an active segment. */
    private record FirstRecord(Wal wal, long position, long millis) {}

    private final ActiveGeneration active;
    private final EngineContext context;
    private final EngineOptions options;
    private final FreeSpace space;
    private final RetentionClock retentionClock;
    private long flushedMillis;
    private long seenDurable = -1;
    private long seenDurableMillis; // monotonic
    private final AtomicBoolean keeping = new AtomicBoolean();
    private volatile long notBeforeNanos;
    private boolean isRetaining = true;
    private @Nullable FirstRecord firstRecord;
    private volatile LongSupplier committed = () -> Long.MAX_VALUE;
    private volatile boolean isKeeping = true;

    WalRetentionTask(ActiveGeneration active, EngineContext context, EngineOptions options, FreeSpace space) {
        this.active = active;
        this.context = context;
        this.options = options;
        this.space = space;
        this.retentionClock = new RetentionClock(context.clock());
        this.flushedMillis = context.clock().monotonicMillis();
    }

    /** Sets the source of the offset up to which no failover can discard the WAL. */
    void committed(LongSupplier offset) {
        committed = offset;
    }

    /** Returns that offset. May be called from any thread. */
    long committed() {
        return committed.getAsLong();
    }

    void runOnce() throws IOException {
        Keyspace keyspace = context.keyspace();
        if (!(keyspace.wal() instanceof Wal wal) || wal.failure() != null) {
            return;
        }
        boolean isHealthy = keyspace.failure() == null; // trim even after a failure, which may be due to a full disk
        if (isHealthy && options.memory()) {
            keepMemory(keyspace, wal);
        } else if (isHealthy && (isFlushDue(keyspace) || needsExpiredWal(keyspace, wal))) {
            retain(keyspace, wal); // first, because the flush may take long
            flushedMillis = context.clock().monotonicMillis();
            flush(keyspace);
        }
        if (!options.memory()) {
            wal.floor(keyspace.durableOffset());
        }
        retain(keyspace, wal);
        HintLog hints = keyspace.hints();
        if (hints != null) {
            hints.retain();
        }
        if (isHealthy && space.missingBytes() == 0 && isActiveSegmentOld(wal)) {
            context.shared(() -> {
                if (context.keyspace() == keyspace) {
                    keyspace.appender().sealWal();
                }
            });
        }
    }

    /** A record from the future counts as old, because it was written before the clock was set back. */
    private boolean isActiveSegmentOld(Wal wal) throws IOException {
        long base = wal.activeBase();
        if (wal.retentionMillis() == 0 || wal.end() <= base) {
            return false;
        }
        FirstRecord first = firstRecord;
        if (first == null || first.wal() != wal || first.position() != base) {
            first = new FirstRecord(wal, base, wal.millisAt(base + 1));
            firstRecord = first;
        }
        return Math.abs(context.clock().wallMillis() - first.millis())
                >= Math.max(MIN_SEGMENT_AGE_MILLIS, wal.retentionMillis() / SEGMENT_AGE_SHARE);
    }

    /** Whether a restart would replay an expired segment, and persisting the rows would change that. */
    private boolean needsExpiredWal(Keyspace keyspace, Wal wal) {
        long expired = wal.expiredEnd(retentionClock.millis(wal.retentionMillis()));
        return expired > wal.start() && expired <= keyspace.applied() && active.kept() < expired;
    }

    /** Returns whether a flush or an image is being written. May be called from any thread. */
    boolean isFlushing() {
        return keeping.get() || (context.keyspace().store() instanceof DiskStore disk && disk.isFlushing());
    }

    /** Counts only applied WAL bytes. A flush would not persist the unapplied ones, and retention keeps them anyway. */
    private boolean isFlushDue(Keyspace keyspace) {
        long max = space.missingBytes() > 0
                ? Math.min(options.replayBytesMax(), options.wal().segmentBytes())
                : options.replayBytesMax();
        boolean isLongAgo = context.clock().monotonicMillis() - flushedMillis >= EARLY_MILLIS;
        boolean isWalLong =
                keyspace.state().offset() - keyspace.durableOffset() > (isLongAgo ? Math.min(EARLY_BYTES, max) : max);
        boolean isFlushing = keyspace.store() instanceof DiskStore disk && disk.isFlushing();
        // Persisting new IDs spares the next failover a flush, so it waits only as long as clients do.
        return (isWalLong && !isFlushing)
                || (!keyspace.ids().isDurable() && !context.phases().defersMisses());
    }

    private void retain(Keyspace keyspace, Wal wal) throws IOException {
        try {
            long missingBytes = space.missingBytes();
            long freedBytes = retainOldRows(keyspace, missingBytes > 0);
            wal.retain(
                    retentionClock.millis(wal.retentionMillis()), Math.max(0, missingBytes - freedBytes), committed());
            if (haveSyncsPaused(wal)) {
                wal.recordDurable();
            }
            isRetaining = true;
        } catch (IOException e) {
            if (context.keyspace() != keyspace) {
                return; // the keyspace was replaced and its WAL closed
            }
            if (wal.failure() != null) {
                throw e;
            }
            if (isRetaining) { // deleting needs some free space too; other tasks continue meanwhile
                LOG.warn(
                        "failed to delete old WAL segments or to update the WAL's metadata; will retry reason=\"{}\"",
                        e.toString());
            }
            isRetaining = false;
        }
    }

    private boolean haveSyncsPaused(Wal wal) {
        long now = context.clock().monotonicMillis();
        long durable = wal.durable();
        if (durable != seenDurable) {
            seenDurable = durable;
            seenDurableMillis = now;
        }
        return now - seenDurableMillis >= PAUSE_MILLIS;
    }

    /** Old rows give up their space before the WAL does. Returns the bytes that were freed. */
    private long retainOldRows(Keyspace keyspace, boolean isSpaceMissing) {
        HintLog hints = keyspace.hints();
        if (hints == null) {
            return 0;
        }
        long bytes = hints.oldRows().bytes();
        KeyspaceSettings settings = context.settings();
        long share = Math.max(0, space.spareBytes() / OLD_ROW_SHARE + bytes / OLD_ROW_SHARE);
        boolean mayBeSent = context.primary() || context.isFollowed();
        hints.oldRows()
                .retain(
                        mayBeSent ? keyspace.wal().start() : keyspace.state().offset(),
                        isSpaceMissing || !settings.usesOldRows(keyspace)
                                ? 0
                                : Math.min(settings.oldRowBytes(), share));
        return Math.max(0, bytes - hints.oldRows().bytes());
    }

    private void flush(Keyspace keyspace) {
        context.steps().at(Step.BEFORE_FLUSH);
        try {
            keyspace.flush();
        } catch (StoreFullException e) {
            LOG.debug("the flush and the deletion of old WAL segments are waiting for disk space", e);
        }
        context.steps().at(Step.AFTER_FLUSH);
    }

    /** An image contains all rows however few have changed, so one is written only once per retention size or time. */
    private void keepMemory(Keyspace keyspace, Wal wal) {
        long retainedBytes = wal.retentionBytes();
        long bytesMax =
                retainedBytes > 0 ? retainedBytes : WalOptions.defaults().retentionBytes();
        boolean isDue = keyspace.state().offset() - active.kept() > bytesMax || needsExpiredWal(keyspace, wal);
        if (isDue && context.clock().monotonicNanos() - notBeforeNanos >= 0 && keeping.compareAndSet(false, true)) {
            Threads.startDaemon("image", this::keepRows);
        }
    }

    private void keepRows() {
        try {
            active.keepRows();
            isKeeping = true;
        } catch (IOException | RuntimeException | Error e) {
            notBeforeNanos = context.clock().monotonicNanos() + RETRY_NANOS;
            if (isKeeping) {
                LOG.warn("failed to write the image of the in-memory data; keeping the WAL and will retry", e);
            }
            isKeeping = false;
        } finally {
            keeping.set(false);
        }
    }
}
