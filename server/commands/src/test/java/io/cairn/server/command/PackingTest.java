package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.types.element.MemberHash;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks when a collection with long elements is packed, and that commands have the same results in both layouts. */
final class PackingTest extends CommandScript {
    private static final String LONG = "x".repeat(65);

    /** Enough updates to make a key hot even if a period ends among them. */
    private static final int MANY = 64;

    /** In the commands, K is the key, M a member, S a score, B a lexicographic bound and T a time. */
    enum Type {
        HASH(
                "hashtable",
                2043,
                "HSET K M 1",
                "HDEL K M",
                "HGETALL K",
                "HSCAN",
                "HINCRBY K M 1, HSET K M M, HSETNX K M 2, HPEXPIRE K T FIELDS 1 M, HPERSIST K FIELDS 1 M, HLEN K, "
                        + "HSETEX K PX T FIELDS 1 M 3, HGETEX K PX T FIELDS 1 M, HGETDEL K FIELDS 1 M, HPTTL K FIELDS 1 M"),
        SET("hashtable", 2044, "SADD K M", "SREM K M", "SMEMBERS K", "SSCAN", "SISMEMBER K M, SORT K BY none"),
        ZSET(
                "skiplist",
                2037,
                "ZADD K 0 M",
                "ZREM K M",
                "ZRANGE K 0 -1 WITHSCORES",
                "ZSCAN",
                "ZADD K S M, ZADD K S M S M, ZINCRBY K S M, ZREMRANGEBYLEX K B B, ZLEXCOUNT K B B, ZRANK K M, "
                        + "ZRANGEBYLEX K B B LIMIT 1 3, ZREVRANGEBYLEX K B B, ZRANGEBYSCORE K S S, ZPOPMAX K");

        final String encoding;
        final int longestPacked;
        final String add;
        final String remove;
        final String read;
        final String scan;
        final String others;

        Type(String encoding, int longestPacked, String add, String remove, String read, String scan, String others) {
            this.encoding = encoding;
            this.longestPacked = longestPacked;
            this.add = add;
            this.remove = remove;
            this.read = read;
            this.scan = scan;
            this.others = others;
        }
    }

    @ParameterizedTest
    @EnumSource
    void editsAndLoadsPackUpToTheSameSize(Type type) {
        for (int length : new int[] {64, 65, type.longestPacked, type.longestPacked + 1}) {
            call("DEL k");
            run(type.add, "k", "x".repeat(length));
            restore("k", "loaded");
            call(
                    switch (type) {
                        case HASH -> "COPY k stored REPLACE";
                        case SET -> "SUNIONSTORE stored k";
                        case ZSET -> "ZUNIONSTORE stored 1 k";
                    });
            for (String key : List.of("k", "loaded", "stored")) {
                assertEquals(length > type.longestPacked, inRows(key), key + " " + length);
                assertEquals("$" + (length > 64 ? type.encoding : "listpack"), call("OBJECT ENCODING " + key));
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void onlyUpdatesWithoutScansMoveAValueToRows(Type type) {
        List.of("filled", "scanned", "updated").forEach(key -> run(type.add, key, LONG));
        run(type.add, "listpack", "short");
        for (int i = 0; i < MANY; i++) {
            run(type.add, "filled", "m" + i);
            for (String key : List.of("scanned", "updated", "listpack")) {
                run(type.add, key, "m");
                run(type.remove, key, "m");
            }
            run(type.read, "scanned", "");
        }
        List.of("filled", "scanned", "listpack").forEach(key -> assertFalse(inRows(key), key));
        assertTrue(inRows("updated"));
        assertEquals(call("DUMP scanned"), call("DUMP updated"));
        assertEquals("$" + type.encoding, call("OBJECT ENCODING updated"));
    }

    @Test
    void expiryTimesArePackedAndSurviveTheMoveToRows() {
        call("HSET k url " + LONG);
        for (int i = 0; i < MANY; i++) {
            call("HSET k f" + i + " 0 last " + i);
            call("HPEXPIRE k " + (1000 + i) + " FIELDS 1 f" + i);
        }
        restore("k", "loaded");
        assertFalse(inRows("k") || inRows("loaded"));
        for (int i = 0; i < MANY; i++) {
            call("HINCRBY k f1 1");
        }
        assertTrue(inRows("k"));
        sleep(1000);
        for (String key : List.of("k", "loaded")) {
            assertEquals(List.of(-2L, 1L, -1L), call("HPTTL " + key + " FIELDS 3 f0 f1 url"));
            assertEquals("$hashtable", call("OBJECT ENCODING " + key));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aScanOfAPackedValueIsCompleteFromAnyCursor(Type type) {
        createInBothLayouts(type);
        for (int i = 0; i < 10; i++) {
            run(type.add, "rows", LONG + i);
        }
        String cursor = ((List<?>) call(type.scan + " rows 0 COUNT 3"))
                .get(0)
                .toString()
                .substring(1);
        assertNotEquals("0", cursor);
        restore("rows", "rows");
        for (String from : List.of("0", cursor)) {
            assertEquals(List.of("$0", run(type.read, "rows", "")), call(type.scan + " rows " + from + " COUNT 3"));
        }
    }

    @Test
    void membersWithEqualHashesHaveTheOrderOfTheirRows() {
        Map<Integer, String> seen = new HashMap<>();
        Random random = new Random(1);
        String member;
        String other;
        do {
            member = Long.toHexString(random.nextLong());
            other = seen.put(MemberHash.of(Latin1.bytes(member)), member);
        } while (other == null);
        for (String members : List.of(member + " " + other, other + " " + member)) {
            createInBothLayouts(Type.SET);
            assertSameReplies("SADD K " + members);
            assertSameReplies("DUMP K");
        }
    }

    @Seeded(runs = 3, longRuns = 100)
    void bothLayoutsHaveTheSameResults(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 30; round++) {
            Type type = Type.values()[round % 3];
            String[] commands = String.join(", ", type.add, type.add, type.remove, type.read, type.others)
                    .split(", ");
            createInBothLayouts(type);
            for (int i = 0; i < 60; i++) {
                assertSameReplies(Stream.of(pick(random, commands).split(" "))
                        .map(word -> argument(word, random))
                        .collect(Collectors.joining(" ")));
                assertSameReplies("DUMP K");
                assertSameReplies("OBJECT ENCODING K");
                sleep(1);
            }
        }
    }

    private static String argument(String word, Random random) {
        return switch (word) {
            case "M" -> pick(random, "a", "b", "c", "7", LONG, "d".repeat(850), "e".repeat(1030));
            case "S" -> pick(random, "-0", "0", "1", "-1", "inf");
            case "B" ->
                random.nextInt(4) == 0 ? pick(random, "-", "+") : pick(random, "[", "(") + argument("M", random);
            case "T" -> Integer.toString(random.nextInt(20));
            default -> word;
        };
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private void createInBothLayouts(Type type) {
        call("DEL packed rows");
        run(type.add, "packed", LONG);
        run(type.add, "rows", LONG);
        run(type.add, "rows", LONG.repeat(40));
        run(type.remove, "rows", LONG.repeat(40));
        assertTrue(inRows("rows"));
        assertFalse(inRows("packed"));
    }

    private void assertSameReplies(String command) {
        assertEquals(run(command, "rows", ""), run(command, "packed", ""), command);
    }

    private Object run(String command, String key, String member) {
        return call(command.replace(" K", " " + key).replace(" M", " " + member));
    }

    private void restore(String from, String to) {
        String payload = call("DUMP " + from).toString().substring(1);
        assertEquals("+OK", node.call("RESTORE", to, "0", payload, "REPLACE"));
    }

    private boolean inRows(String key) {
        node.commit();
        node.batch().begin(START);
        try {
            return MetaRow.inRows(Objects.requireNonNull(node.batch().readStored(0, Latin1.bytes(key))));
        } finally {
            node.batch().abandon();
        }
    }
}
