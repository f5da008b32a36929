package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the data and commands of Redis 8.10 on a complete server. That release is not among the peers, so its output is scripted. */
final class Redis810IT {
    private static final String NO_CHECKSUM = "\0".repeat(8);
    private static final String NO_FIELDSET = "-ERR no such fieldset\r\n";

    /** The payload with which Redis replicates a HIMPORT SET of the field f and the value v. */
    private static final String TEMPLATE_HASH = "\37\1\1\1f\1v\17\0" + NO_CHECKSUM;

    private final RunningServer server = RunningServer.start("--engine", "memory", "--repl-diskless-sync-delay", "0");
    private final RespClient client = new RespClient(server.port());
    private final RawClient other = server.connect();

    Redis810IT() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        try (server;
                client) {
            other.close();
        }
    }

    private String call(String line) throws IOException {
        return other.call(line.split(" "));
    }

    @Test
    void followsANewerPrimaryUntilItSendsAnUnknownCommand() throws IOException {
        String snapshot = "REDIS0017\u00f2\5\1\1f\u00fe\0\40\5saved\5\1v\u00ff" + NO_CHECKSUM;
        try (ScriptedPrimary primary = new ScriptedPrimary(client, snapshot)) {
            primary.send(
                    "RESTORE sent 0 " + TEMPLATE_HASH + " REPLACE",
                    "RPUSH a 1 2 3",
                    "LMOVEM a b LEFT LEFT EXACTLY 2 OBO");
            assertEquals("v", client.text("HGET", "saved", "f"));
            assertEquals("v", client.text("HGET", "sent", "f"));
            assertEquals(RawClient.request("2", "1"), call("LRANGE b 0 -1"));
            primary.sendEncoded(RawClient.request("BITCONVERT", "bits") + RawClient.request("DEL", "b"));
            Await.awaitInfo(client, "apply_stopped_command:BITCONVERT");
            assertEquals(2L, client.call("LLEN", "b"));
        }
    }

    @Test
    void restoreReadsNewerVersionsAndNamesUnknownContent() throws IOException {
        assertEquals("+OK\r\n", other.call("RESTORE", "k", "0", "\0\1v\121\0" + NO_CHECKSUM));
        for (List<String> each : List.of(
                List.of("\27\0\121\0", "path hash (RDB type 23)"),
                List.of("\u00f1\0\1w\21\0", "RDB opcode 241"),
                List.of("\40\5\1w\17\0", "Bad data format"), // a payload cannot refer to a template
                List.of("\0\1w\153\0\17\0", "Bad data format"))) {
            String reply = other.call("RESTORE", "k", "0", each.get(0) + NO_CHECKSUM, "REPLACE");
            assertTrue(reply.contains(each.get(1)), reply);
        }
        assertEquals("v", client.text("GET", "k"));
    }

    @Test
    void anOlderReplicaReceivesTheNewWrites(@TempDir Path path) throws IOException {
        try (RedisProcess redis = RedisProcess.start(path, "--replicaof", "127.0.0.1", "" + server.port());
                RespClient replica = redis.client();
                RawClient reader = new RawClient(redis.port())) {
            Await.awaitInSync(client, replica);
            client.succeed("RESTORE", "restored", 0, TEMPLATE_HASH);
            for (String line : List.of(
                    "RPUSH a 1 2 3 4 5",
                    "EXPIRE a 10000",
                    "LMOVEM a b RIGHT LEFT COUNT 2 BULK",
                    "BLMOVEM a a LEFT LEFT 0 EXACTLY 3 OBO",
                    "HSET h old 1",
                    "HIMPORT PREPARE s g f",
                    "HIMPORT SET h s 1 2",
                    "XADD x 1 f v",
                    "XADD x 2 f v",
                    "XGROUP CREATE x g 0",
                    "XREADGROUP GROUP g c MAXSIZE 1 STREAMS x >")) {
                client.succeed((Object[]) line.split(" "));
            }
            Await.awaitInSync(client, replica);
            for (String line : List.of(
                    "LRANGE a 0 -1",
                    "LRANGE b 0 -1",
                    "PEXPIRETIME a",
                    "HGETALL h",
                    "HGETALL restored",
                    "XPENDING x g")) {
                assertEquals(call(line), reader.call(line.split(" ")), line);
            }
        }
    }

    @Test
    void blmovemWaitsForEnoughElementsWithoutDelayingOtherClients() throws IOException {
        assertEquals("*-1\r\n", call("BLMOVEM a b LEFT RIGHT 0.001"));
        other.send(RawClient.request("BLMOVEM a b LEFT RIGHT 0 EXACTLY 3 BULK".split(" ")));
        Await.awaitInfo(client, "blocked_clients:1");
        try (RawClient later = server.connect()) {
            later.send(RawClient.request("BLMOVEM a c LEFT RIGHT 0 COUNT 5 BULK".split(" ")));
            Await.awaitInfo(client, "blocked_clients:2");
            client.succeed("RPUSH", "a", "x", "y");
            assertEquals(RawClient.request("x", "y"), later.reply());
        }
        client.succeed("RPUSH", "a", 1, 3);
        assertEquals(0L, client.call("EXISTS", "b"));
        client.succeed("LINSERT", "a", "AFTER", 1, 2);
        assertEquals(RawClient.request("1", "2", "3"), other.reply());
    }

    @Test
    void fieldsetsBelongToOneConnectionOrOneScript() throws IOException {
        client.succeed("HIMPORT", "PREPARE", "s", "f");
        assertEquals(NO_FIELDSET, call("HIMPORT SET k s v"));
        call("HIMPORT PREPARE s f");
        String set = "return redis.pcall('himport', 'set', 'k', 's', 'v')";
        assertEquals("+OK\r\n", other.call("EVAL", "redis.call('himport', 'prepare', 's', 'g') " + set, "0"));
        assertEquals(NO_FIELDSET, other.call("EVAL", set, "0"));
        assertEquals("+OK\r\n", call("HIMPORT SET k s v"));
        assertEquals(RawClient.request("f"), call("HKEYS k"));
        call("RESET");
        assertEquals(NO_FIELDSET, call("HIMPORT SET k s v"));
        String reply = other.call(
                "EVAL", "for i = 1, 200 do redis.call('himport', 'prepare', i, ARGV[1]) end", "0", "x".repeat(10_000));
        assertTrue(reply.contains("the fieldsets of this script exceed"), reply);
    }

    /** The script needs a lock that it has not declared, so the transaction runs twice. */
    @Test
    void aRetriedTransactionStillHasTheFieldsetThatItDiscards() throws IOException {
        call("HIMPORT PREPARE s f");
        call("MULTI");
        call("HIMPORT SET k s v");
        call("HIMPORT DISCARD s");
        other.call("EVAL", "return redis.call('swapdb', 1, 2)", "0");
        assertEquals("*3\r\n+OK\r\n:1\r\n+OK\r\n", call("EXEC"));
        call("MULTI");
        call("HIMPORT SET k s v");
        assertEquals("*1\r\n" + NO_FIELDSET, call("EXEC"));
    }
}
