package io.cairn.server.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class GlobSetTest {
    private static byte[] random(Random random, String alphabet, int minLength) {
        byte[] bytes = new byte[minLength + random.nextInt(6)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) alphabet.charAt(random.nextInt(alphabet.length()));
        }
        return bytes;
    }

    private static byte[] numbered(String format, int number) {
        return String.format(Locale.ROOT, format, number).getBytes(ISO_8859_1);
    }

    @Test
    void matchesWhatAnyOfItsPatternsMatches() {
        Random random = new Random(1);
        for (int round = 0; round < 2000; round++) {
            List<byte[]> patterns = Stream.generate(() -> random(random, "aab\u00ff\u007f**?[]^-\\", 2))
                    .limit(random.nextInt(20))
                    .toList();
            GlobSet set = new GlobSet(patterns);
            for (int i = 0; i < 100; i++) {
                byte[] name = random(random, "aab\u00ff\u007f]-\\", 0);
                assertEquals(
                        patterns.stream().anyMatch(pattern -> new Glob(pattern).matches(name)),
                        set.matches(name),
                        "round " + round);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"app:t%d:*", "*:t%d:*", "app:*t%d:c?rt", "[a-c]pp:t%d:*"})
    void triesOnlyThePatternThatCanMatch(String format) {
        GlobSet set = new GlobSet(
                IntStream.range(0, 5000).mapToObj(i -> numbered(format, i)).toList());
        for (int tenant : new int[] {0, 17, 4999}) {
            byte[] name = numbered("app:t%d:cart", tenant);
            assertTrue(set.matches(name));
            assertEquals(1, set.candidates(name).size());
        }
        assertFalse(set.matches(numbered("app:t%d:cart", 5000)));
    }
}
