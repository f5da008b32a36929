package io.cairn.bench.cluster;

import io.cairn.bench.process.Endpoint;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.Console;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import redis.clients.jedis.exceptions.JedisException;

/**
 * A standalone group of three nodes, each with a primary port. Closing it kills the nodes.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LocalGroup implements AutoCloseable {
    private static final long POLL_MILLIS = 100;

    private final List<Member> members = new ArrayList<>();

    record Member(ServerProcess server, Endpoint primaryPort) {}

    /** Starts the nodes, and makes the first one the primary. */
    void start(Scratch scratch, String... directives) throws IOException, InterruptedException {
        List<String> create = new ArrayList<>(List.of("group", "create"));
        for (String name : List.of("group-a", "group-b", "group-c")) {
            int primaryPort = ServerProcess.freePort();
            List<String> all = new ArrayList<>(List.of("--group-enabled", "yes", "--memory-budget", "1gb"));
            Collections.addAll(all, "--cluster-port", Integer.toString(ServerProcess.freePort()));
            Collections.addAll(all, "--primary-port", Integer.toString(primaryPort));
            Collections.addAll(all, directives);
            ServerProcess server = ServerProcess.cairn(
                    name,
                    Scratch.root(),
                    scratch.directory(name),
                    ServerProcess.freePort(),
                    all.toArray(String[]::new));
            members.add(new Member(server, new Endpoint("127.0.0.1", primaryPort)));
            server.start();
            create.add("127.0.0.1:" + server.port());
        }
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        if (Cairn.run(Console.of("cairn", output, output), create.toArray(String[]::new)) != 0) {
            throw new IOException(output.toString(StandardCharsets.UTF_8));
        }
    }

    /** Waits until both replicas count for a primary and have applied its writes, and returns that primary. */
    Member awaitPrimary() throws IOException, InterruptedException {
        for (long started = System.nanoTime();
                System.nanoTime() - started < LocalCluster.TIMEOUT_NANOS;
                Thread.sleep(POLL_MILLIS)) {
            for (Member member : members) {
                if (isFollowed(member)) {
                    return member;
                }
            }
        }
        throw new IOException("timed out waiting for a primary with two replicas in sync");
    }

    private boolean isFollowed(Member primary) {
        try {
            long written = number(primary, "master_repl_offset");
            return number(primary, "counting_replicas") == 2
                    && others(primary).stream().allMatch(replica -> number(replica, "slave_repl_offset") >= written);
        } catch (JedisException e) {
            return false; // A node is changing its role.
        }
    }

    private static long number(Member member, String field) {
        return Long.parseLong(Objects.requireNonNullElse(member.server().info("replication", field), "-1"));
    }

    List<Member> others(Member member) {
        return members.stream().filter(other -> !other.equals(member)).toList();
    }

    @Override
    public void close() {
        members.forEach(member -> member.server().close());
    }
}
