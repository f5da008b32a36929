package io.cairn.server.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves real servers that are being written to, and back. */
class MigrateToolIT {
    private static final Logger LOG = LoggerFactory.getLogger(MigrateToolIT.class);
    private static final String[] PASSWORD = {"--requirepass", "secret", "--masterauth", "secret"};

    @RegisterExtension
    final Testbed testbed = new Testbed();

    static CommandRun migrate(Object... arguments) {
        Stream<Object> patient =
                Stream.of("migrate", "--max-pause", Await.PATIENCE_MILLIS, "--timeout", Await.PATIENCE_MILLIS / 1000);
        return CommandRun.of(Stream.concat(patient, Stream.of(arguments)).toArray());
    }

    private RespClient logIn(int port, String user, String password) throws IOException {
        RespClient client = testbed.closeLater(new RespClient(port));
        client.succeed("AUTH", user, password);
        Await.awaitText("\nloading:0", () -> client.text("INFO", "persistence"));
        return client;
    }

    private RespClient logIn(Node node) throws IOException {
        return logIn(node.port(), "default", "secret");
    }

    /** Cuts over while a client writes, and returns the last value of its counter. */
    private static long cutOver(RespClient source, Object... arguments) throws Exception {
        try (CountingWriter writer = new CountingWriter(source)) {
            CommandRun run = migrate(Stream.concat(Stream.of("--cut-over"), Stream.of(arguments))
                            .toArray())
                    .exited(0);
            LOG.info("{}", run);
            assertTrue(run.out().contains("writes were paused for "), run::toString);
            return writer.acknowledged();
        }
    }

    @Test
    void movesValkey() throws Exception {
        moveWithUsersAndTlsAcrossRestartsAndBack(PeerServer.VALKEY_9_1, Program.IN_PROCESS);
    }

    @Tag("full")
    @Test
    void movesRedis88() throws Exception {
        moveWithUsersAndTlsAcrossRestartsAndBack(PeerServer.REDIS_8_8, Program.IN_PROCESS);
    }

    @Tag("full")
    @Test
    void movesTheInstalledRedisToAServerWithAConfigurationFile() throws Exception {
        moveWithUsersAndTlsAcrossRestartsAndBack(PeerServer.INSTALLED, Program.CAIRN);
    }

    private void moveWithUsersAndTlsAcrossRestartsAndBack(PeerServer server, Program program) throws Exception {
        Path files = testbed.directory();
        TestAuthority authority = new TestAuthority("authority");
        authority.write(files, "node", authority.issue("node"));
        Node old = testbed.add(Program.peer(server)).withConfigFile();
        Node cairn = testbed.add(program).withConfigFile();
        List<String> addresses = new ArrayList<>();
        for (Node node : List.of(old, cairn)) {
            int port = FreePort.find();
            addresses.add("rediss://:" + node.port() + "@127.0.0.1:" + port);
            node.with(TestAuthority.directives(files, "node").toArray(String[]::new))
                    .with("--tls-port", "" + port, "--tls-replication", "yes", "--requirepass", "" + node.port())
                    .with("--user app on >app ~* +@all -@admin".split(" "))
                    .with("--user copy on >copy +psync +replconf +ping +info".split(" "))
                    .with("--masteruser", "copy", "--masterauth", "copy", "--shutdown-timeout", "0")
                    .start();
        }
        String ca = "--cacert=" + files.resolve("ca.crt");
        String certificate = "--cert=" + files.resolve("node.crt");
        String key = "--key=" + files.resolve("node.key");

        long count = cutOver(logIn(old.port(), "app", "app"), ca, certificate, key, addresses.get(0), addresses.get(1));
        assertEquals("0", Await.field(logIn(cairn.port(), "app", "app").text("INFO", "stats"), "sync_full"));
        assertRolesOutlastRestarts(cairn, old, count);

        count = cutOver(logIn(cairn.port(), "app", "app"), ca, certificate, key, addresses.get(1), addresses.get(0));
        if (program.equals(Program.CAIRN)) { // a server in this process has no configuration file
            assertRolesOutlastRestarts(old, cairn, count);
        } else {
            assertEquals(count + 1, logIn(old.port(), "app", "app").call("INCR", "counter"));
        }
    }

    private void assertRolesOutlastRestarts(Node primary, Node replica, long count) throws IOException {
        replica.kill();
        RespClient client = logIn(primary.port(), "app", "app");
        assertEquals(count + 1, client.call("INCR", "counter"));
        Await.awaitText("aof_rewrite_in_progress:0", () -> client.text("INFO", "persistence"));
        primary.stop();
        assertEquals(count + 2, logIn(primary.start().port(), "app", "app").call("INCR", "counter"));
        RespClient reader = logIn(replica.start().port(), "app", "app");
        Await.awaitInfo(reader, "master_link_status:up");
        Await.awaitText("" + (count + 2), () -> reader.text("GET", "counter"));
    }

    @Test
    void movesToAGroupAndBackAfterItsConversion() throws Exception {
        Node old = testbed.add(Program.peer(PeerServer.INSTALLED), PASSWORD)
                .withConfigFile()
                .start();
        NodeGroup nodes =
                testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, Presets.patient(1, PASSWORD)));
        for (Node node : nodes) {
            node.withGroupPorts().start();
        }
        Node first = nodes.get(0);
        long count = cutOver(logIn(old), "--pass=secret", old, first, nodes.get(1), nodes.get(2));
        for (Node node : nodes) {
            assertEquals(++count, logIn(node.primaryPort(), "default", "secret").call("INCR", "counter"));
        }
        assertEquals("2", Await.field(logIn(first).text("INFO", "stats"), "sync_full"));
        migrate("--cut-over", "--pass=secret", old, first, nodes.get(1), nodes.get(2))
                .exited(0);
        assertPrints(migrate("--pass=secret", first, old).exited(3), "convert the group to one node first");

        for (int i = 2; i >= 0; i--) {
            nodes.get(i).stop();
        }
        Files.delete(first.directory().resolve("group.conf"));
        first.start("--group-enabled no --primary-port 0 --discovery-port 0 --min-replicas-to-ack 0".split(" "));
        assertPrints(migrate("--pass=secret", "--no-scan", first, old).exited(3), "QUORUM FORCE");
        logIn(first).succeed("QUORUM", "FORCE");
        assertEquals(count + 1, logIn(first).call("INCR", "counter"));
        count = cutOver(logIn(first), "--pass=secret", first, old);
        assertEquals(count + 1, logIn(old).call("INCR", "counter"));
        assertTrue(logIn(first).text("INFO", "replication").contains("master_link_status:up"));
    }

    @Test
    void namesAllObstaclesAndChangesNothing() throws Exception {
        Node old = testbed.add(Program.peer(PeerServer.REDIS_8_8), PASSWORD)
                .with("--replica-read-only", "no")
                .start();
        Node cairn = testbed.add(Program.IN_PROCESS, "--databases", "2").start();
        RespClient source = logIn(old);
        source.succeed("ARSET", "huts", 0, "north");
        source.succeed("SET", "plain", 1);
        source.succeed("ACL", "SETUSER", "app", "on", ">app");
        source.succeed("ACL", "SETUSER", "default", "-client|pause");
        cairn.text("SET", "own", 1);
        cairn.text("CONFIG", "SET", "min-free-disk-bytes", 1L << 50);
        String uri = "redis://:secret@" + old;
        CommandRun run = migrate("--cut-over", uri, cairn).exited(3);
        assertPrints(
                run,
                cairn + " cannot log in to " + old,
                old + " cannot log in to " + cairn,
                "client|pause",
                "the user app is missing",
                "the user default has other passwords",
                "has executed: ARSET",
                "such as huts",
                "too little for the full resync",
                "fewer databases",
                "data of its own",
                "would accept writes as a replica",
                "its new role cannot be saved");
        assertFalse(run.toString().contains("secret"), run::toString);
        assertTrue(cairn.isPrimary());

        cairn.text("CONFIG", "SET", "min-free-disk-bytes", 0);
        cairn.awaitReply("1-1", "XADD", "log", "1-1", "field", 1);
        assertPrints(migrate("--check", cairn, uri).exited(3), "dump-format redis-8.8");
        assertPrints(migrate(cairn, cairn).exited(3), "given twice");
        source.succeed("SUBSCRIBE", "__sentinel__:hello");
        assertPrints(migrate(uri, cairn).exited(3), "Sentinel");
        migrate(old, cairn).exited(1).assertOneLine(old + " replied: NOAUTH");
        migrate("6379", cairn).exited(2);
        migrate("--check", "--cut-over", old, cairn).exited(2);
    }

    @Tag("full")
    @Test
    void refusesAWayBackThatWouldLoseContent() throws Exception {
        Node redis = testbed.add(Program.peer(PeerServer.INSTALLED)).start();
        assumeTrue(redis.text("INFO", "server").contains("redis_version:7."), "this needs Redis 7");
        Node cairn = testbed.add(Program.IN_PROCESS).start();
        cairn.text("HSETEX", "hash", "EX", 100_000, "FIELDS", 1, "field", 1);
        cairn.awaitReply("subexpiry=1", "INFO", "keyspace");
        cairn.text("JSON.SET", "document", "$", "{}");
        assertPrints(
                migrate("--check", cairn, redis).exited(3), "expiry of hash fields", "cannot load the type ReJSON-RL");
    }

    static void assertPrints(CommandRun run, String... parts) {
        for (String part : parts) {
            assertTrue(run.toString().contains(part), () -> part + " is missing in " + run);
        }
    }
}
