package io.cairn.server.replication;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A proxy between a replica and its primary that replaces one of the replica's capabilities with an unknown one.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CapabilityFilter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CapabilityFilter.class);

    private final ServerSocket listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());

    private interface Work {
        void run() throws IOException;
    }

    public CapabilityFilter(int primaryPort, String capability) throws IOException {
        this(primaryPort, capability, "x".repeat(capability.length()));
    }

    /** The replacement must have the length of the capability. */
    public CapabilityFilter(int primaryPort, String capability, String replacement) throws IOException {
        start(() -> {
            while (true) {
                Socket replica = listener.accept();
                Socket primary = new Socket(InetAddress.getLoopbackAddress(), primaryPort);
                start(() -> copy(replica, primary, text -> text.replace(capability, replacement)));
                start(() -> copy(primary, replica, text -> text));
            }
        });
    }

    public int port() {
        return listener.getLocalPort();
    }

    private static void start(Work work) {
        Thread thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (IOException e) {
                        LOG.debug("a filtered connection has ended", e);
                    }
                },
                "filter");
        thread.setDaemon(true);
        thread.start();
    }

    /** A replica sends each command of its handshake in one write, so no read splits a capability. */
    private static void copy(Socket from, Socket to, UnaryOperator<String> filter) throws IOException {
        byte[] bytes = new byte[64 << 10];
        try (from;
                to) {
            for (int read; (read = from.getInputStream().read(bytes)) >= 0; ) {
                String text = filter.apply(new String(bytes, 0, read, ISO_8859_1));
                to.getOutputStream().write(text.getBytes(ISO_8859_1));
            }
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
