package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.platform.SystemError;
import io.cairn.platform.files.FsDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * Verifies a file of RocksDB without opening its store, and without the page cache where the file system allows it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FileChecksums {
    private FileChecksums() {}

    /**
     * Verifies all checksums in a file.
     *
     * @throws CorruptStoreException if the file is corrupt or missing
     */
    public static void verify(Path file) throws IOException {
        verify(file, file.toString(), true);
    }

    /**
     * Like {@link #verify(Path)}, for a copy of the file that has the given name in its store.
     *
     * @param isDirect whether an SST file is read from the disk even if it is in the page cache
     */
    public static void verify(Path file, String name, boolean isDirect) throws IOException {
        if (!Files.exists(file)) {
            throw new CorruptStoreException("the file is missing");
        }
        if (name.endsWith(".blob")) {
            BlobFile.verify(file);
            return;
        }
        RocksLibrary.load(); // a restore may get here first, on several threads
        try {
            verifyTable(file, isDirect);
        } catch (RocksDBException e) {
            if (RocksFailures.of("verify " + file, e) instanceof CorruptStoreException) {
                throw new CorruptStoreException(String.valueOf(e.getMessage()), e);
            }
            throw new IOException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /**
     * Verifies a manifest that nothing appends to. RocksDB itself would take a corrupt last record for a torn write.
     *
     * @throws CorruptStoreException if the file is corrupt
     */
    public static void verifyManifest(Path file) throws IOException {
        long bytes = Files.size(file);
        long intact = ManifestFile.intactEnd(
                FsDirectory.uncached(file.resolveSibling("")), String.valueOf(file.getFileName()), 0, bytes);
        if (intact != bytes) {
            throw new CorruptStoreException("the record at file offset " + intact + " fails its checksum");
        }
    }

    private static void verifyTable(Path file, boolean isDirect) throws RocksDBException {
        try (Options options = new Options().setUseDirectReads(isDirect);
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(file.toString());
            reader.verifyChecksum();
        } catch (RocksDBException e) {
            if (!isDirect || !SystemError.INVALID_ARGUMENT.isReportedBy(e)) {
                throw e;
            }
            verifyTable(file, false); // the file system has no direct I/O
        }
    }
}
