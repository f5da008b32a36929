package io.cairn.server.info;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the commands with which operators and their tools query statistics, latencies and modules. */
final class OperatorsIT {
    private static String info(RemoteSubject client, String... sections) {
        List<String> call = new ArrayList<>(List.of("INFO"));
        call.addAll(List.of(sections));
        return client.call(call.toArray(String[]::new)).toString();
    }

    private static Map<String, String> fields(String info) {
        Map<String, String> fields = new LinkedHashMap<>();
        info.lines().filter(line -> line.indexOf(':') > 0).forEach(line -> {
            int colon = line.indexOf(':');
            fields.put(line.substring(0, colon), line.substring(colon + 1));
        });
        return fields;
    }

    private static long figure(RawClient client, String name) throws IOException {
        return Long.parseLong(fields(client.call("INFO")).get(name));
    }

    @Test
    void countsKeyspaceHitsAndMisses() throws IOException {
        try (RunningServer server = RunningServer.start();
                RemoteSubject client = new RemoteSubject(server.port())) {
            client.call("SET", "k", "v");
            client.call("GET", "k");
            client.call("MGET", "k", "none", "neither");
            Map<String, String> stats = fields(info(client, "stats"));
            assertEquals("2", stats.get("keyspace_hits"));
            assertEquals("2", stats.get("keyspace_misses"));
            client.call("CONFIG", "RESETSTAT");
            assertEquals("0", fields(info(client, "stats")).get("keyspace_hits"));
        }
    }

    @Test
    void primaryLinkIsAClientThatCanBeKilled() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RawClient above = primary.connect()) {
            above.call("SET", "key", "value"); // comes with the snapshot
            cutOff(primary, above);
        }
    }

    private static void cutOff(RunningServer primary, RawClient above) throws IOException {
        try (RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port());
                RawClient below = replica.connect()) {
            below.await("replication", "master_link_status:up");
            String line = below.call("CLIENT", "LIST", "TYPE", "master");
            assertTrue(line.contains(" addr=127.0.0.1:" + primary.port() + " ") && line.contains(" flags=M "), line);
            assertTrue(figure(below, "total_net_repl_input_bytes") > 0);
            assertTrue(figure(above, "total_net_repl_output_bytes") > 0);
            assertTrue(figure(above, "total_net_output_bytes") > figure(above, "total_net_repl_output_bytes"));
            assertEquals("+OK\r\n", below.call("MONITOR"));
            above.call("SET", "key", "next");
            String told = below.reply();
            assertTrue(told.endsWith(" [0 127.0.0.1:" + primary.port() + "] \"SET\" \"key\" \"next\"\r\n"), told);
            below.call("RESET");
            awaitText("cmdstat_set:calls=1,", () -> below.call("INFO", "commandstats")); // counts what it applies
            assertEquals(":1\r\n", below.call("CLIENT", "KILL", "TYPE", "master"));
            below.await("replication", "link_partial_resyncs:1");
            assertEquals(":0\r\n", above.call("CLIENT", "KILL", "TYPE", "master"));
        }
    }

    @Test
    void showsPendingOutputOfAClient() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient slow = server.connect();
                RawClient other = server.connect()) {
            slow.call("CLIENT", "SETNAME", "slow");
            slow.call("SET", "key", "x".repeat(1 << 20));
            slow.send(RawClient.request("GET", "key").repeat(64)); // more than sockets take
            await(
                    "the list shows it",
                    () -> other.call("CLIENT", "LIST").matches("(?s).* name=slow .* omem=[1-9]\\d{4,} .*"));
            await("now and then it is looked at", () -> figure(other, "client_recent_max_output_buffer") >= 10_000);
        }
    }

    @Test
    void reportsCommandLatencies() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RemoteSubject client = new RemoteSubject(server.port())) {
            client.call("SET", "k", "v");
            client.call("DEBUG", "SLEEP", "0.01");
            Map<String, String> latencies = fields(info(client, "latencystats"));
            assertTrue(latencies.get("latency_percentiles_usec_set").matches("p50=[0-9.]+,p99=[0-9.]+,p99.9=[0-9.]+"));
            assertTrue(Double.parseDouble(
                            latencies.get("latency_percentiles_usec_debug").split("[=,]")[1])
                    >= 10_000);
            List<?> histogram = (List<?>) client.call("LATENCY", "HISTOGRAM", "set", "nosuch");
            assertEquals("$set", histogram.get(0));
            assertEquals(List.of("$calls", 1L), ((List<?>) histogram.get(1)).subList(0, 2));
            assertEquals("+OK", client.call("CONFIG", "SET", "latency-tracking-info-percentiles", "75"));
            assertTrue(info(client, "latencystats").contains("_set:p75="));
            assertTrue(client.call("CONFIG", "SET", "latency-tracking-info-percentiles", "50 x")
                    .toString()
                    .contains("percentiles"));
        }
    }

    @Test
    void latencyMonitorRecordsSlowCommands() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.inMemory();
                RemoteSubject theirs = new RemoteSubject(peer.port());
                RemoteSubject ours = new RemoteSubject(server.port())) {
            List<List<?>> latest = new ArrayList<>();
            for (RemoteSubject client : List.of(theirs, ours)) {
                assertEquals(List.of(), client.call("LATENCY", "LATEST"));
                client.call("CONFIG", "SET", "latency-monitor-threshold", "20");
                client.call("DEBUG", "SLEEP", "0.03");
                client.call(
                        "CONFIG",
                        "SET",
                        "latency-monitor-threshold",
                        "0"); // or whatever a busy machine holds up counts
                latest.add((List<?>) ((List<?>) client.call("LATENCY", "LATEST")).get(0));
                assertEquals(1, ((List<?>) client.call("LATENCY", "HISTORY", "command")).size());
                assertEquals(List.of(), client.call("LATENCY", "HISTORY", "none"));
                assertTrue(client.call("LATENCY", "GRAPH", "command").toString().startsWith("$command - high "));
                assertFalse(client.call("LATENCY", "DOCTOR").toString().isBlank());
                assertEquals(1L, client.call("LATENCY", "RESET", "command", "none"));
                assertEquals(List.of(), client.call("LATENCY", "LATEST"));
            }
            assertEquals(latest.get(0).get(0), latest.get(1).get(0));
            assertTrue((Long) latest.get(1).get(2) >= 30);
            for (String[] call : List.of(
                    new String[] {"LATENCY", "GRAPH", "none"},
                    new String[] {"LATENCY", "none"},
                    new String[] {"LATENCY", "HISTORY"},
                    new String[] {"MODULE", "none"},
                    new String[] {"BGREWRITEAOF"},
                    new String[] {"DEBUG", "PROTOCOL", "map"},
                    new String[] {"DEBUG", "PROTOCOL", "string"},
                    new String[] {"DEBUG", "PROTOCOL", "bignum"},
                    new String[] {"DEBUG", "PROTOCOL", "double"},
                    new String[] {"DEBUG", "PROTOCOL", "verbatim"},
                    new String[] {"DEBUG", "RELOAD"},
                    new String[] {"DEBUG", "LOADAOF"},
                    new String[] {"SHUTDOWN", "ABORT"},
                    new String[] {"SHUTDOWN", "ABORT", "FORCE"},
                    new String[] {"CONFIG", "REWRITE"},
                    new String[] {"SCRIPT", "DEBUG", "none"})) {
                assertEquals(theirs.call(call), ours.call(call), String.join(" ", call));
                while (theirs.call("INFO", "persistence").toString().contains("aof_rewrite_in_progress:1")) {
                    Thread.onSpinWait(); // a real server ends if it is to load a file that it is still writing
                }
            }
            assertTrue(ours.call("MODULE", "LOAD", "/none").toString().contains("not allowed"));
        }
    }
}
