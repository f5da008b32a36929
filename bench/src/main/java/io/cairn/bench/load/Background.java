package io.cairn.bench.load;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * A task that runs on a thread of its own.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Background<T> extends FutureTask<T> {
    private final Thread thread;

    /** Starts the task. */
    public Background(String name, Callable<T> task) {
        super(task);
        thread = new Thread(this, name);
        thread.setDaemon(true);
        thread.start();
    }

    public boolean isDoneWithin(long millis) throws InterruptedException {
        thread.join(millis);
        return isDone();
    }

    /** Waits for the result. */
    public T result() throws IOException, InterruptedException {
        try {
            return get();
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
    }
}
