package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.ScanLimit;
import io.cairn.engine.rows.ScanPool;
import io.cairn.platform.heap.HeapLimit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the {@link ScanPool} of a database to the cursors that it can afford. A cursor keeps its files open, and it
 * reads a blob into native memory before its caller can learn the size.
 *
 * <p>At first there are only as many threads as the largest blobs fit into memory. Once the values that own such blobs are known,
 * the pool leaves them to the scan, and reads all others with the full number of threads.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ScanThreads implements ScanPool.Limits {
    private static final Logger LOG = LoggerFactory.getLogger(ScanThreads.class);
    private static final int MAX_THREADS = 64;
    private static final int FILES_PER_CURSOR = 4;

    /** Each excluded version takes about 64 bytes of heap while they are collected, which makes a sixteenth of the budget. */
    private static final int BUDGET_BYTES_PER_VERSION = 1024;

    private final RocksDatabase database;
    private final long budgetBytes;
    private volatile Map<Path, BlobFile.Contents> files = Map.of();

    ScanThreads(RocksDatabase database, long budgetBytes) {
        this.database = database;
        this.budgetBytes = budgetBytes;
    }

    /** Creates a pool, which must be closed before the database. */
    public static ScanPool poolOf(RocksDatabase database) {
        return new ScanPool(database.reads(), new ScanThreads(database, HeapLimit.SCANNED_BLOBS.bytes()));
    }

    @Override
    public ScanLimit initial() {
        files = blobs(database);
        return new ScanLimit(threads(files.values()));
    }

    @Override
    public ScanLimit refined(BooleanSupplier isCancelled) {
        Map<Path, BlobFile.Contents> remaining = new HashMap<>(files);
        SortedSet<Long> excluded = new TreeSet<>();
        if (threads(remaining.values()) < threads(List.of())) {
            long shareBytes = Math.max(1, budgetBytes / MAX_THREADS);
            BiPredicate<Long, Long> exclude = (version, bytes) -> {
                if (bytes > shareBytes) {
                    excluded.add(version);
                }
                return excluded.size() <= budgetBytes / BUDGET_BYTES_PER_VERSION && !isCancelled.getAsBoolean();
            };
            remaining.replaceAll((file, blobs) -> blobs.meanBytes() > shareBytes && list(file, exclude)
                    ? new BlobFile.Contents(blobs.count(), shareBytes)
                    : blobs);
        }
        return new ScanLimit(
                threads(remaining.values()),
                excluded.stream().mapToLong(Long::longValue).toArray());
    }

    private static boolean list(Path file, BiPredicate<Long, Long> visitor) {
        try {
            return BlobFile.list(file, visitor);
        } catch (IOException | CorruptStoreException e) {
            LOG.debug("cannot list a blob file; a read of its values reports any error file={}", file, e);
            return false;
        }
    }

    private int threads(Collection<BlobFile.Contents> blobs) {
        int byFiles = database.tuning().options().openFilesLimit() / FILES_PER_CURSOR;
        return Math.max(1, Math.min(byFiles, fitting(blobs, budgetBytes)));
    }

    /** Returns how many of the largest blobs fit into some memory together. */
    static int fitting(Collection<BlobFile.Contents> files, long bytes) {
        long left = bytes;
        long threads = 0;
        for (BlobFile.Contents file : files.stream()
                .sorted(Comparator.comparingLong(BlobFile.Contents::meanBytes).reversed())
                .toList()) {
            long fitting = left / file.meanBytes();
            if (fitting < file.count()) {
                return (int) Math.min(MAX_THREADS, threads + fitting);
            }
            threads += file.count();
            left -= file.count() * file.meanBytes();
        }
        return MAX_THREADS;
    }

    private static Map<Path, BlobFile.Contents> blobs(RocksDatabase database) {
        Map<Path, BlobFile.Contents> blobs = new HashMap<>();
        List<String> names = database.files();
        database.work("list its files", db -> {
            for (String name : names) {
                try {
                    if (name.endsWith(".blob")) {
                        Path file = Path.of(db.getName(), name);
                        blobs.put(file, BlobFile.contents(file));
                    }
                } catch (IOException | CorruptStoreException e) {
                    LOG.debug("cannot size a blob file; a read of its values reports any error file={}", name, e);
                }
            }
        });
        return blobs;
    }
}
