package io.cairn.server.session;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class CursorsTest {
    private final Cursors cursors = new Cursors(new SplittableRandom(1));

    private static byte[] key(int number) {
        return ("key:" + number).getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void cursorsAreExactAsFloatingPointNumbers() {
        long from = 0;
        for (int i = 0; i < 10_000; i++) {
            from = cursors.remember(0, key(i), from);
            assertEquals(from, (long) (double) from);
            assertEquals(0, from >>> 53);
            assertArrayEquals(key(i), cursors.recall(0, from));
        }
    }

    @Test
    void cursorFromBeforeARestartIsUnknown() {
        Cursors earlier = new Cursors(new SplittableRandom(2));
        for (int i = 0; i < 1000; i++) {
            cursors.remember(0, key(i), 0);
            assertNull(cursors.recall(0, earlier.remember(0, key(i), 0)));
        }
    }

    @Test
    void cursorOfAnotherDatabaseIsUnknown() {
        assertNull(cursors.recall(1, cursors.remember(0, key(1), 0)));
    }

    @Test
    void callCanBeRetriedAfterALostReply() {
        long first = cursors.remember(0, key(1), 0);
        long second = cursors.remember(0, key(2), first);
        assertArrayEquals(key(1), cursors.recall(0, first));
        long again = cursors.remember(0, key(2), first);
        assertArrayEquals(key(2), cursors.recall(0, second));
        assertArrayEquals(key(2), cursors.recall(0, again));
    }

    @Test
    void slowScanIsNotEvictedByAnotherScan() {
        long slow = cursors.remember(0, key(-1), 0);
        long fast = 0;
        for (int i = 0; i < 200_000; i++) {
            fast = cursors.remember(0, key(i), fast);
        }
        assertArrayEquals(key(-1), cursors.recall(0, slow));
    }

    @Test
    void longKeysTakeBoundedMemory() {
        long first = cursors.remember(0, new byte[1 << 20], 0);
        for (int i = 0; i < 16; i++) {
            cursors.remember(0, new byte[1 << 20], 0);
        }
        assertNull(cursors.recall(0, first));
        byte[] longer = new byte[32 << 20];
        assertArrayEquals(longer, cursors.recall(0, cursors.remember(0, longer, 0)));
    }
}
