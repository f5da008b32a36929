package io.cairn.engine.rows;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.platform.time.Stopwatch;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

/** The test's thread is the reader, and the times are given, so that no assertion depends on the machine's speed. */
class ReadFaultsTest {
    private final ReadFaults faults = new ReadFaults();
    private final ReadFaults.Reader reader = new ReadFaults.Reader();
    private final long start = Stopwatch.nanos();

    @Test
    void aReadHangsUntilItReturnsAndOnlyForItsStore() {
        reader.begin(faults, start);
        faults.millis(start + SECONDS.toNanos(1));
        assertEquals(1_000_000, faults.millis(start + SECONDS.toNanos(1_000)));
        assertEquals(0, new ReadFaults().millis(start + SECONDS.toNanos(1_000)));
        faults.returned(start + SECONDS.toNanos(999));
        assertEquals(1_000, faults.millis(start + SECONDS.toNanos(1_000)), "the volume is only saturated");
        reader.end();
        assertEquals(0, faults.millis(start + SECONDS.toNanos(1_001)));
    }

    @Test
    void aLongReadThatUsesCpuTimeDoesNotHang() {
        reader.begin(faults, start);
        faults.millis(start + SECONDS.toNanos(60));
        long untilNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() + MILLISECONDS.toNanos(30);
        while (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() < untilNanos) {
            Thread.onSpinWait();
        }
        assertEquals(0, faults.millis(start + MILLISECONDS.toNanos(60_100)));
        reader.end();
    }

    @Test
    void failuresCountFromTheFirstToTheLastOfASeries() {
        faults.failed(start);
        assertEquals(0, faults.millis(start + SECONDS.toNanos(1)), "a single failure");
        for (int second = 1; second <= 5; second++) {
            faults.failed(start + SECONDS.toNanos(second));
        }
        assertEquals(5_000, faults.millis(start + SECONDS.toNanos(6)));
        assertEquals(0, faults.millis(start + SECONDS.toNanos(7)));
        faults.failed(start + SECONDS.toNanos(8));
        assertEquals(0, faults.millis(start + SECONDS.toNanos(8)));
    }
}
