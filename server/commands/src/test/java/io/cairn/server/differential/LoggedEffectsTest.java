package io.cairn.server.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.memory.MemoryRowStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that logged effects give the same result on a replica whose clock lags and whose sets have a different order.
 */
final class LoggedEffectsTest {
    private static final long NOW = 1_700_000_000_000L;

    @TempDir
    Path directory;

    private Node node(String name, long millis) throws IOException {
        return new Node(new MemoryRowStore(), directory.resolve(name), () -> millis, new Random(1));
    }

    private static Object call(Node node, String command) {
        return node.call(Arrays.stream(command.split(" "))
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new));
    }

    @Test
    void replicaUsesThePrimarysStreamDeliveryTimes() throws IOException {
        try (Node primary = node("primary", NOW);
                Node replica = node("replica", NOW - 5000)) {
            call(primary, "xadd stream 1-1 field value");
            call(primary, "xgroup create stream group 0");
            call(primary, "xreadgroup group group alice streams stream >");
            call(primary, "xadd stream 1-2 field value");
            call(primary, "xclaim stream group bob 0 1-2 force idle 1000");
            replica.applyLogOf(primary);
            String pending = "[[$1-1, $alice, " + NOW + ", 1], [$1-2, $bob, " + (NOW - 1000) + ", 2]]";
            for (Node node : new Node[] {primary, replica}) {
                String info = call(node, "xinfo stream stream full").toString();
                assertTrue(info.contains(pending), info);
            }
        }
    }

    @Test
    void sortStoreWithEqualWeightsIsDeterministic() throws IOException {
        try (Node primary = node("primary", NOW)) {
            call(primary, "sadd set c a b");
            call(primary, "set weight:b x");
            call(primary, "rpush list old");
            long before = primary.position();
            call(primary, "sort set by weight:* alpha store list");
            call(primary, "sort set by weight:* alpha desc limit 0 1 get # get none:* store other");
            assertEquals("[$c, $a, $b]", call(primary, "lrange list 0 -1").toString());
            assertEquals(
                    List.of(
                            "\"MULTI\"",
                            "\"DEL\" \"list\"",
                            "\"RPUSH\" \"list\" \"c\" \"a\" \"b\"",
                            "\"EXEC\"",
                            "\"RPUSH\" \"other\" \"b\" \"\""),
                    primary.effects(before).stream().map(Answers::text).toList());
        }
    }

    /** Valkey 9.1 rejects hexadecimal scores, and an empty string as a number to sort by. */
    @Test
    void numbersAreLoggedInAFormThatEveryReplicaParses() throws IOException {
        try (Node primary = node("primary", NOW)) {
            call(primary, "rpush list  3");
            call(primary, "rpush hexadecimal 0x10");
            assertTrue(call(primary, "sort hexadecimal").toString().startsWith("-ERR One or more scores"));
            long before = primary.position();
            call(primary, "zadd zset 1.50 0x1 -0x1p4 b");
            call(primary, "zincrby zset 0X.8 b");
            call(primary, "zunionstore union 1 zset weights 0x2");
            call(primary, "sort list store sorted");
            assertEquals(
                    List.of(
                            "\"zadd\" \"zset\" \"1.50\" \"0x1\" \"-16\" \"b\"",
                            "\"zincrby\" \"zset\" \"0.5\" \"b\"",
                            "\"zunionstore\" \"union\" \"1\" \"zset\" \"weights\" \"2\"",
                            "\"RPUSH\" \"sorted\" \"\" \"3\""),
                    primary.effects(before).stream().map(Answers::text).toList());
        }
    }

    @Test
    void storedGeoResultsAreLoggedAsScores() throws IOException {
        try (Node primary = node("primary", NOW)) {
            call(primary, "geoadd places 13.361389 38.115556 Palermo 15.087269 37.502669 Catania");
            long before = primary.position();
            call(primary, "geosearchstore near places fromlonlat 15 37 byradius 100 km");
            call(primary, "georadius places 15 37 100 km store near");
            call(primary, "georadius places 0 0 1 km store near");
            call(primary, "georadius places 0 0 1 km store near");
            assertEquals(
                    List.of(
                            "\"ZADD\" \"near\" \"3479447370796909\" \"Catania\"",
                            "\"MULTI\"",
                            "\"DEL\" \"near\"",
                            "\"ZADD\" \"near\" \"3479447370796909\" \"Catania\"",
                            "\"EXEC\"",
                            "\"DEL\" \"near\""),
                    primary.effects(before).stream().map(Answers::text).toList());
        }
    }

    /** Which members lie between two others is up to the layout, unless all have one score. */
    @Test
    void lexRangesAreRemovedAndStoredAlikeInAnyEncoding() throws IOException {
        String large = "x".repeat(2100);
        try (Node primary = node("primary", NOW);
                Node replica = node("replica", NOW)) {
            call(replica, "zadd mixed 5 " + large);
            call(primary, "zadd mixed 1 b 2 a 3 d 4 c");
            call(primary, "zrangestore near mixed [d [b bylex rev");
            assertEquals("[$d, $c]", call(primary, "zrange near 0 -1").toString());
            call(primary, "zremrangebylex mixed [b [b");
            assertEquals("[$d, $c]", call(primary, "zrange mixed 0 -1").toString());
            replica.applyLogOf(primary);
            call(replica, "zrem mixed " + large);
            assertEquals("[$d, $c]", call(replica, "zrange near 0 -1").toString());
            assertEquals("[$d, $c]", call(replica, "zrange mixed 0 -1").toString());
        }
    }

    @Test
    void lexRangesAreLoggedByMemberUnlessAllScoresAreEqual() throws IOException {
        try (Node primary = node("primary", NOW)) {
            call(primary, "zadd mixed 1 b 2 a 3 d 4 c");
            call(primary, "zadd equal 0 a 0 b 0 c -0 d");
            long before = primary.position();
            call(primary, "zrangestore near mixed [b [d bylex limit 0 1");
            call(primary, "zrangestore near mixed [x [y bylex");
            call(primary, "zrangestore near mixed [x [y bylex");
            call(primary, "zremrangebylex mixed [b [b");
            call(primary, "zrangestore near equal [b [c bylex");
            call(primary, "zremrangebylex equal [b [d");
            assertEquals(
                    List.of(
                            "\"ZADD\" \"near\" \"1\" \"b\"",
                            "\"DEL\" \"near\"",
                            "\"ZREM\" \"mixed\" \"b\" \"a\"",
                            "\"zrangestore\" \"near\" \"equal\" \"[b\" \"[c\" \"bylex\"",
                            "\"zremrangebylex\" \"equal\" \"[b\" \"[d\""),
                    primary.effects(before).stream().map(Answers::text).toList());
        }
    }
}
