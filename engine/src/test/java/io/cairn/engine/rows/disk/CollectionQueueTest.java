package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class CollectionQueueTest {
    private final CollectionQueue queue = new CollectionQueue(48 << 20);

    private List<Long> rest() {
        queue.keysEnded();
        return LongStream.generate(queue::take)
                .takeWhile(version -> version != CollectionQueue.END)
                .boxed()
                .toList();
    }

    @Test
    void requestedCollectionsComeFirstAndEachComesOnce() {
        queue.acceptRequests();
        LongStream.of(5, -1, 3, 9).forEach(queue::add);
        LongStream.of(9, 8, 9).forEach(queue::request);
        assertEquals(9, queue.take());
        assertTrue(queue.isServingRequest());
        queue.request(9);
        queue.add(8);
        assertEquals(List.of(8L, 3L, 5L), rest());
        assertFalse(queue.isServingRequest());
    }

    /** With all of them, a restart exhausted the heap of the smallest container. */
    @Test
    void keepsOnlyAsManyCollectionsAsASmallHeapHasRoomFor() {
        queue.acceptRequests();
        LongStream.range(0, 50_000).forEach(queue::add);
        LongStream.range(50_000, 100_000).forEach(queue::request);
        assertEquals(8192, rest().size());
    }

    @Test
    void ignoresRequestsBeforeAndAfterTheRefill() {
        queue.request(1);
        queue.acceptRequests();
        assertEquals(List.of(), rest());
        queue.close();
        queue.request(2);
        assertEquals(List.of(), rest());
    }
}
