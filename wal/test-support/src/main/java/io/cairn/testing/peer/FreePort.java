package io.cairn.testing.peer;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Allocates ports for servers that need an explicit port number.
 *
 * <p>The ports are below the kernel's ephemeral range. An ephemeral port could be taken by any connection before the
 * server listens, and a client that keeps retrying could be assigned its own target port and connect to itself.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FreePort {
    private static final int LOWEST = 10_000;
    private static final int HIGHEST = 32_000;
    private static final int ATTEMPTS = 1000;

    private static final int PORTS_PER_FORK = 4000;

    /** The parallel JVMs of a build start far apart, so none takes the port of a server that another is restarting. */
    private static final AtomicInteger NEXT =
            new AtomicInteger(Integer.getInteger("cairn.fork", new SplittableRandom().nextInt(1000)) * PORTS_PER_FORK
                    + new SplittableRandom().nextInt(PORTS_PER_FORK / 2));

    private FreePort() {}

    /** A port of the loopback address on which nobody listens, and that was not given to anybody else here. */
    public static int find() throws IOException {
        IOException last = new BindException("never tried");
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int port = LOWEST + Math.floorMod(NEXT.getAndIncrement(), HIGHEST - LOWEST);
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (BindException e) {
                last = e;
            }
        }
        throw last;
    }
}
