package io.cairn.testing.nodes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A standalone group whose nodes start from files, with the users {@code default}, {@code app} and {@code replica}. They
 * have the password {@link #initial}, and the test's own connections log in as {@link #ADMIN}. No timeout expires.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class ConfiguredGroup {
    /** The name and the password of the administrator. */
    public static final String ADMIN = "admin";

    private final Testbed testbed;
    private final Program program;
    private final LoginSetup setup;
    private final NodeGroup nodes;

    /** Starts three nodes, and creates the group with the first one as its primary. */
    public ConfiguredGroup(Testbed testbed, Program program, LoginSetup setup) throws IOException {
        this.testbed = testbed;
        this.program = program;
        this.setup = setup;
        nodes = NodeGroup.of(add(), add(), add()).start();
        tool("group", "create", nodes.get(0), nodes.get(1), nodes.get(2)).exited(0);
    }

    public static String initial(String user) {
        return "old-" + user;
    }

    /** Runs {@code cairn} as the administrator. */
    public static CommandRun tool(Object... args) {
        return CommandRun.withPassword(
                ADMIN,
                Stream.concat(Stream.of(args), Stream.of("--user", ADMIN)).toArray());
    }

    /** The first three nodes. */
    public NodeGroup nodes() {
        return nodes;
    }

    /** Adds a node with the initial files, which is not started yet. */
    public Node add() throws IOException {
        Node node = testbed.add(program);
        List<String> users = List.of(
                "user admin on >admin ~* &* +@all",
                "user app on >" + initial("app") + " ~* +@all",
                "user replica on >" + initial("replica") + " +psync +replconf +ping +info");
        List<String> lines = new ArrayList<>(List.of(
                "group-enabled yes",
                "group-share-settings " + (setup.shares() ? "yes" : "no"),
                "cluster-port " + node.busPort(),
                "shutdown-timeout 0",
                "requirepass " + initial("default"),
                "masterauth " + initial(setup.replicationUser())));
        Stream.of(
                        "cluster-node-timeout",
                        "cluster-manual-failover-timeout",
                        "min-replicas-ack-timeout",
                        "min-replicas-max-lag",
                        "repl-timeout")
                .forEach(name -> lines.add(name + " " + Presets.NEVER_MILLIS));
        if (setup.hasMasteruser()) {
            lines.add("masteruser replica");
        }
        lines.addAll(setup.hasAclFile() ? List.of("aclfile " + Files.write(userFile(node), users)) : users);
        node.withFile(Files.write(configFile(node), lines)).logInAs(ADMIN, ADMIN);
        return node;
    }

    public Path configFile(Node node) {
        return testbed.directory().resolve(node.name() + ".conf");
    }

    /** The file that defines the users. */
    public Path userFile(Node node) {
        return setup.hasAclFile() ? testbed.directory().resolve(node.name() + ".acl") : configFile(node);
    }

    /** Replaces the matches of a regular expression in the lines of a file. */
    public static void edit(Path file, String regex, String replacement) throws IOException {
        Files.writeString(file, Files.readString(file).replaceAll("(?m)" + regex, replacement));
    }

    /** Waits until two replicas count, and returns their primary. */
    public Node awaitPrimary() throws IOException {
        Node primary = testbed.nodes()
                .awaitOne(
                        "a primary with two replicas",
                        node -> node.ask("INFO", "replication").contains("counting_replicas:2"));
        primary.awaitCounting(2);
        return primary;
    }

    /** Kills and starts a node, and waits until all nodes have logged in to the primary again. */
    public void restart(Node node, String... arguments) throws IOException {
        node.kill();
        node.start(arguments);
        testbed.nodes().awaitInSync(2);
        awaitPrimary();
    }

    /** Requires that all running nodes accept a login, or that all refuse it. */
    public void assertLogin(boolean isAccepted, String user, String password) throws IOException {
        for (Node node : testbed.nodes()) {
            if (node.isRunning()) {
                assertEquals(
                        isAccepted,
                        node.reply("AUTH", user, password.getBytes(UTF_8)).equals("OK"),
                        "whether " + node + " accepts " + user + " with " + password);
            }
        }
    }
}
