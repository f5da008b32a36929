package io.cairn.server.cluster.moves;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.server.DiskCache.CAPACITY;
import static io.cairn.testing.server.DiskCache.LIMIT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.DiskCache;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that the size moves with a slot, and that each node evicts from all of its slots. */
final class MaxDiskInClusterIT {
    private static final int SLOT_OF_B = 3300;

    @Test
    void theSizeMovesWithASlot() throws IOException {
        try (TwoNodes nodes = TwoNodes.start();
                DiskCache source = new DiskCache(nodes.source().port());
                DiskCache target = new DiskCache(nodes.target().port())) {
            for (DiskCache cache : List.of(source, target)) {
                cache.set("maxmemory-policy", "allkeys-lru");
                cache.set("maxdisk", LIMIT);
                cache.awaitSize();
            }
            source.fill("{c}", CAPACITY / 4);
            long staying = source.awaitSize();
            source.fill("{b}", CAPACITY / 2);
            for (int i = 0; i < 600; i++) {
                source.client().succeed("ZADD", "{b}set", i, "member" + i);
            }
            nodes.move(SLOT_OF_B, SLOT_OF_B);
            await("the source has only its own keys", () -> source.awaitSize() == staying);
            assertEquals(target.awaitSize(), target.recount());
            assertEquals(0, source.number("evicted_keys") + target.number("evicted_keys"));

            target.fill("{a}", 3 * CAPACITY);
            target.assertFull();
            assertTrue(target.read("{b}", CAPACITY / 2) < CAPACITY / 4);
        }
    }
}
