package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests newer Redis and Valkey versions as primaries and as replicas of Cairn. */
class NewerPeersIT {
    @TempDir
    Path path;

    private static boolean isThere(RespClient replica, String key) throws IOException {
        return replica.text("INFO", "replication").contains("master_link_status:up")
                && replica.call("HPEXPIRETIME", key, "FIELDS", "1", "field") instanceof List<?> times
                && times.equals(List.of(4102444800000L));
    }

    @ParameterizedTest
    @EnumSource(
            value = PeerServer.class,
            names = {"REDIS_8_0", "VALKEY_9_1"})
    void expiringFieldsArriveInTheSnapshotAndInTheStream(PeerServer server) throws Exception {
        try (RedisProcess peer = RedisProcess.start(server.program(), path);
                RespClient primary = peer.client();
                RunningServer cairn = RunningServer.start("--replicaof", "127.0.0.1", Integer.toString(peer.port()));
                RespClient replica = new RespClient(cairn.port())) {
            for (String key : List.of("before", "behind")) {
                primary.succeed("HSET", key, "field", "value", "other", "value");
                primary.succeed("HPEXPIREAT", key, "4102444800000", "FIELDS", "1", "field");
                await(key, () -> isThere(replica, key));
                assertEquals(
                        List.of(4102444800000L, -1L),
                        replica.call("HPEXPIRETIME", key, "FIELDS", "2", "field", "other"));
            }
        }
    }

    /** Each is told of them in the form that it knows. */
    @ParameterizedTest
    @EnumSource(
            value = PeerServer.class,
            names = {"REDIS_8_0", "REDIS_8_6", "VALKEY_9_1"})
    void fieldsThatExpireReachReplicas(PeerServer server) throws Exception {
        try (RunningServer cairn = RunningServer.start();
                RespClient primary = new RespClient(cairn.port());
                RedisProcess peer = RedisProcess.start(server.program(), path);
                RespClient replica = peer.client()) {
            primary.succeed("XADD", "stream", "1-1", "a", "1");
            for (String key : List.of("before", "behind")) {
                primary.succeed("HSET", key, "field", "value", "other", "value");
                primary.succeed("HPEXPIREAT", key, "4102444800000", "FIELDS", "1", "field");
                if (key.equals("before")) {
                    replica.succeed("REPLICAOF", "127.0.0.1", Integer.toString(cairn.port()));
                }
                await(key, () -> isThere(replica, key));
                assertEquals(
                        List.of(4102444800000L, -1L),
                        replica.call("HPEXPIRETIME", key, "FIELDS", "2", "field", "other"));
            }
        }
    }

    /** A real server rejects the DUMP payloads of newer versions and of the other fork. */
    @ParameterizedTest
    @CsvSource({"REDIS_8_6, VALKEY_9_1", "VALKEY_9_1, REDIS_8_6", "REDIS_8_6, INSTALLED"})
    void restoredValuesReachAReplicaThatCannotReadTheirPayload(PeerServer from, PeerServer to) throws Exception {
        try (RedisProcess origin = RedisProcess.start(from.program(), Files.createDirectory(path.resolve("origin")));
                RespClient source = origin.client();
                RunningServer cairn = RunningServer.start();
                RespClient primary = new RespClient(cairn.port());
                RedisProcess peer = RedisProcess.start(to.program(), path);
                RespClient replica = peer.client()) {
            replica.succeed("REPLICAOF", "127.0.0.1", cairn.port());
            awaitInSync(primary, replica);
            source.succeed("SET", "string", "value");
            source.succeed("RPUSH", "list", "a", "b");
            source.succeed("SADD", "set", "a", "b");
            source.succeed("HSET", "hash", "a", "1", "b", "2");
            source.succeed("ZADD", "zset", "1", "a", "2", "b");
            source.succeed("XADD", "stream", "1-1", "a", "1");
            source.succeed("XGROUP", "CREATE", "stream", "group", "0");
            for (String key : List.of("string", "list", "set", "hash", "zset", "stream")) {
                primary.succeed("RESTORE", key, 0, source.succeed("DUMP", key));
            }
            source.succeed("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)");
            primary.succeed("FUNCTION", "RESTORE", source.succeed("FUNCTION", "DUMP"));
            awaitInSync(primary, replica);
            assertEquals(1, replica.list("FUNCTION", "LIST").size(), peer.logText());
            assertEquals(6L, replica.call("DBSIZE"), peer.logText());
            assertEquals("value", replica.text("GET", "string"));
            assertEquals(2L, replica.call("SCARD", "set"));
            assertEquals(1, replica.list("XINFO", "GROUPS", "stream").size());
        }
    }

    /** Redis and Valkey have forms of their own for them, and refuse each other's. */
    @ParameterizedTest
    @CsvSource({
        "REDIS_8_6, redis, SAVE",
        "REDIS_8_6, redis, --rdb",
        "VALKEY_9_1, valkey, SAVE",
        "VALKEY_9_1, valkey, --rdb"
    })
    void snapshotsUseTheDialectOfTheirReader(PeerServer server, String format, String way) throws Exception {
        Path dump = path.resolve("dump.rdb");
        String id;
        try (RunningServer cairn = RunningServer.start("--dump-format", format);
                RespClient client = new RespClient(cairn.port())) {
            client.succeed("HSET", "hash", "field", "value", "other", "value");
            client.succeed("HPEXPIREAT", "hash", "4102444800000", "FIELDS", "1", "field");
            id = client.text("XADD", "stream", "IDMP", "producer", "message", "*", "a", "1");
            if (way.equals("SAVE")) {
                client.succeed("SAVE");
                Files.copy(cairn.directory().resolve("dump.rdb"), dump);
            } else {
                Process tool = new ProcessBuilder("redis-cli", "-p", "" + cairn.port(), "--rdb", dump.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(path.resolve("output").toFile())
                        .start();
                assertEquals(0, tool.waitFor(), Files.readString(path.resolve("output")));
            }
        }
        try (RedisProcess peer = RedisProcess.start(server.program(), path);
                RespClient client = peer.client()) {
            assertEquals(
                    List.of(4102444800000L, -1L), client.call("HPEXPIRETIME", "hash", "FIELDS", "2", "field", "other"));
            assertEquals(1L, client.call("XLEN", "stream"));
            if (server == PeerServer.REDIS_8_6) {
                assertEquals(id, client.text("XADD", "stream", "IDMP", "producer", "message", "*", "a", "1"));
            }
        }
    }

    /** MIGRATE does not know what the target is, and finds out which form it takes. */
    @ParameterizedTest
    @EnumSource(
            value = PeerServer.class,
            names = {"REDIS_8_0", "VALKEY_9_1"})
    void fieldsThatExpireMoveWithTheirHashes(PeerServer server) throws Exception {
        try (RedisProcess peer = RedisProcess.start(server.program(), path);
                RespClient there = peer.client();
                RunningServer cairn = RunningServer.start();
                RespClient here = new RespClient(cairn.port())) {
            here.succeed("SET", "plain", "value");
            here.succeed("HSET", "small", "field", "value");
            here.succeed("HSET", "large", "field", "value", "other", "v".repeat(600_000));
            for (String key : List.of("small", "large")) {
                here.succeed("HPEXPIREAT", key, "4102444800000", "FIELDS", "1", "field");
            }
            Object[] move = {"MIGRATE", "127.0.0.1", peer.port(), "", 0, 60000, "KEYS", "small", "plain", "large"};
            assertEquals("OK", here.text(move));
            for (String key : List.of("small", "large")) {
                assertEquals(List.of(4102444800000L), there.call("HPEXPIRETIME", key, "FIELDS", "1", "field"));
            }
            assertEquals("value", there.text("GET", "plain"));
            assertEquals(0L, here.call("DBSIZE"));
        }
    }

    /** Valkey logs it as it was called. */
    @Test
    void replicaAppliesAStoredPolygonSearch() throws Exception {
        try (RedisProcess peer = RedisProcess.start(PeerServer.VALKEY_9_1.program(), path);
                RespClient primary = peer.client();
                RunningServer cairn = RunningServer.start("--replicaof", "127.0.0.1", Integer.toString(peer.port()));
                RawClient replica = cairn.connect()) {
            replica.await("replication", "master_link_status:up");
            primary.succeed("GEOADD", "places", "13.361389", "38.115556", "Palermo", "2.35", "48.86", "Paris");
            primary.succeed(
                    "GEOSEARCHSTORE",
                    "south",
                    "places",
                    "BYPOLYGON",
                    "3",
                    "0",
                    "30",
                    "20",
                    "30",
                    "10",
                    "45",
                    "STOREDIST");
            primary.succeed("WAIT", "1", "30000");
            assertEquals("*1\r\n$7\r\nPalermo\r\n", replica.call("ZRANGE", "south", "0", "-1"));
        }
    }

    /** They are logged as they were called, too. */
    @ParameterizedTest
    @EnumSource(
            value = PeerServer.class,
            names = {"REDIS_8_6", "VALKEY_9_1"})
    void replicaAppliesFlushslotAndTrimslots(PeerServer server) throws Exception {
        String busPort = Integer.toString(FreePort.find());
        try (RedisProcess peer = RedisProcess.start(
                        server.program(), path, "--cluster-enabled", "yes", "--cluster-port", busPort);
                RespClient primary = peer.client();
                RunningServer cairn = RunningServer.start("--replicaof", "127.0.0.1", Integer.toString(peer.port()));
                RawClient replica = cairn.connect()) {
            replica.await("replication", "master_link_status:up");
            primary.succeed("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await("the primary serves", () -> "OK".equals(primary.call("SET", "a", "1")));
            primary.succeed("SET", "b", "1"); // slot 3300
            if (server == PeerServer.VALKEY_9_1) {
                primary.succeed("CLUSTER", "FLUSHSLOT", "3300");
            } else {
                primary.succeed("CLUSTER", "DELSLOTS", "3300");
                primary.succeed("TRIMSLOTS", "RANGES", "1", "3300", "3300");
            }
            primary.succeed("WAIT", "1", "30000");
            assertEquals("*1\r\n$1\r\na\r\n", replica.call("KEYS", "*"));
        }
    }
}
