package io.cairn.engine.rows.buffer;

import io.cairn.platform.threads.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the parts of one step of a flush at the same time. Starting a thread costs little beside a part, which has
 * megabytes of rows, so there is no pool.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FlushThreads {
    private FlushThreads() {}

    /**
     * Calls {@code task} with each number below {@code parts}: with 0 on this thread, and with each other one on a thread
     * of its own. It returns when all have ended, and throws the failure of the first part that has one.
     */
    public static void run(int parts, IntConsumer task) {
        @Nullable Throwable[] failures = new Throwable[parts];
        List<Thread> threads = new ArrayList<>(parts);
        try {
            for (int i = 1; i < parts; i++) {
                int part = i;
                threads.add(Threads.startDaemon("rows-flush-" + part, () -> {
                    try {
                        task.accept(part);
                    } catch (RuntimeException | Error e) {
                        failures[part] = e;
                    }
                }));
            }
            task.accept(0);
        } finally {
            threads.forEach(Threads::join);
        }
        for (Throwable failure : failures) {
            if (failure instanceof Error error) {
                throw error;
            }
            if (failure != null) {
                throw (RuntimeException) failure;
            }
        }
    }
}
