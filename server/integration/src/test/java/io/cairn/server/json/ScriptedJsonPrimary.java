package io.cairn.server.json;

import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RawClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Plays a Redis or Valkey primary with the JSON module for one replica, because no such peer is packaged. */
final class ScriptedJsonPrimary implements AutoCloseable {
    /** An RDB file without a checksum, in which the key {@code saved} is the document [1] in encoding 3. */
    private static final String RDB =
            "REDIS0011\u00fe\0\7\5saved\u0081E\u00e2R8\u00df\u0091,\3" + "\5\3[1]\0\u00ff" + "\0".repeat(8);

    private static final String OK = "+OK\r\n";
    private static final String REFUSED = "-ERR unsupported\r\n";

    private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    private Socket socket = new Socket();
    private long offset;

    ScriptedJsonPrimary() throws IOException {
        listener.setSoTimeout(Await.PATIENCE_MILLIS);
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Returns the replication offset after the commands that have been sent. */
    long offset() {
        return offset;
    }

    /** Answers the handshake of a replica, and sends it the snapshot. Only Valkey accepts REPLCONF version. */
    void accept(boolean isValkey, String id) throws IOException {
        accept(id, words -> words.get(0).equals("INFO") || (words.contains("version") && !isValkey) ? REFUSED : OK);
    }

    /** Like {@link #accept(boolean, String)}, for a Redis that reports the version of its JSON module. */
    void acceptAsRedis(int moduleVersion, String id) throws IOException {
        String info = "# Modules\r\nmodule:name=ReJSON,ver=" + moduleVersion + ",api=1\r\n";
        String modules = "$" + info.length() + "\r\n" + info + "\r\n";
        accept(id, words -> words.contains("modules") ? modules : words.contains("version") ? REFUSED : OK);
    }

    /** Like {@link #accept(boolean, String)}, for release 1.1 of Cairn. Returns the replica's PSYNC. */
    List<String> acceptAsRelease11(String id) throws IOException {
        List<String> psync = acceptAsIdleRelease11(id, 0);
        send("SELECT 0");
        return psync;
    }

    /** Like {@link #acceptAsRelease11}, with a snapshot at an offset that no command follows. */
    List<String> acceptAsIdleRelease11(String id, long snapshotOffset) throws IOException {
        return sendSnapshot(id, snapshotOffset, words -> words.contains("former-ids") ? "+OK " + id + "\r\n" : OK);
    }

    private void accept(String id, Function<List<String>, String> replies) throws IOException {
        sendSnapshot(id, 0, replies);
        send("SELECT 0");
    }

    private List<String> sendSnapshot(String id, long snapshotOffset, Function<List<String>, String> replies)
            throws IOException {
        socket.close();
        socket = listener.accept();
        socket.setSoTimeout(Await.PATIENCE_MILLIS);
        BufferedReader input =
                new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
        List<String> words = read(input);
        for (; !words.get(0).equals("PSYNC"); words = read(input)) {
            write(replies.apply(words));
        }
        write("+FULLRESYNC " + id + " " + snapshotOffset + "\r\n$" + RDB.length() + "\r\n" + RDB);
        offset = snapshotOffset;
        return words;
    }

    private static List<String> read(BufferedReader input) throws IOException {
        List<String> words = new ArrayList<>();
        for (int left = Integer.parseInt(input.readLine().substring(1)); left > 0; left--) {
            input.readLine();
            words.add(input.readLine());
        }
        return words;
    }

    /** Sends a command whose words are separated by spaces. A backtick stands for a double quote. */
    void send(String command) throws IOException {
        String request = RawClient.request(command.replace('`', '"').split(" "));
        write(request);
        offset += request.length();
    }

    private void write(String bytes) throws IOException {
        socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Override
    public void close() throws IOException {
        try (listener) {
            socket.close();
        }
    }
}
