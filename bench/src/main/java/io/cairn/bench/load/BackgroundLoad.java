package io.cairn.bench.load;

import java.io.IOException;

/**
 * Runs a {@link Load} on its own thread until it is stopped.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class BackgroundLoad implements AutoCloseable {
    private final Load load;
    private final Background<Load.Outcome> task;

    /** Starts sending requests to a local server. */
    public BackgroundLoad(Load load, int port, int connections) {
        this.load = load;
        this.task =
                new Background<>("background-load", () -> load.run("127.0.0.1", port, connections, Integer.MAX_VALUE));
    }

    /** Stops sending and returns the result. */
    public Load.Outcome stop() throws IOException, InterruptedException {
        close();
        return task.result();
    }

    /** Stops sending without waiting for the result. */
    @Override
    public void close() {
        load.stop();
    }
}
