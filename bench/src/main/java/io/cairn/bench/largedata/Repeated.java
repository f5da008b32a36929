package io.cairn.bench.largedata;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Repeats an operation on several threads for a fixed time.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Repeated {
    private Repeated() {}

    /** The operation that a thread repeats. */
    @FunctionalInterface
    interface Step {
        void once() throws IOException;
    }

    /** Returns the total operations per second. Each thread gets its own step instance. */
    static double perSecond(int threads, int seconds, IntFunction<Step> steps)
            throws IOException, InterruptedException {
        LongAdder done = new LongAdder();
        AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
        long started = System.nanoTime();
        long end = started + TimeUnit.SECONDS.toNanos(seconds);
        List<Thread> all = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            Step step = steps.apply(i);
            Thread thread = new Thread(
                    () -> {
                        try {
                            while (System.nanoTime() < end) {
                                step.once();
                                done.increment();
                            }
                        } catch (IOException e) {
                            failure.set(e);
                        }
                    },
                    "repeated-" + i);
            all.add(thread);
            thread.start();
        }
        for (Thread thread : all) {
            thread.join();
        }
        @Nullable IOException failed = failure.get();
        if (failed != null) {
            throw failed;
        }
        return done.sum() * 1e9 / (System.nanoTime() - started);
    }
}
