package io.cairn.engine.rows.rocks;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.TableProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates the size of a store's filters and indexes from a sample of its SST files. The store need not be open, and
 * the cost does not grow with its size.
 *
 * <p><i>Thread-safe.</i>
 */
public final class TableSizes {
    private static final Logger LOG = LoggerFactory.getLogger(TableSizes.class);

    private static final int SAMPLES = 16;

    /** The estimate is repeated when the store has changed by an eighth, and by at least this much. */
    private static final long MIN_CHANGE_BYTES = 1 << 20;

    /** Filters and indexes are at most a quarter of a store, even with the smallest rows. */
    private static final int MIN_DATA_RATIO = 4;

    private final Path directory;
    private long sampledStoreBytes;
    private volatile long filterAndIndexBytes;
    private volatile int fileCount;

    /** Creates an estimate that is 0 until it is {@linkplain #update updated}. */
    public TableSizes(Path directory) {
        this.directory = directory;
    }

    /** The block cache that holds filters and indexes of the given size, beside the data blocks in use. */
    public static long cacheBytesFor(long filterAndIndexBytes) {
        return filterAndIndexBytes + filterAndIndexBytes / 4;
    }

    /** The block cache that a store's filters and indexes need, or 0 if it is certainly below {@code knownBytes}. */
    static long neededCacheBytes(Path directory, long knownBytes) {
        return DirectReads.isLarger(directory, MIN_DATA_RATIO * knownBytes)
                ? cacheBytesFor(estimate(sizes(directory)))
                : 0;
    }

    /** Repeats the estimate if the size of the store has changed enough. */
    public synchronized void update(long storeBytes) {
        if (Math.abs(storeBytes - sampledStoreBytes) > Math.max(MIN_CHANGE_BYTES, sampledStoreBytes / 8)) {
            sampledStoreBytes = storeBytes;
            Map<Path, Long> files = sizes(directory);
            fileCount = files.size();
            filterAndIndexBytes = estimate(files);
        }
    }

    /** The latest estimate. */
    public long filterAndIndexBytes() {
        return filterAndIndexBytes;
    }

    /** Adds the latest estimates under their INFO names. */
    public void stats(Map<String, Long> stats) {
        stats.put("filter_and_index_bytes", filterAndIndexBytes);
        stats.put("estimated_files", (long) fileCount);
    }

    /** Samples the files at equal distances in their total size, so that large files count more. */
    private static long estimate(Map<Path, Long> files) {
        RocksLibrary.load();
        long total = files.values().stream().mapToLong(Long::longValue).sum();
        long step = Math.max(1, total / SAMPLES);
        long passed = step / 2;
        long samples = 0;
        double shares = 0;
        for (Map.Entry<Path, Long> file : files.entrySet()) {
            long weight = (passed + file.getValue()) / step - passed / step;
            passed += file.getValue();
            long bytes = weight == 0 ? -1 : filterAndIndexBytes(file.getKey());
            if (bytes >= 0) {
                samples += weight;
                shares += (double) weight * bytes / file.getValue();
            }
        }
        return samples == 0 ? 0 : (long) (shares / samples * total);
    }

    private static Map<Path, Long> sizes(Path directory) {
        Map<Path, Long> sizes = new LinkedHashMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "[0-9]*.sst")) {
            files.forEach(file -> sizes.put(file, file.toFile().length())); // 0 if a compaction has deleted it
        } catch (IOException e) {
            LOG.debug("cannot list the SST files directory={}", directory, e);
        }
        return sizes;
    }

    /** Returns -1 if the file is still being written, has been deleted, or is corrupt, which its readers report. */
    private static long filterAndIndexBytes(Path file) {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(file.toString());
            TableProperties table = reader.getTableProperties();
            return table.getFilterSize() + table.getIndexSize();
        } catch (RocksDBException e) {
            LOG.debug("cannot sample an SST file file={}", file, e);
            return -1;
        }
    }
}
