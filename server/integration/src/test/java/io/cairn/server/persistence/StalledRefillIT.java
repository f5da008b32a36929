package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cache misses after a start wait for the refill only if the server is busy, and only briefly. */
final class StalledRefillIT {
    private static final int KEYS = 200_000;
    private static final int KEYS_PER_COMMAND = 1000;
    private static final int READS = 500;

    @TempDir
    Path directory;

    @BeforeEach
    void load() throws IOException {
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            for (int from = 0; from < KEYS; from += KEYS_PER_COMMAND) {
                List<Object> command = new ArrayList<>(List.of("MSET"));
                for (int key = from; key < from + KEYS_PER_COMMAND; key++) {
                    command.addAll(List.of("key:" + key, key));
                }
                client.succeed(command.toArray());
            }
        }
    }

    @Test
    void everyMissOfOneClientIsAnswered() throws IOException {
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            // The refill adds its rows between commits, so it cannot continue meanwhile.
            server.context().keyspace().runBetweenCommits(() -> {
                try {
                    read(client);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    @Test
    void missesWaitForTwoSecondsOnceTheDiskThreadsAreBusy() throws IOException {
        CompletableFuture<Void> refill = new CompletableFuture<>();
        CompletableFuture<Void> misses = new CompletableFuture<>();
        Semaphore missing = new Semaphore(0);
        DiskReads.injectFaults(mode -> {
            String thread = Thread.currentThread().getName();
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
            if (thread.equals("cache-refill")) {
                refill.join();
            } else if (thread.startsWith("disk-")) {
                missing.release();
                misses.join();
            }
        });
        TestClock clock = TestClock.stopped(System.currentTimeMillis());
        try (RunningServer server = RunningServer.start(
                        clock,
                        "--dir",
                        directory.toString(),
                        "--rocksdb-row-cache-bytes",
                        "64mb",
                        "--disk-threads",
                        "2");
                RespClient first = new RespClient(server.port());
                RespClient second = new RespClient(server.port());
                RespClient late = new RespClient(server.port());
                RespClient operator = new RespClient(server.port())) {
            try {
                Await.await("the refill", server.context().phases()::defersMisses);
                assertTrue(operator.text("INFO", "rows").contains("engine_phase:warming"));
                for (RespClient busy : List.of(first, second)) {
                    busy.send("GET", "key:1");
                    busy.flush();
                    missing.acquireUninterruptibly();
                }
                late.send("GET", "key:99999");
                late.flush();
                Await.await(
                        "the late request",
                        () -> operator.text("CLIENT", "LIST").split("cmd=get", -1).length == 4);
                misses.complete(null);
                assertEquals("1", Endpoint.format(first.receive()));
                assertEquals("1", Endpoint.format(second.receive()));
                assertEquals("1", operator.text("GET", "key:1"));
                assertTrue(operator.text("INFO", "rows").contains("rows_row_cache_rows:1\r"));

                clock.advance(2000);
                assertEquals("99999", Endpoint.format(late.receive()));
            } finally {
                misses.complete(null);
                refill.complete(null);
                DiskReads.injectFaults(null);
            }
        }
    }

    private RunningServer start() throws IOException {
        return RunningServer.start("--dir", directory.toString(), "--rocksdb-row-cache-bytes", "64mb");
    }

    private static void read(RespClient client) throws IOException {
        assertEquals("99999", client.text("GET", "key:99999"));
        for (int key = 0; key < KEYS; key += KEYS / READS) {
            client.send("GET", "key:" + key);
        }
        client.flush();
        for (int key = 0; key < KEYS; key += KEYS / READS) {
            assertEquals(Integer.toString(key), Endpoint.format(client.receive()));
        }
    }
}
