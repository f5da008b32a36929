package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rocksdb.RateLimiter;
import org.rocksdb.RocksDB;

/** Tests the rate of flushes on a simulated clock. */
class FlushPacerTest {
    private static final long RATE = 1_000_000;

    private RateLimiter limiter;
    private FlushPacer pacer;
    private long nanos;
    private long compactedBytes;

    @BeforeEach
    void create() {
        RocksDB.loadLibrary();
        limiter = new RateLimiter(RATE) {
            @Override
            public long getTotalBytesThrough() {
                return compactedBytes;
            }
        };
        pacer = new FlushPacer(limiter, () -> nanos, pause -> nanos += pause);
    }

    @AfterEach
    void close() {
        limiter.close();
    }

    private long millis() {
        return nanos / 1_000_000;
    }

    @Test
    void sharesTheRateWithCompactions() {
        compactedBytes = 7 * RATE;
        pacer.begin();
        assertEquals(RATE / 2, limiter.getBytesPerSecond());
        pacer.written(RATE);
        assertEquals(1000, millis());
        compactedBytes += RATE / 2;
        pacer.written(2 * RATE);
        assertEquals(2500, millis());
        pacer.end();
        assertEquals(RATE, limiter.getBytesPerSecond());
    }

    @Test
    void doesNotMakeUpForALongPauseWithABurst() {
        pacer.begin();
        nanos = 60_000_000_000L;
        pacer.written(0);
        pacer.written(RATE);
        assertEquals(60_900, millis());
    }

    @Test
    void limitsNothingWhileSuspended() {
        pacer.suspend();
        pacer.begin();
        pacer.written(RATE);
        assertEquals(0, millis());
        assertEquals(FlushPacer.SUSPENDED_BYTES_PER_SECOND, limiter.getBytesPerSecond());
        pacer.resume();
        assertEquals(RATE / 2, limiter.getBytesPerSecond());
        pacer.written(2 * RATE);
        assertEquals(1000, millis());
    }
}
