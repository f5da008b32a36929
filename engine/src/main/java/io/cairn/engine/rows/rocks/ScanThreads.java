package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.ScanPool;
import io.cairn.platform.heap.HeapLimit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the {@link ScanPool} of a database to the cursors that it can afford. A cursor keeps its files open, and it
 * reads a blob into native memory before its caller can learn the size.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ScanThreads {
    private static final Logger LOG = LoggerFactory.getLogger(ScanThreads.class);
    private static final int MAX_THREADS = 64;
    private static final int FILES_PER_CURSOR = 4;

    private ScanThreads() {}

    /** Creates a pool, which must be closed before the database. */
    public static ScanPool poolOf(RocksDatabase database) {
        return new ScanPool(database.reads(), () -> {
            int byFiles = database.tuning().options().openFilesLimit() / FILES_PER_CURSOR;
            return Math.max(1, Math.min(byFiles, fitting(blobs(database), HeapLimit.SCANNED_BLOBS.bytes())));
        });
    }

    /** Returns how many of the largest blobs fit into some memory together. */
    static int fitting(List<BlobFile.Contents> files, long bytes) {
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

    private static List<BlobFile.Contents> blobs(RocksDatabase database) {
        List<BlobFile.Contents> blobs = new ArrayList<>();
        List<String> names = database.files();
        database.work("list its files", db -> {
            for (String name : names) {
                try {
                    if (name.endsWith(".blob")) {
                        blobs.add(BlobFile.contents(Path.of(db.getName(), name)));
                    }
                } catch (IOException | CorruptStoreException e) {
                    LOG.debug("cannot size a blob file; a read of its values reports any error file={}", name, e);
                }
            }
        });
        return blobs;
    }
}
