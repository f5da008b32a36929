package io.cairn.bench.load;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Runs a {@link Load} on its own thread until it is stopped.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class BackgroundLoad implements AutoCloseable {
    private final Load load;
    private final FutureTask<Load.Outcome> task;

    /** Starts sending requests to a local server. */
    public BackgroundLoad(Load load, int port, int connections) {
        this.load = load;
        this.task = new FutureTask<>(() -> load.run("127.0.0.1", port, connections, Integer.MAX_VALUE));
        new Thread(task, "background-load").start();
    }

    /** Stops sending and returns the result. */
    public Load.Outcome stop() throws IOException, InterruptedException {
        close();
        try {
            return task.get();
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
    }

    /** Stops sending without waiting for the result. */
    @Override
    public void close() {
        load.stop();
    }
}
