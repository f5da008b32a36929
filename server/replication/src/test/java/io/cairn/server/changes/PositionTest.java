package io.cairn.server.changes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.wal.WalIdentity;
import java.util.Base64;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Fuzzes the parser of positions, and judges positions across failovers. */
final class PositionTest {
    private static final String ALPHABET = "ABab019-_=+/ \n\0\u00ff";

    @Seeded(runs = 3, longRuns = 200)
    void acceptsItsOwnTextAndNoMutationOfIt(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 5000; i++) {
            Position position = new Position(
                    random.nextLong(),
                    random.nextLong() >>> (1 + random.nextInt(63)),
                    random.nextInt(1000),
                    random.nextBoolean(),
                    random.nextLong(),
                    random.nextInt(1000) - 1);
            String text = position.toString();
            assertEquals(position, Position.parse(text));
            StringBuilder mutated = new StringBuilder(text);
            for (int edits = 1 + random.nextInt(3); edits > 0; edits--) {
                int at = random.nextInt(mutated.length());
                char other = ALPHABET.charAt(random.nextInt(ALPHABET.length()));
                switch (random.nextInt(4)) {
                    case 0 -> mutated.deleteCharAt(at);
                    case 1 -> mutated.insert(at, other);
                    default -> mutated.setCharAt(at, other);
                }
            }
            byte[] bytes = Latin1.bytes(mutated.toString());
            assertEquals(text.contentEquals(mutated) ? position : null, Position.parse(bytes), mutated::toString);
            byte[] noise = new byte[random.nextInt(60)];
            random.nextBytes(noise);
            assertNull(Position.parse(noise));
            assertNull(Position.parse(Base64.getUrlEncoder().encode(noise)));
        }
    }

    @Test
    void refusesNegativeFieldsDespiteAValidChecksum() {
        assertNull(Position.parse(new Position(1, -1, 0, false, 0, -1).toString()));
        assertNull(Position.parse(new Position(1, 0, -1, false, 0, -1).toString()));
        assertNull(Position.parse(new Position(1, 0, 0, false, 0, -2).toString()));
    }

    @Test
    void aNodeThatMissedFailoversStillFindsTheCommonOffset() {
        WalIdentity first = WalIdentity.of("a");
        History restartedTwice = new History(first.continuedAs("b", 100).continuedAs("c", 100));
        History sibling = new History(first.continuedAs("d", 90));
        assertTrue(sibling.contains(restartedTwice.at(90, 0)));
        assertEquals(90, sibling.commonEnd(restartedTwice.at(150, 0)));
        assertEquals(100, restartedTwice.commonEnd(new History(first).at(150, 0)));
        assertTrue(new History(first).isSucceededBy(restartedTwice.at(150, 0), 100));
        assertFalse(new History(first).isSucceededBy(restartedTwice.at(150, 0), 101));
        assertEquals(-1, new History(WalIdentity.of("other")).commonEnd(restartedTwice.at(0, 0)));
        assertTrue(new History(WalIdentity.of("A")).contains(new History(first).at(5, 0)));
    }
}
