package io.cairn.bench.recovery;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.ServerProcess;
import io.cairn.engine.entry.EntrySink;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Bulk-loads a dataset into Cairn by acting as its primary for one full resync.
 *
 * <p>The server loads the snapshot as {@code cairn load} would. That tool reads only regular files, so it would need an
 * input file as large as the dataset.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class SnapshotFeed {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final String REPLICATION_ID = "5".repeat(40);
    private static final String END_MARK = "e".repeat(40);

    /** The source of the keys. */
    public interface Keys {
        void writeTo(EntrySink sink) throws IOException;
    }

    private SnapshotFeed() {}

    /** Replaces the data of a server, which is a primary again afterwards. */
    public static void load(Keys keys, ServerProcess server) throws IOException, InterruptedException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            listener.setSoTimeout(TIMEOUT_MILLIS);
            server.call("REPLICAOF", "127.0.0.1", listener.getLocalPort());
            try (Socket replica = listener.accept()) {
                replica.setSoTimeout(TIMEOUT_MILLIS);
                OutputStream out = replica.getOutputStream();
                handshake(replica, out);
                RdbWriter writer = new RdbWriter(RdbOutput.to(out), RdbWriteOptions.STREAM.withChecksum(false));
                writer.header(new RdbHeader(0, 0, null));
                keys.writeTo(writer);
                writer.finish();
                out.write(ascii(END_MARK));
                while (!server.isLinkUp()) {
                    out.write('\n'); // A keepalive, which fails if the server has abandoned the load.
                    Thread.sleep(100);
                }
                server.call("REPLICAOF", "NO", "ONE");
            }
        }
    }

    /** Accepts every request up to PSYNC. The arguments of the handshake contain no line breaks. */
    private static void handshake(Socket replica, OutputStream out) throws IOException {
        BufferedReader in =
                new BufferedReader(new InputStreamReader(replica.getInputStream(), StandardCharsets.US_ASCII));
        for (String header = in.readLine(); header != null; header = in.readLine()) {
            List<String> lines =
                    in.lines().limit(2 * Long.parseLong(header.substring(1))).toList();
            String name = lines.get(1);
            if (name.equalsIgnoreCase("PSYNC")) {
                out.write(ascii("+FULLRESYNC " + REPLICATION_ID + " 1\r\n$EOF:" + END_MARK + "\r\n"));
                return;
            }
            out.write(ascii(name.equalsIgnoreCase("PING") ? "+PONG\r\n" : "+OK\r\n"));
        }
        throw new IOException("the server closed the connection during the replication handshake");
    }
}
