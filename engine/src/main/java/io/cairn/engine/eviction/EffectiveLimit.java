package io.cairn.engine.eviction;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The limit that is enforced for {@code maxdisk}. An excess that neither a write nor a lowered limit has caused is
 * <em>inherited</em>, for example at a promotion or with restored data. It raises the limit, which then falls by half of what
 * is evicted, and follows the data down when it is deleted. Only the size at an <em>upgrade</em> from release 1.0, which
 * measured it differently, remains the limit until {@code maxdisk} is set again.
 *
 * <p>Both are <em>pending</em>, and nothing is evicted or refused, until the node has counted its data. An inherited limit is
 * also pending while the node is a replica. The file {@code MAXDISK} keeps them across a restart, and shows whether the
 * directive has been lowered since:
 *
 * <pre>
 *   MAXDISK := 'cairn 1 ' maxdisk ' ' upgrade ' ' inherited ' ' crc32c LF      decimal; 0 for none, 2^63-1 for pending
 * </pre>
 *
 * <p>Its {@code maxdisk} is also 0 while the data has not yet come down to a lowered limit.
 *
 * <p><i>Thread-safe.</i>
 */
final class EffectiveLimit {
    static final String FILE = "MAXDISK";

    private static final Logger LOG = LoggerFactory.getLogger(EffectiveLimit.class);
    private static final Pattern TEXT = Pattern.compile("(cairn 1 ([0-9]+) ([0-9]+) ([0-9]+)) ([0-9]+)\\s*");
    private static final long PENDING = Long.MAX_VALUE;

    /** Overwrites move the size slightly in both directions, so a raised limit is this much above it. */
    private static final double HEADROOM = 1.01;

    /** Nodes with the same data agree on its size within this factor. */
    private static final double TOLERANCE = 1.05;

    /** The divisor of {@code maxdisk} that gives what clients may add while the limit is pending. */
    private static final int PENDING_GROWTH_SHARE = 4;

    private static final int SAVED_STEPS = 100;

    private final DataDirectory data;
    private final Object saving = new Object(); // taken before this object's monitor
    private String savedText = ""; // guarded by saving
    private long configuredBytes;
    private long upgradeBytes;
    private long inheritedBytes;
    private boolean isLowered; // and the data has not yet come down to the limit
    private volatile long bytes;

    EffectiveLimit(DataDirectory data) {
        this.data = data;
    }

    /**
     * Determines the limit at which accounting starts.
     *
     * @param isUpgrade whether release 1.0 was the last to enforce a limit in this directory
     */
    synchronized void open(long maxBytes, boolean isUpgrade, boolean hasKeys) {
        reset(maxBytes);
        isLowered = false;
        if (isUpgrade && hasKeys) {
            upgradeBytes = PENDING;
        } else if (hasKeys) {
            read();
        }
        update();
    }

    private void read() {
        try {
            String text = data.file(FILE).read(StandardCharsets.ISO_8859_1);
            if (text == null) {
                inheritedBytes = PENDING; // the data was loaded, restored or salvaged
                return;
            }
            Matcher saved = TEXT.matcher(text);
            if (!saved.matches() || Long.parseLong(saved.group(5)) != StateFile.checksum(saved.group(1))) {
                throw new IOException("the file is corrupt or has an unknown format");
            }
            long previousBytes = Long.parseLong(saved.group(2));
            isLowered = lowers(previousBytes, configuredBytes);
            if (previousBytes == configuredBytes) {
                upgradeBytes = Long.parseLong(saved.group(3));
                inheritedBytes = Long.parseLong(saved.group(4));
            }
        } catch (IOException | NumberFormatException e) {
            LOG.warn(
                    "cannot read the effective limit for maxdisk; keeping all data file={} reason=\"{}\"",
                    FILE,
                    e.toString());
            upgradeBytes = PENDING;
        }
    }

    private static boolean lowers(long previousBytes, long maxBytes) {
        return previousBytes == 0 || maxBytes < previousBytes;
    }

    /** Makes a value of the directive the limit. */
    synchronized void reset(long maxBytes) {
        isLowered |= lowers(configuredBytes, maxBytes);
        configuredBytes = maxBytes;
        upgradeBytes = 0;
        inheritedBytes = 0;
        update();
    }

    /**
     * Records that the node is a replica, whose size is its primary's decision. A lowered limit remains in force, because a
     * restarted primary may be a replica until it is elected again.
     */
    synchronized void follow() {
        inheritedBytes = isLowered ? 0 : PENDING;
        update();
    }

    /**
     * Adapts the limit to the size of the data, once that is counted.
     *
     * @param countedBytes the size at the start of the count
     */
    synchronized void settle(long liveBytes, long countedBytes, boolean isPrimary) {
        isLowered &= liveBytes > configuredBytes * TOLERANCE;
        if (upgradeBytes == PENDING) {
            upgradeBytes = raised(countedBytes) > configuredBytes ? raised(countedBytes) : 0;
            if (countedBytes > configuredBytes) {
                LOG.warn(
                        "the data exceeds maxdisk, which release 1.0 measured differently; its size is the limit until"
                                + " maxdisk is set again bytes={} maxdisk={} excess_bytes={}",
                        countedBytes,
                        configuredBytes,
                        countedBytes - configuredBytes);
            }
        }
        if (isPrimary) {
            if (inheritedBytes == PENDING && liveBytes > baseBytes()) {
                LOG.info(
                        "the inherited data exceeds maxdisk; the excess is evicted in proportion to writes bytes={} maxdisk={}",
                        liveBytes,
                        configuredBytes);
            }
            inheritedBytes = liveBytes > baseBytes() ? Math.min(inheritedBytes, raised(liveBytes)) : 0;
        }
        update();
    }

    private static long raised(long liveBytes) {
        return (long) (liveBytes * HEADROOM);
    }

    /** Lowers an inherited limit after an eviction, so that a write evicts twice its size until the excess is gone. */
    synchronized void evicted(long freedBytes) {
        if (inheritedBytes != PENDING) {
            inheritedBytes = Math.max(0, inheritedBytes - Math.max(0, freedBytes) / 2);
            update();
        }
    }

    private long baseBytes() {
        return Math.max(configuredBytes, upgradeBytes);
    }

    private void update() {
        inheritedBytes = inheritedBytes == PENDING || inheritedBytes > baseBytes() ? inheritedBytes : 0;
        bytes = configuredBytes == 0 ? 0 : Math.max(baseBytes(), inheritedBytes);
    }

    /** The limit to enforce, which is the largest number while it is pending, or 0 if there is none. */
    long bytes() {
        return bytes;
    }

    synchronized boolean isPending() {
        return upgradeBytes == PENDING || inheritedBytes == PENDING;
    }

    /** The bytes that clients may add during the count, because a pending limit does not restrict them. */
    synchronized long maxPendingGrowth() {
        return configuredBytes / PENDING_GROWTH_SHARE;
    }

    /** The limit to report. While an upgrade is pending, that is the size which it would accept now. */
    synchronized long reportedBytes(long liveBytes) {
        return upgradeBytes == PENDING
                ? Math.max(configuredBytes, liveBytes)
                : Math.max(baseBytes(), inheritedBytes == PENDING ? 0 : inheritedBytes);
    }

    /** Writes the file if the limit has changed. */
    void save() throws IOException {
        synchronized (saving) {
            String text;
            synchronized (this) {
                // Rounded up, because every eviction lowers it. After a restart it falls to the size again.
                long step = Math.max(1, configuredBytes / SAVED_STEPS);
                long savedBytes = inheritedBytes == PENDING ? PENDING : (inheritedBytes + step - 1) / step * step;
                text = "cairn 1 " + (isLowered ? 0 : configuredBytes) + " " + upgradeBytes + " " + savedBytes;
            }
            if (!text.equals(savedText)) {
                data.file(FILE).write(text + " " + StateFile.checksum(text) + "\n");
                savedText = text;
            }
        }
    }
}
