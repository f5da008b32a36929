package io.cairn.engine.types.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** The reservation of a buffer covers all arrays that exist at the same time. */
final class TextBufferTest {
    private long reserved;

    @Test
    void reservesTheOldAndTheNewArray() {
        TextBuffer text = new TextBuffer(0, bytes -> reserved += bytes);
        byte[] part = new byte[1000];
        while (text.length() < 8_000_000) {
            int before = text.bytes().length;
            int after = text.add(part).bytes().length;
            assertTrue(reserved >= (after == before ? after : before + after));
            assertTrue(reserved <= 3L * text.length());
        }
        int copied = text.toArray().length;
        assertTrue(reserved >= text.bytes().length + copied);
    }

    @Test
    void reservesAnExpectedLengthOnce() {
        new TextBuffer(1000, bytes -> reserved += bytes).add(new byte[1000]).toArray();
        assertEquals(1000, reserved);
    }
}
