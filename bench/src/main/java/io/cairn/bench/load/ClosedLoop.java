package io.cairn.bench.load;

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
import java.util.stream.IntStream;

/**
 * A single-threaded client whose connections each send a pipeline and wait for its replies. Unlike
 * {@code redis-benchmark}, it can end a pipeline with another command, and it checks every reply.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ClosedLoop implements AutoCloseable {
    /** The part of a key that is replaced with a random number. */
    public static final String NUMBER = "########";

    private static final long STALL_NANOS = 60_000_000_000L;

    /**
     * Connections that all send the same pipeline.
     *
     * @param requests the pipeline in RESP
     * @param replies the exact replies to it
     * @param keys the exclusive upper bound of {@link #NUMBER}
     * @param maxPerSecond the most pipelines per second, over all connections
     * @param laterRequest a request that is sent once these replies have arrived, or empty
     * @param laterReply the exact reply to that
     */
    public record Group(
            int connections,
            String requests,
            String replies,
            int keys,
            double maxPerSecond,
            String laterRequest,
            String laterReply) {
        /** Connections that need one round trip per pipeline. */
        public Group(int connections, String requests, String replies, int keys, double maxPerSecond) {
            this(connections, requests, replies, keys, maxPerSecond, "", "");
        }
    }

    private static final class Progress {
        final Group group;
        final int[] numbers;
        final Queue<Client> idle = new ArrayDeque<>();
        long sent;
        long answered;

        Progress(Group group) {
            this.group = group;
            this.numbers = IntStream.range(0, group.requests().length())
                    .filter(at -> group.requests().startsWith(NUMBER, at))
                    .toArray();
        }
    }

    private record Client(SocketChannel channel, Progress progress, ByteBuffer out, ByteBuffer in, ByteBuffer wanted) {}

    private final Selector selector = Selector.open();
    private final List<SocketChannel> channels = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom();

    private ClosedLoop() throws IOException {}

    /** Encodes a command in RESP. */
    public static String request(String... words) {
        StringBuilder text = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return text.toString();
    }

    /** Runs the groups against a local server, and returns the pipelines per second of the first group. */
    public static double run(int port, List<Group> groups, double seconds) throws IOException {
        try (ClosedLoop loop = new ClosedLoop()) {
            List<Progress> all = new ArrayList<>();
            for (Group group : groups) {
                all.add(loop.connect(port, group));
            }
            return loop.measure(all, (long) (seconds * 1e9));
        }
    }

    private Progress connect(int port, Group group) throws IOException {
        Progress progress = new Progress(group);
        for (int i = 0; i < group.connections(); i++) {
            SocketChannel channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            channels.add(channel);
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
            ByteBuffer wanted = buffer(group.replies() + group.laterReply());
            ByteBuffer in = ByteBuffer.allocateDirect(wanted.capacity());
            Client client = new Client(channel, progress, buffer(group.requests() + group.laterRequest()), in, wanted);
            channel.register(selector, SelectionKey.OP_READ, client);
            progress.idle.add(client);
        }
        return progress;
    }

    private static ByteBuffer buffer(String text) {
        return ByteBuffer.allocateDirect(text.length())
                .put(text.getBytes(StandardCharsets.US_ASCII))
                .flip();
    }

    private double measure(List<Progress> groups, long durationNanos) throws IOException {
        long startNanos = System.nanoTime();
        long elapsedNanos = 0;
        while (elapsedNanos < durationNanos || groups.stream().anyMatch(each -> each.answered < each.sent)) {
            for (Progress each : groups) {
                while (elapsedNanos < durationNanos
                        && !each.idle.isEmpty()
                        && each.sent <= each.group.maxPerSecond() * (elapsedNanos + 1) / 1e9) {
                    send(each.idle.remove());
                }
            }
            selector.select(1);
            for (SelectionKey key : selector.selectedKeys()) {
                receive((Client) key.attachment());
            }
            selector.selectedKeys().clear();
            elapsedNanos = System.nanoTime() - startNanos;
            if (elapsedNanos > durationNanos + STALL_NANOS) {
                throw new IOException("the server has stopped answering");
            }
        }
        return groups.get(0).answered * 1e9 / elapsedNanos;
    }

    private void send(Client client) throws IOException {
        Progress progress = client.progress();
        ByteBuffer out = client.out().clear().limit(progress.group.requests().length());
        client.in().limit(progress.group.replies().length());
        for (int at : progress.numbers) {
            int number = random.nextInt(progress.group.keys());
            for (int digit = NUMBER.length() - 1; digit >= 0; digit--, number /= 10) {
                out.put(at + digit, (byte) ('0' + number % 10));
            }
        }
        write(client);
        progress.sent++;
    }

    private static void write(Client client) throws IOException {
        while (client.out().hasRemaining()) {
            client.channel().write(client.out());
        }
    }

    private static void receive(Client client) throws IOException {
        ByteBuffer in = client.in();
        if (client.channel().read(in) < 0) {
            throw new IOException("the server has closed a connection");
        }
        if (in.hasRemaining()) {
            return;
        }
        if (in.limit() < in.capacity()) {
            in.limit(in.capacity());
            client.out().limit(client.out().capacity());
            write(client);
            return;
        }
        if (!in.flip().equals(client.wanted())) {
            throw new IOException("unexpected replies: " + StandardCharsets.US_ASCII.decode(in));
        }
        in.clear();
        client.progress().answered++;
        client.progress().idle.add(client);
    }

    @Override
    public void close() throws IOException {
        for (SocketChannel channel : channels) {
            channel.close();
        }
        selector.close();
    }
}
