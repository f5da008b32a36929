package io.cairn.bench.recovery;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.process.ServerProcess;
import io.cairn.engine.resp.RequestEncoder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;

/**
 * Connections that overwrite random keys at a fixed total rate, from one thread. Each has one request in progress at a
 * time. A request that finds no idle connection is measured from that moment, so a stall counts for all requests that it
 * delays.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class PacedWriters {
    private static final ByteBuffer OK = ByteBuffer.wrap("+OK\r\n".getBytes(StandardCharsets.US_ASCII));
    private static final byte[] SET = "SET".getBytes(StandardCharsets.US_ASCII);

    private static final class Client {
        final SocketChannel channel;
        final ByteBuffer reply = ByteBuffer.allocateDirect(OK.remaining());
        long startNanos;

        Client(SocketChannel channel) {
            this.channel = channel;
        }
    }

    private final Histogram micros = new SynchronizedHistogram(3);
    private final Selector selector = Selector.open();
    private final List<Client> clients = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom();
    private final long keys;
    private final int valueBytes;
    private final FutureTask<Long> task;
    private volatile boolean isStopped;

    /** Starts writing. */
    PacedWriters(ServerProcess server, int connections, double perSecond, long keys, int valueBytes)
            throws IOException {
        this.keys = keys;
        this.valueBytes = valueBytes;
        for (int i = 0; i < connections; i++) {
            Client client = new Client(
                    SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port())));
            clients.add(client);
            client.channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
            client.channel.register(selector, SelectionKey.OP_READ, client);
        }
        task = new FutureTask<>(() -> write(perSecond));
        new Thread(task, "writers").start();
    }

    /** Returns the number of requests. */
    private long write(double perSecond) throws IOException {
        Queue<Client> idle = new ArrayDeque<>(clients);
        Queue<Long> waiting = new ArrayDeque<>();
        long startNanos = System.nanoTime();
        long requests = 0;
        while (!isStopped) {
            for (long now = System.nanoTime(); requests < perSecond * (now - startNanos) / 1e9; requests++) {
                waiting.add(now);
            }
            while (!waiting.isEmpty() && !idle.isEmpty()) {
                send(idle.remove(), waiting.remove());
            }
            selector.select(1);
            for (SelectionKey key : selector.selectedKeys()) {
                Client client = (Client) key.attachment();
                if (receive(client)) {
                    idle.add(client);
                }
            }
            selector.selectedKeys().clear();
        }
        return requests;
    }

    private void send(Client client, long startNanos) throws IOException {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        ByteArrayOutputStream request = new ByteArrayOutputStream(valueBytes + 64);
        RequestEncoder.write(
                request, SET, KeyLoader.name("key:", random.nextLong(keys)).getBytes(StandardCharsets.US_ASCII), value);
        client.startNanos = startNanos;
        for (ByteBuffer bytes = ByteBuffer.wrap(request.toByteArray()); bytes.hasRemaining(); ) {
            client.channel.write(bytes);
        }
    }

    private boolean receive(Client client) throws IOException {
        if (client.channel.read(client.reply) < 0) {
            throw new IOException("the server has closed a connection");
        }
        if (client.reply.hasRemaining()) {
            return false;
        }
        if (!client.reply.flip().equals(OK)) {
            throw new IOException("unexpected reply: " + StandardCharsets.US_ASCII.decode(client.reply));
        }
        client.reply.clear();
        micros.recordValue((System.nanoTime() - client.startNanos) / 1000);
        return true;
    }

    /** Forgets the latencies so far. */
    void reset() {
        micros.reset();
    }

    /** Stops writing, and returns the p99 latency in milliseconds. */
    double stop() throws IOException, InterruptedException, ExecutionException {
        isStopped = true;
        try (selector) {
            task.get();
        } finally {
            for (Client client : clients) {
                client.channel.close();
            }
        }
        return micros.getValueAtPercentile(99) / 1000.0;
    }
}
