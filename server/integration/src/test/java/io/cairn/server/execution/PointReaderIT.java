package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.server.corruption.Flips;
import io.cairn.testing.Latin1;
import io.cairn.testing.Variant;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Shows by its counts that the point reader loads the keys of every kind of command, on every kind of node. */
final class PointReaderIT {
    /** Pipelines, in which # is a cold key. A command that ends with a question mark must return those values. */
    private static final List<String> READS = List.of(
            "GET # ?",
            "GET # ?; GET # ?; PING; GET # ?; GET # ?",
            "MGET # # # ?",
            "MGET" + " #".repeat(300) + " ?",
            "EXISTS #",
            "EXISTS # # #",
            "TTL #; TYPE #; STRLEN #",
            "DUMP #",
            "MULTI; GET #; EXISTS # #; EXEC",
            "WATCH #; MULTI; GET #; EXEC",
            "EVAL_RO return{redis.call('get',KEYS[1]),redis.call('get',KEYS[2])} 2 # # ?",
            "EVAL_RO return(redis.call('get',ARGV[1])) 1 {a} # ?");

    private static final List<String> WRITES = List.of(
            "SET # v",
            "SET # v; SETEX # 100 v; DEL #",
            "MSET # v # v",
            "GETDEL # ?",
            "APPEND # v",
            "EXPIRE # 100",
            "RENAME # #",
            "MULTI; APPEND # v; GETEX # EX 100; EXEC",
            "EVAL return(redis.call('getset',KEYS[1],1)) 1 # ?");

    private static final String[] DIRECT = ColdValues.directives("--rocksdb-direct-reads", "yes");

    private final ColdValues cold = new ColdValues();

    /** Flushes, and then keeps the files as they are, so that the reader has no reason to decline a key. */
    private static void settle(RunningServer server, RespClient client) throws IOException {
        server.scheduler().hold("compaction");
        server.scheduler().hold("level0-merge");
        server.context().keyspace().store().flush();
        Await.await("the compactions have ended", () -> {
            String rows = client.text("INFO", "rows");
            return Await.field(rows, "rows_running_compactions").equals("0");
        });
        server.scheduler().runRound("cache-review");
        ColdValues.awaitReader(client);
    }

    private static RunningServer replicaOf(RunningServer primary) throws IOException {
        return RunningServer.start(
                Stream.concat(Stream.of(DIRECT), Stream.of("--replicaof", "127.0.0.1 " + primary.port()))
                        .toArray(String[]::new));
    }

    private void check(RespClient client, List<String> pipelines) throws IOException {
        for (String pipeline : pipelines) {
            long answered = ColdValues.count(client, "answered_keys");
            List<@Nullable List<String>> expected = new ArrayList<>();
            for (String command : pipeline.split("; ", -1)) {
                List<String> values = new ArrayList<>();
                List<String> words = new ArrayList<>();
                for (String word : command.replace(" ?", "").split(" ", -1)) {
                    words.add(word.equals("#") ? cold.next() : word);
                    if (word.equals("#")) {
                        values.add(ColdValues.value(words.get(words.size() - 1)));
                    }
                }
                client.send(words.toArray());
                expected.add(command.endsWith("?") ? values : null);
            }
            client.flush();
            for (List<String> values : expected) {
                Object reply = client.receive();
                assertFalse(reply instanceof RespClient.Failure, () -> pipeline + ": " + reply);
                assertTrue(values == null || values.equals(texts(reply)), pipeline);
            }
            // WATCH need not read its key.
            long keys = pipeline.replace("WATCH #", "")
                    .chars()
                    .filter(c -> c == '#')
                    .count();
            long byReader = ColdValues.count(client, "answered_keys") - answered;
            assertTrue(byReader >= keys, () -> "the reader has answered " + byReader + " keys of " + pipeline);
            assertEquals(0, ColdValues.count(client, "declined_keys"), pipeline);
        }
    }

    private static List<String> texts(@Nullable Object reply) {
        return (reply instanceof List<?> list ? list.stream() : Stream.of(reply))
                .map(each -> Latin1.text((byte[]) each))
                .toList();
    }

    @Test
    @Variant
    void everyKindOfCommandUsesItOnAPrimaryAndOnAReplica() throws IOException {
        try (RunningServer primary = RunningServer.start(DIRECT);
                RunningServer replica = replicaOf(primary);
                RespClient writer = new RespClient(primary.port());
                RespClient reader = new RespClient(replica.port())) {
            Await.awaitInSync(writer, reader);
            ColdValues.write(writer);
            Await.awaitInSync(writer, reader);
            settle(primary, writer);
            settle(replica, reader);
            check(reader, READS);
            check(writer, READS);
            check(writer, WRITES);
            Await.awaitInSync(writer, reader);
            for (int i = 0; i < ColdValues.KEYS / 2; i++) {
                assertEquals(writer.call("STRLEN", ColdValues.key(i)), reader.call("STRLEN", ColdValues.key(i)));
            }
        }
    }

    /** Without old rows, the replica must read each value to which its primary has appended. No client reads there. */
    @Test
    void theReplayOfAReplicaUsesItWithAndWithoutABacklog() throws IOException {
        Semaphore mayApply = new Semaphore(1);
        StepObserver gate = step -> {
            if (step == Step.BEFORE_APPLY) {
                mayApply.acquireUninterruptibly();
                mayApply.release();
            }
        };
        try (RunningServer primary = RunningServer.start("--wal-old-rows-bytes", "0");
                RunningServer replica = RunningServer.start(
                        gate,
                        ColdValues.directives(
                                "--rocksdb-direct-reads", "yes", "--replicaof", "127.0.0.1 " + primary.port()));
                RespClient writer = new RespClient(primary.port());
                RespClient reader = new RespClient(replica.port())) {
            Await.awaitInSync(writer, reader);
            ColdValues.write(writer);
            Await.awaitInSync(writer, reader);
            settle(replica, reader);
            for (int keys : List.of(1, 20, ColdValues.KEYS - 21)) {
                long answered = ColdValues.count(reader, "answered_keys");
                mayApply.acquireUninterruptibly();
                try {
                    for (int i = 0; i < keys; i++) {
                        writer.send("APPEND", cold.next(), "x".repeat(200));
                    }
                    writer.flush();
                    for (int i = 0; i < keys; i++) {
                        assertTrue(writer.receive() instanceof Long);
                    }
                } finally {
                    mayApply.release();
                }
                Await.awaitInSync(writer, reader);
                long byReader = ColdValues.count(reader, "answered_keys") - answered;
                assertTrue(byReader >= keys, () -> "the reader has answered " + byReader + " keys of " + keys);
            }
            assertEquals(0, ColdValues.count(reader, "declined_keys"));
            for (int i = 0; i < ColdValues.KEYS; i += 10) {
                assertEquals(
                        ColdValues.value(ColdValues.key(i)) + "x".repeat(200), reader.text("GET", ColdValues.key(i)));
            }
        }
    }

    @Test
    void itFollowsTheCompactionsAfterAFailureHasStoppedTheWrites() throws IOException {
        try (RunningServer server = RunningServer.start(DIRECT);
                RespClient client = new RespClient(server.port())) {
            server.scheduler().hold("storage-reopen");
            for (int version = 0; version < 2; version++) {
                ColdValues.write(client);
                settle(server, client);
            }
            cold.awaitAnswers(client);
            server.scheduler().hold("cache-review");
            Keyspace keyspace = server.context().keyspace();
            keyspace.diskStore().compactions().compactUrgently();
            keyspace.status().stopWrites("a test", new IOException("injected"));
            assertTrue(ColdValues.count(client, "open_files") > 0);

            server.scheduler().runRound("cache-review");
            assertEquals(0, ColdValues.count(client, "open_files"));
            cold.awaitAnswers(client);
        }
    }

    @Test
    @Variant
    void everyKindOfCommandUsesItInACluster() throws IOException {
        try (RunningServer node = RunningServer.clusterNode(DIRECT);
                RespClient client = new RespClient(node.port())) {
            client.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
            Await.awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
            ColdValues.write(client);
            settle(node, client);
            check(client, READS);
            check(client, WRITES);
        }
    }

    /** Each of these closes a store while a client keeps its reader busy. */
    @Test
    void itRunsAgainAfterARepairAndAFullResyncAndEndsWithItsServer() throws Exception {
        List<FutureTask<?>> loads = new ArrayList<>();
        String lost = ColdValues.key(ColdValues.LOADED_KEYS);
        try (RunningServer primary = RunningServer.start(DIRECT);
                RespClient writer = new RespClient(primary.port())) {
            ColdValues.write(writer);
            try (RunningServer replica = replicaOf(primary);
                    RespClient reader = new RespClient(replica.port())) {
                Await.awaitInSync(writer, reader);
                settle(primary, writer);
                ColdValues.awaitReader(reader);
                cold.awaitAnswers(reader);

                Flips.flip(primary.directory(), ColdValues.value(lost).substring(100, 130));
                String reply = String.valueOf(writer.call("GET", lost));
                assertTrue(reply.contains("the data is corrupt"), reply);
                assertTrue(ColdValues.count(writer, "declined_keys") > 0);
                Await.awaitInfo(writer, "corrupt_files:1");
                cold.awaitAnswers(writer);

                loads.addAll(List.of(
                        ColdValues.readUntilClosed(primary.port()), ColdValues.readUntilClosed(replica.port())));
                assertEquals(1, Flips.repair(writer, "REPAIR", "FORCE"));
                Await.awaitInfo(reader, "link_full_resyncs:2");
                Await.awaitInSync(writer, reader);
                for (RespClient client : List.of(writer, reader)) {
                    assertNull(client.call("GET", lost));
                    ColdValues.awaitReader(client);
                    Await.await("the new reader answers", () -> ColdValues.count(client, "answered_keys") > 100);
                }
            }
        } finally {
            for (FutureTask<?> load : loads) {
                load.get();
            }
        }
        assertEquals(
                List.of(),
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().startsWith("point-read-"))
                        .toList());
    }
}
