package io.cairn.server;

import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.net.NetworkOptions;
import io.cairn.server.net.Transport;
import java.io.IOException;

/**
 * Translates the directives for client sockets into the options of the network layer.
 *
 * <p><i>Immutable.</i>
 */
record NetworkSettings(Configuration configuration) {
    private static final int FEW_CPUS = 4;
    private static final int MAX_DEFAULT_LOOPS = 16;
    private static final int MAX_LOOPS = 64;

    /** The I/O multiplexing API. */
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

    /**
     * The number of event loops. Half of many CPUs are left to disk reads, flushes and compactions. More loops would
     * also divide the clients into smaller batches, each of which needs a commit.
     */
    int loops(int cpus) {
        int configured = (int) configuration.number(Directives.IO_THREADS);
        return configured > 0
                ? Math.min(configured, MAX_LOOPS)
                : Math.max(Math.min(FEW_CPUS, cpus), Math.min(MAX_DEFAULT_LOOPS, cpus / 2));
    }

    /** The socket options. */
    NetworkOptions options() {
        return new NetworkOptions(
                (int) configuration.number(Directives.TCP_BACKLOG),
                () -> configuration.count(Directives.TCP_KEEPALIVE));
    }
}
