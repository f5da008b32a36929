package io.cairn.server.crash;

import static io.cairn.testing.peer.Await.await;

import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A primary and two replicas, each Cairn or Redis, monitored by three real Sentinels. A node keeps its port and data
 * across restarts.
 *
 * <p><i>Thread-safe</i>, as long as one thread at a time kills and starts nodes.
 */
final class Trio implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Trio.class);
    private static final String NAME = "trio";
    private static final int NODES = 3;
    private static final int PATIENCE_MILLIS = 500;

    private final Path path;
    private final List<Boolean> redis;
    private final List<Integer> ports = new ArrayList<>();
    private final TreeMap<Integer, Process> others = new TreeMap<>(); // by port
    private final TreeMap<Integer, ServerChild> nodes = new TreeMap<>(); // by port
    private final List<Integer> sentinels = new ArrayList<>();

    /** @param redis for each node whether it is a real Redis; the first one is the primary */
    Trio(Path path, List<Boolean> redis) throws IOException, InterruptedException {
        this.path = path;
        this.redis = List.copyOf(redis);
        try {
            for (int i = 0; i < NODES; i++) {
                ports.add(FreePort.find());
                start(i);
            }
            for (int i = 1; i < NODES; i++) {
                try (RespClient replica = connect(ports.get(i))) {
                    replica.succeed("REPLICAOF", "127.0.0.1", ports.get(0));
                }
            }
            awaitInSync();
            for (int i = 0; i < NODES; i++) {
                startSentinel();
            }
            awaitWatched();
        } catch (IOException | InterruptedException | AssertionError e) {
            close();
            throw e;
        }
    }

    private void startSentinel() throws IOException {
        int port = FreePort.find();
        Path directory = Files.createDirectories(path.resolve("sentinel-" + port));
        Path file = directory.resolve("sentinel.conf");
        Files.writeString(
                file,
                "port " + port + "\nbind 127.0.0.1\ndir " + directory + "\nsentinel monitor " + NAME + " 127.0.0.1 "
                        + ports.get(0) + " 2\nsentinel down-after-milliseconds " + NAME
                        + " 1000\nsentinel failover-timeout " + NAME + " 6000\nsentinel parallel-syncs " + NAME
                        + " 2\n");
        others.put(port, process(directory.resolve("log"), List.of("redis-server", file.toString(), "--sentinel")));
        sentinels.add(port);
    }

    private static Process process(Path log, List<String> command) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    private Path log(int index) {
        return path.resolve("node-" + index + ".log");
    }

    private void start(int index) throws IOException {
        int port = ports.get(index);
        Path directory = path.resolve("node-" + index);
        if (!redis.get(index)) {
            List<String> directives = new ArrayList<>(CrashedState.DIRECTIVES);
            directives.addAll(List.of("--port", Integer.toString(port)));
            nodes.put(port, ServerChild.start(directory, log(index), null, 0, directives));
            return;
        }
        Files.createDirectories(directory);
        List<String> command = new ArrayList<>(List.of("redis-server", "--port", Integer.toString(port)));
        command.addAll(List.of("--bind", "127.0.0.1", "--dir", directory.toString(), "--save", ""));
        command.addAll(List.of("--appendonly", "yes", "--repl-diskless-sync-delay", "0"));
        others.put(port, process(log(index), command));
    }

    /** Starts a node again that was killed. */
    void restart(int port) throws IOException {
        start(ports.indexOf(port));
    }

    boolean isRedis(int port) {
        return redis.get(ports.indexOf(port));
    }

    void kill(int port) throws InterruptedException {
        ServerChild node = nodes.get(port);
        if (node == null) {
            others.get(port).destroyForcibly().waitFor();
        } else {
            node.kill();
        }
    }

    /** Has a node stand still, or go on: as if its machine did. */
    void freeze(int port, boolean on) throws IOException, InterruptedException {
        ServerChild node = nodes.get(port);
        long pid = node == null ? others.get(port).pid() : node.process().pid();
        new ProcessBuilder("kill", on ? "-STOP" : "-CONT", Long.toString(pid))
                .start()
                .waitFor();
    }

    List<Integer> ports() {
        return List.copyOf(ports);
    }

    /** Port of the primary, as most Sentinels have it; -1 if they do not agree. */
    int primary() {
        List<Integer> told = new ArrayList<>();
        for (int sentinel : sentinels) {
            try (RespClient client = new RespClient(sentinel, PATIENCE_MILLIS)) {
                int port = Integer.parseInt(words(client, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME)
                        .get(1));
                if (told.contains(port)) {
                    return port;
                }
                told.add(port);
            } catch (IOException e) {
                LOG.debug("it is being started, or ended", e);
            }
        }
        return -1;
    }

    private void awaitWatched() throws IOException, InterruptedException {
        for (int sentinel : sentinels) {
            try (RespClient client = connect(sentinel)) {
                await("Sentinels find each other", () -> {
                    List<String> state = words(client, "SENTINEL", "MASTER", NAME);
                    return state.get(state.indexOf("num-slaves") + 1).equals("2")
                            && state.get(state.indexOf("num-other-sentinels") + 1)
                                    .equals("2");
                });
            }
        }
    }

    private static List<String> words(RespClient client, Object... command) throws IOException {
        return client.list(command).stream()
                .map(word -> new String((byte[]) word, StandardCharsets.US_ASCII))
                .toList();
    }

    private static RespClient connect(int port) throws IOException {
        await("somebody listens on " + port, () -> isListening(port));
        return new RespClient(port);
    }

    private static boolean isListening(int port) throws IOException {
        try {
            new RespClient(port).close();
            return true;
        } catch (ConnectException e) {
            return false;
        }
    }

    /** Waits until two nodes follow the third, and have what it has. */
    void awaitInSync() throws IOException, InterruptedException {
        await("all nodes are in sync", () -> {
            long end = -1;
            int replicas = 0;
            for (int port : ports) {
                String info = info(port);
                if (info.contains("role:master") && info.contains("connected_slaves:2")) {
                    end = field(info, "master_repl_offset");
                }
            }
            for (int port : ports) {
                String info = info(port);
                boolean isInSync = info.contains("master_link_status:up") && field(info, "slave_repl_offset") >= end;
                replicas += end >= 0 && isInSync ? 1 : 0;
            }
            return replicas == NODES - 1;
        });
    }

    /** Returns the current replication ID of a node. */
    static String replicationId(int port) throws IOException {
        try (RespClient client = new RespClient(port)) {
            return Await.field(client.text("INFO", "replication"), "master_replid");
        }
    }

    /** Whether the primary is a Redis that has forgotten the replication ID. Redis keeps only the last two. */
    boolean isForgottenByRedis(String replicationId) {
        return ports.stream()
                .filter(this::isRedis)
                .map(Trio::info)
                .anyMatch(info -> info.contains("role:master") && !info.contains(replicationId));
    }

    private static String info(int port) {
        try (RespClient client = new RespClient(port, PATIENCE_MILLIS)) {
            return client.text("INFO", "replication");
        } catch (IOException e) {
            return ""; // it is being started, or cut off a connection on its change of role
        }
    }

    private static long field(String info, String name) {
        return info.lines()
                .filter(line -> line.startsWith(name + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(name.length() + 1)))
                .findFirst()
                .orElse(-1);
    }

    /** Snapshots that its real Redis nodes have taken since the beginning, or the others. */
    long snapshots(boolean ofRedis) throws IOException {
        String message = ofRedis ? "Full resync from master" : " full resynchronization primary=";
        long count = 0;
        for (int i = 0; i < NODES; i++) {
            count += redis.get(i) == ofRedis
                    ? messages(i).filter(line -> line.contains(message)).count()
                    : 0;
        }
        return count;
    }

    /** Returns how many partial resyncs the Redis nodes have refused because they did not know the replication ID. */
    long unknownIdRefusals() throws IOException {
        long count = 0;
        for (int i = 0; i < NODES; i++) {
            count += messages(i)
                    .filter(line -> line.contains("Replication ID mismatch"))
                    .count();
        }
        return count;
    }

    private Stream<String> messages(int index) throws IOException {
        return Files.exists(log(index)) ? Files.readString(log(index)).lines() : Stream.of();
    }

    /** What went on, for a failure's message. */
    String logExcerpts() {
        StringBuilder logExcerpts = new StringBuilder();
        for (int i = 0; i < NODES; i++) {
            logExcerpts.append("\n").append(ports.get(i)).append(":");
            try {
                messages(i)
                        .filter(line -> line.matches(".*(link |rolled back|synchroni|resync|role|MASTER|promoted).*"))
                        .forEach(line -> logExcerpts.append("\n  ").append(line));
            } catch (IOException e) {
                logExcerpts.append(e);
            }
        }
        return logExcerpts.toString();
    }

    @Override
    public String toString() {
        return redis.stream().map(real -> real ? "redis" : "cairn").collect(Collectors.joining("+"));
    }

    @Override
    public void close() {
        nodes.values().forEach(ServerChild::close);
        others.values().forEach(Processes::kill);
    }
}
