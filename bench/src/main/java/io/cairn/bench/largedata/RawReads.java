package io.cairn.bench.largedata;

import io.cairn.bench.process.MemoryLimit;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.SplitRow;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.HyperClockCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Measures the RocksDB baseline: random reads of a server's data directory, from a separate process under the server's
 * memory limit.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class RawReads {
    /** The number of disk read threads in a server. */
    static final int THREADS = 16;

    private static final int WARM_SECONDS = 5;
    private static final int SECONDS = 10;
    private static final double FILTER_BITS = 10;

    private RawReads() {}

    /** Returns the reads per second on a stopped server's directory, with the server's block cache size. */
    static double perSecond(Path directory, @Nullable MemoryLimit limit, long cacheBytes, long keys)
            throws IOException, InterruptedException {
        Path rows;
        try (Stream<Path> all = Files.walk(directory)) {
            rows = all.filter(file -> file.toString().endsWith(".sst"))
                    .map(Path::getParent)
                    .findFirst()
                    .orElseThrow(() -> new IOException("no SST files under " + directory));
        }
        List<String> command = new ArrayList<>(limit == null ? List.of() : limit.prefix());
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(List.of(
                "-Xmx64m",
                "-cp",
                System.getProperty("java.class.path"),
                RawReads.class.getName(),
                rows.toString(),
                Long.toString(cacheBytes),
                Long.toString(keys)));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
        int status = process.waitFor();
        if (status != 0) {
            throw new IOException("the RocksDB read benchmark exited with status " + status);
        }
        return Double.parseDouble(printed);
    }

    /**
     * Runs the child process, which prints the reads per second. The arguments are the directory, the block cache size
     * in bytes and the number of keys.
     */
    public static void main(String[] arguments) throws RocksDBException, IOException, InterruptedException {
        RocksDB.loadLibrary();
        try (Cache cache = new HyperClockCache(Long.parseLong(arguments[1]), 0, -1, false);
                BloomFilter filter = new BloomFilter(FILTER_BITS);
                DBOptions options = new DBOptions();
                ColumnFamilyOptions family = new ColumnFamilyOptions()
                        .setTableFormatConfig(new BlockBasedTableConfig()
                                .setBlockCache(cache)
                                .setFilterPolicy(filter)
                                .setCacheIndexAndFilterBlocks(true))) {
            List<ColumnFamilyDescriptor> families = new ArrayList<>();
            for (Family each : Family.values()) {
                families.add(
                        new ColumnFamilyDescriptor(each.columnFamily().getBytes(StandardCharsets.US_ASCII), family));
            }
            List<ColumnFamilyHandle> handles = new ArrayList<>();
            try (RocksDB db = RocksDB.openReadOnly(options, arguments[0], families, handles)) {
                ColumnFamilyHandle metas = handles.get(Family.META.ordinal());
                ColumnFamilyHandle values = handles.get(Family.VALUES.ordinal());
                byte[] first;
                try (RocksIterator rows = db.newIterator(metas)) {
                    rows.seekToFirst();
                    first = rows.key();
                }
                read(db, metas, values, first, Long.parseLong(arguments[2]), WARM_SECONDS);
                System.out.println(read(db, metas, values, first, Long.parseLong(arguments[2]), SECONDS));
                handles.forEach(ColumnFamilyHandle::close);
            }
        }
    }

    private static double read(
            RocksDB db, ColumnFamilyHandle metas, ColumnFamilyHandle values, byte[] first, long keys, int seconds)
            throws IOException, InterruptedException {
        return Repeated.perSecond(THREADS, seconds, thread -> {
            SplittableRandom random = new SplittableRandom(System.nanoTime() + thread);
            byte[] key = first.clone();
            byte[] value = new byte[1 << 16];
            return () -> {
                number(key, random.nextLong(keys));
                try {
                    int length = db.get(metas, key, value);
                    if (length > 0 && (value[1] & SplitRow.HEAD) != 0) {
                        db.get(values, key, value);
                    }
                } catch (RocksDBException e) {
                    throw new IOException("a row cannot be read", e);
                }
            };
        });
    }

    /** Writes a number into the last twelve bytes of a key, as digits. */
    private static void number(byte[] key, long number) {
        long rest = number;
        for (int at = key.length - 1; at >= key.length - 12; at--) {
            key[at] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
    }
}
