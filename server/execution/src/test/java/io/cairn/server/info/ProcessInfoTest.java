package io.cairn.server.info;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests the statistics of this process. */
class ProcessInfoTest {
    /** A counter that goes back is taken for one that began anew, and its rate for a very high one. */
    @Test
    void cpuTimeOfEventLoopsNeverDecreases() throws InterruptedException {
        AtomicBoolean ends = new AtomicBoolean();
        Thread loop = new Thread(
                () -> {
                    while (!ends.get()) {
                        Thread.onSpinWait();
                    }
                },
                "io-busy");
        loop.start();
        try {
            Info info = new Info(List.of(ProcessInfo.cpu()));
            double last = 0;
            for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(1); System.nanoTime() < end; ) {
                double now = Objects.requireNonNull(info.values().numeric("used_cpu_sys_main_thread"))
                        .doubleValue();
                assertTrue(now >= last, now + " came after " + last);
                last = now;
            }
        } finally {
            ends.set(true);
            loop.join();
        }
    }
}
