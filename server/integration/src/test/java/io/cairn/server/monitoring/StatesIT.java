package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.DiskCache;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what monitoring reports in each state of the server. */
@SuppressWarnings("try") // some are only to be there
final class StatesIT {
    /** Status and text of {@code /ready}. */
    private static String ready(int port) throws IOException {
        HttpURLConnection connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + port + "/ready").toURL().openConnection();
        connection.setReadTimeout(Await.PATIENCE_MILLIS);
        int status = connection.getResponseCode();
        try (var text = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return status + " " + new String(text.readAllBytes(), StandardCharsets.UTF_8).strip();
        }
    }

    @Test
    void aReplicaWithoutItsPrimaryIsNotReady() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer primary = RunningServer.start();
                RunningServer replica = RunningServer.start(
                        "--metrics-port", Integer.toString(metrics), "--replicaof", "127.0.0.1 " + primary.port())) {
            Await.awaitText("200 ready", () -> ready(metrics));
            primary.end();
            Await.awaitText("503 not ready: link_down", () -> ready(metrics));
            String page = Watcher.get(metrics, "/");
            assertTrue(page.contains("This replica has no link to its primary 127.0.0.1:" + primary.port()), page);
            Await.awaitText("cairn_ready 0", () -> Watcher.get(metrics, "/metrics"));
        }
    }

    /** Without its field a problem would not be seen, and the server be ready. */
    @Test
    void readinessSectionsContainTheFieldsThatItChecks() throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            StringBuilder told = new StringBuilder();
            for (String section : Monitoring.READINESS_SECTIONS) {
                told.append(client.text("INFO", section));
            }
            for (String field : List.of("loading", "writes_refused_reason", "role", "eventloop_silent_millis")) {
                assertTrue(told.indexOf("\n" + field + ":") > 0, field);
            }
        }
    }

    /** A metric is omitted if its field is text, for example a number that was formatted before it was added. */
    @Test
    void everyFieldOfAMetricIsExported() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.clusterNode("--metrics-port", Integer.toString(metrics));
                RespClient client = new RespClient(server.port())) {
            String fields = client.text("INFO", "everything") + client.text("CLUSTER", "INFO");
            String page = Watcher.get(metrics, "/metrics");
            List<Metric> expected = Metrics.ALL.values().stream()
                    .filter(metric -> fields.contains("\n" + metric.field() + ":"))
                    .toList();
            assertTrue(expected.size() > 150, fields);
            assertEquals(
                    List.of(),
                    expected.stream()
                            .filter(metric -> !page.contains("\n" + metric.name() + " "))
                            .toList());
        }
    }

    @Test
    void refusalsHaveTheSameCodeEverywhere() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.start(
                        "--metrics-port", Integer.toString(metrics), "--min-replicas-to-write", "1");
                RespClient client = new RespClient(server.port())) {
            assertEquals(
                    new RespClient.Failure("NOREPLICAS Not enough good replicas to write."),
                    client.call("SET", "a", "1"));
            assertEquals("1", Await.field(client.text("INFO", "refusals"), "refused_too_few_replicas"));
            Await.awaitText(
                    "cairn_refused_total{reason=\"too_few_replicas\"} 1", () -> Watcher.get(metrics, "/metrics"));
            client.succeed("CONFIG", "SET", "min-replicas-to-write", "0", "min-free-disk-bytes", "1000000gb");
            server.scheduler().runRound("free-space");
            assertEquals("disk_nearly_full", Await.field(client.text("INFO"), "writes_refused_reason"));
            Await.awaitText(
                    "cairn_writes_refused{reason=\"disk_nearly_full\"} 1", () -> Watcher.get(metrics, "/metrics"));
            assertEquals("200 ready", ready(metrics), "reads are answered with right data");
        }
    }

    @Test
    void userInputIsEscapedAndSecretsAreHidden() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.start(
                        "--metrics-port", Integer.toString(metrics), "--slowlog-log-slower-than", "0");
                RespClient client = new RespClient(server.port())) {
            client.succeed("CLIENT", "SETNAME", "<i>name</i>");
            client.succeed("SET", "<script>alert('a')</script>", "a-secret");
            client.succeed("CONFIG", "SET", "masterauth", "a-secret");
            client.call("AUTH", "a-secret");
            client.call("EVAL", "return 'a-secret'", "1", "key of a script", "what-nobody-may-see");
            String page = Watcher.get(metrics, "/");
            assertTrue(page.contains("SET &lt;script&gt;alert(&#39;a&#39;)&lt;/script&gt; \u2026"), page);
            assertTrue(page.contains("EVAL key of a script \u2026"), page);
            assertTrue(page.contains("&lt;i&gt;name&lt;/i&gt;"), page);
            assertFalse(page.contains("a-secret"), page);
        }
    }

    @Test
    void pageShowsHostCommandsErrorsAndBackups(@TempDir Path archive) throws IOException {
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.start(
                        "--metrics-port", Integer.toString(metrics), "--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "text");
            client.call("INCR", "a");
            client.call("INCR", "a");
            client.call("EVAL", "return redis.error_reply('<b>CODE</b> from a script')", "0");
            Await.awaitText(
                    " ago</td></tr>\n<tr><th scope=row>WAL archiving</th><td>working", () -> Watcher.get(metrics, "/"));
            String page = Watcher.get(metrics, "/");
            String host = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
            assertTrue(page.contains("<h1>Cairn on " + host + ":" + server.port() + "</h1>"), page);
            assertTrue(
                    page.lines()
                            .anyMatch(line -> line.matches("<tr><th scope=row>INCR</th><td>2</td>.*<td>2</td></tr>")),
                    page);
            assertTrue(page.contains("<th scope=row>ERR</th><td>2</td>"), page);
            assertTrue(page.contains("<th scope=row>&lt;b&gt;CODE&lt;/b&gt;</th><td>1</td>"), page);
        }
    }

    @Test
    void infoHealthListsTheProblemsWithoutTheMetricsPort() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RespClient client = new RespClient(server.port())) {
            assertEquals("# Health\r\nready:1\r\n", client.text("INFO", "health"));
            client.succeed("CONFIG", "SET", "maxclients", "1");
            client.succeed("REPLICAOF", "127.0.0.1", Integer.toString(FreePort.find()));
            String health = client.text("INFO", "health");
            assertEquals("0", Await.field(health, "ready"));
            assertEquals("severity=critical,code=link_down", Await.field(health, "problem0"));
            assertEquals("severity=warning,code=clients_many", Await.field(health, "problem1"));
            assertEquals("The number of clients is close to maxclients.", Await.field(health, "problem1_description"));
            assertFalse(client.text("INFO", "everything").contains("# Health"));
        }
    }

    @Test
    void evictionOnDiskIsReported() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer server =
                        RunningServer.start(DiskCache.directives("allkeys-lru", "--metrics-port", "" + metrics));
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("k", 1);
            cache.read("k", 4);
            Await.awaitText("Hit ratio</th><td>25", () -> Watcher.get(metrics, "/"));
            assertTrue(Watcher.get(metrics, "/").contains("Live data"));
            assertTrue(cache.awaitSize() > 1000);
            long size = cache.number("used_disk_dataset");
            Await.awaitText("\ncairn_disk_dataset_bytes " + size, () -> Watcher.get(metrics, "/metrics"));
        }
    }

    @Test
    void synchronousReplicationIsReportedWithAndWithoutAReplica() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer primary =
                        RunningServer.start("--metrics-port", Integer.toString(metrics), "--min-replicas-to-ack", "1");
                RespClient client = new RespClient(primary.port())) {
            try (RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port())) {
                Await.awaitText("quorum_state:ok", () -> client.text("INFO", "replication"));
                for (String sample : List.of(
                        "replicas_required 1",
                        "replicas_counting 1",
                        "committed_offset ",
                        "uncommitted_bytes ",
                        "writes_refused{reason=\"\"} 0")) {
                    Await.awaitText("\ncairn_" + sample, () -> Watcher.get(metrics, "/metrics"));
                }
                Await.awaitText("Replicas that count</th><td>1 (1 required)", () -> Watcher.get(metrics, "/"));
            }
            for (String sample : List.of(
                    "replicas_counting 0",
                    "problem{problem=\"too_few_replicas\",severity=\"critical\"} 1",
                    "writes_refused{reason=\"too_few_replicas\"} 1")) {
                Await.awaitText("\ncairn_" + sample, () -> Watcher.get(metrics, "/metrics"));
            }
            assertEquals(
                    new RespClient.Failure("NOREPLICAS Not enough good replicas to write."),
                    client.call("SET", "a", "1"));
            Await.awaitText("(0 available, 1 required)", () -> Watcher.get(metrics, "/"));
        }
    }

    @Test
    void aNodeOfAClusterIsReadyWhenItsSlotsAreServed() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.clusterNode("--metrics-port", Integer.toString(metrics));
                RespClient client = new RespClient(server.port())) {
            assertEquals("503 not ready: cluster_down", ready(metrics));
            client.succeed("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            Await.awaitText("200 ready", () -> ready(metrics));
        }
    }
}
