package io.cairn.engine.directory;

import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The temporary disk space in which one snapshot sorts its keys by version. It grows with the sort, up to a quarter of
 * the spare space. The keys that no longer fit stay in key order.
 *
 * <p>An answer never changes. A scan that resumes a snapshot with the same quota therefore sorts the same keys, whatever
 * the free space is by then.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SortQuota {
    private static final Logger LOG = LoggerFactory.getLogger(SortQuota.class);
    private static final long STEP_BYTES = 256 << 10;

    /** The spare space that must remain, relative to the quota. Each further merge pass needs the quota again. */
    private static final int MARGIN = 3;

    private final LongSupplier spareBytes;
    private long grantedBytes;
    private boolean isExhausted;

    /** @param spareBytes supplies the disk space that nothing else is known to need */
    public SortQuota(LongSupplier spareBytes) {
        this.spareBytes = spareBytes;
    }

    /** Returns whether the sort may grow to a size. */
    synchronized boolean permits(long bytes) {
        while (bytes > grantedBytes && !isExhausted) {
            long spare = spareBytes.getAsLong();
            isExhausted = spare < MARGIN * (grantedBytes + STEP_BYTES);
            if (isExhausted) {
                LOG.warn(
                        "not enough disk space to sort the snapshot; its remaining keys stay in key order, which is slower"
                                + " sorted_bytes={} spare_bytes={}",
                        grantedBytes,
                        spare);
            } else {
                grantedBytes += STEP_BYTES;
            }
        }
        return bytes <= grantedBytes;
    }

    /** Whether a scan has sorted any key. */
    synchronized boolean isUsed() {
        return grantedBytes > 0;
    }

    /** Whether the disk still has space for the keys that a resumed snapshot must sort again. */
    public synchronized boolean canRepeat() {
        return grantedBytes == 0 || spareBytes.getAsLong() >= 2 * grantedBytes;
    }
}
