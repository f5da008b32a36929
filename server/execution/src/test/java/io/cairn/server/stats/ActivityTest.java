package io.cairn.server.stats;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ActivityTest {
    private final LongAdder iterations = new LongAdder();
    private final Activity activity = new Activity(iterations);
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final SynchronousQueue<Long> periods = new SynchronousQueue<>();

    @AfterEach
    void end() {
        thread.shutdownNow();
    }

    @Test
    void idlesUntilAClientSendsARequest() throws InterruptedException {
        activity.repeat(thread, () -> false, this::tell);
        awaitRest();
        iterations.increment();
        activity.noted();
        assertEquals(Activity.TICK_MILLIS, activity.periodMillis());
        periods.take();
        awaitRest();
    }

    @Test
    void activityWakesRegisteredListeners() throws InterruptedException {
        LongAdder woken = new LongAdder();
        activity.whenNoted(woken::increment);
        activity.noted();
        assertEquals(0, woken.sum(), "nobody rests yet");
        activity.repeat(thread, () -> true, this::tell);
        awaitRest();
        activity.noted();
        assertEquals(1, woken.sum());
    }

    private void tell() {
        try {
            periods.put(activity.periodMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void awaitRest() throws InterruptedException {
        while (periods.take() == Activity.TICK_MILLIS) {
            // nobody has asked for anything for too short a time
        }
    }
}
