package io.cairn.server.delete;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cli.Cairn;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.tls.TestAuthority;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code cairn delete}. */
class DeleteToolIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private static CommandRun delete(int port, String pattern, Object... options) {
        return CommandRun.of(Stream.concat(Stream.of("delete", "-p", port, "--match", pattern), Stream.of(options))
                .toArray());
    }

    /** Starts a deletion, and returns once its first RM waits on a node whose writes are paused. */
    private static FutureTask<CommandRun> startPaused(Node paused, int port, String pattern) throws IOException {
        paused.text("CLIENT", "PAUSE", Presets.NEVER_MILLIS, "WRITE");
        FutureTask<CommandRun> run = new FutureTask<>(() -> delete(port, pattern, "--yes"));
        new Thread(run, "delete").start();
        paused.awaitReply("cmd=rm", "CLIENT", "LIST");
        return run;
    }

    private static CommandRun answering(String answer, Node node, String pattern) {
        InputStream former = System.in;
        System.setIn(new ByteArrayInputStream(answer.getBytes(UTF_8)));
        System.setProperty("cairn.terminal", "yes");
        try {
            return delete(node.port(), pattern);
        } finally {
            System.clearProperty("cairn.terminal");
            System.setIn(former);
        }
    }

    @Test
    void showsACountAndASampleAndNeedsAConfirmation() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        Keys.fill(node, "t:17:", 5000);
        node.text("MSET", "t:1:a", 1, "t:1:\u001b", 2);

        CommandRun unconfirmed = delete(node.port(), "t:1:*").exited(1);
        assertEquals("found 2 keys in database 0 of " + node.address() + "\n  t:1:\\x1b\n  t:1:a\n", unconfirmed.out());
        assertTrue(unconfirmed.messages().contains("nothing was deleted"), unconfirmed::toString);
        for (String answer : List.of("", "\n", "no\n")) {
            assertTrue(answering(answer, node, "t:1*").exited(1).messages().contains("Delete 5,002 keys? [y/N]"));
        }
        assertEquals("5002", node.text("DBSIZE"));

        List<String> lines =
                answering("y\n", node, "t:17:*").exited(0).out().lines().toList();
        assertEquals(List.of("  ...", "deleted 5,000 keys"), lines.subList(11, lines.size()));
        assertTrue(delete(node.port(), "t:17:*").exited(0).out().startsWith("found 0 keys"));
        assertEquals("2", node.text("DBSIZE"));
    }

    @Test
    void reportsMatchingKeysInTheDatabasesThatItWasNotToldToLeave() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        node.text("MSET", "t:a", 1, "t:b", 1, "other", 1);
        node.text("MOVE", "t:b", 11);
        node.text("MOVE", "other", 2);
        String problem = "problem: found 1 key in database 11\n  t:b\n";
        assertTrue(delete(node.port(), "t:*", "--yes").exited(3).out().endsWith("deleted 1 key\n" + problem));
        assertTrue(
                delete(node.port(), "t:*", "--yes").exited(3).out().endsWith(problem), "although database 0 has none");
        delete(node.port(), "t:*", "--yes", "--db", 0).exited(0);
        delete(node.port(), "t:*", "--yes", "--db", 11).exited(0);
        delete(node.port(), "t:*", "--yes").exited(0);

        node.text((Object[]) "ACL SETUSER tenant on >secret +scan +rm +info ~t:*".split(" "));
        CommandRun restricted = delete(node.port(), "t:*", "--yes", "--user", "tenant", "-a", "secret");
        assertTrue(
                restricted.exited(3).out().contains("database 2 has keys, but cannot be checked"),
                restricted::toString);
    }

    @Test
    void stopsTheCountOnlyWithYesAndStillReportsKeysThatRemain() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        Keys.fill(node, "t:1:", 11_000);
        node.text("SET", "t:2:a", 1);
        node.text((Object[]) "ACL SETUSER tenant on >secret +scan +rm +info ~t:1:* %R~t:*".split(" "));
        assertTrue(delete(node.port(), "t:*").exited(1).out().startsWith("found 11,001 keys"));

        String out = delete(node.port(), "t:*", "--yes", "--user", "tenant", "-a", "secret")
                .exited(3)
                .out();
        assertTrue(out.startsWith("found at least 10,000 keys"), out);
        assertTrue(out.endsWith("deleted 11,000 keys\nproblem: found 1 key afterwards\n  t:2:a\n"), out);
    }

    @Test
    @Tag("full")
    void completesAfterTheToolAndTheServerAreKilled() throws Exception {
        Node node = testbed.add(Program.CAIRN).start();
        Keys.fill(node, "t:", 300_000);
        node.text("MSET", "t", 1, "t;", 2);
        node.text("CLIENT", "PAUSE", Presets.NEVER_MILLIS, "WRITE");
        List<String> args = List.of("delete", "-p", "" + node.port(), "--match", "t:*", "--yes");
        Process tool = new ProcessBuilder(JavaCommand.of(List.of(), Cairn.class.getName(), args))
                .redirectErrorStream(true)
                .redirectOutput(testbed.directory().resolve("delete.log").toFile())
                .start();
        try {
            allowSomeSteps(node);
        } finally {
            tool.destroyForcibly().waitFor();
        }
        Await.await(
                "the end of the connection", () -> !node.text("CLIENT", "LIST").contains("cmd=rm"));

        FutureTask<CommandRun> run = startPaused(node, node.port(), "t:*");
        allowSomeSteps(node);
        node.text("CLIENT", "UNPAUSE");
        node.kill();
        node.start();
        assertTrue(run.get().exited(0).messages().contains("retrying"), run.get()::toString);
        assertEquals("[t, t;]", node.text("KEYS", "*"));
        node.stop();
        DirectoryHealth.require(node.directory());
    }

    /** Interrupts the pause of writes until a deletion has made progress, but is not complete. */
    private static void allowSomeSteps(Node node) throws IOException {
        node.awaitReply("cmd=rm", "CLIENT", "LIST");
        try (RespClient client = node.connect()) {
            long before = (Long) client.call("DBSIZE");
            Await.await("a step", () -> {
                client.succeed("CLIENT", "UNPAUSE");
                client.succeed("CLIENT", "PAUSE", Presets.NEVER_MILLIS, "WRITE");
                return (Long) client.call("DBSIZE") < before;
            });
            assertTrue((Long) client.call("DBSIZE") > 2);
        }
    }

    @Test
    void selectsByDatabaseTypeAndBytesAndRefusesDoubtfulArguments() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        node.text("MSET", "\u00ff*1", 1, "\u00ffx1", 1, "\u00c3\u00a91", 1, "\\x41", 1, "A", 1, "moved", 1);
        node.text("SADD", "set", 1);
        node.text("MOVE", "moved", 2);
        String uri = "redis://" + node.address() + "/2";
        for (String pattern : List.of("", "*", "**", "\ufffd*", "[\\x00-\\x2a]", "[\\x20-\\xff]*")) {
            delete(node.port(), pattern, "--yes").exited(2).assertOneLine("--match");
        }
        delete(node.port(), "m*", "--yes", "--type", "strings").exited(2).assertOneLine("--type");
        delete(node.port(), "\\[\\x41-[\\x42]-", "--yes").exited(0);
        delete(node.port(), "m*", "--yes", "--db", -1).exited(2);
        delete(node.port(), "m*", "--yes", "--db", 0, "-u", uri).exited(2);
        delete(node.port(), "m*", "--yes", "--db", 16).exited(1).assertOneLine("out of range");
        delete(FreePort.find(), "m*", "--yes").exited(1).assertOneLine("no server");
        Node replica = testbed.add(Program.IN_PROCESS).startAsReplicaOf(node);
        delete(replica.port(), "m*", "--yes").exited(1).assertOneLine("is a replica of " + node.address());

        for (CommandRun run : List.of(
                delete(node.port(), "\\xff\\x2a*", "--yes"),
                delete(node.port(), "\u00e9*", "--yes"),
                delete(node.port(), "\\\\x41", "--yes"),
                delete(node.port(), "*", "--yes", "--type", "set"),
                delete(node.port(), "m*", "--yes", "-u", uri))) {
            assertTrue(run.exited(0).out().endsWith("deleted 1 key\n"), run::toString);
        }
        assertEquals("[A, \u00ffx1]", node.text("KEYS", "*"));
    }

    @Test
    @Tag("full")
    void reportsThatItsUserMayNotReadAllMatchingKeysOverTls() throws IOException, GeneralSecurityException {
        Path directory = testbed.directory();
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(directory, "node", authority.issue("node"));
        int port = FreePort.find();
        Node node = testbed.add(Program.IN_PROCESS, "--tls-port", "" + port, "--tls-auth-clients", "no")
                .with(TestAuthority.directives(directory, "node").toArray(String[]::new))
                .start();
        node.text("MSET", "t:1:a", 1, "t:2:a", 2);
        node.text((Object[]) "ACL SETUSER tenant on >secret +scan +rm +info ~t:1:*".split(" "));
        Path ca = directory.resolve("ca.crt");

        delete(port, "t:*", "--yes", "--tls", "--cacert", ca, "--user", "tenant", "-a", "wrong")
                .exited(1)
                .assertOneLine("wrong password");
        CommandRun run = delete(port, "t:*", "--yes", "--tls", "--cacert", ca, "--user", "tenant", "-a", "secret");
        assertTrue(
                run.exited(3).out().contains("deleted 1 key\nproblem: the user may not read all keys"), run::toString);
        assertFalse(run.out().contains("t:2:a"), run::toString);
        delete(port, "t:2:*", "--yes", "--tls", "--cacert", ca, "--user", "tenant", "-a", "secret")
                .exited(3);
        delete(port, "t:1:*", "--yes", "--tls", "--cacert", ca, "--user", "tenant", "-a", "secret")
                .exited(0);
    }

    @Test
    @Tag("full")
    void findsThePrimaryOfAGroupAndContinuesOnItsSuccessor() throws Exception {
        NodeGroup nodes =
                testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, "--shutdown-timeout", "0"));
        Node relay = nodes.get(2).withGroupPorts();
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        Node first = group.awaitHealthy();
        Node second = nodes.without(first).without(relay).get(0);
        for (String prefix : List.of("a:", "b:", "c:", "d:")) {
            Keys.fill(first, prefix, 3000);
        }
        assertTrue(delete(second.port(), "a:*", "--yes").exited(0).out().contains(first.address()));
        delete(relay.primaryPort(), "b:*", "--yes").exited(0);

        FutureTask<CommandRun> run = startPaused(first, first.port(), "c:*");
        second.text("GROUP", "FAILOVER", "FORCE");
        Await.await("the promotion", second::isPrimary);
        first.kill();
        assertTrue(run.get().exited(0).messages().contains("retrying"), run.get()::toString);
        assertEquals("3000", second.text("DBSIZE"));
        assertEquals("1", second.text("EXISTS", "d:0"));
    }

    /** The tag {b} has the slot 3300, and {a} the slot 15495. */
    @Test
    @Tag("full")
    void deletesOnAllShardsAndFindsKeysThatMoveToAFinishedOne() throws Exception {
        NodeGroup nodes = testbed.startClusterNodes(3);
        Cluster cluster = Cluster.join(nodes, nodes.get(0), nodes.get(1), nodes.get(2));
        cluster.awaitOk();
        Node low = nodes.get(0);
        Node high = nodes.get(2);
        for (String prefix : List.of("t:", "u:", "v:")) {
            Keys.fill(low, prefix + "{b}", 2500);
            Keys.fill(high, prefix + "{a}", 10);
        }
        delete(low.port(), "t:*", "--yes", "--db", 1).exited(1).assertOneLine("cluster mode");
        assertTrue(delete(low.port(), "t:*", "--yes").exited(0).out().endsWith("deleted 2,510 keys\n"));

        FutureTask<CommandRun> run = startPaused(nodes.get(1), low.port(), "u:*");
        low.text("SET", "u:{b}!", "before the cursor");
        cluster.migrate(low, high, 3300, 3300);
        nodes.get(1).text("CLIENT", "UNPAUSE");
        assertTrue(run.get().exited(0).out().endsWith("deleted 2,511 keys\n"), run.get()::toString);
        assertEquals(2510, cluster.keys());

        low.text("CLUSTER", "SETSLOT", 15_495, "IMPORTING", high.id());
        high.text("CLUSTER", "SETSLOT", 15_495, "MIGRATING", low.id());
        high.text("MIGRATE", "127.0.0.1", low.port(), "v:{a}0", 0, Await.PATIENCE_MILLIS);
        assertTrue(delete(low.port(), "v:*", "--yes").exited(3).messages().contains("keys may remain"));
        assertEquals(0, cluster.keys());
    }

    @Test
    @Tag("full")
    void waitsForAReplicaThatLags() throws Exception {
        Node node = testbed.add(Program.IN_PROCESS).start();
        Node replica = testbed.add(Program.CAIRN).startAsReplicaOf(node);
        Await.awaitInSync(node::info, replica::info);
        replica.suspend();
        Keys.fill(node, "t:", 100_000);
        Await.await("the lag", () -> node.info().matches("(?s).*lag_millis=([2-9]\\d{3}|\\d{5,}).*"));
        FutureTask<CommandRun> run = new FutureTask<>(() -> delete(node.port(), "t:*", "--yes"));
        new Thread(run, "delete").start();
        Await.await("two steps", () -> Long.parseLong(node.text("DBSIZE")) <= 96_000);
        assertFalse(run.isDone());
        replica.resume();
        String progress = run.get().exited(0).messages();
        assertTrue(progress.matches("(?s).*deleting: [\\d,]+ keys, waiting for the replica.*"), progress);
        assertEquals("0", node.text("DBSIZE"));
    }
}
