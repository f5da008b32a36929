package io.cairn.engine.maintenance;

import io.cairn.engine.directory.DataDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The limit that is enforced for {@code maxdisk}. It is higher than the directive while the node holds an excess that its
 * clients did not cause:
 *
 * <ul>
 *   <li>Release 1.0 measured the size differently. The size at the <em>upgrade</em> is the limit until {@code maxdisk} is
 *       set again.
 *   <li>A promoted replica, or a node that starts with loaded data, <em>inherits</em> its size from a node that may have
 *       measured less. That limit falls by half of what is evicted, and follows the data down when it is deleted.
 * </ul>
 *
 * <p>Both are <em>pending</em>, and nothing is evicted or refused, until the node is a primary and has counted its data.
 * The file {@code MAXDISK} keeps them across a restart:
 *
 * <pre>
 *   MAXDISK := 'cairn 1 ' maxdisk ' ' upgrade ' ' inherited ' ' crc32c LF      decimal; 0 for none, 2^63-1 for pending
 * </pre>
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

    /**
     * A primary of release 1.0 holds up to this multiple of the limit when its files are recompressed with Zstandard. A
     * replica that holds more has a lower limit than its primary, which it enforces when it is promoted.
     */
    private static final double MAX_INHERITED = 1.75;

    private static final int SAVED_STEPS = 100;

    private final DataDirectory data;
    private final Object saving = new Object(); // taken before this object's monitor
    private String savedText = ""; // guarded by saving
    private long configuredBytes;
    private long upgradeBytes;
    private long inheritedBytes;
    private boolean isOriginUnknown; // no file shows which release last enforced a limit on the data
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
        if (isUpgrade && hasKeys) {
            upgradeBytes = PENDING;
        } else if (hasKeys) {
            read();
        }
        update();
    }

    private void read() {
        try {
            Matcher saved = TEXT.matcher(Files.readString(data.root().resolve(FILE), StandardCharsets.ISO_8859_1));
            if (!saved.matches() || Long.parseLong(saved.group(5)) != checksum(saved.group(1))) {
                throw new IOException("the file is corrupt or has an unknown format");
            }
            if (Long.parseLong(saved.group(2)) == configuredBytes) {
                upgradeBytes = Long.parseLong(saved.group(3));
                inheritedBytes = Long.parseLong(saved.group(4));
            }
        } catch (NoSuchFileException e) {
            isOriginUnknown = true;
        } catch (IOException | NumberFormatException e) {
            LOG.warn(
                    "cannot read the effective limit for maxdisk; keeping all data file={} reason=\"{}\"",
                    FILE,
                    e.toString());
            upgradeBytes = PENDING;
        }
    }

    private static long checksum(String text) {
        CRC32C checksum = new CRC32C();
        checksum.update(text.getBytes(StandardCharsets.ISO_8859_1));
        return checksum.getValue();
    }

    /** Makes a value of the directive the limit. */
    synchronized void reset(long maxBytes) {
        configuredBytes = maxBytes;
        upgradeBytes = 0;
        inheritedBytes = 0;
        isOriginUnknown = false;
        update();
    }

    /** Records that the node is a replica, whose size is its primary's decision. */
    synchronized void follow() {
        inheritedBytes = PENDING;
        update();
    }

    /**
     * Adapts the limit to the size of a primary's data.
     *
     * @param bytesInFiles the size as release 1.0 measured it, with the compression ratios of the files
     */
    synchronized void settle(long liveBytes, LongSupplier bytesInFiles) {
        long raisedBytes = (long) (liveBytes * HEADROOM);
        if (isOriginUnknown) {
            isOriginUnknown = false;
            if (liveBytes <= configuredBytes * TOLERANCE) {
                inheritedBytes = PENDING;
            } else if (bytesInFiles.getAsLong() <= configuredBytes * TOLERANCE) {
                upgradeBytes = PENDING;
            }
        }
        if (upgradeBytes == PENDING) {
            upgradeBytes = raisedBytes > configuredBytes ? raisedBytes : 0;
            if (liveBytes > configuredBytes) {
                LOG.warn(
                        "the data exceeds maxdisk, which release 1.0 measured differently; its size is the limit until"
                                + " maxdisk is set again bytes={} maxdisk={} excess_bytes={}",
                        liveBytes,
                        configuredBytes,
                        liveBytes - configuredBytes);
            }
        }
        long baseBytes = baseBytes();
        if (liveBytes <= baseBytes || (inheritedBytes == PENDING && liveBytes > baseBytes * MAX_INHERITED)) {
            inheritedBytes = 0;
        } else if (inheritedBytes == PENDING) {
            LOG.info(
                    "the inherited data exceeds maxdisk; the excess is evicted in proportion to writes bytes={} maxdisk={}",
                    liveBytes,
                    configuredBytes);
        }
        inheritedBytes = Math.min(inheritedBytes, raisedBytes);
        update();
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
        inheritedBytes = inheritedBytes > baseBytes() ? inheritedBytes : 0;
        bytes = configuredBytes == 0 ? 0 : isOriginUnknown ? PENDING : Math.max(baseBytes(), inheritedBytes);
    }

    /** The limit to enforce, which is the largest number while it is pending, or 0 if there is none. */
    long bytes() {
        return bytes;
    }

    synchronized boolean isPending() {
        return isOriginUnknown || upgradeBytes == PENDING || inheritedBytes == PENDING;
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
                if (isOriginUnknown) {
                    return;
                }
                // Rounded up, because every eviction lowers it. After a restart it falls to the size again.
                long step = Math.max(1, configuredBytes / SAVED_STEPS);
                long savedBytes = inheritedBytes == PENDING ? PENDING : (inheritedBytes + step - 1) / step * step;
                text = "cairn 1 " + configuredBytes + " " + upgradeBytes + " " + savedBytes;
            }
            if (!text.equals(savedText)) {
                data.write(FILE, text + " " + checksum(text) + "\n");
                savedText = text;
            }
        }
    }
}
