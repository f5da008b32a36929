package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowModel;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import java.io.DataInputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a killed process, with or without its journal, leaves all column families in the state after some
 * complete batch. In particular, no key lacks its value row, and no value row its key.
 */
class RocksCrashIT {
    private static final byte[] LAST = {(byte) 0xFF, 'l'};
    private static final int LIVES = Tier.choose(4, 8);
    private static final int WINDOW_BYTES = 128 << 10;

    @TempDir
    Path directory;

    /** Windows are so small that one is on its way nearly all the time. */
    private static RocksOptions options(long seed, long memtableBytes) {
        RocksOptions small = RocksOptions.small();
        return new RocksOptions(
                small.blockCacheBytes(),
                small.rowCacheBytes(),
                memtableBytes,
                small.backgroundJobs(),
                0,
                small.blockBytes(),
                small.compression(),
                small.directReads(),
                small.maxOpenFiles(),
                seed % 2 == 0 ? "" : "min_blob_size=10000",
                "");
    }

    @Seeded(runs = 2, longRuns = 50)
    void recoversToABatchBoundary(long seed) throws Exception {
        Random random = new Random(seed);
        RowModel model = new RowModel();
        long modelled = 0;
        for (int life = 0; life < LIVES; life++) {
            long flushed = live(seed, "boot " + (life - 1) / 2, life % 3 == 0 ? 1 : 4, random);
            RocksOptions others =
                    options(seed, (WINDOW_BYTES / 2) << random.nextInt(3)); // which cut the journal elsewhere
            try (RocksRowStore opened = RocksRowStore.open(directory, others, "boot " + life / 2)) {
                long last = number(opened.get(Family.EXPIRES, LAST, ReadMode.DISK));
                assertTrue(last >= flushed, last + " of " + flushed + " that were flushed");
                while (modelled < last) {
                    change(model, opened.newBatch(), seed, ++modelled);
                }
                check(model, random, opened, last); // as the journal has them
                check(model, random, opened, last); // and as files have
            }
        }
    }

    /** Compares all rows, and flushes. */
    private static void check(RowModel model, Random random, RocksRowStore store, long last) {
        RowBatch batch = store.newBatch();
        batch.delete(Family.EXPIRES, LAST);
        store.write(batch);
        model.check(random, store, true);
        model.checkValueRows(store);
        batch.clear();
        batch.put(Family.EXPIRES, LAST, longBytes(last));
        store.write(batch);
        store.flush();
    }

    /** Kills a process that writes; returns a batch that it has said to be durable. */
    private long live(long seed, String boot, int flushThreads, Random random)
            throws IOException, InterruptedException {
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                        "-Djava.library.path=" + System.getProperty("java.library.path"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Writer.class.getName(),
                        directory.toString(),
                        Long.toString(seed),
                        boot,
                        Integer.toString(flushThreads))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (DataInputStream told = new DataInputStream(child.getInputStream())) {
            long flushed = told.readLong();
            for (int i = random.nextInt(10); i > 0; i--) {
                flushed = told.readLong();
            }
            LockSupport.parkNanos(random.nextInt(30_000_000));
            return flushed;
        } finally {
            child.destroyForcibly().waitFor();
        }
    }

    /** Goes on behind the last batch that a store has, and tells of each later one that is durable. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] arguments) throws IOException {
            long seed = Long.parseLong(arguments[1]);
            RocksOptions options = options(seed, WINDOW_BYTES).withFlushThreads(Integer.parseInt(arguments[3]));
            try (RocksRowStore store = RocksRowStore.open(Path.of(arguments[0]), options, arguments[2]);
                    OutputStream out = new FileOutputStream(FileDescriptor.out)) {
                long number = number(store.get(Family.EXPIRES, LAST, ReadMode.DISK));
                long told = number;
                RowModel model = new RowModel(); // knows which rows are new
                for (long before = 1; before <= number; before++) {
                    change(model, store.newBatch(), seed, before);
                }
                while (true) {
                    RowBatch batch = store.newBatch();
                    change(model, batch, seed, ++number);
                    batch.put(Family.EXPIRES, LAST, longBytes(number));
                    store.write(batch);
                    while (store.isBehind()) {
                        LockSupport.parkNanos(100_000);
                    }
                    long durable = number(store.persisted(Family.EXPIRES, LAST));
                    if (durable > told) {
                        told = durable;
                        out.write(longBytes(told));
                    }
                }
            }
        }
    }

    private static void change(RowModel model, RowBatch batch, long seed, long number) {
        Random random = new Random(seed + number * 31);
        for (int i = 0; i < 12; i++) {
            model.change(random, batch);
        }
    }

    private static long number(byte[] row) {
        return row == null ? 0 : ByteBuffer.wrap(row).getLong();
    }

    private static byte[] longBytes(long number) {
        return ByteBuffer.allocate(8).putLong(number).array();
    }
}
