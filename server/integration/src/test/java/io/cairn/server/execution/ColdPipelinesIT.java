package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks how pipelines run whose keys are in no cache. */
final class ColdPipelinesIT {
    /** The row cache holds fewer than half of these, so the first ones have been evicted. */
    private static final int KEYS = 20_000;

    /** The row cache has a multiple of this number of stamps. */
    private static final int STAMPS = 256;

    private static final int DEPTH = 16;
    private static final String VALUE = "v".repeat(300);

    private final AtomicInteger commitsOnPool = new AtomicInteger();
    private final List<RespClient> clients = new ArrayList<>();
    private RunningServer server;

    @BeforeEach
    void fill() throws IOException {
        server = RunningServer.start(
                step -> {
                    if (step == Step.AFTER_PUBLISH && isOnPool()) {
                        commitsOnPool.incrementAndGet();
                    }
                },
                "--rocksdb-row-cache-bytes",
                "2mb",
                "--disk-threads",
                "4",
                "--io-threads",
                "1");
        RespClient client = connect();
        for (int first = 0; first < KEYS; first += 500) {
            List<String> command = new ArrayList<>(List.of("MSET"));
            for (int i = first; i < first + 500; i++) {
                command.addAll(List.of("k" + i, VALUE));
            }
            client.succeed(command.toArray());
        }
        server.context().keyspace().store().flush();
        commitsOnPool.set(0);
    }

    @AfterEach
    void close() throws IOException {
        DiskReads.injectFaults(null);
        for (RespClient client : clients) {
            client.close();
        }
        server.close();
    }

    /** With many connections, the disk threads are busy, and each pipeline is loaded sequentially. */
    @ParameterizedTest
    @ValueSource(ints = {1, 12})
    void writesAreLoadedFirstAndCommittedOnTheEventLoop(int connections) throws IOException {
        AtomicInteger reads = new AtomicInteger();
        onDiskRead(() -> {
            reads.incrementAndGet();
            LockSupport.parkNanos(1_000_000);
        });
        while (clients.size() < connections) {
            connect();
        }
        Iterator<String> keys = keysWithDistinctStamps();
        for (RespClient client : clients) {
            for (int i = 0; i < DEPTH; i++) {
                String key = keys.next();
                client.send("APPEND", key, "x");
                client.send("STRLEN", key);
            }
            client.flush();
        }
        for (RespClient client : clients) {
            for (int i = 0; i < 2 * DEPTH; i++) {
                assertEquals(VALUE.length() + 1L, client.receive());
            }
        }
        assertTrue(reads.get() >= connections * DEPTH, reads + " reads");
        assertTrue(commitsOnPool.get() < connections, commitsOnPool + " commits");
    }

    @Test
    void evenTwoCommandsAreLoadedInParallelFromASlowDisk() throws IOException {
        RespClient client = clients.get(0);
        DiskReads disk =
                Objects.requireNonNull(server.context().keyspace().readPool()).reads();
        onDiskRead(() -> LockSupport.parkNanos(1_000_000));
        for (int key = 2; !disk.isSlow(); key++) {
            assertTrue(key < KEYS, "the latency is not noticed");
            client.succeed("GET", "k" + key);
        }
        CountDownLatch both = new CountDownLatch(2);
        AtomicInteger overlapping = new AtomicInteger();
        onDiskRead(() -> {
            both.countDown();
            try {
                overlapping.addAndGet(both.await(20, TimeUnit.SECONDS) ? 1 : 0);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
        client.send("STRLEN", "k0");
        client.send("STRLEN", "k1");
        client.flush();
        assertEquals((long) VALUE.length(), client.receive());
        assertEquals((long) VALUE.length(), client.receive());
        assertEquals(2, overlapping.get());
    }

    /** The row cache refuses a loaded row if a key with the same stamp has been written meanwhile. */
    private Iterator<String> keysWithDistinctStamps() {
        Map<Integer, String> byStamp = new LinkedHashMap<>();
        for (int i = 0; i < KEYS / 10; i++) {
            byte[] key = ("k" + i).getBytes(StandardCharsets.UTF_8);
            int namespace = server.context().keyspace().state().namespace(0, key);
            byStamp.putIfAbsent(RowHash.of(namespace, key) & (STAMPS - 1), "k" + i);
        }
        return byStamp.values().iterator();
    }

    private static void onDiskRead(Runnable hook) {
        DiskReads.injectFaults(mode -> {
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
            if (isOnPool()) {
                hook.run();
            }
        });
    }

    private static boolean isOnPool() {
        return Thread.currentThread().getName().matches("(disk|read)-\\d+");
    }

    private RespClient connect() throws IOException {
        RespClient client = new RespClient(server.port());
        clients.add(client);
        return client;
    }
}
