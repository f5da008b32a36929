package io.cairn.server.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Increments the key {@code counter} until the server refuses that as a replica. */
final class CountingWriter implements AutoCloseable {
    private final RespClient client;
    private final FutureTask<Long> task;

    CountingWriter(RespClient client) throws IOException {
        this.client = client;
        long first = (Long) client.succeed("INCR", "counter");
        task = new FutureTask<>(() -> {
            for (long count = first; ; count++) {
                Object reply = client.call("INCR", "counter");
                if (String.valueOf(reply).contains("READONLY")) {
                    return count;
                }
                assertEquals(count + 1, reply);
                Thread.sleep(1);
            }
        });
        new Thread(task, "writer").start();
    }

    /** Waits for the refusal, and returns the last value that was acknowledged. */
    long acknowledged() throws Exception {
        return task.get(Await.PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
