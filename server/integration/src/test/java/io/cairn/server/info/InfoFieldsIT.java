package io.cairn.server.info;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The fields of INFO and CLIENT LIST are those of Redis 8.6, except for the ones that {@code docs/reference/info.md} lists. */
final class InfoFieldsIT {
    /** Fields that may be 0 at one moment and not at the next, or that are rounded to 0. A young JVM has touched only part of its heap. */
    private static final String TIME_DEPENDENT = "instantaneous_.*|uptime_.*|used_cpu_.*|expire_cycle_cpu_milliseconds"
            + "|client_recent_max_.*|mem_clients_normal|aof_pending_bio_fsync|aof_base_size|rdb_last_bgsave_time_sec|used_memory_dataset_perc|rss_overhead_bytes";

    private static final String WORKLOAD = """
            set a 1
            get a
            get missing
            set gone 1 px 1
            hsetex hash px 1 fields 1 f v
            eval return(1) 0
            function load #!lua~name=l\\nredis.register_function('f',function()end)
            xgroup create stream g $ mkstream
            nonsense
            auth nobody x
            acl setuser limited on nopass +get +publish +auth
            save
            set b 1
            auth limited x
            ping
            get a
            publish c m
            auth default x
            watch a
            client tracking on
            get a
            """;

    @TempDir
    Path directory;

    /** The fields in the rows of the manual's table that have this status. */
    private static Set<String> documented(String status) throws IOException {
        Path page = Path.of(Objects.requireNonNull(System.getProperty("cairn.root")), "docs/reference/info.md");
        Set<String> names = new TreeSet<>();
        for (String line : Files.readAllLines(page)) {
            int end = line.indexOf(" | " + status + " | ");
            if (end > 0) {
                Pattern.compile("`([^`]+)`")
                        .matcher(line.substring(0, end))
                        .results()
                        .forEach(name -> names.add(name.group(1)));
            }
        }
        return names;
    }

    private static Map<String, String> info(RawClient client) throws IOException {
        Map<String, String> fields = new LinkedHashMap<>();
        client.call("INFO", "everything").lines().forEach(line -> {
            String[] field = line.split(":", 2);
            if (field[0].equals("module")) { // Redis repeats this field for each module
                fields.put(field[0], field[1]);
            } else if (field.length == 2) {
                assertNull(fields.put(field[0], field[1]), () -> "duplicate field: " + line);
            }
        });
        return fields;
    }

    private static List<String> sections(RawClient client, String... call) throws IOException {
        return new ArrayList<>(
                client.call(call).lines().filter(line -> line.startsWith("# ")).toList());
    }

    private static boolean isZero(String value) {
        return value.matches("0(\\.0+)?%?");
    }

    /** INFO while clients are blocked, subscribed, watching and tracking, after keys have expired and calls were denied. */
    private static Map<String, String> infoAfterWorkload(int port) throws IOException {
        try (RawClient client = new RawClient(port);
                RawClient blocked = new RawClient(port);
                RawClient subscriber = new RawClient(port)) {
            for (String line : WORKLOAD.lines().toList()) {
                String[] words = line.split(" ");
                words[words.length - 1] =
                        words[words.length - 1].replace('~', ' ').replace("\\n", "\n");
                client.call(words);
            }
            blocked.send(
                    RawClient.request("XREADGROUP", "GROUP", "g", "c", "BLOCK", "9999999", "STREAMS", "stream", ">"));
            subscriber.call("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "p");
            subscriber.call("SUBSCRIBE", "c");
            subscriber.call("PSUBSCRIBE", "c*");
            subscriber.call("SSUBSCRIBE", "c");
            client.call("HOTKEYS", "START", "METRICS", "1", "CPU");
            client.await("clients", "blocked_clients:1");
            client.await("stats", "expired_keys_active:1");
            client.await("stats", "expired_subkeys:1");
            return info(client);
        }
    }

    @Test
    void infoHasTheFieldsOfRedisAndTheyCount() throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory, "--appendonly", "yes");
                RunningServer server = RunningServer.start("--engine", "memory");
                RawClient theirs = new RawClient(redis.port());
                RawClient ours = server.connect()) {
            Map<String, String> expected = infoAfterWorkload(redis.port());
            Map<String, String> found = infoAfterWorkload(server.port());
            Set<String> constant = documented("always 0");
            Set<String> notCounting = new TreeSet<>();
            found.forEach((name, value) -> {
                if (isZero(value) && !isZero(expected.getOrDefault(name, "0")) && !name.matches(TIME_DEPENDENT)) {
                    notCounting.add(name);
                }
            });
            notCounting.removeAll(constant);
            assertEquals(Set.of(), notCounting);
            constant.forEach(name -> assertTrue(isZero(found.getOrDefault(name, "absent")), name));

            Set<String> missing = new TreeSet<>(expected.keySet());
            missing.removeAll(found.keySet());
            theirs.call("REPLICAOF", "127.0.0.1", Integer.toString(server.port()));
            theirs.await("replication", "master_link_status:up");
            try (RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + server.port());
                    RawClient client = replica.connect()) {
                client.await("replication", "master_link_status:up");
                Set<String> ofReplica = new TreeSet<>(info(theirs).keySet());
                ofReplica.removeAll(expected.keySet());
                ofReplica.removeAll(info(client).keySet());
                missing.addAll(ofReplica);
            }
            missing.removeIf(name -> name.matches("(cmdstat_|latency_percentiles_usec_|db0_distrib_).*"));
            assertEquals(documented("omitted"), missing);

            for (String[] call : List.of(
                    new String[] {"INFO"},
                    new String[] {"INFO", "everything"},
                    new String[] {"INFO", "keyspace", "CPU"},
                    new String[] {"INFO", "nonsense"})) {
                List<String> ofRedis = sections(theirs, call);
                ofRedis.remove("# Keysizes");
                List<String> ofCairn = sections(ours, call);
                ofCairn.removeAll(List.of("# Diskstats", "# Rows", "# Refusals", "# Search", "# TLS"));
                assertEquals(ofRedis, ofCairn);
            }
        }
    }

    private static Map<String, String> client(RawClient operator, String id) throws IOException {
        Map<String, String> fields = new LinkedHashMap<>();
        for (String field : operator.call("CLIENT", "LIST", "ID", id)
                .lines()
                .toList()
                .get(1)
                .split(" ")) {
            fields.put(field.substring(0, field.indexOf('=')), field.substring(field.indexOf('=') + 1));
        }
        return fields;
    }

    /** What CLIENT LIST shows of a client after each step, without the values that depend on the implementation. */
    private static List<String> clientLines(int port) throws IOException {
        List<String> lines = new ArrayList<>();
        try (RawClient operator = new RawClient(port);
                RawClient client = new RawClient(port)) {
            String idReply = client.call("CLIENT", "ID");
            String id = idReply.strip().substring(1);
            lines.add(client(operator, id).keySet().toString());
            for (String line : List.of(
                    "watch a b",
                    "multi",
                    "get a",
                    "exec",
                    "watch a",
                    "set a 1",
                    "unwatch",
                    "eval redis.call('ping') 0",
                    "get",
                    "nonsense",
                    "client no-touch on",
                    "client tracking on bcast",
                    "client no-evict on",
                    "blpop list 0")) {
                client.send(RawClient.request(line.split(" ")));
                if (line.startsWith("blpop")) {
                    operator.await("clients", "blocked_clients:1");
                    lines.add("blocked: " + client(operator, id).get("tot-cmds"));
                    operator.call("LPUSH", "list", "x");
                }
                client.reply();
                Map<String, String> fields = client(operator, id);
                long sent = Long.parseLong(fields.getOrDefault("tot-net-out", "")) - idReply.length();
                fields.keySet().retainAll(Set.of("flags", "multi", "watch", "cmd", "tot-net-in", "tot-cmds"));
                lines.add(line + ": " + fields + " sent=" + sent);
            }
        }
        return lines;
    }

    @Test
    void clientListShowsWhatRedisShows() throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer server = RunningServer.inMemory()) {
            assertEquals(String.join("\n", clientLines(redis.port())), String.join("\n", clientLines(server.port())));
        }
    }

    @Test
    void countsClientsDisconnectedForAnOversizedRequest() throws IOException {
        try (RunningServer server = RunningServer.inMemory("--client-query-buffer-limit", "1mb");
                RawClient operator = server.connect();
                RawClient client = server.connect()) {
            client.send("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2000000\r\n");
            operator.await("stats", "client_query_buffer_limit_disconnections:1");
        }
    }

    @Test
    void countsSyncAttempts() throws IOException {
        try (RunningServer one = RunningServer.start();
                RunningServer other = RunningServer.start();
                RunningServer replica = RunningServer.start();
                RawClient client = replica.connect()) {
            for (RunningServer primary : List.of(one, other)) {
                client.call("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
                for (int total = 1; total <= 3; total++) {
                    client.await("replication", "master_total_sync_attempts:" + total);
                    client.await("replication", "master_link_status:up");
                    assertEquals("1", info(client).get("master_current_sync_attempts"));
                    if (total < 3) {
                        assertEquals(":1\r\n", client.call("CLIENT", "KILL", "TYPE", "master"));
                    }
                }
            }
        }
    }

    @Test
    void countsBusLinks() throws IOException {
        try (RunningServer one = RunningServer.clusterNode();
                RunningServer other = RunningServer.clusterNode();
                RawClient client = one.connect()) {
            one.cluster()
                    .meet(
                            "127.0.0.1",
                            other.port(),
                            other.cluster().topology().myself().busPort());
            await("one link in each direction", () -> "2".equals(info(client).get("cluster_connections")));
        }
    }

    @Test
    void countsConsecutiveFailedSaves() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient client = server.connect()) {
            Path obstacle = Files.createDirectories(
                    server.directory().resolve("dump.rdb").resolve("file"));
            client.call("SAVE");
            client.call("SAVE");
            assertEquals("2", info(client).get("rdb_saves_consecutive_failures"));
            Files.delete(obstacle);
            Files.delete(server.directory().resolve("dump.rdb"));
            client.call("SAVE");
            assertEquals("0", info(client).get("rdb_saves_consecutive_failures"));
        }
    }
}
