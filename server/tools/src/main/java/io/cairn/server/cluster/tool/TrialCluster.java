package io.cairn.server.cluster.tool;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Interruption;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The trial cluster in a directory. The file {@code created} there marks a cluster that is complete. */
final class TrialCluster {
    static final int NODES = 6;

    private static final int PRIMARIES = NODES / 2;
    private static final int DEFAULT_PORT = 7000;
    private static final long TIMEOUT_SECONDS = 180;
    private static final long POLL_MILLIS = 100;
    private static final int LOG_LINES = 5;

    private final Path directory;
    private final Console console;
    private final Map<Node, Process> started = new LinkedHashMap<>(); // written under this, by the main thread

    private interface Condition {
        boolean holds() throws IOException;
    }

    TrialCluster(Path directory, Console console) {
        this.directory = directory;
        this.console = console;
    }

    /** Starts the nodes, creates the cluster if it is new, and returns when all nodes have exited. */
    void run(@Nullable Integer firstPort) throws IOException, InterruptedException {
        String root = System.getProperty("cairn.root");
        if (root == null) {
            throw new ToolException("the location of the launchers is unknown", "run this command with bin/cairn");
        }
        if (existingNodes().stream().anyMatch(node -> node.server().isPresent())) {
            throw new ToolException(
                    "the cluster in " + directory + " is already running",
                    "to stop it: cairn cluster stop --dir '" + directory + "'");
        }
        boolean isNew = !Files.exists(directory.resolve("created"));
        List<Node> nodes = isNew ? configure(firstPort) : reuse(firstPort);
        say("data in " + directory);
        Interruption interruption = Interruption.runs(this::interrupted);
        try (interruption) {
            start(nodes, Path.of(root, "bin", "cairn-server"), isNew);
            say("the cluster is ready; try: redis-cli -c -p " + nodes.get(0).port());
            say("Ctrl-C stops it");
            int failed = 0;
            for (Process process : started.values()) {
                failed += process.waitFor() == 0 ? 0 : 1;
            }
            if (failed > 0) {
                throw new ToolException(
                        failed + " of " + NODES + " nodes exited abnormally", "their logs are in " + directory);
            }
        }
        say("all nodes have stopped");
    }

    /** Stops all nodes, including one that is still starting. Returns false if none was running. */
    synchronized boolean stop() throws IOException, InterruptedException {
        Set<ProcessHandle> servers = new LinkedHashSet<>();
        existingNodes().forEach(node -> node.server().ifPresent(servers::add));
        started.values().stream().filter(Process::isAlive).forEach(process -> servers.add(process.toHandle()));
        servers.forEach(ProcessHandle::destroy);
        for (ProcessHandle server : servers) {
            // Unlike isAlive, this does not wait until the parent has collected the exit status.
            while (Files.exists(Path.of("/proc/" + server.pid() + "/exe"))) {
                Thread.sleep(POLL_MILLIS);
            }
        }
        return !servers.isEmpty();
    }

    /** A signal is the normal way to stop the cluster. The lock is held to the end, so that no more nodes start. */
    private synchronized void interrupted() {
        say("stopping the nodes ...");
        try {
            stop();
            Runtime.getRuntime().halt(0);
        } catch (IOException | InterruptedException e) {
            console.say("could not stop the nodes: " + e.getMessage());
        }
    }

    private List<Node> existingNodes() throws IOException {
        return entries().stream()
                .filter(name -> name.matches("[0-9]{1,5}"))
                .map(name -> Node.in(directory, Integer.parseInt(name)))
                .sorted(Comparator.comparingInt(Node::port))
                .toList();
    }

    private List<String> entries() throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).toList();
        }
    }

    private List<Node> nodesFrom(int port) {
        return IntStream.range(port, port + NODES)
                .mapToObj(each -> Node.in(directory, each))
                .toList();
    }

    private static boolean haveFreePorts(List<Node> nodes) {
        return nodes.stream().allMatch(Node::hasFreePorts);
    }

    private List<Node> configure(@Nullable Integer firstPort) throws IOException {
        if (!entries().isEmpty()) {
            throw incomplete();
        }
        int port = firstPort == null ? DEFAULT_PORT : firstPort;
        while (!haveFreePorts(nodesFrom(port))) {
            if (firstPort != null || port >= DEFAULT_PORT + Node.BUS_OFFSET) {
                throw new ToolException(
                        "one of the ports starting at " + port + " or " + (port + Node.BUS_OFFSET) + " is in use",
                        "choose another --port");
            }
            port += NODES;
        }
        List<Node> nodes = nodesFrom(port);
        for (Node node : nodes) {
            node.configure();
        }
        return nodes;
    }

    private List<Node> reuse(@Nullable Integer firstPort) throws IOException {
        List<Node> nodes = existingNodes();
        if (nodes.isEmpty()) {
            throw incomplete();
        }
        int port = nodes.get(0).port();
        if (firstPort != null && firstPort != port) {
            throw new ToolException(
                    "the cluster in " + directory + " uses the ports starting at " + port, "choose another --dir");
        }
        if (!haveFreePorts(nodes)) {
            throw new ToolException(
                    "the cluster in " + directory + " needs the ports starting at " + port + " and "
                            + (port + Node.BUS_OFFSET) + ", and one of them is in use",
                    "stop the program that uses it, or choose another --dir");
        }
        return nodes;
    }

    private ToolException incomplete() {
        return new ToolException(
                directory + " is not empty and does not contain a complete cluster",
                "choose a new or empty directory with --dir");
    }

    /** Returns when the cluster is ready. After a failure no node is left running. */
    private void start(List<Node> nodes, Path launcher, boolean isNew) throws IOException, InterruptedException {
        try {
            for (Node node : nodes) {
                say("starting node " + (started.size() + 1) + " of " + nodes.size() + " on port " + node.port());
                synchronized (this) {
                    started.put(node, node.start(launcher));
                }
                await(node, "is not ready", () -> node.server().isPresent());
            }
            if (isNew) {
                create(nodes);
            }
            for (Node node : nodes) {
                await(node, "reports no healthy cluster", () -> isHealthy(node));
            }
        } catch (IOException | RuntimeException e) {
            stop();
            throw e;
        }
    }

    private static boolean isHealthy(Node node) throws IOException {
        try {
            return node.call("CLUSTER", "INFO").contains("cluster_state:ok");
        } catch (RefusedException e) {
            if (e.error().startsWith("LOADING")) {
                return false;
            }
            throw e;
        }
    }

    /** Assigns the slots and the replicas as {@code redis-cli --cluster create} does. */
    private void create(List<Node> nodes) throws IOException, InterruptedException {
        say("creating the cluster ...");
        Node first = nodes.get(0);
        for (int i = 0; i < NODES; i++) {
            nodes.get(i).call("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(i + 1));
        }
        for (int i = 0; i < PRIMARIES; i++) {
            nodes.get(i)
                    .call("CLUSTER", "ADDSLOTSRANGE", Long.toString(firstSlot(i)), Long.toString(firstSlot(i + 1) - 1));
        }
        for (Node node : nodes.subList(1, NODES)) {
            node.call("CLUSTER", "MEET", Node.HOST, Integer.toString(first.port()), Integer.toString(first.busPort()));
        }
        for (int i = 0; i < PRIMARIES; i++) {
            Node replica = nodes.get(PRIMARIES + i);
            await(replica, "does not know all nodes", () -> knownTo(replica).size() == NODES);
            replica.call("CLUSTER", "REPLICATE", nodes.get(i).call("CLUSTER", "MYID"));
        }
        for (Node node : nodes) {
            await(node, "does not know all replicas", () -> {
                List<ListedNode> known = knownTo(node);
                return known.size() == NODES
                        && known.stream().filter(ListedNode::isPrimary).count() == PRIMARIES;
            });
        }
        Files.createFile(directory.resolve("created"));
    }

    private static long firstSlot(int primary) {
        return Math.round(primary * (double) SlotRanges.SLOTS / PRIMARIES);
    }

    private static List<ListedNode> knownTo(Node node) throws IOException {
        return ListedNode.all(node.call("CLUSTER", "NODES"), Node.HOST);
    }

    private void await(Node node, String otherwise, Condition condition) throws IOException, InterruptedException {
        long deadline = Stopwatch.nanos() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (true) {
            for (Map.Entry<Node, Process> each : started.entrySet()) {
                if (!each.getValue().isAlive()) {
                    throw failure(each.getKey(), "has exited");
                }
            }
            if (condition.holds()) {
                return;
            }
            if (Stopwatch.nanos() - deadline > 0) {
                throw failure(node, otherwise + " after " + TIMEOUT_SECONDS + " seconds");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Prints the end of the node's log and creates the exception. It blocks while a signal is being handled. */
    private synchronized ToolException failure(Node node, String problem) throws IOException {
        List<String> log = new String(Files.readAllBytes(node.log()), StandardCharsets.UTF_8)
                .lines()
                .toList();
        log.subList(Math.max(0, log.size() - LOG_LINES), log.size()).forEach(console.messages()::println);
        return new ToolException("the node on port " + node.port() + " " + problem, "the full log is " + node.log());
    }

    private void say(String text) {
        console.messages().println("cairn: " + text);
    }
}
