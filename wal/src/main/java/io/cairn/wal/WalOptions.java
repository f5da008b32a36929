package io.cairn.wal;

import io.cairn.platform.BootId;
import java.util.function.Supplier;

/**
 * The settings of a WAL.
 *
 * <p><i>Immutable.</i>
 *
 * @param segmentBytes size at which a segment is rolled; a larger record gets its own segment
 * @param retentionBytes minimum number of most recent bytes to retain; 0 means no size limit
 * @param retentionMillis age after which records may be deleted; 0 means no age limit
 * @param policy when appended bytes are synced
 * @param bootId supplies the kernel's boot id
 * @param hasSyncThread whether the owner of the WAL starts the thread of its {@link GroupSync}
 */
public record WalOptions(
        long segmentBytes,
        long retentionBytes,
        long retentionMillis,
        SyncPolicy policy,
        Supplier<String> bootId,
        boolean hasSyncThread) {
    /** Validates the ranges. */
    public WalOptions {
        if (segmentBytes < 1) {
            throw new IllegalArgumentException("segmentBytes " + segmentBytes + " is not positive");
        }
        if (retentionBytes < 0 || retentionMillis < 0) {
            throw new IllegalArgumentException(
                    "retention is negative: bytes=" + retentionBytes + " millis=" + retentionMillis);
        }
    }

    /** Creates the settings of a WAL with a sync thread. */
    public WalOptions(
            long segmentBytes, long retentionBytes, long retentionMillis, SyncPolicy policy, Supplier<String> bootId) {
        this(segmentBytes, retentionBytes, retentionMillis, policy, bootId, true);
    }

    /**
     * The defaults: 64 MiB segments, 4 GiB retained with no age limit, one sync per second, and this machine's boot id.
     */
    public static WalOptions defaults() {
        return new WalOptions(64L << 20, 4L << 30, 0, SyncPolicy.EVERYSEC, BootId::current);
    }

    /** Returns a copy with the given segment size. */
    public WalOptions withSegmentBytes(long bytes) {
        return new WalOptions(bytes, retentionBytes, retentionMillis, policy, bootId, hasSyncThread);
    }

    /** Returns a copy with the given retention size and time. */
    public WalOptions withRetention(long bytes, long millis) {
        return new WalOptions(segmentBytes, bytes, millis, policy, bootId, hasSyncThread);
    }

    /** Returns a copy with the given sync policy. */
    public WalOptions withPolicy(SyncPolicy next) {
        return new WalOptions(segmentBytes, retentionBytes, retentionMillis, next, bootId, hasSyncThread);
    }

    /** Returns a copy with the given source of the boot id. */
    public WalOptions withBootId(Supplier<String> next) {
        return new WalOptions(segmentBytes, retentionBytes, retentionMillis, policy, next, hasSyncThread);
    }

    /** Returns a copy for a simulation, which decides by itself when the WAL is synced. */
    public WalOptions withoutSyncThread() {
        return new WalOptions(segmentBytes, retentionBytes, retentionMillis, policy, bootId, false);
    }
}
