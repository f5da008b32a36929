package io.cairn.engine.rows.rocks;

import io.cairn.engine.budget.OpenFiles;
import io.cairn.engine.rows.aio.DirectFile;
import io.cairn.engine.rows.aio.ReadQueue;
import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.OptionalInt;

/**
 * Whether reads use direct I/O, which bypasses the operating system's page cache.
 *
 * <p>If the data is many times larger than the page cache, nearly every read loads pages and evicts others without
 * benefit, which costs a sixth of the CPU time of a disk read. If the data fits, the page cache saves reads.
 *
 * <p>RocksDB fixes the choice when it opens a store, which may outgrow memory later. Compactions therefore read with
 * direct I/O whatever the size. They write through the page cache while clients read through it.
 *
 * <p><i>Immutable.</i>
 */
public enum DirectReads {
    /**
     * Becomes {@link #YES} if the data is larger than all memory when the store is opened, and otherwise
     * {@link #COMPACTIONS}, provided that the file system supports direct I/O. The latter also needs enough
     * {@link OpenFiles}.
     */
    AUTO,
    /** Uses direct I/O only for the input files of compactions. */
    COMPACTIONS,
    /** Always uses direct I/O, also for the output of compactions, which no read would find in the page cache. */
    YES,
    /** Never uses direct I/O. */
    NO;

    /** Parses a name, ignoring case. */
    public static DirectReads named(String name) {
        return valueOf(name.toUpperCase(Locale.ROOT));
    }

    /** Whether the file system of a store's directory supports direct I/O. An existing store is not written to. */
    public static boolean areSupported(Path directory) {
        Path current = directory.resolve("CURRENT");
        if (Files.exists(current)) {
            return areSupportedFor(current);
        }
        Path probe = directory.resolve("direct-io-probe");
        try {
            try {
                return areSupportedFor(Files.write(probe, new byte[1]));
            } finally {
                Files.deleteIfExists(probe);
            }
        } catch (IOException e) {
            return false; // opening the store reports the problem
        }
    }

    /** The block size is only an upper bound of the alignment. Asking Linux for the exact one links native code. */
    private static boolean areSupportedFor(Path file) {
        try {
            return LocalFiles.allowsDirectReads(file)
                    && (suitsLookups(Files.getFileStore(file).getBlockSize())
                            || suitsLookups(DirectFile.alignment(file).orElse(0)));
        } catch (IOException e) {
            return false; // opening the store reports the problem
        }
    }

    /** Whether direct reads with an alignment exist, and are not much longer than the block of a lookup. */
    public static boolean suitsLookups(long alignment) {
        return alignment > 0 && alignment <= ReadQueue.PAGE_BYTES;
    }

    /**
     * The {@linkplain DirectFile#alignment alignment} of a store's SST files. Its small files do not count, because ext4 can
     * store them in their inodes, where it has no direct I/O.
     */
    public static OptionalInt alignment(Path directory) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.sst")) {
            for (Path file : files) {
                OptionalInt alignment = DirectFile.alignment(file);
                if (alignment.isPresent() || Files.exists(file)) { // A compaction may have deleted it.
                    return alignment;
                }
            }
        }
        return OptionalInt.empty();
    }

    /**
     * Whether {@link #AUTO} becomes {@link #YES}. RocksDB also opens a store with direct I/O where the probe fails, as on
     * ZFS and NFS, whose blocks are far larger than those of a lookup.
     */
    static boolean suitClients(Path directory, long memoryBytes) {
        return isLarger(directory, memoryBytes) && areSupported(directory);
    }

    /** Whether the SST and blob files in a directory are larger than {@code memoryBytes} in total. */
    static boolean isLarger(Path directory, long memoryBytes) {
        return tableBytes(directory) > memoryBytes;
    }

    /** The total size of the SST and blob files in a directory, or 0 if they cannot be listed. */
    static long tableBytes(Path directory) {
        long bytes = 0;
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.{sst,blob}")) {
            for (Path file : files) {
                bytes += Files.size(file);
            }
        } catch (IOException e) {
            return 0; // opening the store reports the problem
        }
        return bytes;
    }
}
