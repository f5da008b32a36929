package io.cairn.server.status;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.peer.Await.awaitInfo;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cairn status} against servers and a cluster. */
class StatusIT {
    @TempDir
    private Path directory;

    private static CommandRun status(Object... args) {
        return CommandRun.of(Stream.concat(Stream.of("status", "--timeout", 180), Stream.of(args))
                .toArray());
    }

    private static void assertLine(String pattern, CommandRun run) {
        assertTrue(run.out().lines().anyMatch(line -> line.matches(pattern)), pattern + " in\n" + run.out());
    }

    private static String text(JsonElement object, String member) {
        return object.getAsJsonObject().get(member).getAsString();
    }

    private static String freePort() throws IOException {
        return Integer.toString(FreePort.find());
    }

    @Test
    void showsAPrimaryAndItsReplicaUntilTheLinkIsDown() throws IOException {
        try (RunningServer primary = RunningServer.start("--port", freePort(), "--archive-dir", directory.toString());
                RunningServer replica =
                        RunningServer.start("--port", freePort(), "--replicaof", "127.0.0.1 " + primary.port());
                RespClient toReplica = new RespClient(replica.port())) {
            try (RespClient client = new RespClient(primary.port())) {
                client.succeed("MSET", "a", "1", "b", "2");
                awaitInSync(client, toReplica);
                await("a base backup exists", () -> !client.text("INFO").contains("backup_last_time:0"));
                awaitInfo(client, "state=online");
            }
            // A stall of the machine may be reported as a problem for a moment.
            await(
                    "both are healthy",
                    () -> status("-p", primary.port()).status()
                                    + status("-p", replica.port()).status()
                            == 0);
            CommandRun run = status("-p", primary.port());
            assertLine("Role +primary, offset [1-9][0-9]*", run);
            assertLine("Data +2 keys, .* free on disk", run);
            assertLine("Replicas +127.0.0.1:" + replica.port() + ", online, lag .*", run);
            assertLine("WAL +[0-9]+ B covering .*, retention .*", run);
            assertLine("Backups +last at 2.*Z, .* ago.*", run);
            assertLine("Archiving +on, lag .*", run);

            JsonObject json = status("-u", "redis://127.0.0.1:" + replica.port(), "--json")
                    .json();
            assertEquals("replica", text(json, "role"));
            assertEquals("2", text(json, "keys"));
            assertEquals("127.0.0.1:" + primary.port(), text(json.get("primary"), "address"));
            assertTrue(json.getAsJsonObject("backups").get("archive").isJsonNull());

            toReplica.succeed("REPLICAOF", "127.0.0.1", freePort());
            run = status("-p", replica.port()).exited(3);
            assertLine("Health +critical", run);
            assertLine("Role +replica of 127.0.0.1:[0-9]+, link down, .*", run);
            assertLine("critical \\(link_down\\): This replica has no link .*", run);
            assertLine("  Check that the primary is running .*", run);
        }
    }

    @Test
    void showsAllNodesOfAClusterAlsoIfOneIsDown() throws IOException {
        Path socket = directory.resolve("s");
        try (RunningServer high = RunningServer.clusterNode("--port", freePort(), "--unixsocket", socket.toString());
                RunningServer low = RunningServer.clusterNode("--port", freePort());
                RunningServer replica = RunningServer.clusterNode("--port", freePort());
                RespClient toHigh = new RespClient(high.port());
                RespClient toLow = new RespClient(low.port());
                RespClient toReplica = new RespClient(replica.port())) {
            toLow.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 99);
            toHigh.succeed("CLUSTER", "ADDSLOTSRANGE", 100, 16383);
            for (RunningServer other : List.of(low, replica)) {
                toHigh.succeed(
                        "CLUSTER",
                        "MEET",
                        "127.0.0.1",
                        other.port(),
                        other.cluster().topology().myself().busPort());
            }
            String lowId = toLow.text("CLUSTER", "MYID");
            awaitText("0-99", () -> toReplica.text("CLUSTER", "NODES"));
            toReplica.succeed("CLUSTER", "REPLICATE", lowId);
            awaitText("slave " + lowId, () -> toHigh.text("CLUSTER", "NODES"));
            awaitInfo(toReplica, "master_link_status:up");
            await("the cluster is healthy", () -> status("-s", socket).out().startsWith("Health ok, cluster state ok"));

            List<JsonElement> nodes = status("-s", socket, "--json")
                    .json()
                    .getAsJsonArray("nodes")
                    .asList();
            assertEquals(
                    Stream.of(low, replica, high)
                            .map(node -> "127.0.0.1:" + node.port())
                            .toList(),
                    nodes.stream().map(node -> text(node, "address")).toList());
            assertEquals(
                    List.of("0-99", "", "100-16383"),
                    nodes.stream().map(node -> text(node, "slots")).toList());
            assertEquals(lowId, text(nodes.get(1), "primary_id"));
            assertLine(
                    "  127.0.0.1:" + replica.port() + " +\\w{8} +replica +\\w+ +- +0 +[0-9]+ B.*",
                    status("-s", socket));
            assertLine("Role +primary, .*", status("-s", socket, "--node"));

            replica.end();
            CommandRun run = status("-p", high.port()).exited(3);
            assertLine("Health critical, cluster state ok, 16384 of 16384 slots served, 3 nodes", run);
            assertLine("127.0.0.1:" + low.port() + " +" + lowId.substring(0, 8) + " +primary +\\w+ +100 +0 .*", run);
            assertLine("  127.0.0.1:" + replica.port() + " +\\w{8} +replica +down( +-)+", run);
            assertLine("critical on 127.0.0.1:" + replica.port() + " \\(unreachable\\): .*no server at.*", run);
        }
    }

    @Test
    void showsSynchronousReplication() throws IOException {
        try (RunningServer primary = RunningServer.start("--port", freePort(), "--min-replicas-to-ack", "1");
                RunningServer replica =
                        RunningServer.start("--port", freePort(), "--replicaof", "127.0.0.1 " + primary.port());
                RespClient client = new RespClient(primary.port())) {
            awaitInfo(client, "quorum_state:ok");
            String counts = "127.0.0.1:" + replica.port() + ", online, lag .*, counts for the quorum";
            String quorum = "Quorum +ok, 1 of 1 counting replica must acknowledge, committed offset [0-9]+, .*";
            Pattern expected = Pattern.compile(counts + "\n" + quorum);
            await(
                    "the replica counts",
                    () -> expected.matcher(status("-p", primary.port()).out()).find());
        }
    }

    @Test
    void doesNotCallRedisHealthy() throws IOException {
        try (RedisProcess redis = RedisProcess.start(directory)) {
            CommandRun run = status("-p", redis.port()).exited(0);
            assertLine("Health +unknown .*", run);
            assertFalse(run.out().contains("Backups"), run.out());
        }
    }

    @Test
    void namesCauseAndRemedyIfItCannotQueryTheServer() throws IOException {
        status("-p", freePort()).exited(1).assertOneLine("no server at 127.0.0.1:", "that the server is running");
        status("-p", 70_000).exited(1).assertOneLine("invalid port 70000");
        status("-s", directory.resolve("none")).exited(1).assertOneLine("cannot connect to", "unixsocket");
        try (RunningServer server =
                RunningServer.inMemory("--requirepass", "secret", "--user", "reader", "on", ">word", "+get")) {
            int port = server.port();
            status("-p", port, "-a", "").exited(1).assertOneLine("NOAUTH", "--pass");
            status("-p", port, "-a", "guess").exited(1).assertOneLine("wrong password", "check --user and --pass");
            status("-u", "redis://reader:word@127.0.0.1:" + port).exited(1).assertOneLine("NOPERM", "ACL SETUSER");
            assertLine("WAL +none", status("-u", "redis://secret@127.0.0.1:" + port + "/0"));
        }
    }
}
