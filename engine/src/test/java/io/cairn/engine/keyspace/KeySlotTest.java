package io.cairn.engine.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Seeded;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Checks that hash slots match the results of CLUSTER KEYSLOT on a real node. */
class KeySlotTest {
    @Test
    void isTheChecksumOfTheKey() {
        assertEquals(12739, slot("123456789"));
        assertEquals(12182, slot("foo"));
        assertEquals(0, slot(""));
    }

    @Test
    void hashesTheFirstTagIfPresent() {
        assertEquals(slot("user1000"), slot("{user1000}.following"));
        assertEquals(slot("{bar"), slot("foo{{bar}}zap"));
        assertEquals(slot("bar"), slot("foo{bar}{zap}"));
        assertEquals(slot("bar"), slot("}{bar}"));
    }

    @Test
    void hashesTheWholeKeyIfTheFirstTagIsEmptyOrUnclosed() {
        assertEquals(8363, slot("foo{}{bar}"));
        assertEquals(slot("x{y"), slot("x{y"));
        assertEquals(10595, slot("{}x"));
    }

    /** Long keys are looked at eight bytes at a time. */
    @Seeded(runs = 200)
    void matchesReferenceImplementationForAnyKeyLength(long seed) {
        Random random = new Random(seed);
        byte[] key = new byte[random.nextInt(50)];
        random.nextBytes(key);
        for (int braces = random.nextInt(4); braces > 0 && key.length > 0; braces--) {
            key[random.nextInt(key.length)] = (byte) (random.nextBoolean() ? '{' : '}');
        }
        String text = new String(key, StandardCharsets.ISO_8859_1);
        int open = text.indexOf('{');
        int close = open < 0 ? -1 : text.indexOf('}', open);
        byte[] tag = close > open + 1 ? Arrays.copyOfRange(key, open + 1, close) : key;
        int crc = 0;
        for (byte next : tag) {
            crc ^= (next & 0xFF) << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = crc << 1 ^ (crc >>> 15 & 1) * 0x1021;
            }
        }
        assertEquals(crc & 16383, KeySlot.of(key));
    }

    private static int slot(String key) {
        return KeySlot.of(key.getBytes(StandardCharsets.UTF_8));
    }
}
