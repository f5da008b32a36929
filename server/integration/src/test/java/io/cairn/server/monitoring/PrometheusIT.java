package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerProgram;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the bundled alerts and dashboard with a real Prometheus. */
@SuppressWarnings("try") // some are only to be there
final class PrometheusIT {
    private static final Path ALARMS =
            Path.of(Objects.requireNonNull(System.getProperty("cairn.root")), "conf", "monitoring");
    private static final Pattern QUERY = Pattern.compile("\"expr\": \"((?:[^\"\\\\]|\\\\.)*)\"");

    @TempDir
    private Path directory;

    private static String metricsPort() throws IOException {
        return Integer.toString(FreePort.find());
    }

    /** Alerts that would be pending for minutes fire immediately here. Otherwise the rules are the shipped ones. */
    private Watcher prometheus(int port, String... targets) throws IOException {
        String alarms = Files.readString(ALARMS.resolve("alarms.yml"));
        Files.writeString(directory.resolve("alarms.yml"), alarms.replaceAll("for: \\d+m", "for: 1s"));
        Path configuration = directory.resolve("prometheus.yml");
        Files.writeString(configuration, """
                global: {scrape_interval: 1s, evaluation_interval: 1s}
                rule_files: [alarms.yml]
                scrape_configs:
                  - job_name: cairn
                    static_configs: [{targets: [%s]}]
                """.formatted("'127.0.0.1:" + String.join("', '127.0.0.1:", targets) + "'"));
        return Watcher.start(
                "prometheus",
                port,
                "/-/ready",
                "--config.file=" + configuration,
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--web.listen-address=127.0.0.1:" + port);
    }

    private static String ask(int port, String query) throws IOException {
        String encoded = URLEncoder.encode(query, StandardCharsets.UTF_8);
        return Watcher.get(port, "/api/v1/query?query=" + encoded);
    }

    private static void awaitResult(int port, String query) throws IOException {
        String[] last = {""};
        Await.await(() -> query + " has a result, not " + last[0], () -> {
            last[0] = ask(port, query);
            assertTrue(last[0].contains("\"status\":\"success\""), last[0]);
            return !last[0].contains("\"result\":[]");
        });
    }

    private static void awaitAlert(int port, String name, String labels) throws IOException {
        awaitResult(port, "ALERTS{alertstate='firing', alertname='" + name + "', " + labels + "}");
    }

    private static List<String> queries() throws IOException {
        String dashboard = Files.readString(ALARMS.resolve("dashboard.json"));
        return QUERY.matcher(dashboard)
                .results()
                .map(match -> match.group(1).replace("\\\"", "\"").replace("\\\\", "\\"))
                .map(query -> query.replace("$instance", ".*").replace("$__rate_interval", "1m"))
                .toList();
    }

    @Test
    void alertsFireOnTheirConditions() throws Exception {
        Path test = directory.resolve("alarms-test.yml");
        Files.copy(ALARMS.resolve("alarms.yml"), directory.resolve("alarms.yml"));
        try (var series = Objects.requireNonNull(PrometheusIT.class.getResourceAsStream("alarms-test.yml"))) {
            Files.copy(series, test);
        }
        Process run = new ProcessBuilder(new PeerProgram("promtool").path(), "test", "rules", test.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, run.waitFor(), output);
    }

    @Test
    void realStatesFireAlertsAndEachPanelHasData() throws IOException {
        int port = FreePort.find();
        String metrics = metricsPort();
        String fullMetrics = metricsPort();
        String smallMetrics = metricsPort();
        String unused = metricsPort();
        try (Watcher prometheus = prometheus(port, metrics, fullMetrics, smallMetrics, unused);
                RunningServer server = RunningServer.start(
                        "--metrics-port",
                        metrics,
                        "--wal-retention-seconds",
                        "60",
                        "--rocksdb-row-cache-bytes",
                        "16mb");
                RunningServer full =
                        RunningServer.start("--metrics-port", fullMetrics, "--min-free-disk-bytes", "1000000gb");
                RunningServer small = RunningServer.start(
                        "--metrics-port", smallMetrics, "--engine", "memory", "--wal", "no", "--maxmemory", "1mb");
                RespClient client = new RespClient(server.port());
                RespClient writer = new RespClient(small.port())) {
            // An increase can only be seen from a first reading on, so each server is read before something happens to
            // it.
            awaitResult(port, "cairn_resynchronizations_total{instance='127.0.0.1:" + metrics + "'}");
            awaitResult(port, "cairn_refused_total{reason='maxmemory', instance='127.0.0.1:" + smallMetrics + "'}");
            String value = "x".repeat(100_000);
            for (int i = 0; i < 50; i++) {
                writer.call("SET", "k" + i, value);
            }
            client.succeed("SET", "a", "1");
            try (RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + server.port());
                    RespClient follower = new RespClient(replica.port())) {
                Await.awaitInSync(client, follower);
                awaitResult(port, "redis_connected_slaves == 1");
                List<String> queries = queries();
                assertTrue(queries.size() > 20, "panels have queries");
                for (String query : queries) {
                    awaitResult(port, query);
                }
            }
            awaitAlert(port, "CairnDown", "instance='127.0.0.1:" + unused + "'");
            awaitAlert(port, "CairnProblem", "instance='127.0.0.1:" + fullMetrics + "', problem='disk_nearly_full'");
            awaitAlert(port, "CairnRefusesClients", "reason='maxmemory'");
            awaitAlert(port, "CairnReplicaMayNotStayAway", "instance='127.0.0.1:" + metrics + "'");
            awaitAlert(port, "CairnReplicaIsGone", "instance='127.0.0.1:" + metrics + "'");
        }
    }
}
