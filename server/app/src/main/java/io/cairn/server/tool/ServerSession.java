package io.cairn.server.tool;

import io.cairn.server.peers.PeerConnection;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A command-line tool's session with a server. It adds the login, pipelining and the tools' error messages to
 * {@link PeerConnection}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ServerSession implements Closeable {
    private static final int CONNECT_MILLIS = 10_000;

    /** The pipeline depth of {@link #sendOneOfMany}. */
    private static final int MAX_UNANSWERED = 100;

    private final PeerConnection connection;
    private int unanswered;

    private ServerSession(PeerConnection connection) {
        this.connection = connection;
    }

    /**
     * Connects over TCP.
     *
     * @param tls null for a connection without TLS
     * @param login the arguments of AUTH; empty for no authentication
     */
    static ServerSession open(String host, int port, @Nullable SSLContext tls, List<String> login) throws IOException {
        String address = host + ":" + port;
        PeerConnection connection;
        try {
            connection = PeerConnection.connect(host, port, CONNECT_MILLIS);
        } catch (IOException e) {
            throw new IOException("no server at " + address + ": " + e.getMessage(), e);
        }
        try {
            if (tls != null) {
                SSLEngine engine = tls.createSSLEngine(host, port);
                engine.setUseClientMode(true);
                connection.startTls(engine);
            }
        } catch (IOException e) {
            connection.close();
            Throwable reason = e.getCause() instanceof SSLException cause ? cause : e;
            throw new IOException("TLS handshake failed with " + address + ": " + reason.getMessage(), e);
        }
        connection.timeout(Long.MAX_VALUE);
        return new ServerSession(connection).authenticate(address, login);
    }

    /** Connects to a Unix socket. */
    static ServerSession open(Path socket, List<String> login) throws IOException {
        PeerConnection connection;
        try {
            connection = PeerConnection.connect(socket);
        } catch (IOException e) {
            throw new IOException("cannot connect to " + socket + ": " + e.getMessage(), e);
        }
        return new ServerSession(connection).authenticate(socket.toString(), login);
    }

    private ServerSession authenticate(String address, List<String> login) throws IOException {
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

    /** Sets the reply timeout. By default there is none. */
    public void timeout(int millis) {
        connection.timeout(millis);
    }

    /** Sends a command and returns its reply, which must be a string or an integer. */
    public String call(String... words) throws IOException {
        send(words);
        return receive();
    }

    /** Sends a command without waiting for its reply. */
    public void send(String... words) throws IOException {
        connection.send(words);
    }

    /** Sends a command without waiting for its reply. */
    public void send(byte[]... args) throws IOException {
        connection.send(args);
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

    /**
     * Reads the next reply, which must be a string or an integer.
     *
     * @throws RefusedException if it is an error
     */
    public String receive() throws IOException {
        Object reply = reply();
        if (reply instanceof List<?> elements) {
            throw new IOException("unexpected reply: *" + elements.size());
        }
        return new String((byte[]) reply, StandardCharsets.UTF_8);
    }

    /**
     * Reads the next reply, which must be an array.
     *
     * @return {@code byte[]}, or nested lists; a null element becomes an empty string
     * @throws RefusedException if it is an error
     */
    public List<Object> receiveAll() throws IOException {
        Object reply = reply();
        if (reply instanceof byte[] text) {
            throw new IOException("unexpected reply: " + new String(text, StandardCharsets.UTF_8));
        }
        return List.copyOf((List<?>) reply);
    }

    private Object reply() throws IOException {
        try {
            return connection.reply(RefusedException::new);
        } catch (EOFException e) {
            throw new IOException("the server closed the connection", e);
        }
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
