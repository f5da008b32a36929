package io.cairn.server.history;

import io.cairn.testing.server.RawClient;
import java.io.IOException;

/**
 * A client that keeps an event loop busy with starting and ending the tracking of a key, so that the loop is often
 * preempted in the middle of a registration.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class Churner implements AutoCloseable {
    private final RawClient connection;
    private final RawClient idle; // receives the invalidations, so that no writer waits for the busy loop
    private final String on;

    Churner(int port) throws IOException {
        connection = new RawClient(port);
        idle = new RawClient(port);
        on = RawClient.request(
                "CLIENT",
                "TRACKING",
                "ON",
                "REDIRECT",
                idle.call("CLIENT", "ID").substring(1).strip());
    }

    /** Registers the key a thousand times. */
    void churn(String key) throws IOException {
        String once = on + RawClient.request("TYPE", key) + RawClient.request("CLIENT", "TRACKING", "OFF");
        connection.send(RawClient.request("CLIENT", "REPLY", "OFF") + once.repeat(1000));
        connection.call("CLIENT", "REPLY", "ON");
    }

    @Override
    public void close() throws IOException {
        connection.close();
        idle.close();
    }
}
