package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.server.differential.Node;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the commands of Redis 8.10, which is not among the peers, against models and fixed replies. */
final class Redis810CommandsTest extends CommandScript {
    private static final String SYNTAX = "-ERR syntax error";

    private String text(String line) {
        return call(line).toString().replace("$", "");
    }

    private static List<String> numbers(int from, int count) {
        return IntStream.range(from, from + count)
                .mapToObj(i -> "e" + i)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    @Seeded(runs = 1, longRuns = 20)
    void lmovemAgreesWithAModelAndWithItsReplay(long seed) throws IOException {
        Random random = new Random(seed);
        List<List<String>> lists = List.of(numbers(0, 2500), new ArrayList<>(), new ArrayList<>());
        call("RPUSH 0 " + String.join(" ", lists.get(0)));
        for (int round = 0; round < 200; round++) {
            int from = random.nextInt(3);
            int to = random.nextInt(3);
            boolean fromHead = random.nextBoolean();
            boolean toHead = random.nextBoolean();
            boolean isExact = random.nextBoolean();
            boolean isBulk = random.nextBoolean();
            int count = 1 + random.nextInt(random.nextInt(3) == 0 ? 3000 : 5);
            List<String> source = lists.get(from);
            List<String> moved = new ArrayList<>();
            for (int left = isExact && source.size() < count ? 0 : Math.min(count, source.size()); left > 0; left--) {
                moved.add(source.remove(fromHead ? 0 : source.size() - 1));
            }
            if (isBulk ? !fromHead : toHead) {
                Collections.reverse(moved);
            }
            lists.get(to).addAll(toHead ? 0 : lists.get(to).size(), moved);
            String line = "LMOVEM " + from + " " + to + (fromHead ? " LEFT" : " RIGHT") + (toHead ? " LEFT" : " RIGHT")
                    + (isExact ? " EXACTLY " : " COUNT ") + count + (isBulk ? " BULK" : " OBO");
            assertEquals(moved.isEmpty() ? text("LPOP missing 1") : moved.toString(), text(line), line);
        }
        node.commit();
        try (Node replica = new Node(
                new MemoryRowStore(), Files.createDirectory(directory.resolve("replica")), () -> START, random)) {
            replica.applyLogOf(node);
            for (int key = 0; key < 3; key++) {
                assertEquals(lists.get(key).toString(), text("LRANGE " + key + " 0 -1"));
                assertEquals(call("LRANGE " + key + " 0 -1"), replica.call("LRANGE", "" + key, "0", "-1"));
            }
        }
    }

    @Test
    void lmovemIsLoggedAtomicallyAndKeepsTheExpiryOfARotatedList() {
        call("RPUSH a 1 2 3 4");
        call("EXPIRE a 100");
        assertEquals(List.of("MULTI", "LPOP a 1", "RPUSH b 1", "EXEC"), effects("BLMOVEM a b LEFT RIGHT 0"));
        assertEquals(List.of(), effects("LMOVEM a b LEFT RIGHT EXACTLY 4 BULK"));
        assertEquals(
                List.of("MULTI", "LPUSH a 2 3 4", "RPOP a 3", "EXEC"),
                effects("LMOVEM a a LEFT LEFT COUNT 9223372036854775807 OBO"));
        assertEquals("[4, 3, 2]", text("LRANGE a 0 -1"));
        assertEquals(100L, call("TTL a"));
    }

    @Test
    void lmovemChecksItsArguments() {
        call("RPUSH list 1");
        call("SET string 1");
        for (String rest :
                List.of("UP", "LEFT COUNT", "LEFT COUNT 1", "LEFT ALL 1 OBO", "LEFT COUNT 1 X", "LEFT COUNT 1 OBO X")) {
            assertEquals(SYNTAX, call("LMOVEM list b LEFT " + rest), rest);
        }
        assertEquals("-ERR count should be greater than 0", call("LMOVEM list b LEFT LEFT EXACTLY 0 OBO"));
        assertEquals("-ERR timeout is negative", call("BLMOVEM list b LEFT LEFT -1"));
        assertEquals(WRONG_TYPE, call("LMOVEM string list LEFT LEFT"));
        assertEquals(WRONG_TYPE, call("LMOVEM list string LEFT LEFT"));
        assertEquals(call("LPOP missing 1"), call("LMOVEM list string LEFT LEFT EXACTLY 2 OBO"));
        assertEquals(1L, call("LLEN list"));
    }

    @Seeded(runs = 1, longRuns = 20)
    void cardinalitiesAgreeWithAModel(long seed) {
        Random random = new Random(seed);
        List<List<String>> sets = new ArrayList<>(List.of(List.of()));
        for (int key = 1; key < 12; key++) {
            sets.add(numbers(random.nextInt(600), key % 3 == 0 ? 300 : 40));
            call("SADD " + key + " " + String.join(" ", sets.get(key)));
        }
        for (int round = 0; round < 100; round++) {
            List<Integer> keys =
                    random.ints(1 + random.nextInt(12), 0, 12).boxed().toList();
            Set<String> union = new HashSet<>();
            keys.stream().skip(1).forEach(key -> union.addAll(sets.get(key)));
            long difference = sets.get(keys.get(0)).stream()
                    .filter(member -> !union.contains(member))
                    .count();
            union.addAll(sets.get(keys.get(0)));
            String inputs =
                    keys.size() + " " + keys.stream().map(String::valueOf).collect(Collectors.joining(" "));
            long limit = 1L + random.nextInt(400);
            assertEquals((long) union.size(), call("SUNIONCARD " + inputs));
            assertEquals(Math.min(limit, union.size()), call("SUNIONCARD " + inputs + " APPROX LIMIT " + limit));
            assertEquals(difference, call("SDIFFCARD " + inputs + " LIMIT 0"));
            assertEquals(Math.min(limit, difference), call("SDIFFCARD " + inputs + " LIMIT " + limit));
        }
        call("SET string 1");
        assertEquals(WRONG_TYPE, call("SDIFFCARD 2 missing string"));
        assertEquals(SYNTAX, call("SDIFFCARD 1 1 APPROX"));
        assertEquals(SYNTAX, call("SUNIONCARD 1 1 LIMIT"));
    }

    @Test
    void himportReplacesAHashAndItsExpiry() {
        assertEquals("+OK", call("HIMPORT PREPARE user name zip age"));
        assertEquals(List.of("HSET new age 3 zip 2 name 1"), effects("HIMPORT SET new user 1 2 3"));
        call("HSET old age 0 " + String.join(" ", numbers(0, 2000)));
        call("EXPIRE old 100");
        call("HEXPIRE old 50 FIELDS 1 age");
        assertEquals(
                List.of("MULTI", "DEL old", "HSET old age 3 zip 2 name 1", "EXEC"),
                effects("HIMPORT SET old user 1 2 3"));
        sleep(200_000);
        assertEquals("[3, 2, 1]", text("HVALS old"));
    }

    @Test
    void himportManagesFieldsets() {
        call("SET string 1");
        assertEquals(WRONG_TYPE, call("HIMPORT SET string a 1"));
        assertEquals("-ERR no such fieldset", call("HIMPORT SET k a 1"));
        assertEquals(List.of(), effects("HIMPORT PREPARE a f"));
        call("HIMPORT PREPARE a f g");
        assertEquals("-ERR duplicate field name in fieldset", call("HIMPORT PREPARE a f g f"));
        assertEquals("-ERR value count does not match fieldset field count", call("HIMPORT SET k a 1"));
        assertEquals("+OK", call("HIMPORT SET k a 1 2"));
        call("HIMPORT PREPARE b f");
        call("HIMPORT PREPARE \"\" \"\"");
        assertEquals(1L, call("HIMPORT DISCARD a"));
        assertEquals(0L, call("HIMPORT DISCARD a"));
        assertEquals(2L, call("HIMPORT DISCARDALL"));
    }

    @Test
    void aRetriedTransactionStartsWithTheSameFieldsets() {
        Fieldsets fieldsets = new Fieldsets();
        List<Fieldsets.Field> fields = List.of(new Fieldsets.Field(new byte[1000], 0));
        fieldsets.put(Latin1.bytes("old"), fields);
        for (int attempt = 0; attempt < 3; attempt++) {
            fieldsets.beginAttempt();
            assertNull(fieldsets.get(Latin1.bytes("new")));
            assertTrue(fieldsets.remove(Latin1.bytes("old")));
            assertEquals(0, fieldsets.heapBytes());
            fieldsets.put(Latin1.bytes("new"), fields);
        }
        fieldsets.endTransaction();
        fieldsets.beginAttempt();
        assertEquals(fields, fieldsets.get(Latin1.bytes("new")));
        assertTrue(fieldsets.heapBytes() > 1000);
    }

    /** Creates the streams A, B and C with three entries each, which take 31 bytes in a reply. */
    private void streams() {
        for (String key : List.of("A", "B", "C")) {
            for (int i = 1; i <= 3; i++) {
                call("XADD " + key + " 0-" + i + " f v");
            }
            call("XGROUP CREATE " + key + " g 0");
        }
    }

    /** The stream names and sequence numbers in a reply. */
    private String ids(String line) {
        return Pattern.compile("[ABC]|(?<=0-)\\d")
                .matcher(text(line))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.joining());
    }

    @Test
    void xreadLimitsTheWholeReply() {
        streams();
        String all = " STREAMS A B C 0 0 0";
        assertEquals("A123B1", ids("XREAD MAXCOUNT 4" + all));
        assertEquals("A12B12", ids("XREAD COUNT 2 MAXCOUNT 4" + all));
        assertEquals("B3", ids("XREAD MAXSIZE 1 STREAMS A B C $ + 0"));
        assertEquals("A123", ids("XREAD MAXSIZE 93" + all));
        assertEquals("A123B1", ids("XREAD MAXSIZE 94 MAXCOUNT 5" + all));
        assertEquals("-ERR MAXCOUNT must be greater than or equal to COUNT", call("XREAD MAXCOUNT 1 COUNT 2" + all));
        assertEquals("-ERR MAXCOUNT must be a positive integer", call("XREAD MAXCOUNT 0" + all));
        assertEquals("-ERR MAXSIZE must be a positive integer", call("XREAD MAXSIZE -1" + all));
    }

    @Test
    void xreadgroupDeliversOnlyWhatItReturns() {
        streams();
        assertEquals("A123B1", ids("XREADGROUP GROUP g c MAXCOUNT 4 STREAMS A B C > > >"));
        assertEquals("B2", ids("XREADGROUP GROUP g c MAXSIZE 1 STREAMS A B C > > >"));
        assertEquals("12", ids("XPENDING B g - + 9"));
        assertEquals("A123B1", ids("XREADGROUP GROUP g c MAXCOUNT 4 STREAMS A B C 0 0 0"));
        assertEquals("CA1", ids("XREADGROUP GROUP g c MAXSIZE 1 STREAMS C A 0 0"));
        assertEquals("A123B1", ids("XREADGROUP GROUP g d MAXCOUNT 4 CLAIM 0 STREAMS A B C > > >"));
        assertEquals("2", ids("XPENDING B g - + 9 c"));
        assertEquals(
                List.of("MULTI", "XCLAIM", "XGROUP", "EXEC"),
                effects("XREADGROUP GROUP g c MAXCOUNT 1 STREAMS B C > >").stream()
                        .map(effect -> effect.split(" ")[0])
                        .toList());
    }
}
