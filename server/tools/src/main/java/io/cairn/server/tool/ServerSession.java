package io.cairn.server.tool;

import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.Protocol;
import io.cairn.server.peers.PeerConnection;
import io.cairn.snapshot.rdb.RdbInput;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * A command-line tool's session with a server. It adds the login, pipelining and the tools' error messages to
 * {@link PeerConnection}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class ServerSession implements Closeable {
    private static final int CONNECT_MILLIS = 10_000;
    private static final String SEE_LOG = "see the server log";

    /** The pipeline depth of {@link #sendOneOfMany}. */
    private static final int MAX_UNANSWERED = 100;

    /**
     * Valkey needs the version to send expiring hash fields, and Cairn the introduction to send its search indexes. Redis
     * rejects the version, and before 6.2 also rdb-only, so each is a command of its own.
     */
    private static final String[][] SNAPSHOT_OPTIONS = {
        Stream.concat(
                        Stream.of("REPLCONF", "capa", "eof"),
                        Protocol.introduction().stream().flatMap(each -> Stream.of("capa", each)))
                .toArray(String[]::new),
        {"REPLCONF", "version", Capabilities.VALKEY_VERSION},
        {"REPLCONF", "rdb-only", "1"}
    };

    private final PeerConnection connection;
    private final String address;
    private final String remedyIfDropped;
    private boolean hasReplied;
    private int unanswered;

    private ServerSession(PeerConnection connection, String address, String remedyIfDropped) {
        this.connection = connection;
        this.address = address;
        this.remedyIfDropped = remedyIfDropped;
    }

    /** Connects over TCP, without TLS and without a login. */
    public static ServerSession open(String host, int port, long timeoutMillis) throws IOException {
        return open(host, port, new TlsOptions(), List.of(), timeoutMillis);
    }

    /**
     * Connects over TCP.
     *
     * @param login the arguments of AUTH; empty for no authentication
     */
    static ServerSession open(String host, int port, TlsOptions tls, List<String> login, long timeoutMillis)
            throws IOException {
        String address = host + ":" + port;
        SSLEngine engine = tls.engine(host, port);
        PeerConnection connection;
        try {
            connection = PeerConnection.connect(
                    host, port, timeoutMillis == Long.MAX_VALUE ? CONNECT_MILLIS : timeoutMillis);
        } catch (IOException e) {
            throw ToolException.ofConnection(
                    "no server at " + address + ": " + e.getMessage(),
                    "check the address and that the server is running",
                    e);
        }
        try {
            if (engine != null) {
                connection.startTls(engine);
            }
        } catch (IOException e) {
            connection.close();
            Throwable reason = e.getCause() instanceof SSLException cause ? cause : e;
            String remedy = reason.getCause() instanceof CertificateException
                    ? "give the CA of the server's certificate with --cacert, and with --sni its name if that is not "
                            + host
                    : "check that this is its tls-port; " + tls.remedyIfDropped();
            String problem = "TLS handshake failed with " + address + ": " + reason.getMessage();
            throw reason instanceof SSLException
                    ? new ToolException(problem, remedy, e)
                    : ToolException.ofConnection(problem, remedy, e);
        }
        connection.timeout(timeoutMillis);
        return new ServerSession(connection, address, tls.remedyIfDropped()).authenticate(login);
    }

    /** Connects to a Unix socket. */
    static ServerSession open(Path socket, List<String> login, long timeoutMillis) throws IOException {
        PeerConnection connection;
        try {
            connection = PeerConnection.connect(socket);
        } catch (IOException e) {
            throw ToolException.ofConnection(
                    "cannot connect to " + socket + ": " + e.getMessage(),
                    "check that the server is running, and its unixsocket and unixsocketperm",
                    e);
        }
        connection.timeout(timeoutMillis);
        return new ServerSession(connection, socket.toString(), SEE_LOG).authenticate(login);
    }

    private ServerSession authenticate(List<String> login) throws IOException {
        try {
            if (!login.isEmpty()) {
                List<String> command = new ArrayList<>(List.of("AUTH"));
                command.addAll(login);
                call(command.toArray(String[]::new));
            }
            return this;
        } catch (RefusedException e) {
            close();
            if (e.error().startsWith("WRONGPASS")) {
                throw new ToolException(
                        "wrong password or user name for " + address, "check --user and --pass, or REDISCLI_AUTH", e);
            }
            throw new IOException("authentication failed at " + address + ": " + e.getMessage(), e);
        } catch (IOException e) {
            close();
            throw e;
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
        try {
            connection.send(words);
        } catch (IOException e) {
            throw failedSend(e);
        }
    }

    /** Sends a command without waiting for its reply. */
    public void send(byte[]... args) throws IOException {
        try {
            connection.send(args);
        } catch (IOException e) {
            throw failedSend(e);
        }
    }

    /** Transmits the commands that are still buffered, so that the server works on them before a reply is read. */
    public void flush() throws IOException {
        try {
            connection.flush();
        } catch (IOException e) {
            throw failedSend(e);
        }
    }

    private ToolException failedSend(IOException e) {
        return ToolException.ofConnection("the connection to " + address + " failed: " + e.getMessage(), SEE_LOG, e);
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
            reply();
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

    /**
     * Requests a snapshot without the replication stream, and returns its RDB data. The session has no further use.
     *
     * @throws RefusedException if the server does not send one
     */
    public RdbInput snapshot() throws IOException {
        return snapshot("SYNC");
    }

    /** Like {@link #snapshot()}, but a Cairn node sends it only once all its writes are committed. */
    public RdbInput committedSnapshot() throws IOException {
        return snapshot("PSYNC", "?", "-1");
    }

    /** Tells the sender of a snapshot that this side is still working on it, with a newline as a replica does. */
    public void keepAlive() throws IOException {
        connection.output().write('\n');
        connection.flush();
    }

    private RdbInput snapshot(String... request) throws IOException {
        for (String[] option : SNAPSHOT_OPTIONS) {
            try {
                call(option);
            } catch (RefusedException e) {
                if (!e.error().contains("Unrecognized REPLCONF option")) {
                    throw e;
                }
            }
        }
        send(request);
        connection.flush();
        String header = "";
        try {
            // Empty lines keep the connection alive while the server prepares.
            while (header.isEmpty() || header.startsWith("+FULLRESYNC ")) {
                header = connection.line();
            }
        } catch (EOFException e) {
            throw new ToolException("the server at " + address + " closed the connection", SEE_LOG, e);
        }
        if (!header.startsWith("$")) {
            throw new RefusedException(header.substring(1));
        }
        return into -> {
            try {
                return connection.receive(into);
            } catch (IOException e) {
                throw new ToolException(
                        "the snapshot from " + address + " is incomplete: " + e.getMessage(), SEE_LOG, e);
            }
        };
    }

    /**
     * Reads the next reply of any kind.
     *
     * @return {@code byte[]} for a string or an integer, or a list of replies; a null reply is empty
     * @throws RefusedException if it is an error
     */
    public Object reply() throws IOException {
        boolean isFirst = !hasReplied;
        hasReplied = true;
        try {
            return connection.reply(RefusedException::new);
        } catch (RefusedException e) {
            throw e;
        } catch (SocketTimeoutException e) {
            throw ToolException.ofConnection(
                    address + " did not reply in time", "check the server's load and its log", e);
        } catch (IOException e) {
            String problem = e instanceof EOFException
                    ? "the server at " + address + " closed the connection"
                    : "the connection to " + address + " failed: " + e.getMessage();
            throw ToolException.ofConnection(problem, isFirst ? remedyIfDropped : SEE_LOG, e);
        }
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
