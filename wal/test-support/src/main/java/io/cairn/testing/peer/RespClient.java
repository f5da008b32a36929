package io.cairn.testing.peer;

import io.cairn.testing.RandomStalls;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A small client. Replies are {@link String} (status), {@link Long}, {@code byte[]}, {@link List}, null, {@link Failure}
 * or, after HELLO 3, {@link Resp3}.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class RespClient implements AutoCloseable {
    /** An error reply. */
    public record Failure(String message) {}

    /**
     * A reply of a type that RESP2 lacks.
     *
     * @param type its first byte
     * @param value its text, or the list of its elements, in which the keys and values of a map alternate
     */
    public record Resp3(char type, Object value) {}

    private final Socket socket;
    private final InputStream in;
    private final OutputStream out;

    /** Connects to a port of this machine. */
    public RespClient(int port) throws IOException {
        this(port, Await.PATIENCE_MILLIS);
    }

    /** Connects to a server that may not answer: a call fails then after {@code patienceMillis}. */
    public RespClient(int port, int patienceMillis) throws IOException {
        this(new Socket(InetAddress.getLoopbackAddress(), port), patienceMillis);
    }

    /** Uses a connected socket. */
    public RespClient(Socket socket, int patienceMillis) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(patienceMillis);
        in = new BufferedInputStream(socket.getInputStream(), 1 << 16);
        out = new BufferedOutputStream(socket.getOutputStream(), 1 << 16);
    }

    /** Sends a command (arguments are {@code byte[]}, or text in Latin-1) and waits for its reply. */
    public @Nullable Object call(Object... arguments) throws IOException {
        send(arguments);
        flush();
        return receive();
    }

    /** Like {@link #call} for a command that must neither fail nor answer null. */
    public Object succeed(Object... arguments) throws IOException {
        Object reply = Objects.requireNonNull(call(arguments), "null reply");
        if (reply instanceof Failure failure) {
            throw new AssertionError(failure.message() + " to " + arguments[0]);
        }
        return reply;
    }

    /** The reply as text. */
    public String text(Object... arguments) throws IOException {
        Object reply = succeed(arguments);
        return reply instanceof byte[] bytes ? new String(bytes, StandardCharsets.ISO_8859_1) : reply.toString();
    }

    /** The reply as a list. */
    @SuppressWarnings("unchecked")
    public List<Object> list(Object... arguments) throws IOException {
        return (List<Object>) succeed(arguments);
    }

    /** Puts a command into the send buffer. */
    public void send(Object... arguments) throws IOException {
        out.write(('*' + Integer.toString(arguments.length) + "\r\n").getBytes(StandardCharsets.US_ASCII));
        for (Object argument : arguments) {
            byte[] bytes =
                    argument instanceof byte[] raw ? raw : argument.toString().getBytes(StandardCharsets.ISO_8859_1);
            out.write(('$' + Integer.toString(bytes.length) + "\r\n").getBytes(StandardCharsets.US_ASCII));
            out.write(bytes);
            out.write('\r');
            out.write('\n');
        }
    }

    /** Sends what is in the buffer. */
    public void flush() throws IOException {
        RandomStalls.point();
        out.flush();
    }

    /** Waits for a reply. */
    public @Nullable Object receive() throws IOException {
        String line = line();
        String rest = line.substring(1);
        char type = line.charAt(0);
        return switch (type) {
            case '+' -> rest;
            case '-' -> new Failure(rest);
            case ':' -> Long.valueOf(rest);
            case '$' -> rest.equals("-1") ? null : bulk(Integer.parseInt(rest));
            case '*' -> rest.equals("-1") ? null : elements(Integer.parseInt(rest));
            case '_', ',', '#', '(' -> new Resp3(type, rest);
            case '=' -> new Resp3(type, new String(bulk(Integer.parseInt(rest)), StandardCharsets.ISO_8859_1));
            case '%' -> new Resp3(type, elements(2 * Integer.parseInt(rest)));
            case '~', '>' -> new Resp3(type, elements(Integer.parseInt(rest)));
            default -> throw new IOException("reply begins with " + line);
        };
    }

    private List<@Nullable Object> elements(int count) throws IOException {
        List<@Nullable Object> elements = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            elements.add(receive());
        }
        return elements;
    }

    private byte[] bulk(int length) throws IOException {
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length || in.read() != '\r' || in.read() != '\n') {
            throw new EOFException("connection closed within a reply");
        }
        return bytes;
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.read(); c != '\r'; c = in.read()) {
            if (c < 0) {
                throw new EOFException("connection closed");
            }
            line.append((char) c);
        }
        if (in.read() != '\n' || line.length() == 0) {
            throw new IOException("bad line " + line);
        }
        return line.toString();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
