package io.cairn.server.tool;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * A blocking RESP connection to a server.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Connection implements Closeable {
    private static final int CONNECT_MILLIS = 10_000;

    /** The pipeline depth of {@link #sendOneOfMany}. */
    private static final int MAX_UNANSWERED = 100;

    private final Closeable transport;
    private final InputStream in;
    private final OutputStream out;
    private int unanswered;

    private Connection(Closeable transport, InputStream in, OutputStream out) {
        this.transport = transport;
        this.in = new BufferedInputStream(in);
        this.out = new BufferedOutputStream(out);
    }

    /**
     * Connects over TCP.
     *
     * @param tls null for a connection without TLS
     * @param login the arguments of AUTH; empty for no authentication
     */
    static Connection open(String host, int port, @Nullable SSLSocketFactory tls, List<String> login)
            throws IOException {
        String address = host + ":" + port;
        Socket socket = new Socket();
        String failure = "no server at ";
        Connection connection;
        try {
            socket.connect(new InetSocketAddress(host, port), CONNECT_MILLIS);
            socket.setTcpNoDelay(true);
            failure = "TLS handshake failed with ";
            Socket ready = tls == null ? socket : secured(tls, socket, host, port);
            connection = new Connection(ready, ready.getInputStream(), ready.getOutputStream());
        } catch (IOException e) {
            socket.close();
            throw new IOException(failure + address + ": " + e.getMessage(), e);
        }
        return connection.authenticate(address, login);
    }

    /** Connects to a Unix socket. */
    static Connection open(Path socket, List<String> login) throws IOException {
        SocketChannel channel;
        try {
            channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
        } catch (IOException e) {
            throw new IOException("cannot connect to " + socket + ": " + e.getMessage(), e);
        }
        return new Connection(channel, Channels.newInputStream(channel), Channels.newOutputStream(channel))
                .authenticate(socket.toString(), login);
    }

    private Connection authenticate(String address, List<String> login) throws IOException {
        try {
            if (!login.isEmpty()) {
                List<String> command = new ArrayList<>(List.of("AUTH"));
                command.addAll(login);
                call(command.toArray(String[]::new));
            }
            return this;
        } catch (RefusedException e) {
            close();
            String cause = e.error().startsWith("WRONGPASS")
                    ? "wrong password or user name for "
                    : "authentication failed at ";
            throw new IOException(cause + address + ": " + e.error(), e);
        } catch (IOException e) {
            close();
            throw new IOException("the connection to " + address + " failed during AUTH: " + e.getMessage(), e);
        }
    }

    private static Socket secured(SSLSocketFactory tls, Socket socket, String host, int port) throws IOException {
        SSLSocket secured = (SSLSocket) tls.createSocket(socket, host, port, true);
        socket.setSoTimeout(CONNECT_MILLIS); // a server without TLS may never answer
        secured.startHandshake();
        socket.setSoTimeout(0);
        return secured;
    }

    /** Sets the reply timeout of a TCP connection; 0 waits indefinitely. */
    public void patience(int millis) throws IOException {
        if (transport instanceof Socket socket) {
            socket.setSoTimeout(millis);
        }
    }

    /** Sends a command and returns its reply, which must be a string or an integer. */
    public String call(String... words) throws IOException {
        send(words);
        return receive();
    }

    /** Sends a command without waiting for its reply. */
    public void send(String... words) throws IOException {
        byte[][] args = new byte[words.length][];
        for (int i = 0; i < words.length; i++) {
            args[i] = words[i].getBytes(StandardCharsets.UTF_8);
        }
        send(args);
    }

    /** Sends a command without waiting for its reply. */
    public void send(byte[]... args) throws IOException {
        write(out, args);
    }

    /** Pipelines a command that must succeed. Call {@link #awaitAnswers} after the last one. */
    public void sendOneOfMany(byte[]... args) throws IOException {
        send(args);
        if (++unanswered == MAX_UNANSWERED) {
            awaitAnswers();
        }
    }

    /** Reads the replies to {@link #sendOneOfMany}. */
    public void awaitAnswers() throws IOException {
        for (; unanswered > 0; unanswered--) {
            receive();
        }
    }

    /** Encodes a command in RESP. */
    public static void write(OutputStream out, byte[]... args) throws IOException {
        line(out, '*', args.length);
        for (byte[] arg : args) {
            line(out, '$', arg.length);
            out.write(arg);
            out.write('\r');
            out.write('\n');
        }
    }

    private static void line(OutputStream out, char kind, int number) throws IOException {
        out.write((kind + Integer.toString(number) + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Reads the next reply, which must be a string or an integer.
     *
     * @throws RefusedException if it is an error
     */
    public String receive() throws IOException {
        out.flush();
        String line = line();
        return line.startsWith("*") ? wrong(line) : new String(text(line), StandardCharsets.UTF_8);
    }

    /**
     * Reads the next reply, which must be an array.
     *
     * @return {@code byte[]}, or nested lists; a null element becomes an empty string
     * @throws RefusedException if it is an error
     */
    public List<Object> receiveAll() throws IOException {
        out.flush();
        String line = line();
        if (!line.startsWith("*")) {
            text(line);
            wrong(line);
        }
        return list(line);
    }

    private List<Object> list(String line) throws IOException {
        List<Object> list = new ArrayList<>();
        for (int left = Integer.parseInt(line.substring(1)); left > 0; left--) {
            String next = line();
            list.add(next.startsWith("*") ? list(next) : text(next));
        }
        return list;
    }

    private byte[] text(String line) throws IOException {
        String rest = line.substring(1);
        return switch (line.charAt(0)) {
            case '+', ':' -> rest.getBytes(StandardCharsets.UTF_8);
            case '$' -> {
                byte[] bytes = in.readNBytes(Math.max(0, Integer.parseInt(rest)));
                if (!rest.equals("-1")) {
                    in.readNBytes(2);
                }
                yield bytes;
            }
            case '-' -> throw new RefusedException(rest);
            default -> wrong(line).getBytes(StandardCharsets.UTF_8);
        };
    }

    private static String wrong(String line) throws IOException {
        throw new IOException("unexpected reply: " + line);
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            if (next != '\r') {
                line.append((char) next);
            }
        }
        if (line.isEmpty()) {
            throw new IOException("unexpected empty reply");
        }
        return line.toString();
    }

    @Override
    public void close() throws IOException {
        transport.close();
    }
}
