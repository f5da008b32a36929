package io.cairn.testing.server;

import io.cairn.testing.Latin1;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A primary that gives one replica a snapshot and then the commands of a test. It stands in for Redis or Valkey
 * with modules, which are not available as reference servers.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class ScriptedPrimary implements AutoCloseable {
    private static final String EMPTY_RDB = "REDIS0009\u00ff" + "\0".repeat(Long.BYTES);

    private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    private Socket link = new Socket();
    private @Nullable RespClient replica;
    private long offset;

    /** Listens on a free port. The test then {@linkplain #accept accepts} a replica. */
    public ScriptedPrimary() throws IOException {
        listener.setSoTimeout(Await.PATIENCE_MILLIS);
    }

    /** Makes the server of a client the replica of this primary, which accepts no further connection. */
    public ScriptedPrimary(RespClient replica) throws IOException {
        this(replica, EMPTY_RDB);
    }

    /** Like {@link #ScriptedPrimary(RespClient)}, with the bytes of a snapshot. */
    public ScriptedPrimary(RespClient replica, String rdb) throws IOException {
        this();
        this.replica = replica;
        try (listener) {
            replica.succeed("REPLICAOF", "127.0.0.1", port());
            accept("a".repeat(40), 0, rdb, request -> switch (request.get(0)) {
                case "PING" -> "+PONG\r\n";
                case "INFO" -> "-NOPERM\r\n";
                default -> "+OK\r\n";
            });
        }
        send("SELECT 0");
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Returns the replication offset after the commands that have been sent. */
    public long offset() {
        return offset;
    }

    /** Closes the previous link, answers the handshake on the next one, and sends a snapshot. Returns the PSYNC request. */
    public List<String> accept(String id, long snapshotOffset, String rdb, Function<List<String>, String> replies)
            throws IOException {
        link.close();
        link = listener.accept();
        RespClient requests = new RespClient(link, Await.PATIENCE_MILLIS);
        List<String> request = read(requests);
        for (; !request.get(0).equals("PSYNC"); request = read(requests)) {
            write(replies.apply(request));
        }
        write("+FULLRESYNC " + id + " " + snapshotOffset + "\r\n$" + rdb.length() + "\r\n" + rdb);
        offset = snapshotOffset;
        return request;
    }

    private static List<String> read(RespClient requests) throws IOException {
        List<?> arguments = (List<?>) Objects.requireNonNull(requests.receive());
        return arguments.stream()
                .map(argument -> Latin1.text((byte[]) argument))
                .toList();
    }

    private void write(String bytes) throws IOException {
        link.getOutputStream().write(Latin1.bytes(bytes));
    }

    /** Sends commands, whose arguments are separated by spaces, and waits until the replica has applied them. */
    public void send(String... commands) throws IOException {
        for (String command : commands) {
            sendEncoded(RawClient.request(command.split(" ", -1)));
        }
        Await.awaitInfo(
                Objects.requireNonNull(replica, "no client of the replica"), "slave_repl_offset:" + offset + "\r\n");
    }

    /** Sends bytes of the stream, and returns the offset after them. */
    public long sendEncoded(String bytes) throws IOException {
        write(bytes);
        offset += bytes.length();
        return offset;
    }

    @Override
    public void close() throws IOException {
        try (listener) {
            link.close();
        }
    }
}
