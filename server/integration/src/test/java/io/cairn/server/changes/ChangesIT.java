package io.cairn.server.changes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.ServerSession;
import io.cairn.testing.Latin1;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the change feed of single servers, asynchronous replicas and shards. */
class ChangesIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node start(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, directives).start();
    }

    @Test
    void returnsTransactionsWithTheirKeysAndHidesTheRest() throws IOException {
        Node node = start();
        Node replica = testbed.add(Program.IN_PROCESS).startAsReplicaOf(node);
        NodeGroup.of(node, replica).awaitInSync(1);
        String start = Page.present(node);
        long before = System.currentTimeMillis();
        try (RespClient client = node.connect()) {
            client.succeed("SET", "a", 1);
            client.succeed("PUBLISH", "channel", "message");
            client.succeed("WAIT", 1, 0);
            client.succeed(
                    "EVAL",
                    "redis.call('INCR', 'a') redis.call('SELECT', 2) return redis.call('MSET', 'b', 1, 'c', 2)",
                    0);
            client.succeed("SELECT", 2);
            client.succeed("COPY", "b", "d", "DB", 3);
            client.succeed("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM");
            client.succeed("SWAPDB", 4, 5);
            client.succeed("FLUSHDB");
            client.succeed("SET", "e", 1, "PX", 1);
            Await.await(
                    "the expiry",
                    () -> client.call("GET", "e") == null
                            && client.call("DBSIZE").equals(0L));
        }
        Page page = Page.read(node, start);
        List<String> all = page.texts();
        assertEquals(
                List.of(
                        "0 [a] [SET, a, 1]",
                        "0 [a] [INCR, a]; 2 [b, c] [MSET, b, 1, c, 2]",
                        "2 [b, d] [COPY, b, d, DB, 3]",
                        "2 [s] [XGROUP, CREATE, s, g, 0, MKSTREAM]",
                        "2 [] [SWAPDB, 4, 5]",
                        "2 [] [FLUSHDB]"),
                all.subList(0, 6));
        assertLinesMatch(
                List.of("2 .e. .SET, e, 1, PXAT, [0-9]+.", "2 .e. .(DEL|UNLINK), e."), all.subList(6, all.size()));
        assertEquals(0, page.lag());
        assertTrue(page.transactions().stream().allMatch(each -> each.isLast() && each.millis() >= before));
        assertEquals(all, Page.read(node, "-").texts());

        NodeGroup.of(node, replica).awaitInSync(1);
        for (int i = 0; i < all.size(); i++) {
            Page rest = Page.read(replica, page.transactions().get(i).position());
            assertEquals(all.subList(i + 1, all.size()), rest.texts());
        }
        Page first = Page.read(node, start, "COUNT", 2);
        assertEquals(all.subList(0, 2), first.texts());
        assertEquals(first.transactions().get(1).position(), first.next());
        assertTrue(first.lag() > 0);
        assertEquals(
                List.of("2 [b, c] [MSET, b, 1, c, 2]", all.get(4), all.get(5)),
                Page.read(node, start, "MATCH", "c").texts());
        assertEquals(
                List.of(all.get(2), all.get(4), all.get(5)),
                Page.read(node, start, "DB", 3).texts());
        Page none = Page.read(node, page.transactions().get(5).position(), "MATCH", "none");
        assertEquals(List.of(), none.texts());
        assertEquals(0, none.lag());
    }

    @Test
    void theFeedOfOneDatabaseEndsAtItsSwap() throws IOException {
        Node node = start();
        String start = Page.present(node);
        node.text("SET", "before", 1);
        node.text("SWAPDB", 0, 0);
        RespClient waiting = testbed.closeLater(node.connect());
        block(node, waiting, 1, Page.present(node), "DB", 1);
        node.text("EVAL", "redis.call('SET', 'within', 1) redis.call('SWAPDB', 1, 0) return redis.call('DEL', 'x')", 0);
        assertTrue(Endpoint.format(waiting.receive()).contains("SWAPPED "));
        node.text("SET", "after", 1);

        Page page = Page.read(node, start, "DB", 0);
        assertEquals(List.of("0 [before] [SET, before, 1]", "0 [] [SWAPDB, 0, 0]"), page.texts());
        String named = Page.refused(node, page.next(), "SWAPPED", "DB", 0);
        assertEquals(
                List.of("0 [after] [SET, after, 1]"),
                Page.read(node, named, "DB", 0).texts());
        assertEquals(
                4,
                Page.read(node, start, "MATCH", "before", "MATCH", "after")
                        .texts()
                        .size());
    }

    private static void assertSynced(Node node, String position) throws IOException {
        long durable = Long.parseLong(Await.field(node.text("INFO", "everything"), "wal_durable"));
        long offset = Objects.requireNonNull(Position.parse(position)).offset();
        assertTrue(offset > 0 && durable >= offset, "durable=" + durable + " offset=" + offset + " on " + node);
    }

    /** With this policy, only a consumer causes a sync. */
    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    @RotatedArguments(oneIn = 2)
    void deliversOnlySyncedWritesWithoutAQuorum(String engine) throws IOException {
        Node primary = start("--appendfsync", "no", "--engine", engine);
        Node replica = testbed.add(Program.IN_PROCESS, "--appendfsync", "no").startAsReplicaOf(primary);
        for (Node node : List.of(primary, replica)) {
            primary.text("SET", "a", 1);
            NodeGroup.of(primary, replica).awaitInSync(1);
            String position = Page.present(node);
            assertSynced(node, position);
            RespClient waiting = testbed.closeLater(node.connect());
            block(node, waiting, 1, position, "MATCH", "b");
            primary.text("SET", "b", 1);
            Page page = Page.of(waiting.receive());
            assertEquals(List.of("0 [b] [SET, b, 1]"), page.texts());
            assertSynced(node, page.next());
        }

        primary.text("SET", "c", 1);
        try (ServerSession session = ServerSession.open("127.0.0.1", primary.port(), Await.PATIENCE_MILLIS)) {
            long offset = Long.parseLong(primary.field("master_repl_offset"));
            session.committedSnapshot();
            assertSynced(primary, new Position(0, offset, 0, false, 0, -1).toString());
        }
    }

    @Test
    void refusesInvalidCallsAndUsersWithoutAllKeys() throws IOException {
        Node node = start();
        String position = Page.present(node);
        for (String arguments : List.of(
                "0",
                position.substring(1),
                "$ COUNT",
                "$ COUNT 0",
                "$ BLOCK -1",
                "$ DB 16",
                "$ DB 0 DB 1",
                "$ OTHER 1")) {
            assertTrue(
                    node.reply((Object[]) ("CHANGES READ " + arguments).split(" "))
                            .contains("ERR "),
                    arguments);
        }
        assertTrue(node.reply("EVAL", "return redis.call('CHANGES', 'READ', '$')", 0)
                .contains("not allowed"));
        assertTrue(start("--engine", "memory", "--wal", "no")
                .reply(Page.request("$"))
                .contains("requires the WAL"));

        try (RespClient client = node.connect()) {
            node.text("ACL", "SETUSER", "consumer", "on", "nopass");
            client.succeed("AUTH", "consumer", "any");
            for (String rules : List.of("~* +@read +@write", "~a* +changes", "%W~* +changes", "+changes (~* +get)")) {
                node.text((Object[]) ("ACL SETUSER consumer resetkeys -@all " + rules).split(" "));
                assertTrue(Endpoint.format(client.call(Page.request("-"))).contains("NOPERM"), rules);
            }
            node.text("ACL", "SETUSER", "consumer", "%R~*", "+changes|read");
            Page.of(client.call(Page.request("-")));
            block(node, client, 1, position);
            node.text("ACL", "SETUSER", "consumer", "resetkeys");
            node.text("SET", "secret", 1);
            assertTrue(Endpoint.format(client.receive()).contains("NOPERM"));
        }
    }

    private static void block(Node node, RespClient client, int blocked, String position, Object... options)
            throws IOException {
        client.send(Page.request(
                position,
                Stream.concat(Stream.of("BLOCK", 0), Stream.of(options)).toArray()));
        client.flush();
        node.awaitReply("blocked_clients:" + blocked, "INFO", "clients");
    }

    @Test
    void wakesEachBlockedConsumerForItsOwnKeys() throws IOException {
        Node node = start();
        String start = Page.present(node);
        List<RespClient> clients = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            clients.add(testbed.closeLater(node.connect()));
        }
        long id = (Long) clients.get(2).succeed("CLIENT", "ID");
        block(node, clients.get(0), 1, start);
        block(node, clients.get(1), 2, start, "MATCH", "b");
        block(node, clients.get(2), 3, start, "MATCH", "none");
        block(node, clients.get(3), 4, start, "MATCH", "none");
        node.text("SET", "a", 1);
        assertEquals(
                List.of("0 [a] [SET, a, 1]"), Page.of(clients.get(0).receive()).texts());
        node.text("EVAL", "redis.call('SET', 'a', 2) redis.call('SET', 'b', 1) return redis.call('DEL', 'a', 'b')", 0);
        assertEquals(
                List.of("0 [b] [SET, b, 1]; 0 [a, b] [DEL, a, b]"),
                Page.of(clients.get(1).receive()).texts());
        assertEquals("1", node.text("CLIENT", "UNBLOCK", id));
        assertEquals(
                new Page(Page.present(node), 0, List.of()),
                Page.of(clients.get(2).receive()));
        clients.get(3).close();
        node.awaitReply("blocked_clients:0", "INFO", "clients");
        assertEquals(new Page(Page.present(node), 0, List.of()), Page.read(node, start, "BLOCK", 10, "MATCH", "none"));
    }

    /** Consumers with different filters and counts block and resume at any point of a stream that spans segments. */
    @Test
    void concurrentConsumersMissNothing() throws Exception {
        Node node = start("--wal-segment-bytes", "60000");
        String start = Page.present(node);
        int writes = 3000;
        List<FutureTask<List<String>>> consumers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            int number = i;
            consumers.add(new FutureTask<>(() -> {
                List<String> seen = new ArrayList<>();
                try (RespClient client = node.connect()) {
                    for (String at = start; !seen.contains("0 [] [FLUSHALL]"); ) {
                        Page page = Page.of(client.call(
                                Page.request(at, "BLOCK", number, "COUNT", 1 + 7 * number, "MATCH", "k" + number)));
                        seen.addAll(page.texts());
                        at = page.next();
                    }
                }
                return seen;
            }));
            new Thread(consumers.get(i), "consumer").start();
        }
        Random random = new Random(1);
        Map<Integer, List<String>> expected = new HashMap<>();
        try (RespClient client = node.connect()) {
            for (int i = 0; i < writes; i++) {
                int key = random.nextInt(12);
                client.succeed("SET", "k" + key, i);
                expected.computeIfAbsent(key, _ -> new ArrayList<>())
                        .add("0 [k%d] [SET, k%d, %d]".formatted(key, key, i));
            }
            client.succeed("FLUSHALL");
        }
        for (int i = 0; i < consumers.size(); i++) {
            expected.get(i).add("0 [] [FLUSHALL]");
            assertEquals(expected.get(i), consumers.get(i).get());
        }
    }

    @Test
    void dividesALargeTransactionAndResumesAfterAKill() throws IOException {
        Node node = testbed.add(Program.CAIRN.withOptions("-Xmx64m")).start();
        String start = Page.present(node);
        node.text("SET", "before", 1);
        String script =
                "redis.call('SELECT', 1) for i = 1, 60 do redis.call('SET', 'k' .. i, string.rep('v', 100000)) end"
                        + " return redis.call('SET', 'other', 1)";
        node.text("EVAL", script, 0);
        Page page = Page.read(node, start);
        assertEquals(List.of("0 [before] [SET, before, 1]"), page.texts());
        List<String> commands = new ArrayList<>();
        List<String> within = new ArrayList<>();
        for (boolean isLast = false; !isLast; ) {
            page = Page.read(node, page.next());
            assertEquals(1, page.transactions().size());
            page.transactions()
                    .get(0)
                    .commands()
                    .forEach(command -> commands.add(command.substring(0, command.indexOf(']'))));
            isLast = page.transactions().get(0).isLast();
            if (!isLast && within.add(page.next()) && within.size() == 1) {
                node.kill();
                node.start();
            }
        }
        assertTrue(within.size() > 1, within.toString());
        List<String> parts = CommandRun.of("changes", "-p", node.port(), "--from", start, "--no-follow")
                .exited(0)
                .out()
                .lines()
                .map(line -> line.substring(line.indexOf("\"first\""), line.indexOf(",\"commands\"")))
                .map(marks -> marks.replace("\"", ""))
                .distinct()
                .toList();
        assertEquals(
                List.of(
                        "first:true,last:true",
                        "first:true,last:false",
                        "first:false,last:false",
                        "first:false,last:true"),
                parts);
        assertEquals(
                Stream.concat(IntStream.rangeClosed(1, 60).mapToObj(i -> "1 [k" + i), Stream.of("1 [other"))
                        .toList(),
                commands);
        Page.Transaction rest =
                Page.read(node, within.get(0), "MATCH", "k1").transactions().get(0);
        assertTrue(
                rest.isLast() && rest.commands().isEmpty(), "the last part arrives even if the filter leaves it empty");
    }

    @Test
    void verifiesTheRestOfATransactionAfterARestart() throws IOException {
        Node node = start("--wal-segment-bytes", "60000");
        node.text("SET", "before", 1);
        Position start = Objects.requireNonNull(Position.parse(Page.present(node)));
        node.text("EVAL", "redis.call('SET', 'a', 1) return redis.call('SET', 'b', 'intact')", 0);
        long afterMulti = start.offset() + "*1\r\n$5\r\nMULTI\r\n".length();
        String within = new Position(start.history(), afterMulti, 0, true, 0, -1).toString();
        assertEquals(
                List.of("0 [a] [SET, a, 1]; 0 [b] [SET, b, intact]"),
                Page.read(node, within).texts());
        for (int i = 0; i < 4; i++) {
            node.text("SET", "filler", "v".repeat(50_000));
        }
        node.text("SAVE");
        node.stop();
        try (Stream<Path> files = Files.walk(node.directory())) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".log")).toList()) {
                String text = Latin1.text(Files.readAllBytes(file));
                if (text.contains("$6\r\nintact")) {
                    Files.writeString(file, text.replace("intact", "broken"), StandardCharsets.ISO_8859_1);
                }
            }
        }
        Object reply = node.start().call(Page.request(within, "COUNT", 1));
        assertTrue(reply instanceof RespClient.Failure, Endpoint.format(reply));
    }

    @Test
    void aLoadIsABreak() throws IOException {
        Node node = start();
        node.text("SET", "key", 1);
        String position = Page.present(node);
        node.text("SET", "key", 2);
        node.text("SAVE");
        Node loaded = testbed.add(Program.IN_PROCESS);
        CommandRun.of("load", "--dir", loaded.directory(), node.directory().resolve("dump.rdb"))
                .exited(0);
        Page.refused(loaded.start(), position, "NOTRETAINED");
    }

    @Test
    void aReplicaThatLeavesItsShardShowsItsFlush() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2, "--min-replicas-to-ack", "0");
        Node primary = nodes.get(0);
        Node replica = nodes.get(1);
        Cluster.join(nodes, primary).awaitOk();
        replica.awaitReply("OK", "CLUSTER", "REPLICATE", primary.id());
        primary.text("SET", "key", 1);
        replica.awaitReply("1", "DBSIZE");
        nodes.awaitInSync(1);
        String position = Page.present(replica);
        replica.text("CLUSTER", "RESET");
        assertEquals(
                List.of("0 [] [FLUSHALL]"),
                Page.read(replica, position, "BLOCK", 0).texts());
    }

    @Test
    void namesTheLastCommonPositionAfterAFailoverHasDiscardedWrites() throws IOException {
        Node primary = start("--repl-ping-replica-period", "3600");
        Node successor = testbed.add(Program.IN_PROCESS).startAsReplicaOf(primary);
        Node lagging = testbed.add(Program.IN_PROCESS).startAsReplicaOf(primary);
        primary.text("SET", "kept", 1);
        testbed.nodes().awaitInSync(2);
        Node unstarted = testbed.add(Program.IN_PROCESS);
        String common = Page.present(primary);
        successor.promote();
        successor.text("SET", "new", 1);
        String ahead = Page.present(successor);
        lagging.text("REPLICAOF", "127.0.0.1", unstarted.port());
        assertEquals(new Page(ahead, 1, List.of()), Page.read(lagging, ahead));

        primary.text("SET", "lost", "x".repeat(200));
        String lost = Page.read(primary, common).next();
        String named = Page.refused(successor, lost, "DIVERGED");
        assertEquals(
                List.of("0 [new] [SET, new, 1]"), Page.read(successor, named).texts());
        assertEquals(
                List.of("0 [new] [SET, new, 1]"), Page.read(successor, common).texts());
        Page.refused(primary, ahead, "DIVERGED");

        RespClient waiting = testbed.closeLater(lagging.connect());
        block(lagging, waiting, 1, ahead);
        lagging.follow(successor);
        successor.text("SET", "newer", 1);
        assertEquals(
                List.of("0 [newer] [SET, newer, 1]"), Page.of(waiting.receive()).texts());
    }

    @Test
    void namesTheOldestPositionAfterRetentionOrAFullResync() throws IOException {
        Node node = start("--wal-segment-bytes", "60000");
        String start = Page.present(node);
        trim(node);
        String oldest = Page.refused(node, start, "NOTRETAINED");
        assertEquals(Page.read(node, "-").texts(), Page.read(node, oldest).texts());

        Node other = start();
        String own = Page.present(other);
        Page.refused(other, oldest, "NOTRETAINED");
        other.follow(node);
        NodeGroup.of(node, other).awaitInSync(1);
        Page.refused(other, own, "NOTRETAINED");
    }

    /** Writes filler, and waits until everything before that has left the WAL. */
    static void trim(Node node) throws IOException {
        long end = Long.parseLong(node.field("master_repl_offset"));
        for (int i = 0; i < 4; i++) {
            node.text("SET", "filler", "v".repeat(50_000));
        }
        node.text("CONFIG", "SET", "wal-retention-bytes", 1);
        node.text("SAVE");
        Await.await("retention", () -> Long.parseLong(Await.field(node.text("INFO", "everything"), "wal_start")) > end);
        node.text("CONFIG", "SET", "wal-retention-bytes", "1gb");
    }

    @Test
    void theSlotsThatARedisPrimaryTrimsPassEveryFilter() throws IOException {
        Node node = start();
        try (RespClient client = node.connect();
                ScriptedPrimary primary = new ScriptedPrimary(client)) {
            primary.send("SET b 1"); // in slot 3300
            node.awaitReply("1", "EXISTS", "b");
            String start = Page.present(node);
            primary.send("TRIMSLOTS RANGES 1 3300 3300");
            node.awaitReply("0", "EXISTS", "b");
            assertEquals(
                    List.of("0 [] [TRIMSLOTS, RANGES, 1, 3300, 3300]"),
                    Page.read(node, start, "MATCH", "b", "BLOCK", 0).texts());
        }
    }

    @Test
    void aSlotThatLeavesAndReturnsIsDeletedAndCreatedAgain() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2, "--cluster-allow-replica-migration", "no");
        Cluster cluster = Cluster.join(nodes, nodes.get(0));
        Node home = nodes.get(0);
        Node away = nodes.get(1);
        cluster.awaitOk();
        home.text("SET", "{b}card", 1); // in slot 3300
        home.text("RPUSH", "{b}jobs", "one");
        String ofHome = Page.present(home);
        cluster.migrate(home, away, 3300, 3300);
        String deletion = "0 [{b}card, {b}jobs] [UNLINK, {b}card, {b}jobs]";
        Await.await("the deletion", () -> Page.read(home, ofHome).texts().equals(List.of(deletion)));

        away.text("DEL", "{b}card");
        cluster.migrate(away, home, 3300, 3300);
        List<String> expected = List.of(deletion, "0 [{b}jobs] [RPUSH, {b}jobs, one]");
        Await.await("the import", () -> Page.read(home, ofHome).texts().size() > 1);
        assertEquals(expected, Page.read(home, ofHome).texts());
    }

    @Test
    void followsAReplicaOfRedis() throws IOException {
        Node redis = testbed.add(Program.peer(PeerServer.REDIS_8_6)).start();
        redis.text("RPUSH", "list", "a", "b");
        Node replica = testbed.add(Program.IN_PROCESS).startAsReplicaOf(redis);
        NodeGroup.of(redis, replica).awaitInSync(1);
        Mirror mirror = new Mirror(testbed);
        mirror.catchUp(replica);
        redis.text("EVAL", "redis.call('LPOP', 'list') redis.call('SELECT', 1) return redis.call('INCR', 'n')", 0);
        redis.text("PUBLISH", "channel", "message");
        redis.text("SET", "binary", new byte[] {0, -1, '\n'}, "EX", 1000);
        NodeGroup.of(redis, replica).awaitInSync(1);
        mirror.catchUp(replica);
        replica.promote();
        redis.text("RPUSH", "list", "c");
        replica.text("RPUSH", "list", "c");
        mirror.catchUp(replica);
        mirror.verify(redis);
    }
}
