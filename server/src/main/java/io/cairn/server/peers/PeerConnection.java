package io.cairn.server.peers;

import io.cairn.server.tls.SecureSocket;
import io.cairn.server.tls.Tls;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A blocking connection to another server. Connecting must complete within the given timeout. Aborting later could
 * leave an operation half done on both sides, so each later step gets at least {@value #MIN_STEP_MILLIS} ms, which a
 * newly started server may need.
 *
 * <p>{@link #abort} may be called from any thread.
 *
 * <p><i>Confined to the thread that has taken it.</i>
 */
public final class PeerConnection implements AutoCloseable {
    private static final int LINE_MAX = 1024; // The length to which Redis truncates a relayed error.
    private static final int IN_BYTES = 4 << 10;
    private static final long MIN_STEP_MILLIS = 5000;
    private static final int OUT_BYTES = 64 << 10;

    private final SocketChannel channel;
    private @Nullable SecureSocket secure; // Wraps the channel.
    private final Selector selector;
    private final SelectionKey key;
    private final ByteBuffer out = ByteBuffer.allocate(OUT_BYTES);
    private final ByteBuffer in = ByteBuffer.allocate(IN_BYTES).limit(0);
    private volatile boolean aborted;
    private long timeoutMillis;

    private PeerConnection(SocketChannel channel, Selector selector, SelectionKey key) {
        this.channel = channel;
        this.selector = selector;
        this.key = key;
    }

    /** Connects from the configured source address, with TLS if the cluster bus uses it. Fails on timeout. */
    public static PeerConnection connect(String host, int port, SourceAddress source, Tls tls, long timeoutMillis)
            throws IOException {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getByName(host), port);
        InetSocketAddress from = source.towards(address);
        SocketChannel channel = SocketChannel.open();
        PeerConnection connection = null;
        try {
            channel.configureBlocking(false);
            if (from != null) {
                channel.bind(from);
            }
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            Selector selector = Selector.open();
            connection = new PeerConnection(channel, selector, channel.register(selector, 0));
            connection.timeout(timeoutMillis);
            boolean connected = channel.connect(address);
            while (!connected) {
                connection.await(SelectionKey.OP_CONNECT);
                connected = channel.finishConnect();
            }
            if (tls.isForCluster()) {
                connection.secure(new SecureSocket(tls, channel, address.getHostString(), address.getPort()));
            }
            return connection;
        } catch (IOException | RuntimeException e) {
            if (connection == null) {
                channel.close();
            } else {
                connection.close();
            }
            throw e;
        }
    }

    private void secure(SecureSocket socket) throws IOException {
        secure = socket;
        while (!socket.handshake()) {
            await(socket.awaited());
        }
    }

    /** Sets the timeout of later operations. */
    public void timeout(long millis) {
        timeoutMillis = millis;
    }

    /** Sends bytes. Small writes are buffered. */
    public void send(ByteBuffer bytes) throws IOException {
        if (bytes.remaining() > out.remaining()) {
            flush();
        }
        if (bytes.remaining() > out.remaining()) {
            write(bytes);
        } else {
            out.put(bytes);
        }
    }

    /** Sends a command as a RESP array. */
    public void send(byte[]... command) throws IOException {
        header('*', command.length);
        for (byte[] word : command) {
            header('$', word.length);
            send(ByteBuffer.wrap(word));
            reserve(2).put((byte) '\r').put((byte) '\n');
        }
    }

    private void header(char kind, int number) throws IOException {
        ByteBuffer header = reserve(13).put((byte) kind);
        int unit = 1;
        while (number / unit >= 10) {
            unit *= 10;
        }
        for (; unit > 0; unit /= 10) {
            header.put((byte) ('0' + number / unit % 10));
        }
        header.put((byte) '\r').put((byte) '\n');
    }

    private ByteBuffer reserve(int bytes) throws IOException {
        if (out.remaining() < bytes) {
            flush();
        }
        return out;
    }

    /** Sends the buffered bytes. */
    public void flush() throws IOException {
        write(out.flip());
        out.clear();
    }

    private void write(ByteBuffer bytes) throws IOException {
        int end = bytes.limit();
        while (bytes.position() < end) {
            // Limits the write, because a channel copies its whole argument to native memory.
            bytes.limit(Math.min(end, bytes.position() + OUT_BYTES));
            if ((secure == null ? channel : secure).write(bytes) == 0) {
                await(SelectionKey.OP_WRITE);
            }
        }
        while (secure != null && !secure.flush()) {
            await(SelectionKey.OP_WRITE);
        }
    }

    /** Reads the next line, without its terminator and truncated if it is very long. The caller must flush first. */
    public String line() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (byte next = next(); next != '\n'; next = next()) {
            if (next != '\r' && line.size() < LINE_MAX) {
                line.write(next);
            }
        }
        return line.toString(StandardCharsets.UTF_8);
    }

    /** Reads exactly {@code count} bytes. */
    public byte[] bytes(int count) throws IOException {
        byte[] bytes = new byte[count];
        for (int i = 0; i < count; i++) {
            bytes[i] = next();
        }
        return bytes;
    }

    private byte next() throws IOException {
        while (!in.hasRemaining()) {
            if (!read()) {
                await(SelectionKey.OP_READ);
            }
        }
        return in.get();
    }

    /** Returns the array-backed buffer of unconsumed input, waiting up to the given time if it is empty. */
    public ByteBuffer received(long maxMillis) throws IOException {
        if (!read() && !in.hasRemaining() && maxMillis > 0) {
            select(SelectionKey.OP_READ, maxMillis);
            read();
        }
        return in;
    }

    /** Appends the available input to the buffer. Returns whether anything was read. */
    private boolean read() throws IOException {
        in.compact();
        int read = (secure == null ? channel : secure).read(in);
        in.flip();
        if (read < 0) {
            throw new EOFException("connection closed by peer");
        }
        return read > 0;
    }

    /** Aborts any blocked operation. Callable from any thread. */
    public void abort() {
        aborted = true;
        selector.wakeup();
    }

    private void await(int operation) throws IOException {
        long max = Math.max(timeoutMillis, operation == SelectionKey.OP_CONNECT ? 1 : MIN_STEP_MILLIS);
        if (!select(operation, max)) {
            throw new SocketTimeoutException("no response from peer within " + max + " ms");
        }
    }

    /** Waits until the channel is ready. Returns false on timeout. */
    private boolean select(int operation, long maxMillis) throws IOException {
        key.interestOps(operation);
        if (aborted) {
            throw new IOException("connection aborted");
        }
        boolean isReady = selector.select(maxMillis) > 0 || aborted;
        selector.selectedKeys().clear();
        return isReady;
    }

    @Override
    public void close() throws IOException {
        if (secure != null) {
            secure.close();
        }
        try {
            selector.close();
        } finally {
            channel.close();
        }
    }
}
