package io.cairn.server;

import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.net.NetworkOptions;
import io.cairn.server.net.Transport;
import java.io.IOException;

/**
 * What the directives say of the sockets of clients.
 *
 * <p><i>Immutable.</i>
 */
record NetworkSettings(Configuration configuration) {
    private static final int MAX_DEFAULT_LOOPS = 4;
    private static final int MAX_LOOPS = 64;

    /** How it talks to the kernel. */
    Transport transport() throws IOException {
        Transport transport = Transport.of(configuration.text(Directives.IO_TRANSPORT));
        Throwable reason = transport.unavailability();
        if (reason != null) {
            throw new IOException(
                    "io-transport " + configuration.text(Directives.IO_TRANSPORT) + " cannot be used here: "
                            + reason.getMessage(),
                    reason);
        }
        return transport;
    }

    /** How many threads there are for sockets. */
    int loops() {
        int configured = (int) configuration.number(Directives.IO_THREADS);
        return configured > 0
                ? Math.min(configured, MAX_LOOPS)
                : Math.min(MAX_DEFAULT_LOOPS, Runtime.getRuntime().availableProcessors());
    }

    /** What its sockets are set to. */
    NetworkOptions options() {
        return new NetworkOptions(
                (int) configuration.number(Directives.TCP_BACKLOG),
                () -> configuration.count(Directives.TCP_KEEPALIVE));
    }
}
