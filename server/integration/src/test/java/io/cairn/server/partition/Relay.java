package io.cairn.server.partition;

import io.cairn.testing.peer.FreePort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards connections to a port of this machine. During a partition it delays their data and their closing in both
 * directions, as TCP does when packets are dropped.
 *
 * <p><i>Thread-safe.</i>
 */
final class Relay implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

    /** A message of the cluster bus has the ID of its sender in the second half of these bytes. */
    private static final int BUS_HEAD_BYTES = 80;

    private final ServerSocket listener = new ServerSocket(FreePort.find(), 64, InetAddress.getLoopbackAddress());
    private final int target;
    private final boolean isBus;
    private final Predicate<String> isPartitioned;

    /** @param isPartitioned receives the ID of the node that opened a bus connection, or else an empty string */
    Relay(int target, boolean isBus, Predicate<String> isPartitioned) throws IOException {
        this.target = target;
        this.isBus = isBus;
        this.isPartitioned = isPartitioned;
        start(() -> {
            while (true) {
                Socket from = listener.accept();
                start(() -> forward(from));
            }
        });
    }

    int port() {
        return listener.getLocalPort();
    }

    private static void start(Callable<Void> work) {
        Thread thread = new Thread(
                () -> {
                    try {
                        work.call();
                    } catch (Exception e) {
                        LOG.debug("a relayed connection has ended", e);
                    }
                },
                "relay");
        thread.setDaemon(true);
        thread.start();
    }

    private Void forward(Socket from) throws IOException, InterruptedException {
        try (from;
                Socket to = new Socket(InetAddress.getLoopbackAddress(), target)) {
            from.setTcpNoDelay(true);
            to.setTcpNoDelay(true);
            byte[] head = from.getInputStream().readNBytes(isBus ? BUS_HEAD_BYTES : 0);
            String sender = new String(head, StandardCharsets.ISO_8859_1).substring(head.length / 2);
            to.getOutputStream().write(head);
            start(() -> copy(to, from, sender));
            return copy(from, to, sender);
        }
    }

    private Void copy(Socket from, Socket to, String sender) throws IOException, InterruptedException {
        byte[] bytes = new byte[16 << 10];
        try (to) {
            try {
                for (int read; (read = from.getInputStream().read(bytes)) >= 0; ) {
                    awaitNetwork(sender);
                    to.getOutputStream().write(bytes, 0, read);
                }
            } finally {
                awaitNetwork(sender);
            }
        }
        return null;
    }

    private void awaitNetwork(String sender) throws InterruptedException {
        while (isPartitioned.test(sender) && !listener.isClosed()) {
            Thread.sleep(20);
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
