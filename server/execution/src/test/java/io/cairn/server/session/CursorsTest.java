package io.cairn.server.session;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.server.command.ScanPosition;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class CursorsTest {
    private final Cursors cursors = new Cursors(new SplittableRandom(1));

    private static byte[] key(int number) {
        return ("key:" + number).getBytes(StandardCharsets.US_ASCII);
    }

    private static ScanPosition at(byte[] key) {
        return new ScanPosition(key, 1, 1);
    }

    @Test
    void cursorsAreExactAsFloatingPointNumbers() {
        long from = 0;
        for (int i = 0; i < 10_000; i++) {
            from = cursors.remember(0, at(key(i)), from);
            assertEquals(from, (long) (double) from);
            assertEquals(0, from >>> 53);
            assertArrayEquals(key(i), cursors.recall(0, from).lastKey());
        }
    }

    @Test
    void cursorFromBeforeARestartIsUnknown() {
        Cursors earlier = new Cursors(new SplittableRandom(2));
        for (int i = 0; i < 1000; i++) {
            cursors.remember(0, at(key(i)), 0);
            assertNull(cursors.recall(0, earlier.remember(0, at(key(i)), 0)));
        }
    }

    @Test
    void cursorOfAnotherDatabaseIsUnknown() {
        assertNull(cursors.recall(1, cursors.remember(0, at(key(1)), 0)));
    }

    @Test
    void callCanBeRetriedAfterALostReply() {
        long first = cursors.remember(0, at(key(1)), 0);
        long second = cursors.remember(0, at(key(2)), first);
        assertArrayEquals(key(1), cursors.recall(0, first).lastKey());
        long again = cursors.remember(0, at(key(2)), first);
        assertArrayEquals(key(2), cursors.recall(0, second).lastKey());
        assertArrayEquals(key(2), cursors.recall(0, again).lastKey());
    }

    @Test
    void slowScanIsNotEvictedByAnotherScan() {
        long slow = cursors.remember(0, at(key(-1)), 0);
        long fast = 0;
        for (int i = 0; i < 200_000; i++) {
            fast = cursors.remember(0, at(key(i)), fast);
        }
        assertArrayEquals(key(-1), cursors.recall(0, slow).lastKey());
    }

    @Test
    void longKeysTakeBoundedMemory() {
        long first = cursors.remember(0, at(new byte[1 << 20]), 0);
        for (int i = 0; i < 16; i++) {
            cursors.remember(0, at(new byte[1 << 20]), 0);
        }
        assertNull(cursors.recall(0, first));
        byte[] longer = new byte[32 << 20];
        assertArrayEquals(
                longer, cursors.recall(0, cursors.remember(0, at(longer), 0)).lastKey());
    }
}
