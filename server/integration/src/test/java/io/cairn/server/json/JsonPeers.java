package io.cairn.server.json;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;

/** Lets a {@link ScriptedPrimary} act as Redis or Valkey with the JSON module, or as Cairn. */
final class JsonPeers {
    /** An RDB file without a checksum, in which the key {@code saved} is the document [1] in encoding 3. */
    private static final String RDB =
            "REDIS0011\u00fe\0\7\5saved\u0081E\u00e2R8\u00df\u0091,\3" + "\5\3[1]\0\u00ff" + "\0".repeat(8);

    private static final String OK = "+OK\r\n";
    private static final String REFUSED = "-ERR unsupported\r\n";

    private JsonPeers() {}

    /** Answers the handshake of a replica, and sends it the snapshot. Only Valkey accepts REPLCONF version. */
    static void accept(ScriptedPrimary primary, boolean isValkey, String id) throws IOException {
        accept(
                primary,
                id,
                words -> words.get(0).equals("INFO") || (words.contains("version") && !isValkey) ? REFUSED : OK);
    }

    /** Like {@link #accept(ScriptedPrimary, boolean, String)}, for a Redis that reports the version of its JSON module. */
    static void acceptAsRedis(ScriptedPrimary primary, int moduleVersion, String id) throws IOException {
        String info = "# Modules\r\nmodule:name=ReJSON,ver=" + moduleVersion + ",api=1\r\n";
        String modules = "$" + info.length() + "\r\n" + info + "\r\n";
        accept(primary, id, words -> words.contains("modules") ? modules : words.contains("version") ? REFUSED : OK);
    }

    /** Like {@link #accept(ScriptedPrimary, boolean, String)}, for a Cairn primary. Returns the replica's PSYNC. */
    static List<String> acceptAsCairn(ScriptedPrimary primary, String id) throws IOException {
        List<String> psync = acceptAsIdleCairn(primary, id, 0);
        send(primary, "SELECT 0");
        return psync;
    }

    /** Like {@link #acceptAsCairn}, with a snapshot at an offset that no command follows. */
    static List<String> acceptAsIdleCairn(ScriptedPrimary primary, String id, long snapshotOffset) throws IOException {
        return primary.accept(
                id,
                snapshotOffset,
                RDB,
                words -> words.contains("protocol=3") ? "+OK " + id + " json-dialects= protocol=2\r\n" : OK);
    }

    private static void accept(ScriptedPrimary primary, String id, Function<List<String>, String> replies)
            throws IOException {
        primary.accept(id, 0, RDB, replies);
        send(primary, "SELECT 0");
    }

    /** Sends a command whose words are separated by spaces. A backtick stands for a double quote. */
    static void send(ScriptedPrimary primary, String command) throws IOException {
        primary.sendEncoded(RawClient.request(command.replace('`', '"').split(" ")));
    }
}
