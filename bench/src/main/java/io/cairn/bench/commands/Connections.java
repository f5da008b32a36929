package io.cairn.bench.commands;

import io.cairn.bench.load.Replies;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Connections to a local server that send one pipeline each, and then wait for all replies.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Connections implements AutoCloseable {
    private final List<SocketChannel> channels = new ArrayList<>();
    private final ByteBuffer input = ByteBuffer.allocateDirect(1 << 18);

    /** Opens further connections. */
    void open(int port, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            SocketChannel channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            channels.add(channel);
            channel.socket().setTcpNoDelay(true);
        }
    }

    /**
     * Sends {@code depth} requests on each connection. All are encoded first, so that they arrive together.
     *
     * @throws IOException if a reply is an error
     */
    void exchange(RequestText requests, int depth) throws IOException {
        List<List<String[]>> pipelines =
                channels.stream().map(channel -> requests.next(depth)).toList();
        List<ByteBuffer> encoded = pipelines.stream().map(Connections::encode).toList();
        for (int i = 0; i < channels.size(); i++) {
            channels.get(i).write(encoded.get(i));
        }
        for (int i = 0; i < channels.size(); i++) {
            Replies replies = new Replies();
            for (int left = pipelines.get(i).size(); left > 0; ) {
                left -= replies.read(read(channels.get(i)));
            }
            if (replies.error() != null) {
                throw new IOException("the server answered " + replies.error());
            }
        }
    }

    /** Discards the messages that subscribers have received. */
    void drain() throws IOException {
        for (SocketChannel channel : channels) {
            while (channel.socket().getInputStream().available() > 0) {
                read(channel);
            }
        }
    }

    private ByteBuffer read(SocketChannel channel) throws IOException {
        if (channel.read(input.clear()) < 0) {
            throw new EOFException("the server closed a connection");
        }
        return input.flip();
    }

    private static ByteBuffer encode(List<String[]> commands) {
        StringBuilder text = new StringBuilder();
        for (String[] command : commands) {
            text.append('*').append(command.length).append("\r\n");
            for (String argument : command) {
                text.append('$')
                        .append(argument.length())
                        .append("\r\n")
                        .append(argument)
                        .append("\r\n");
            }
        }
        return ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.ISO_8859_1));
    }

    @Override
    public void close() throws IOException {
        for (SocketChannel channel : channels) {
            channel.close();
        }
    }
}
