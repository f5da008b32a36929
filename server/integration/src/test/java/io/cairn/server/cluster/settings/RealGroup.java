package io.cairn.server.cluster.settings;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Servers that are operated with the commands and tools of the manual. */
final class RealGroup implements Deployment {
    private final Testbed testbed;
    private final Path backup;
    private final Map<Machine, Node> nodes = new LinkedHashMap<>();
    private Program program;

    RealGroup(Testbed testbed, Program program, Path backup) {
        this.testbed = testbed;
        this.program = program;
        this.backup = backup;
    }

    /** Sets the program of the nodes that start from now on. */
    void program(Program next) {
        program = next;
    }

    Node node(Machine machine) {
        return nodes.get(machine);
    }

    private NodeGroup running() {
        return new NodeGroup(nodes.values().stream().filter(Node::isRunning).toList());
    }

    private static void tool(Stream<?> words) {
        CommandRun.withPassword(
                        Machine.ADMIN,
                        Stream.concat(words, Stream.of("--user", Machine.ADMIN)).toArray())
                .exited(0);
    }

    private void tool(Machine server, Object... words) {
        tool(Stream.concat(
                Stream.of(words),
                Stream.of("-h", "127.0.0.1", "-p", "" + node(server).port())));
    }

    private Node prepare(Machine machine) throws IOException {
        if (!nodes.containsKey(machine)) {
            // As in the manual, min-replicas-to-ack is left to its default.
            String[] patient = Stream.of(Presets.patient(1)).skip(2).toArray(String[]::new);
            Node node = testbed.add(program, Presets.group(Presets.NEVER_MILLIS, patient))
                    .with(
                            "--group-share-settings",
                            machine.setup().shares() ? "yes" : "no",
                            "--cluster-manual-failover-timeout",
                            "" + Await.PATIENCE_MILLIS);
            node.directory(machine.data()).withFile(machine.configFile()).logInAs(Machine.ADMIN, Machine.ADMIN);
            nodes.put(machine, node);
        }
        return node(machine).program(program);
    }

    @Override
    public void startWithPassword(Machine machine, String password) throws IOException {
        prepare(machine).start("--group-enabled", "no", "--group-share-settings", "no", "--requirepass", password);
    }

    @Override
    public void start(Machine machine, boolean isInGroup) throws IOException {
        Node node = prepare(machine);
        if (isInGroup) {
            node.start();
        } else {
            node.start("--group-enabled", "no", "--group-share-settings", "no");
            if (node.info().contains("quorum_waits_for")) {
                node.text("QUORUM", "FORCE");
            }
        }
    }

    @Override
    public void stop(Machine machine) throws IOException {
        node(machine).stop();
    }

    @Override
    public void createGroup() throws IOException {
        tool(Stream.concat(Stream.of("group", "create"), running().stream().map(Node::address)));
        settle();
    }

    @Override
    public void remove(Machine machine) throws IOException {
        tool(primary(), "group", "remove", node(machine));
    }

    @Override
    public boolean admitsAfterRemoval(Machine machine, String user, String password) throws IOException {
        Node node = node(machine);
        node.text("GROUP", "LEAVE"); // in place of the tool, whose SHUTDOWN cannot end a server in this process
        node.stop();
        remove(machine);
        node.revive();
        try (RespClient client = new RespClient(node.port())) {
            return "OK".equals(String.valueOf(client.call("AUTH", user, password)));
        } finally {
            node.kill();
        }
    }

    @Override
    public void handOver(Machine successor) throws IOException {
        tool(successor, "group", "handover", "--to", node(successor));
        settle();
    }

    @Override
    public void losePrimary(Machine successor) throws IOException {
        node(primary()).kill();
        node(successor).text("GROUP", "FAILOVER", "TAKEOVER"); // an election is repeated only after node timeouts
        node(successor).awaitCounting(1);
        settle();
    }

    @Override
    public boolean changePassword(String user, String password) throws IOException {
        Path file = Files.writeString(backup.resolveSibling("password"), password);
        tool(primary(), "group", "password", "--password-file", file, user);
        tool(primary(), "group", "password", "--password-file", file, "--finish", user);
        return true;
    }

    @Override
    public Machine primary() throws IOException {
        Node primary = running().awaitOne("a primary", Node::isPrimary);
        return nodes.keySet().stream()
                .filter(machine -> node(machine) == primary)
                .findFirst()
                .orElseThrow();
    }

    /** An offset implies the changes of settings that precede it. */
    @Override
    public void settle() throws IOException {
        int replicas = running().size() - 1;
        if (replicas > 0) {
            Node primary = node(primary());
            primary.awaitInfo("counting_replicas:" + replicas, "quorum_state:ok");
            primary.text("CONFIG", "SET", "hz", 10); // so that the offset follows the joining of the latest member
            running().awaitInSync(replicas);
            for (Node replica : running().without(primary)) {
                replica.awaitInfo("apply_lag_bytes:0");
            }
        }
    }

    @Override
    public String reply(Machine machine, String command) throws IOException {
        return node(machine).reply((Object[]) command.split(" ", -1));
    }

    @Override
    public boolean admits(Machine machine, String user, String password) throws IOException {
        return node(machine).reply("AUTH", user, password).equals("OK");
    }

    @Override
    public String address(Machine machine) {
        return "127.0.0.1 " + node(machine).port();
    }

    @Override
    public void backUp(Machine machine) {
        tool(machine, "backup", "take", backup);
    }

    @Override
    public void restore(Machine machine) {
        CommandRun.of("backup", "restore", backup, machine.data()).exited(0);
    }

    @Override
    public void restoreAsReplica(Machine machine) {
        CommandRun.of("backup", "restore", backup, machine.data(), "--as-replica")
                .exited(0);
    }
}
