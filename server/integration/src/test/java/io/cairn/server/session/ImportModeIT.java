package io.cairn.server.session;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.ReplyComparison;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code import-mode} and CLIENT IMPORT-SOURCE. Expiry times are in 1970, so nothing depends on the clock. */
final class ImportModeIT {
    private static final String LINES = """
            config set import-mode yes
            client import-source on
            set count 41 pxat 1000
            incr count
            pexpiretime count
            ttl count
            keys *
            scan 0
            randomkey
            rpush list a
            expire list -1
            rpush list b
            set kept v
            getex kept pxat 1000
            multi
            persist kept
            get count
            exec
            eval return(redis.call('incr',KEYS[1])) 1 count
            hset hash a 1 b 2 c 3
            hpexpireat hash 1000 fields 1 a
            hgetex hash pxat 1000 fields 1 b
            hsetex hash pxat 1000 fields 1 d 4
            hincrby hash a 1
            hmget hash a b c d
            hlen hash
            httl hash fields 2 a c
            hpersist hash fields 1 b
            client import-source off
            get count
            exists count list kept
            hmget hash a b c d
            expire kept -1
            dbsize
            rpush list new
            client import-source on
            get count
            persist kept
            lrange list 0 -1
            config set import-mode no
            get count
            get kept
            hmget hash a b c d
            """;

    @ParameterizedTest
    @ValueSource(strings = {"512", "0"})
    void repliesAsValkeyDoes(String packedFields, @TempDir Path directory) throws IOException {
        try (RedisProcess valkey = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory);
                RunningServer server = RunningServer.inMemory("--hash-max-listpack-entries", packedFields);
                RawClient theirs = new RawClient(valkey.port());
                RawClient ours = server.connect()) {
            ReplyComparison.answer(theirs, ours, LINES);
        }
    }

    @Test
    void activeExpiryResumesWhenTheModeEnds() throws IOException {
        try (RunningServer server = RunningServer.start("--import-mode", "yes");
                RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1", "" + server.port());
                RawClient tool = server.connect();
                RawClient reader = replica.connect()) {
            tool.call("CLIENT", "IMPORT-SOURCE", "ON");
            tool.call("SET", "gone", "1", "PXAT", "1000");
            tool.call("SET", "kept", "41", "PXAT", "1000");
            tool.call("HSETEX", "hash", "PXAT", "1000", "FIELDS", "1", "f", "v");
            await("the replica has all keys", () -> reader.call("DBSIZE").equals(":3\r\n"));
            assertEquals(":42\r\n", tool.call("INCR", "kept"));
            assertEquals(":1\r\n", tool.call("PERSIST", "kept"));
            server.scheduler().awaitIdle("janitor");
            assertTrue(tool.call("INFO", "stats").contains("expired_keys:0\r\n"));
            tool.call("CONFIG", "SET", "import-mode", "no");
            server.scheduler().awaitIdle("janitor");
            assertEquals("1", Await.field(tool.call("INFO"), "expired_keys_active"));
            await(
                    "the replica has applied the deletions",
                    () -> reader.call("DBSIZE").equals(":1\r\n"));
            assertEquals("$2\r\n42\r\n", reader.call("GET", "kept"));
        }
    }

    @Test
    void refusesWritesInsteadOfEvicting() throws IOException {
        try (RunningServer server =
                        RunningServer.inMemory("--import-mode", "yes", "--maxmemory-policy", "allkeys-lru");
                RawClient client = server.connect()) {
            client.call("SET", "a", "1");
            client.call("CONFIG", "SET", "maxmemory", "1");
            assertTrue(client.call("SET", "b", "1").startsWith("-OOM "));
            await("the excess is measured", () -> !client.call("INFO").contains("current_eviction_exceeded_time:0\r"));
            assertEquals(":1\r\n", client.call("DBSIZE"));
            client.call("CONFIG", "SET", "import-mode", "no");
            client.await("stats", "evicted_keys:1");
        }
    }
}
