package io.cairn.server.group;

import static io.cairn.server.group.GroupIT.assertContains;
import static io.cairn.testing.nodes.ConfiguredGroup.initial;
import static io.cairn.testing.nodes.ConfiguredGroup.tool;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.ConfiguredGroup;
import io.cairn.testing.nodes.LoginSetup;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the health and the tools do with nodes whose logins differ. */
class GroupLoginsIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** The node timeout never expires, so the periodic check of logins cannot be what reports them. */
    @Test
    void reportsRefusedLoginsAndLocalPasswords() throws IOException {
        NodeGroup nodes = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(false, false, true)).nodes();
        Node primary = nodes.get(0);
        Node replica = nodes.get(1);
        List<String> refusal = List.of("code=replica_unfollowable", primary + ": WRONGPASS");
        replica.text("CONFIG", "SET", "masterauth", "wrong");
        replica.awaitAll(refusal, "INFO", "health");
        replica.text("CONFIG", "SET", "masterauth", initial("default"));
        Await.await("the warning ends", () -> !replica.text("INFO", "health").contains("replica_unfollowable"));

        assertContains("cairn group password", primary.reply("CONFIG", "SET", "requirepass", "fresh"));
        primary.text("ACL", "SETUSER", "default", "resetpass", ">fresh");
        replica.awaitAll(refusal, "INFO", "health");
        nodes.get(2).stop();
        String status = CommandRun.of("status", "-p", primary.port(), "-a", "fresh")
                .exited(3)
                .out();
        assertContains(replica + " (login_refused)", status);
        assertContains("replica  refused", status);
        assertContains(nodes.get(2) + " (unreachable)", status);
        assertFalse(status.matches("(?is).*(cluster|shard|slots).*"), status);
        assertFalse(status.contains(replica + " (unreachable)"), status);

        String json = CommandRun.of("status", "--json", "-p", primary.port(), "-a", "fresh")
                .exited(3)
                .out();
        String member = "\"health\":\"down\",\"problems\":\\[[^]]*\"unreachable\"[^]]*\"login_refused\"";
        assertTrue(Pattern.compile(member).matcher(json).find(), json);
    }

    @Test
    void theReplicationUserOfTheHelmChartCanJoinButNotOverrideTheGroup() throws IOException {
        String template = Files.readString(
                Path.of(System.getProperty("cairn.root"), "packaging/helm/cairn/templates/_helpers.tpl"));
        Matcher user = Pattern.compile("--user cairn-replica on [^>]+>").matcher(template);
        assertTrue(user.find());
        String arguments = user.group() + "secret --masteruser cairn-replica --masterauth secret"
                + " --group-enabled yes --shutdown-timeout 0";
        NodeGroup nodes =
                testbed.add(3, Program.IN_PROCESS, arguments.split(" ")).start();
        Node lost = nodes.get(2);
        CommandRun.withPassword(
                        "secret", "group", "create", "--user", "cairn-replica", nodes.get(0), nodes.get(1), lost)
                .exited(0);

        lost.kill();
        LocalFiles.deleteRecursively(lost.directory());
        lost.start();
        Path layout = Files.writeString(
                testbed.directory().resolve("layout"), nodes.get(0) + " " + nodes.get(1) + " " + lost);
        for (Node node : List.of(lost, nodes.get(0), nodes.get(1))) {
            CommandRun.withPassword("secret", "join", "--user", "cairn-replica", "--layout", layout, node)
                    .exited(0);
        }

        assertEquals("OK", lost.text("ACL", "DRYRUN", "cairn-replica", "QUORUM", "LEAVE"));
        for (String command : List.of("QUORUM FORCE", "GROUP FAILOVER TAKEOVER", "GROUP RESET-SETTINGS ALL")) {
            assertContains("no permissions", lost.text((Object[]) ("ACL DRYRUN cairn-replica " + command).split(" ")));
        }
    }

    /** The arguments are those of the Helm chart in the steps of "Rotate the password", and of their rollback. */
    @Test
    void rotatesAPasswordFromTheArgumentsAndRollsItBack() throws IOException {
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(true, false, true));
        String old = initial("default");
        String both = "--requirepass %1$s --user default on >%1$s >%2$s allkeys allchannels allcommands";
        Node first = group.nodes().get(0);
        first.text("ACL", "SETUSER", "runtime", "on", ">kept");
        first.text("CONFIG", "SET", "notify-keyspace-events", "Ex");
        restartAll(group, both.formatted(old, "new"));
        group.assertLogin(false, "default", "new");
        List<String> steps = List.of(both.formatted(old, "new"), both.formatted("new", old), "--requirepass new");
        for (String arguments :
                List.of(steps.get(0), steps.get(1), steps.get(2), steps.get(1), steps.get(0), "--requirepass " + old)) {
            String[] words = arguments.split(" ");
            Stream<Object> command =
                    Stream.of("group", "apply", "-p", first.port(), "-a", words[1], group.configFile(first), "--");
            CommandRun.of(Stream.concat(command, Stream.of(words)).toArray()).exited(0);
            group.nodes().awaitInSync(2);
            group.assertLogin(arguments.contains("new"), "default", "new");
            group.assertLogin(arguments.contains(old), "default", old);
        }
        group.assertLogin(true, "runtime", "kept");
        group.assertLogin(true, "app", initial("app"));
        ConfiguredGroup.edit(group.configFile(first), "^user app .*", "timeout 300");
        tool("group", "apply", "-p", first.port(), "--delete-user", "app", group.configFile(first))
                .exited(0);
        assertEquals(
                "[notify-keyspace-events, xE]", group.awaitPrimary().text("CONFIG", "GET", "notify-keyspace-events"));
        assertEquals("[timeout, 300]", group.awaitPrimary().text("CONFIG", "GET", "timeout"));
        assertEquals("[admin, default, replica, runtime]", group.awaitPrimary().text("ACL", "USERS"));
    }

    @Test
    void aDeploymentAppliesOnlyTheDefinitionsThatHaveChanged() throws IOException {
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(true, false, true));
        Node primary = group.awaitPrimary();
        Path first = Files.copy(group.configFile(primary), testbed.directory().resolve("first.conf"));
        Path second = Files.copy(first, testbed.directory().resolve("second.conf"));
        ConfiguredGroup.edit(second, "^requirepass .*", "requirepass rotated\ntimeout 300");
        primary.text("ACL", "DELUSER", "app");
        primary.text("CONFIG", "SET", "cluster-node-timeout", Presets.NEVER_MILLIS - 1);

        for (Path old : List.of(second, testbed.directory().resolve("absent.conf"))) {
            CommandRun.of(
                            "group",
                            "apply",
                            "-p",
                            primary.port(),
                            "-a",
                            "wrong",
                            "--changed-between",
                            old,
                            second,
                            second)
                    .exited(0);
        }
        group.assertLogin(false, "default", "rotated");
        tool("group", "apply", "-p", primary.port(), "--changed-between", first, second, second)
                .exited(0);
        group.nodes().awaitInSync(2);
        group.assertLogin(true, "default", "rotated");
        ConfiguredGroup.edit(second, "^timeout .*", "directive-of-a-later-release yes");
        tool("group", "apply", "-p", primary.port(), "--changed-between", second, first, first)
                .exited(0);
        group.nodes().awaitInSync(2);
        group.assertLogin(false, "default", "rotated");
        group.assertLogin(false, "app", initial("app"));
        assertEquals("[timeout, 300]", primary.text("CONFIG", "GET", "timeout"));
        assertEquals(
                "[cluster-node-timeout, " + (Presets.NEVER_MILLIS - 1) + "]",
                primary.text("CONFIG", "GET", "cluster-node-timeout"));
    }

    private static void restartAll(ConfiguredGroup group, String arguments) throws IOException {
        for (Node node : group.nodes()) {
            group.restart(node, arguments.split(" "));
        }
    }

    @Test
    @Variant
    void replacesADeadPrimaryAfterAnElection() throws IOException {
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(true, false, true));
        Node dead = group.nodes().get(0);
        NodeGroup survivors = group.nodes().without(dead);
        dead.text("SET", "key", "value");
        group.nodes().awaitInSync(2);
        dead.kill();
        for (Node node : survivors) {
            node.text("CONFIG", "SET", "cluster-node-timeout", 2_000);
        }
        survivors.awaitOne("the election", Node::isPrimary).awaitCounting(1);
        for (Node node : survivors) {
            node.text("CONFIG", "SET", "cluster-node-timeout", Presets.NEVER_MILLIS);
        }

        Node spare = group.add().start();
        tool("group", "create", spare, survivors.get(0), survivors.get(1)).exited(0);
        tool("group", "remove", "-p", spare.port(), dead).exited(0);

        spare.awaitReply("value", "GET", "key");
        assertEquals("3", group.awaitPrimary().field("quorum_members"));
    }

    @Test
    @Variant
    void replacesNodesAfterTheSharedPasswordHasChanged() throws IOException {
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(true, false, true));
        Node first = group.nodes().get(0);
        Node second = group.nodes().get(1);
        Node lost = group.nodes().get(2);
        first.text("SET", "key", "value");
        first.text("CONFIG", "SET", "requirepass", "fresh");
        assertFalse(tool("status", "-p", first.port()).out().contains("stays on one node"));
        Object[] create = {"group", "create", "-a", "fresh", first, second, lost};

        lost.kill();
        LocalFiles.deleteRecursively(lost.directory());
        lost.start("--group-enabled", "no").text("SET", "own", "data");
        lost.stop();
        lost.start();
        assertContains("holds data", CommandRun.of(create).exited(1).messages());

        lost.kill();
        LocalFiles.deleteRecursively(lost.directory());
        lost.start("--user", "replica", "on", ">outdated");
        assertContains(
                "the current password of that user",
                CommandRun.of(create).exited(1).messages());
        lost.stop();
        lost.start();
        CommandRun.of(create).exited(0);
        lost.awaitReply("value", "GET", "key");

        new StandaloneGroup(group.nodes()).awaitHealthy();
        group.nodes().awaitInSync(2);
        first.kill();
        second.text("GROUP", "FAILOVER", "TAKEOVER"); // in place of an election after the node timeout
        second.awaitCounting(1);
        Node spare = group.add().start();
        assertContains(
                "run cairn group remove " + first,
                CommandRun.of("group", "create", "-a", "fresh", spare, second, lost)
                        .exited(0)
                        .messages());
        tool("group", "remove", "-p", second.port(), first).exited(0);
        spare.awaitReply("value", "GET", "key");
        group.assertLogin(false, "default", initial("default"));
        assertEquals("3", second.field("quorum_members"));
    }
}
