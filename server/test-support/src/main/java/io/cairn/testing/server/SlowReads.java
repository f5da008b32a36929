package io.cairn.testing.server;

import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.WouldBlockException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/**
 * Makes every disk store of this process behave as if its block cache were tiny and its disk slow, until it is closed.
 * Memory-only reads miss at random, and other reads are delayed at random.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SlowReads implements AutoCloseable {
    /** No row cache, and the smallest block cache and memtables, so that reads reach RocksDB. */
    public static final List<String> TINY_CACHES = List.of(
            "--rocksdb-row-cache-bytes",
            "1",
            "--rocksdb-block-cache-bytes",
            "1mb",
            "--rocksdb-write-buffer-bytes",
            "64kb");

    private static final int MAX_DELAY_NANOS = 400_000;

    /** Starts injecting misses and delays. */
    public SlowReads(long seed) {
        Random random = new Random(seed);
        DiskReads.injectFaults(mode -> {
            if (random.nextInt(3) > 0) {
                return;
            }
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
            LockSupport.parkNanos(random.nextInt(MAX_DELAY_NANOS));
        });
    }

    /** Starts a server with {@link #TINY_CACHES} and a number of disk threads that follows the latency. */
    public RunningServer start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(TINY_CACHES);
        all.addAll(List.of("--disk-threads", "0"));
        all.addAll(List.of(directives));
        return RunningServer.start(all.toArray(String[]::new));
    }

    @Override
    public void close() {
        DiskReads.injectFaults(null);
    }
}
