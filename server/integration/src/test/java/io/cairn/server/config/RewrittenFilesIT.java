package io.cairn.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests every line that a real server's {@code CONFIG REWRITE} writes after its directives have been set to values that
 * it accepts.
 */
class RewrittenFilesIT {
    private static final String CHOICES = "must be one of the following: ";

    /** What would end the connection of this test, or make the server listen elsewhere. */
    private static final Set<String> LEFT_ALONE = Set.of("bind", "port", "unixsocket", "dir", "maxclients");

    /** What {@code nodes.conf} cannot hold, though the server takes it. */
    private static final Set<String> REFUSED = Set.of("cluster-announce-ip \"a b\"");

    @TempDir
    Path directory = Path.of("");

    @ParameterizedTest
    @EnumSource(names = {"INSTALLED", "REDIS_8_6", "VALKEY_9_1"})
    void acceptsFilesRewrittenByRealServers(PeerServer server) throws IOException {
        Path file = directory.resolve("redis.conf");
        Files.writeString(file, "");
        Set<String> lines = new TreeSet<>();
        try (RedisProcess peer = RedisProcess.start(server.program(), directory, file.toString());
                RespClient client = peer.client()) {
            Map<String, List<String>> values = values(client);
            int rounds = values.values().stream().mapToInt(List::size).max().orElseThrow();
            for (int round = 0; round < rounds; round++) {
                for (Map.Entry<String, List<String>> directive : values.entrySet()) {
                    if (round < directive.getValue().size()) {
                        client.call(
                                "CONFIG",
                                "SET",
                                directive.getKey(),
                                directive.getValue().get(round));
                    }
                }
                assertEquals("OK", client.call("CONFIG", "REWRITE"));
                lines.addAll(Files.readAllLines(file));
            }
        }
        assertTrue(lines.size() > 300, "few lines: " + lines.size());
        List<String> refused = new ArrayList<>();
        for (String line : lines) {
            String refusal = refusal(line);
            if (!refusal.isEmpty() && !REFUSED.contains(line)) {
                refused.add(line + ": " + refusal);
            }
        }
        assertEquals(List.of(), refused);
    }

    /** Those that cannot be changed, as all of these servers write them. */
    @Test
    void acceptsRewrittenImmutableDirectives() throws IOException {
        for (String line : """
            always-show-logo yes
            aof-rewrite-cpulist "a b"
            aof_rewrite_cpulist "a b"
            appenddirname "a b"
            appendfilename "a b"
            bgsave-cpulist "a b"
            bgsave_cpulist "a b"
            bio-cpulist "a b"
            bio_cpulist "a b"
            cluster-config-file "a b"
            cluster-databases 200
            cluster-enabled yes
            cluster-port 300
            databases 10000
            dbfilename "a b"
            disable-thp no
            enable-debug-command local
            enable-module-command local
            enable-protected-configs local
            hash-seed "a b"
            io-threads 7
            io-threads-do-reads yes
            mptcp yes
            rdbchecksum no
            rdma-completion-vector 300
            repl-mptcp yes
            server-cpulist "a b"
            server_cpulist "a b"
            set-proc-title no
            socket-mark-id 300
            syslog-enabled yes
            syslog-ident "a b"
            tcp-backlog 300
            unixsocketgroup "a b"
            unixsocketperm 300
            """.split("\n")) {
            assertEquals("", refusal(line), line);
        }
    }

    /** For each directive that can be changed some values that the server takes, the present one last. */
    private static Map<String, List<String>> values(RespClient client) throws IOException {
        Map<String, List<String>> values = new TreeMap<>();
        List<Object> all = client.list("CONFIG", "GET", "*");
        for (int i = 0; i < all.size(); i += 2) {
            String name = text(all.get(i));
            String present = text(all.get(i + 1));
            if (LEFT_ALONE.contains(name)) {
                continue;
            }
            List<String> tried = new ArrayList<>();
            String refusal = client.call("CONFIG", "SET", name, "no such value") instanceof RespClient.Failure failure
                    ? failure.message()
                    : "";
            int choices = refusal.indexOf(CHOICES);
            if (choices >= 0) {
                tried.addAll(
                        List.of(refusal.substring(choices + CHOICES.length()).split(", ")));
            } else {
                tried.addAll(List.of("yes", "no", "127.0.0.1", "a b", "134217728", "1077", "77", "-1", "1"));
            }
            if (name.equals("timeout")) {
                tried.remove("1"); // a slow fsync in CONFIG REWRITE would make the server close this connection
            }
            tried.add(present);
            tried.removeIf(value -> {
                try {
                    return client.call("CONFIG", "SET", name, value) instanceof RespClient.Failure;
                } catch (IOException e) {
                    throw new java.io.UncheckedIOException(name + " " + value, e);
                }
            });
            values.put(name, tried);
        }
        return values;
    }

    private static String text(Object bulk) {
        return new String((byte[]) bulk, StandardCharsets.ISO_8859_1);
    }

    private String refusal(String line) throws IOException {
        Path one = directory.resolve("one.conf");
        Files.writeString(one, line + "\n");
        try {
            ConfigFile.load(new Configuration(), one.toString());
            return "";
        } catch (ConfigException e) {
            String message = String.valueOf(e.getMessage());
            return message.substring(message.lastIndexOf('\n') + 1);
        }
    }
}
