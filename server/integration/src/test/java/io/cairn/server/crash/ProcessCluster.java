package io.cairn.server.crash;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Redis Cluster of local processes, each Cairn or a real server. It has three primaries with a third of the slots
 * each, and replicas that are assigned to the primaries in order. A node keeps its ports and data across restarts.
 *
 * <p><i>Thread-safe</i>, as long as one thread at a time kills and starts nodes.
 */
final class ProcessCluster implements AutoCloseable {
    /** In place of a real server's program. */
    static final String CAIRN = "";

    static final int PRIMARIES = 3;
    private static final Logger LOG = LoggerFactory.getLogger(ProcessCluster.class);
    private static final int SLOTS = 16384;
    private static final int PATIENCE_MILLIS = 1_000;
    private static final int TOOL_ATTEMPTS = 10;

    private final Path path;
    private final List<String> programs;
    private final long timeoutMillis;
    private final List<Integer> ports = new ArrayList<>();
    private final List<Integer> busPorts = new ArrayList<>();
    private final List<String> ids = new ArrayList<>();
    private final List<@Nullable ProcessHandle> nodes = new ArrayList<>();

    /** @param programs of each node: {@link #CAIRN}, or the program of a real server */
    ProcessCluster(Path path, long timeoutMillis, List<String> programs) throws IOException, InterruptedException {
        this.path = path;
        this.timeoutMillis = timeoutMillis;
        this.programs = List.copyOf(programs);
        try {
            for (int i = 0; i < programs.size(); i++) {
                ports.add(FreePort.find());
                busPorts.add(FreePort.find());
                nodes.add(null);
                start(i);
            }
            join();
        } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
            close();
            throw e;
        }
    }

    private void join() throws IOException, InterruptedException {
        for (int i = 0; i < size(); i++) {
            try (RespClient node = new RespClient(port(i))) {
                ids.add(node.text("CLUSTER", "MYID"));
                node.succeed("CLUSTER", "SET-CONFIG-EPOCH", i + 1);
                if (i < PRIMARIES) {
                    int end = i == PRIMARIES - 1 ? SLOTS : (i + 1) * (SLOTS / PRIMARIES);
                    node.succeed("CLUSTER", "ADDSLOTSRANGE", i * (SLOTS / PRIMARIES), end - 1);
                }
                node.succeed("CLUSTER", "MEET", "127.0.0.1", ports.get(0), busPorts.get(0));
            }
        }
        awaitWell();
        for (int i = PRIMARIES; i < size(); i++) {
            try (RespClient node = new RespClient(port(i))) {
                node.succeed("CLUSTER", "REPLICATE", ids.get(i - PRIMARIES));
            }
        }
        awaitInSync();
    }

    /** Starts a node, again if it was killed. */
    void start(int index) throws IOException {
        Path directory = Files.createDirectories(path.resolve("node-" + index));
        List<String> directives = new ArrayList<>(List.of("--port", Integer.toString(ports.get(index))));
        directives.addAll(List.of("--cluster-enabled", "yes", "--cluster-port", Integer.toString(busPorts.get(index))));
        directives.addAll(List.of("--cluster-node-timeout", Long.toString(timeoutMillis)));
        if (programs.get(index).equals(CAIRN)) {
            nodes.set(
                    index,
                    ServerChild.start(directory, log(index), null, 0, directives)
                            .process());
            return;
        }
        directives.add(0, programs.get(index));
        directives.addAll(List.of("--bind", "127.0.0.1", "--dir", directory.toString(), "--save", ""));
        directives.addAll(List.of("--appendonly", "yes", "--repl-diskless-sync-delay", "0"));
        Process process = new ProcessBuilder(directives)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(index).toFile()))
                .start();
        nodes.set(index, process.toHandle());
    }

    private Path log(int index) {
        return path.resolve("node-" + index + ".log");
    }

    /** Ends a node as a power switch would, but for the kernel. */
    void kill(int index) {
        ProcessHandle node = nodes.get(index);
        if (node != null) {
            node.destroyForcibly();
            node.onExit().join();
            nodes.set(index, null);
        }
    }

    /** Has a node stand still, or go on: as if its machine did. */
    void freeze(int index, boolean on) throws IOException, InterruptedException {
        ProcessHandle node = nodes.get(index);
        if (node != null) {
            new ProcessBuilder("kill", on ? "-STOP" : "-CONT", Long.toString(node.pid()))
                    .start()
                    .waitFor();
        }
    }

    /** Sets after how long nodes take another one for dead, which they keep until they are started again. */
    void nodeTimeout(long millis) throws IOException {
        for (int port : ports) {
            try (RespClient node = new RespClient(port)) {
                node.succeed("CONFIG", "SET", "cluster-node-timeout", Long.toString(millis));
            }
        }
    }

    int size() {
        return programs.size();
    }

    int port(int index) {
        return ports.get(index);
    }

    List<Integer> ports() {
        return List.copyOf(ports);
    }

    String id(int index) {
        return ids.get(index);
    }

    boolean isCairn(int index) {
        return programs.get(index).equals(CAIRN);
    }

    /** Waits for it; the messages of the nodes say why it did not come. */
    void await(String what, Await.Condition condition) throws IOException {
        Await.await(() -> what + logExcerpts(), condition);
    }

    /** Waits until all nodes know each other, and find that the cluster serves. */
    void awaitWell() throws IOException, InterruptedException {
        for (int i = 0; i < size(); i++) {
            int index = i;
            await("node " + i + " finds the cluster well", () -> {
                String info = ask(index, "CLUSTER", "INFO");
                return info.contains("cluster_state:ok") && info.contains("cluster_known_nodes:" + size());
            });
        }
    }

    /** Waits until there are three primaries, and the others follow them and have what they have. */
    void awaitInSync() throws IOException, InterruptedException {
        awaitWell();
        await("replicas are in step", () -> {
            int inStep = 0;
            for (int i = 0; i < size(); i++) {
                String info = ask(i, "INFO", "replication");
                String primary = info.contains("master_link_status:up") ? field(info, "master_port") : "";
                String source =
                        primary.isEmpty() ? "" : ask(ports.indexOf(Integer.valueOf(primary)), "INFO", "replication");
                boolean isBehind = source.isEmpty()
                        || Long.parseLong(field(info, "slave_repl_offset"))
                                < Long.parseLong(field(source, "master_repl_offset"));
                inStep += isBehind ? 0 : 1;
            }
            return inStep == size() - PRIMARIES;
        });
    }

    /** Has {@code redis-cli --cluster} do something, again where nodes had not yet told each other everything. */
    void tool(String what, String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("redis-cli", "--cluster", what, "127.0.0.1:" + port(0)));
        command.addAll(List.of(options));
        Path output = path.resolve("output");
        Path answers = Files.writeString(path.resolve("answers"), "yes\nyes\nyes\n"); // fix asks
        int status = 1;
        for (int attempt = 0; status != 0 && attempt < TOOL_ATTEMPTS; attempt++) {
            TimeUnit.MILLISECONDS.sleep(attempt * 500L);
            status = new ProcessBuilder(command)
                    .redirectInput(answers.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start()
                    .waitFor();
        }
        if (status != 0) {
            throw new AssertionError(String.join(" ", command) + "\n" + Files.readString(output) + logExcerpts());
        }
    }

    /** Moves the first slots of one node to another. */
    void reshard(int from, int to, int slots) throws IOException, InterruptedException {
        List<String> options = new ArrayList<>(List.of("--cluster-from", id(from), "--cluster-to", id(to)));
        options.addAll(List.of("--cluster-slots", Integer.toString(slots), "--cluster-yes"));
        tool("reshard", options.toArray(String[]::new));
    }

    /** The reply as text; empty if there is none, because the node is being started or changes its role. */
    String ask(int index, Object... command) {
        try (RespClient client = new RespClient(port(index), PATIENCE_MILLIS)) {
            return client.text(command);
        } catch (IOException | AssertionError e) {
            LOG.debug("no answer of node {}", index, e);
            return "";
        }
    }

    /** The texts in a reply, however deep; none if there is no reply. */
    List<String> texts(int index, Object... command) {
        List<String> texts = new ArrayList<>();
        try (RespClient client = new RespClient(port(index), PATIENCE_MILLIS)) {
            collect(client.list(command), texts);
        } catch (IOException | AssertionError e) {
            LOG.debug("no answer of node {}", index, e);
        }
        return texts;
    }

    private static void collect(@Nullable Object reply, List<String> into) {
        if (reply instanceof List<?> parts) {
            parts.forEach(part -> collect(part, into));
        } else if (reply instanceof byte[] text) {
            into.add(new String(text, StandardCharsets.UTF_8));
        }
    }

    private static String field(String info, String name) {
        return info.lines()
                .filter(line -> line.startsWith(name + ":"))
                .map(line -> line.substring(name.length() + 1))
                .findFirst()
                .orElse("");
    }

    /** Keys of all primaries together. */
    long keys() throws IOException {
        long keys = 0;
        for (int i = 0; i < size(); i++) {
            if (isPrimary(i)) {
                try (RespClient client = new RespClient(port(i))) {
                    keys += (Long) client.succeed("DBSIZE");
                }
            }
        }
        return keys;
    }

    boolean isPrimary(int index) {
        return ask(index, "INFO", "replication").contains("role:master");
    }

    /** The node that is the primary of a shard, of which it or its replica was the first one. */
    int primary(int shard) {
        return isPrimary(shard) ? shard : shard + PRIMARIES;
    }

    /** The node that has a slot, when all agree. */
    int owner(int slot) throws IOException {
        int[] found = new int[1];
        await("slot " + slot + " has one owner", () -> {
            List<Integer> owners = IntStream.range(0, size())
                    .filter(node -> has(node, slot))
                    .boxed()
                    .toList();
            found[0] = owners.isEmpty() ? -1 : owners.get(0);
            return owners.size() == 1;
        });
        return found[0];
    }

    private boolean has(int node, int slot) {
        return ask(node, "CLUSTER", "NODES")
                .lines()
                .filter(line -> line.contains("myself"))
                .flatMap(line -> Stream.of(line.split(" ")).skip(8))
                .filter(range -> !range.startsWith("["))
                .anyMatch(range -> SlotRanges.of(range).get(slot));
    }

    /** Snapshots that Cairn nodes have received since the beginning. */
    long snapshots() throws IOException {
        return messages(" full resynchronization primary=").size();
    }

    private List<String> messages(String... parts) throws IOException {
        List<String> found = new ArrayList<>();
        for (int i = 0; i < size(); i++) {
            if (Files.exists(log(i))) {
                String node = "node " + i + ": ";
                new String(Files.readAllBytes(log(i)), StandardCharsets.UTF_8)
                        .lines()
                        .filter(line ->
                                parts.length == 0 || List.of(parts).stream().anyMatch(line::contains))
                        .forEach(line -> found.add(node + line));
            }
        }
        return found;
    }

    /** What the nodes said, for a failure's message. */
    String logExcerpts() {
        try {
            return "\n" + String.join("\n", messages());
        } catch (IOException e) {
            return e.toString();
        }
    }

    @Override
    public void close() {
        for (int i = 0; i < nodes.size(); i++) {
            kill(i);
        }
    }
}
