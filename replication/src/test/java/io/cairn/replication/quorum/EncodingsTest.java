package io.cairn.replication.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests the text encodings that nodes exchange and store. */
class EncodingsTest {
    private static final String HELLO = "returning b g 4:c 3:a/7/1:a,b,c/1:a,b 1000 0 priority_0 run";
    private static final String STATE = "g 4:c 3:a/7/1:a,b 1000 1 shard";
    private static final String ALPHABET = " :/,-019az_\r\n\u00ff";

    @Test
    void roundTripsAndIgnoresFieldsOfALaterVersion() {
        assertEquals(HELLO, QuorumHello.parse(HELLO).encode());
        assertEquals(HELLO, QuorumHello.parse(HELLO + " more").encode());
        assertEquals(STATE, VoterState.parse(STATE).encode());
        assertEquals(VoterState.NONE, VoterState.parse(VoterState.NONE.encode()));
    }

    @Seeded(runs = 3, longRuns = 100)
    void rejectsCorruptTextOrParsesItConsistently(long seed) {
        Random random = new Random(seed);
        fuzz(random, HELLO, QuorumHello::parse, QuorumHello::encode);
        fuzz(random, STATE, VoterState::parse, VoterState::encode);
    }

    private static <T> void fuzz(Random random, String valid, Function<String, T> parse, Function<T, String> encode) {
        int rejected = 0;
        for (int i = 0; i < 1000; i++) {
            StringBuilder text = new StringBuilder(valid);
            for (int edits = 1 + random.nextInt(3); edits > 0; edits--) {
                int at = random.nextInt(text.length());
                String inserted = String.valueOf(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
                text.replace(
                        at, at + random.nextInt(3), inserted.repeat(random.nextInt(10) == 0 ? 70 : random.nextInt(2)));
            }
            T parsed;
            try {
                parsed = parse.apply(text.toString());
            } catch (IllegalArgumentException e) {
                rejected++;
                continue;
            }
            assertEquals(parsed, parse.apply(encode.apply(parsed)), text.toString());
        }
        assertTrue(rejected > 0 && rejected < 1000, "rejected " + rejected);
    }
}
