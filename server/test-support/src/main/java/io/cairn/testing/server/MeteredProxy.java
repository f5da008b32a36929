package io.cairn.testing.server;

import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * A proxy on the loopback interface that forwards a server's output only up to a quota. It can cut its connections and
 * corrupt a byte.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MeteredProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new ArrayList<>();
    private int target;
    private long forwarded;
    private long limit;
    private long corruptAt = -1;

    /** Starts a proxy to a port, with a quota of 0. */
    public MeteredProxy(int target) throws IOException {
        this.target = target;
        start(() -> {
            while (true) {
                connect(listener.accept());
            }
        });
    }

    interface Work {
        void run() throws IOException, InterruptedException;
    }

    /** Runs work on a daemon thread until one of its sockets is closed. */
    static void start(Work work) {
        Thread thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (IOException e) {
                        // One of the ends was closed.
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private synchronized void connect(Socket client) throws IOException {
        Socket server;
        try {
            server = new Socket(InetAddress.getLoopbackAddress(), target);
        } catch (IOException e) {
            client.close(); // the server is down, and the client will try again
            return;
        }
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        sockets.addAll(List.of(client, server));
        start(() -> {
            try (client;
                    server) {
                client.getInputStream().transferTo(server.getOutputStream());
            }
        });
        start(() -> {
            try (client;
                    server) {
                forward(server, client);
            }
        });
    }

    private void forward(Socket server, Socket client) throws IOException, InterruptedException {
        byte[] bytes = new byte[64 << 10];
        InputStream in = server.getInputStream();
        for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
            for (int from = 0; from < read; ) {
                int length = take(client, bytes, from, read - from);
                client.getOutputStream().write(bytes, from, length);
                from += length;
            }
        }
    }

    private synchronized int take(Socket client, byte[] bytes, int from, int wanted)
            throws IOException, InterruptedException {
        while (forwarded >= limit && !client.isClosed()) {
            wait();
        }
        if (client.isClosed()) {
            throw new IOException("the connection was cut");
        }
        int length = (int) Math.min(wanted, limit - forwarded);
        if (corruptAt >= forwarded && corruptAt < forwarded + length) {
            bytes[from + (int) (corruptAt - forwarded)] ^= 1;
        }
        forwarded += length;
        return length;
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Sets the port of later connections. */
    public synchronized void target(int port) {
        target = port;
    }

    /** The bytes that have been forwarded from the server, over all connections. */
    public synchronized long forwarded() {
        return forwarded;
    }

    /** Forwards this many more bytes, and returns when that is done. */
    public void forward(long bytes) throws IOException {
        long end = limitToFurther(bytes);
        Await.await(() -> end + " bytes instead of " + forwarded(), () -> forwarded() == end);
    }

    /** Removes the quota. */
    public void forwardAll() {
        limit(Long.MAX_VALUE);
    }

    private synchronized long limitToFurther(long bytes) {
        limit(forwarded + bytes);
        return limit;
    }

    private synchronized void limit(long bytes) {
        limit = bytes;
        notifyAll();
    }

    /** Flips a bit of the byte with this index in the server's output. */
    public synchronized void corrupt(long index) {
        corruptAt = index;
    }

    /** Closes the current connections. */
    public synchronized void cut() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
        notifyAll();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        cut();
    }
}
