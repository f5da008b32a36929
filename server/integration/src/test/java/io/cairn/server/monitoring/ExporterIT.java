package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Compares the server's own metrics with those that prometheus-redis-exporter derives from it. Dashboards must work the
 * same with either source.
 */
@SuppressWarnings("try") // some are only to be there
final class ExporterIT {
    /** About the exporter itself; and what it takes for cached keys, which are fields that expire. */
    private static final Pattern OWN = Pattern.compile("(go|process|promhttp|redis_exporter)_.*|redis_target_scrape.*"
            + "|redis_last_key_groups_scrape.*|redis_db_keys_cached.*");

    /** All but the limits of histograms: how long calls take differs from one look to the next. */
    private static final Pattern LABEL = Pattern.compile("(?!le=)\\b\\w+=\"[^\"]*\"");

    /** What a page of figures has: types by metric, and samples with their labels in order. */
    private record Told(Map<String, String> types, Set<String> samples) {
        static Told read(String page) {
            Told told = new Told(new TreeMap<>(), new TreeSet<>());
            page.lines().forEach(line -> {
                String[] words = line.split("[{ ]");
                if (line.startsWith("# TYPE ")) {
                    told.types.put(words[2], words[3]);
                } else if (!line.startsWith("#")) {
                    told.samples.add(words[0]
                            + LABEL.matcher(line)
                                    .results()
                                    .map(MatchResult::group)
                                    .sorted()
                                    .toList());
                }
            });
            told.types.keySet().removeIf(name -> OWN.matcher(name).matches());
            told.samples.removeIf(name -> OWN.matcher(name).matches());
            return told;
        }
    }

    private static Told exported(int port) throws IOException {
        int own = FreePort.find();
        try (Watcher exporter = Watcher.start(
                "prometheus-redis-exporter",
                own,
                "/health",
                "-redis.addr",
                "redis://127.0.0.1:" + port,
                "-web.listen-address",
                "127.0.0.1:" + own)) {
            return Told.read(Watcher.get(own, "/metrics"));
        }
    }

    private static void compare(int port, int metricsPort) throws IOException {
        Told theirs = exported(port);
        Told ours = Told.read(Watcher.get(metricsPort, "/metrics"));
        ours.types.keySet().retainAll(theirs.types.keySet()); // there are more
        assertEquals(theirs.types, ours.types);
        theirs.samples.removeAll(ours.samples);
        assertEquals(Set.of(), theirs.samples, "samples that are missing");
    }

    @Test
    void reportsTheSameMetricsAsTheExporter() throws IOException {
        int metrics = FreePort.find();
        int replicaMetrics = FreePort.find();
        try (RunningServer server = RunningServer.start("--metrics-port", Integer.toString(metrics));
                RunningServer replica = RunningServer.start(
                        "--metrics-port",
                        Integer.toString(replicaMetrics),
                        "--replicaof",
                        "127.0.0.1 " + server.port());
                RespClient client = new RespClient(server.port());
                RespClient follower = new RespClient(replica.port())) {
            client.succeed("SET", "a", "1", "EX", "1000");
            client.succeed("LPUSH", "l", "1");
            client.call("LPUSH", "a", "1");
            client.succeed("CONFIG", "SET", "latency-monitor-threshold", "1", "slowlog-log-slower-than", "0");
            Await.awaitInSync(client, follower);
            compare(server.port(), metrics);
            compare(replica.port(), replicaMetrics);
        }
    }

    @Test
    void reportsTheSameClusterMetricsAsTheExporter() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.clusterNode("--metrics-port", Integer.toString(metrics));
                RespClient client = new RespClient(server.port())) {
            client.succeed("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            compare(server.port(), metrics);
        }
    }
}
