package io.cairn.testing.server;

import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * A proxy that delays a server's replies, so that a transfer in several chunks is still in progress while other clients
 * run.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DelayingProxy implements AutoCloseable {
    private static final int MILLIS = 5;

    private final ServerSocket listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
    private final int port;
    private volatile Await.Condition passes = () -> true;

    /** A road to that port. */
    public DelayingProxy(int port) throws IOException {
        this.port = port;
        MeteredProxy.start(this::accept);
    }

    private void accept() throws IOException {
        while (true) {
            Socket from = listener.accept();
            Socket to = new Socket(InetAddress.getLoopbackAddress(), port);
            to.setTcpNoDelay(true);
            from.setTcpNoDelay(true);
            MeteredProxy.start(() -> carry(from, to, false));
            MeteredProxy.start(() -> carry(to, from, true));
        }
    }

    private void carry(Socket from, Socket to, boolean isSlow) throws IOException, InterruptedException {
        byte[] bytes = new byte[64 << 10];
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
                if (isSlow) {
                    do {
                        Thread.sleep(MILLIS);
                    } while (!passes.holds());
                }
                out.write(bytes, 0, read);
            }
        }
    }

    /** From now on what comes back waits as long as that does not hold. */
    public void passesWhile(Await.Condition condition) {
        passes = condition;
    }

    /** Where it begins. */
    public String port() {
        return Integer.toString(listener.getLocalPort());
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
