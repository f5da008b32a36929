package io.cairn.server.backup.tool;

import io.cairn.server.execution.Worker;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Runs a task on a thread whose stack is large enough to execute commands.
 *
 * <p><i>Thread-safe.</i>
 */
final class LargeStack {
    private LargeStack() {}

    static <T> T call(Callable<T> work) throws IOException {
        FutureTask<T> task = new FutureTask<>(work);
        new Thread(null, task, "restore", Worker.STACK_BYTES).start();
        try {
            return task.get();
        } catch (InterruptedException e) {
            throw new IOException("interrupted", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw new IOException(e.getCause());
        }
    }
}
