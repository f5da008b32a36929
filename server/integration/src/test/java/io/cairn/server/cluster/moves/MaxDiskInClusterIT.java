package io.cairn.server.cluster.moves;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.server.DiskCache.CAPACITY;
import static io.cairn.testing.server.DiskCache.LIMIT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.server.cluster.Topology;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.server.DiskCache;
import io.cairn.testing.server.FixedCluster;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the size moves with a slot, and that each node evicts from all of its slots. */
final class MaxDiskInClusterIT {
    private static final int SLOT_OF_B = 3300;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @ParameterizedTest
    @ValueSource(strings = {"allkeys-lru", "noeviction"})
    @Tag("full")
    void theKeysOfALostSlotCauseNoEvictionAndNoRefusal(String policy) throws IOException {
        FixedCluster cluster = new FixedCluster(); // it leaves the deletion of lost slots to the test
        cluster.own(0, Topology.SLOTS - 1, FixedCluster.OWN_ID);
        cluster.state(Topology.State.OK);
        try (RunningServer server = RunningServer.inCluster(slots -> cluster);
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("{c}", CAPACITY / 2);
            cache.fill("{b}", CAPACITY);
            EngineContext context = server.context();
            BitSet slots = new BitSet();
            slots.set(SLOT_OF_B);
            CommittableBatch batch = new CommittableBatch(context, true);
            batch.exclusively(() -> batch.whole().lose(slots));
            cache.client().succeed("CONFIG", "SET", "maxdisk", LIMIT, "maxmemory-policy", policy);
            await("eviction has seen the excess", () -> cache.number("total_eviction_exceeded_time") > 0);
            assertEquals(0, cache.number("maxdisk_refusing_writes"));

            cache.client().send("SET", "{c}new", "v");
            cache.client().flush();
            KeyDeletion deletion = new KeyDeletion(context);
            await("the slot is empty", () -> !deletion.run(slots));
            assertEquals("OK", cache.client().receive());
            assertEquals(CAPACITY / 2, cache.read("{c}", CAPACITY / 2));
        }
    }

    @Test
    void theSizeMovesWithASlot() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2), 2);
        try (DiskCache source = new DiskCache(nodes.node(0).port());
                DiskCache target = new DiskCache(nodes.node(1).port())) {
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
            nodes.migrate(nodes.node(0), nodes.node(1), SLOT_OF_B, SLOT_OF_B);
            await("the source has only its own keys", () -> source.awaitSize() == staying);
            assertEquals(target.awaitSize(), target.recount());
            assertEquals(0, source.number("evicted_keys") + target.number("evicted_keys"));

            target.fill("{a}", 3 * CAPACITY);
            target.assertFull();
            assertTrue(target.read("{b}", CAPACITY / 2) < CAPACITY / 4);
        }
    }
}
