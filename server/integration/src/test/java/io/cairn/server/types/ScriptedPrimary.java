package io.cairn.server.types;

import io.cairn.engine.resp.RequestDecoder;
import io.cairn.testing.Latin1;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;

/**
 * A primary that gives one replica a snapshot and then the commands of a test. It stands in for Redis or Valkey
 * with modules, which are not available as reference servers.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class ScriptedPrimary implements AutoCloseable {
    private static final String EMPTY_RDB = "REDIS0009\u00ff" + "\0".repeat(Long.BYTES);

    private final RespClient replica;
    private final Socket link;
    private long offset;

    /** Makes the server of a client the replica of this primary. */
    public ScriptedPrimary(RespClient replica) throws IOException {
        this(replica, EMPTY_RDB);
    }

    /** Like {@link #ScriptedPrimary(RespClient)}, with the bytes of a snapshot. */
    ScriptedPrimary(RespClient replica, String rdb) throws IOException {
        this.replica = replica;
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            listener.setSoTimeout(Await.PATIENCE_MILLIS);
            replica.succeed("REPLICAOF", "127.0.0.1", listener.getLocalPort());
            link = listener.accept();
        }
        link.setSoTimeout(Await.PATIENCE_MILLIS);
        RequestDecoder decoder = RequestDecoder.ofStream();
        ByteBuffer received = ByteBuffer.allocate(4096).flip();
        for (String name = ""; !name.equals("PSYNC"); ) {
            byte[][] request = decoder.next(received);
            if (request == null) {
                received.compact().put(link.getInputStream().readNBytes(1)[0]).flip();
            } else {
                name = Latin1.text(request[0]);
                write(
                        switch (name) {
                            case "PING" -> "+PONG\r\n";
                            case "INFO" -> "-NOPERM\r\n";
                            case "PSYNC" -> "+FULLRESYNC " + "a".repeat(40) + " 0\r\n$" + rdb.length() + "\r\n" + rdb;
                            default -> "+OK\r\n";
                        });
            }
        }
        send("SELECT 0");
    }

    private void write(String bytes) throws IOException {
        link.getOutputStream().write(Latin1.bytes(bytes));
    }

    /** Sends commands, whose arguments are separated by spaces, and waits until the replica has applied them. */
    public void send(String... commands) throws IOException {
        for (String command : commands) {
            sendEncoded(RawClient.request(command.split(" ", -1)));
        }
        Await.awaitInfo(replica, "slave_repl_offset:" + offset + "\r\n");
    }

    /** Sends bytes of the stream, and returns the offset after them. */
    public long sendEncoded(String bytes) throws IOException {
        write(bytes);
        offset += bytes.length();
        return offset;
    }

    @Override
    public void close() throws IOException {
        link.close();
    }
}
