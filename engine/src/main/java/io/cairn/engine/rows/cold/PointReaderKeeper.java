package io.cairn.engine.rows.cold;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.rows.PointReaderState;
import io.cairn.engine.rows.aio.ReadQueue;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.Switch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link PointReader} while a store is larger than memory, or has been opened with direct reads. Only a start shows
 * whether the system supports it, so a smaller store never loads its native libraries.
 *
 * <p><i>Thread-safe.</i>
 */
final class PointReaderKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(PointReaderKeeper.class);
    private static final boolean IS_SUPPORTED = "Linux".equals(System.getProperty("os.name"))
            && Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"));

    /** The value of {@link Switch#POINT_READS} with which it runs in a store of any size. */
    private static final int ALWAYS = 2;

    /** The reader stops when the store has shrunk to the memory size divided by this number. */
    private static final int STOP_PART = 2;

    /** The number of reviews after which a failed start is repeated. */
    private static final int RETRY_REVIEWS = 60;

    /** The longer delay after its reads have turned out to be synchronous. Detecting that again slows the clients for some seconds. */
    private static final int SYNCHRONOUS_RETRY_REVIEWS = 3600;

    /** Other file systems may serve a read of single sectors from the page cache, and so synchronously. */
    private static final Set<String> READING_SECTORS = Set.of("ext4", "xfs");

    private final RocksDatabase database;
    private final Path directory;
    private final PointCounts counts = new PointCounts();
    private final boolean readsDirectly;
    private final boolean isEnabled;
    private volatile @Nullable PointReader running;
    private volatile PointReaderState state;

    // Guarded by this.
    private boolean isClosed;
    private int reviewsUntilRetry;

    PointReaderKeeper(RocksDatabase database, Path directory, RocksOptions configured, boolean hasRowCache) {
        this.database = database;
        this.directory = directory;
        this.readsDirectly =
                database.tuning().databaseOptions().useDirectReads() || Switch.POINT_READS.value() == ALWAYS;
        this.isEnabled = hasRowCache
                && Switch.POINT_READS.isOn()
                && (readsDirectly || configured.directReads() == DirectReads.AUTO);
        PointReaderState first = readsDirectly ? PointReaderState.STARTING : PointReaderState.STORE_FITS_MEMORY;
        this.state =
                !isEnabled ? PointReaderState.DISABLED : IS_SUPPORTED ? first : PointReaderState.UNSUPPORTED_PLATFORM;
    }

    /** Returns the reader, or null if it does not run. It may be closed at any time. */
    @Nullable
    PointReader running() {
        return running;
    }

    PointReaderState state() {
        return state;
    }

    /** Starts, stops or {@linkplain PointReader#review reviews} the reader. Call it about once per second. */
    synchronized void review(long storeBytes, long partitionBytes) {
        if (isClosed || !isEnabled || !IS_SUPPORTED) {
            return;
        }
        PointReader reader = running;
        boolean isNeeded = readsDirectly || storeBytes > memoryBytes() / (reader == null ? 1 : STOP_PART);
        boolean isSynchronous = reader != null && reader.isSynchronous();
        if (reader != null && (!isNeeded || isSynchronous || reader.hasFailed())) {
            stop();
            reader.giveBack();
            reader = null;
        }
        if (isSynchronous) {
            unavailable(PointReaderState.SYNCHRONOUS_READS, "the file system serves direct reads from the page cache");
            reviewsUntilRetry = SYNCHRONOUS_RETRY_REVIEWS;
        }
        if (!isNeeded) {
            state = PointReaderState.STORE_FITS_MEMORY;
        } else if (reader == null && !database.priorities().defersWarmup() && --reviewsUntilRetry < 0) {
            reader = start();
        }
        if (reader != null) {
            reader.review(partitionBytes);
            state = PointReaderState.RUNNING;
        }
    }

    private static long memoryBytes() {
        return Math.min(MachineMemory.read().limitBytes(), Switch.POINT_STORE_BYTES.value());
    }

    /** The reader is published before it first lists the files, so it either lists the files of a flush or is notified of them. */
    private @Nullable PointReader start() {
        try {
            OptionalInt alignment = DirectReads.alignment(directory);
            if (!DirectReads.areSupported(directory)
                    || !DirectReads.suitsLookups(alignment.orElse(ReadQueue.PAGE_BYTES))) {
                return unavailable(PointReaderState.NO_DIRECT_IO, "the file system does not support direct I/O");
            }
            boolean readsSectors = alignment.isPresent()
                    ? alignment.getAsInt() <= ReadQueue.SECTOR_BYTES
                    : READING_SECTORS.contains(Files.getFileStore(directory).type());
            running = new PointReader(database, readsSectors, counts);
            LOG.info("cold keys are now read in batches");
            return running;
        } catch (IOException e) {
            return unavailable(PointReaderState.NO_AIO, e.toString());
        } catch (LinkageError | IllegalArgumentException e) { // the latter if a library cannot be opened
            return unavailable(PointReaderState.NO_LIBRARY, e.toString());
        }
    }

    private @Nullable PointReader unavailable(PointReaderState why, String detail) {
        if (state != why) {
            LOG.warn(
                    "cannot read cold keys in batches, so they take more CPU time reason={} detail=\"{}\"",
                    why.name().toLowerCase(Locale.ROOT),
                    detail);
        }
        state = why;
        reviewsUntilRetry = RETRY_REVIEWS;
        return null;
    }

    /** The reader is closed before flushes stop notifying it, so it answers no lookup from an outdated list of files. */
    private void stop() {
        PointReader reader = running;
        if (reader != null) {
            try {
                reader.close();
            } finally {
                running = null;
            }
        }
    }

    void stats(Map<String, Long> stats) {
        counts.stats(stats);
        PointReader reader = running;
        stats.put("point_open_files", reader == null ? 0L : reader.openFiles());
        memoryStats(stats);
    }

    void memoryStats(Map<String, Long> stats) {
        PointReader reader = running;
        stats.put("point_cache_bytes", 0L);
        stats.put("point_cache_share_bytes", 0L);
        if (reader != null) {
            reader.memoryStats(stats);
        }
    }

    synchronized void close() {
        isClosed = true;
        stop();
    }
}
