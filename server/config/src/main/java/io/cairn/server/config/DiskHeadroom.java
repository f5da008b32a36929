package io.cairn.server.config;

import java.io.File;
import java.util.Locale;
import java.util.Optional;

/**
 * Checks that the volume of the data directory can hold what {@code maxdisk} leads to: the row store with its
 * compaction headroom, the WAL and the minimum free space.
 *
 * <p><i>Immutable.</i>
 */
final class DiskHeadroom {
    /** Compaction keeps the row store below this multiple of the live data. */
    private static final int STORE_FACTOR = 2;

    private DiskHeadroom() {}

    /** Returns a warning with the figures if the volume is too small. */
    static Optional<String> warning(Configuration configuration) {
        long limit = configuration.number(Directives.MAXDISK) >> 20;
        if (limit == 0) {
            return Optional.empty();
        }
        long wal = configuration.number(Directives.WAL_RETENTION_BYTES) >> 20;
        long minFree = configuration.number(Directives.MIN_FREE) >> 20;
        long needed = STORE_FACTOR * limit + wal + minFree;
        File directory = new File(configuration.text(Directives.DIR)).getAbsoluteFile();
        File volume = directory;
        while (!volume.exists() && volume.getParentFile() != null) {
            volume = volume.getParentFile();
        }
        long available = volume.getUsableSpace();
        if (needed > available >> 20) {
            available = Math.min(volume.getTotalSpace(), available + bytesIn(directory));
        }
        return needed <= available >> 20
                ? Optional.empty()
                : Optional.of(String.format(
                        Locale.ROOT,
                        "maxdisk of %d MB needs %d MB: %d MB for the data with compaction headroom, %d MB of"
                                + " wal-retention-bytes and %d MB of min-free-disk-bytes. The volume of %s has %d MB for"
                                + " it, so writes may be refused before keys are evicted",
                        limit,
                        needed,
                        STORE_FACTOR * limit,
                        wal,
                        minFree,
                        directory,
                        available >> 20));
    }

    /** The size of the generations in a data directory, which may be deleting files meanwhile. */
    private static long bytesIn(File directory) {
        long bytes = 0;
        for (File generation : entries(directory)) {
            if (generation.getName().startsWith("gen-")) {
                for (String part : new String[] {"store", "wal"}) {
                    for (File file : entries(new File(generation, part))) {
                        bytes += file.length();
                    }
                }
            }
        }
        return bytes;
    }

    private static File[] entries(File directory) {
        File[] entries = directory.listFiles();
        return entries == null ? new File[0] : entries;
    }
}
