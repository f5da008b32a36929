package io.cairn.engine.replay;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.testing.Seeded;
import java.io.ByteArrayOutputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnitScannerTest {
    @Test
    void findsTheEndOfACommandWithMoreArgumentsThanItKeeps() {
        Stream stream = new Stream(new SplittableRandom(0));
        String[] words = Collections.nCopies(10_000, "1").toArray(String[]::new);
        UnitScanner scanner = new UnitScanner(0, false);
        for (String name : List.of("SADD", "JSON.ARRAPPEND")) {
            words[0] = name;
            stream.bytes.reset();
            stream.command(words);
            scanner.scan(ByteBuffer.wrap(stream.bytes.toByteArray()));
            assertEquals(stream.bytes.size(), scanner.unitEnd());
            assertEquals(name.startsWith("JSON"), scanner.takeIsAmbiguous());
        }
    }

    /** A random stream, and which database is selected where each of its units ends. */
    private static final class Stream {
        final SplittableRandom random;
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        final TreeMap<Integer, Integer> units = new TreeMap<>();
        private int db = -1;

        Stream(SplittableRandom random) {
            this.random = random;
        }

        void unit() {
            switch (random.nextInt(8)) {
                case 0 -> select();
                case 1 -> bytes.write('\n');
                case 2 -> command(random.nextBoolean() ? "PING" : "ping");
                case 3 -> {
                    command(random.nextBoolean() ? "MULTI" : "Multi");
                    for (int i = random.nextInt(4); i > 0; i--) {
                        if (random.nextInt(3) == 0) {
                            select();
                        } else {
                            set();
                        }
                    }
                    command("EXEC");
                }
                case 4 -> bytes.writeBytes("*0\r\n".getBytes(US_ASCII));
                default -> set();
            }
            units.put(bytes.size(), db);
        }

        private void set() {
            // Names and values that look like what the scanner looks for.
            String[] words = {
                "SELECTED", "MULT", "EXEC\r\n", "*1\r\n$5\r\nMULTI\r\n", "", "SET", "select", "x".repeat(300)
            };
            String first = words[random.nextInt(words.length - 2)];
            command(first.equals("EXEC") ? "SET" : first, words[random.nextInt(8)], words[random.nextInt(8)]);
        }

        private void select() {
            db = random.nextInt(3) == 0 ? 1_000_000_000 + random.nextInt(9) : random.nextInt(16);
            command(random.nextBoolean() ? "SELECT" : "sElEcT", Integer.toString(db));
        }

        private void command(String... words) {
            bytes.writeBytes(("*" + words.length + "\r\n").getBytes(US_ASCII));
            for (String word : words) {
                bytes.writeBytes(("$" + word.length() + "\r\n" + word + "\r\n").getBytes(US_ASCII));
            }
        }
    }

    @Seeded(runs = 200, longRuns = 20_000)
    void findsUnitBoundariesInAnyChunking(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Stream stream = new Stream(random);
        for (int i = 1 + random.nextInt(30); i > 0; i--) {
            stream.unit();
        }
        byte[] all = stream.bytes.toByteArray();
        UnitScanner scanner = new UnitScanner(-1, false);
        ByteBuffer buffer = ByteBuffer.wrap(all).limit(0);
        int most = 1 + random.nextInt(random.nextBoolean() ? 3 : 200);
        for (int at = 0; at < all.length; ) {
            int to = Math.min(all.length, at + 1 + random.nextInt(most));
            Map.Entry<Integer, Integer> last = stream.units.floorEntry(to);
            int expected = last == null || last.getKey() <= at ? -1 : last.getKey();
            scanner.scan(buffer.limit(to));
            assertEquals(expected, scanner.unitEnd(), "from " + at + " to " + to);
            assertEquals(last == null ? -1 : last.getValue(), scanner.db());
            at = to;
        }
        assertEquals(all.length, scanner.unitEnd());
    }

    @Test
    void reportsMissingBytesOfALargeArgument() {
        byte[] begun = "*2\r\n$3\r\nSET\r\n$500\r\nabc".getBytes(US_ASCII);
        UnitScanner scanner = new UnitScanner(0, false);
        scanner.scan(ByteBuffer.wrap(begun));
        assertEquals(-1, scanner.unitEnd());
        assertEquals(497, scanner.minRemaining());
    }

    private static ByteBuffer request(String words) {
        StringBuilder text = new StringBuilder("*" + words.split(" ", -1).length + "\r\n");
        for (String word : words.split(" ", -1)) {
            text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return ByteBuffer.wrap(text.toString().getBytes(US_ASCII));
    }

    @Test
    void keepsLittleOfTheValuesOfAJsonCommand() {
        ByteBuffer request = request("JSON.ARRAPPEND k $" + (" " + "1".repeat(300)).repeat(10_000));
        UnitScanner scanner = new UnitScanner(0, false);
        scanner.scan(request("JSON.ARRAPPEND k $.a 1")); // loads the classes
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        scanner.scan(request);
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;
        assertEquals(request.limit(), scanner.unitEnd());
        assertTrue(allocated < 10_000 * 100, "allocated " + allocated);
    }

    @Test
    void readsThePathsOfJsonCommandsAndTheKeysOfMset() {
        UnitScanner scanner = new UnitScanner(0, false);
        Map.of(
                        "JSON.DEL k $.a_long_name..a", true,
                        "JSON.ARRPOP k FORMAT EXPAND $.a_long_name..a", true,
                        "JSON.SET k $ [1] NX FPHA FP16", true,
                        "JSON.MSET j $ 1 k $.a_long_name..a 1", true,
                        "JSON.MSET a_long_prefix:1 a 1 a_long_prefix:1 a 1", true,
                        "JSON.MSET a_long_prefix:1 a 1 a_long_prefix:2 a 1", false)
                .forEach((command, isAmbiguous) -> {
                    scanner.scan(request(command));
                    assertEquals(isAmbiguous, scanner.takeIsAmbiguous(), command);
                });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "junk",
                "*x\r\n",
                "*1\n$4\r\n",
                "*\r\n",
                "*1\r\nPING\r\n",
                "*1\r\n$4\r\nPINGS\r\n",
                "*1\r\n$4\r\nPING\n\n",
                "*99999999999\r\n",
                "*1\r\n$2147483648\r\n",
                "*2\r\n$6\r\nSELECT\r\n$1\r\nx\r\n",
                "*1\r\n$6\r\nSELECT\r\n",
                "*2\r\n$6\r\nSELECT\r\n$11\r\n00000000000\r\n"
            })
    void refusesMalformedInputAndKeepsTheLastUnitEnd(String damage) {
        byte[] bytes = ("*1\r\n$4\r\nPING\r\n" + damage).getBytes(US_ASCII);
        UnitScanner scanner = new UnitScanner(0, false);
        assertThrows(ProtocolException.class, () -> scanner.scan(ByteBuffer.wrap(bytes)));
        assertEquals(14, scanner.unitEnd());
        assertTrue(scanner.db() == 0);
    }
}
