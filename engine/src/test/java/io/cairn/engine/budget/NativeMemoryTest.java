package io.cairn.engine.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Native memory is freed by its owner, and otherwise by the garbage collector. */
class NativeMemoryTest {
    @Test
    void closingInvalidatesItsBuffers() {
        NativeMemory memory = new NativeMemory(1 << 10);
        ByteBuffer part = memory.slice(128, 128);
        assertEquals(0, part.getLong(120));
        memory.close();
        memory.close();
        assertThrows(IllegalStateException.class, () -> part.getLong(0));
    }

    @Test
    void memoryThatIsNeverClosedDoesNotLeak() {
        ByteBuffer forgotten = new NativeMemory(1 << 10).slice(0, 8);
        assertThrows(IllegalStateException.class, () -> {
            for (int polls = 0; polls < 1000; polls++) {
                assertEquals(0, forgotten.get(0));
                System.gc();
                Thread.sleep(10);
            }
        });
    }
}
