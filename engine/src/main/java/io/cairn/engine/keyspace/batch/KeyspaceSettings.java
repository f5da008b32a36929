package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.UsageClock;
import java.nio.charset.StandardCharsets;

/**
 * The settings of the keyspace that can change at run time.
 *
 * <p><i>Immutable.</i>
 *
 * @param limits the thresholds of packed encodings; stored values change their encoding when they are next written
 * @param maxHeapBytes the total heap budget for large values
 * @param fixedDiskThreads the number of threads for disk reads, or 0 if it follows the latency of the disk
 * @param lazyExpire whether expired keys are logged as UNLINK rather than DEL
 * @param importMode whether a tool is importing the data of another server, which then decides when keys expire
 * @param wantedEvents the enabled classes of keyspace events as {@link Event#bit bits}, effective from the next batch
 * @param usageForm which access statistics (LRU or LFU) are kept, effective from the janitor's next round
 * @param oldRowBytes the disk space for the old rows among the replay hints, or 0 to disable them
 */
public record KeyspaceSettings(
        Limits limits,
        long maxHeapBytes,
        int fixedDiskThreads,
        boolean lazyExpire,
        boolean importMode,
        int wantedEvents,
        UsageClock.Form usageForm,
        long oldRowBytes) {
    static final KeyspaceSettings DEFAULT =
            new KeyspaceSettings(Limits.DEFAULT, Long.MAX_VALUE, 0, false, false, 0, UsageClock.LAST_USED, 1L << 30);

    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] UNLINK = "UNLINK".getBytes(StandardCharsets.US_ASCII);

    /** Returns the name of the command that the deletion of an expired key is logged as. */
    public byte[] expireCommand() {
        return lazyExpire ? UNLINK : DEL;
    }

    public KeyspaceSettings withLimits(Limits next) {
        return new KeyspaceSettings(
                next, maxHeapBytes, fixedDiskThreads, lazyExpire, importMode, wantedEvents, usageForm, oldRowBytes);
    }

    public KeyspaceSettings withMaxHeapBytes(long next) {
        return new KeyspaceSettings(
                limits, next, fixedDiskThreads, lazyExpire, importMode, wantedEvents, usageForm, oldRowBytes);
    }

    public KeyspaceSettings withFixedDiskThreads(int next) {
        return new KeyspaceSettings(
                limits, maxHeapBytes, next, lazyExpire, importMode, wantedEvents, usageForm, oldRowBytes);
    }

    public KeyspaceSettings withLazyExpire(boolean next) {
        return new KeyspaceSettings(
                limits, maxHeapBytes, fixedDiskThreads, next, importMode, wantedEvents, usageForm, oldRowBytes);
    }

    public KeyspaceSettings withImportMode(boolean next) {
        return new KeyspaceSettings(
                limits, maxHeapBytes, fixedDiskThreads, lazyExpire, next, wantedEvents, usageForm, oldRowBytes);
    }

    public KeyspaceSettings withWantedEvents(int next) {
        return new KeyspaceSettings(
                limits, maxHeapBytes, fixedDiskThreads, lazyExpire, importMode, next, usageForm, oldRowBytes);
    }

    public KeyspaceSettings withUsageForm(UsageClock.Form next) {
        return new KeyspaceSettings(
                limits, maxHeapBytes, fixedDiskThreads, lazyExpire, importMode, wantedEvents, next, oldRowBytes);
    }

    public KeyspaceSettings withOldRowBytes(long next) {
        return new KeyspaceSettings(
                limits, maxHeapBytes, fixedDiskThreads, lazyExpire, importMode, wantedEvents, usageForm, next);
    }

    /** Returns whether a keyspace records and uses old rows. With {@code maxdisk}, it has no space to spare for them. */
    public boolean usesOldRows(Keyspace keyspace) {
        return oldRowBytes > 0 && keyspace.trustsHints() && keyspace.liveSize() == null;
    }
}
