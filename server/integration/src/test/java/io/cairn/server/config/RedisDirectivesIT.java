package io.cairn.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.Seeded;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares how Cairn and Redis handle the same directive values. */
class RedisDirectivesIT {
    /** These also accept the values of Valkey, which the error lists. */
    private static final Set<String> OWN_WORDS = Set.of("shutdown-on-sigint", "repl-diskless-load");

    /** Any value is accepted, with a warning: the valid ones depend on the machine, or differ between Redis and Valkey. */
    private static final Set<String> UNCHECKED = Set.of("locale-collate", "cluster-slot-stats-enabled");

    /** What would make the real server listen, connect or look for files elsewhere, or turn its client away. */
    private static final Set<String> LEFT_ALONE = Set.of(
            "bind",
            "port",
            "replicaof",
            "slaveof",
            "dir",
            "dbfilename",
            "requirepass",
            "maxclients",
            "tls-port",
            "watchdog-period",
            "timeout");

    /** More, or less, is taken here, for reasons that stand with the directive; or nobody sees a difference. */
    private static final Set<String> OWN_VALUES = Set.of(
            "activedefrag",
            "cluster-announce-ip",
            "cluster-node-timeout",
            "client-query-buffer-limit",
            "hz",
            "io-threads",
            "maxmemory",
            "maxmemory-clients",
            "maxmemory-samples",
            "key-memory-histograms",
            "proc-title-template",
            "proto-max-bulk-len",
            "repl-backlog-size",
            "tls-cluster",
            "tls-replication");

    /** Each once taken, and of no use. */
    private static final Map<String, String> BROKEN = Map.of(
            "client-output-buffer-limit",
            "normal 1000000 2000000 -3",
            "oom-score-adj-values",
            "1 2 30000",
            "shutdown-on-sigterm",
            "save nosave");

    private static final List<String> PLAIN = List.of(
            "-2147483649",
            "-1",
            "0",
            "1",
            "100",
            "65536",
            "2147483648",
            "9223372036854775807",
            "1.5",
            "1kb",
            "2Gb",
            "-1kb",
            "yes",
            "No",
            "rubbish"); // not "nonsense", whose letters are classes of events since Redis 8.2

    private static final List<String> IN_LISTS = List.of(
            "normal", "replica", "pubsub", "Master", "1000000", "2000000", "900", "0", "-3", "-2000", "30000", "50.0",
            "99.90", "3e1", "100.1", "save", "nosave", "now", "force", "default", "always", "KEA", "gx$", "5%");

    @Test
    void refusesWhatRedisRefuses(@TempDir Path directory) throws IOException {
        List<String> compared = new ArrayList<>();
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RespClient client = redis.client()) {
            for (Directive directive : RedisDirectives.ALL) {
                String name = directive.name();
                if (client.list("CONFIG", "GET", name).isEmpty() || UNCHECKED.contains(name)) {
                    continue;
                }
                for (String value : List.of("nonsense", "-1", directive.defaultValue())) {
                    String theirs = theirs(client, name, value);
                    String ours = refusal(new Configuration(), name, value);
                    assertEquals(theirs.isEmpty(), ours.isEmpty(), name + " " + value + ": " + theirs + ours);
                    if (!OWN_WORDS.contains(name)) {
                        assertEquals(theirs, ours);
                    }
                }
                compared.add(name);
            }
        }
        assertFalse(compared.isEmpty());
    }

    @ParameterizedTest
    @EnumSource(names = {"REDIS_8_6", "VALKEY_9_1"})
    void acceptsEveryDirectiveOfRealServers(PeerServer peer, @TempDir Path directory) throws IOException {
        try (RedisProcess redis = RedisProcess.start(peer.program(), directory);
                RespClient client = redis.client()) {
            List<?> pairs = client.list("CONFIG", "GET", "*");
            Set<String> unknown = new TreeSet<>();
            for (int i = 0; i < pairs.size(); i += 2) {
                unknown.add(new String((byte[]) pairs.get(i), StandardCharsets.UTF_8));
            }
            unknown.removeAll(new Configuration().names());
            assertEquals(Set.of(), unknown);
        }
    }

    /** Numbers at their limits, units and lists, whole and broken. */
    @Seeded(runs = 2, longRuns = 50)
    void acceptsAndShowsUnusualValuesAsRedisDoes(long seed, @TempDir Path directory) throws IOException {
        Random random = new Random(seed);
        List<String> differences = new ArrayList<>();
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RespClient client = redis.client()) {
            for (Directive directive : Stream.concat(Directives.ALL.stream(), RedisDirectives.ALL.stream())
                    .toList()) {
                String name = directive.name();
                String before = shown(client, name);
                if (before == null
                        || !directive.mutable()
                        || LEFT_ALONE.contains(name)
                        || OWN_VALUES.contains(name)
                        || UNCHECKED.contains(name)) {
                    continue;
                }
                for (String value : values(random, directive)) {
                    Configuration configuration = new Configuration();
                    refusal(configuration, name, before);
                    String ours = refusal(configuration, name, value);
                    String theirs = theirs(client, name, value);
                    if (theirs.isEmpty() != ours.isEmpty()
                            || !configuration.shown(directive).equals(shown(client, name))) {
                        differences.add(name + " '" + value + "' is '" + shown(client, name) + "', here '"
                                + configuration.shown(directive) + "' " + theirs + ours);
                    }
                    assertEquals("", theirs(client, name, before));
                }
            }
        }
        assertEquals(List.of(), differences);
    }

    private static @Nullable String shown(RespClient client, String name) throws IOException {
        List<?> pair = client.list("CONFIG", "GET", name);
        return pair.isEmpty() ? null : new String((byte[]) pair.get(1), StandardCharsets.UTF_8);
    }

    private static List<String> values(Random random, Directive directive) {
        List<String> values = new ArrayList<>(PLAIN);
        values.add(BROKEN.getOrDefault(directive.name(), directive.defaultValue()));
        boolean isList = directive.defaultValue().contains(" ")
                || directive.kind() == Directive.Kind.CHOICES
                || directive.kind() == Directive.Kind.EVENTS;
        for (int i = 0; isList && i < 40; i++) {
            List<String> words = new ArrayList<>();
            int count = random.nextInt(5);
            while (words.size() < count) {
                words.add(IN_LISTS.get(random.nextInt(IN_LISTS.size())));
            }
            if (directive.kind() == Directive.Kind.OUTPUT_LIMITS && count == 4) {
                words.set(0, IN_LISTS.get(random.nextInt(4)));
                words.set(1, "1000000"); // less would cut off the client that asks
                words.set(2, "2000000");
            }
            values.add(String.join(" ", words));
        }
        return values;
    }

    private static String theirs(RespClient client, String name, String value) throws IOException {
        return client.call("CONFIG", "SET", name, value) instanceof RespClient.Failure failure ? failure.message() : "";
    }

    private static String refusal(Configuration configuration, String name, String value) {
        try {
            configuration.set(List.of(new Configuration.Change(name, value)));
            return "";
        } catch (ConfigException e) {
            return "ERR " + e.getMessage();
        }
    }
}
