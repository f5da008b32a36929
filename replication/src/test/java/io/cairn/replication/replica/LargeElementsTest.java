package io.cairn.replication.replica;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class LargeElementsTest {
    private final LargeElements elements = new LargeElements(4800, 2000, 3);

    private FutureTask<Void> reserving(long bytes) {
        return new FutureTask<>(() -> {
            elements.reserve(bytes);
            elements.release();
            return null;
        });
    }

    @Test
    void rejectsMoreThanAQuarterOfTheHeap() throws IOException {
        elements.reserve(1200);
        IOException refusal = assertThrows(IOException.class, () -> elements.reserve(1201));
        assertTrue(refusal.getMessage().contains("raise memory-budget"), refusal.getMessage());
    }

    @Test
    void acceptsWhatAClientMayWrite() throws IOException {
        LargeElements generous = new LargeElements(4800, 3000, 3);
        generous.reserve(1500);
        assertThrows(IOException.class, () -> generous.reserve(1501));
    }

    @Test
    void letsOneDecoderAtATimeReadLargeElements() throws Exception {
        elements.reserve(1000);
        elements.reserve(1000);
        FutureTask<Void> small = reserving(100);
        new Thread(small).start();
        small.get();

        FutureTask<Void> large = reserving(101);
        Thread decoder = new Thread(large);
        decoder.start();
        while (decoder.isAlive() && decoder.getState() != Thread.State.WAITING) {
            Thread.sleep(1);
        }
        assertFalse(large.isDone());
        elements.release();
        large.get();
    }
}
