package io.cairn.server.history;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads of one key share its lock, and the commits that they have to wait for. */
final class SharedReadsIT {
    private static final List<String> COLLECTIONS = List.of("hash", "set", "zset", "list", "stream");

    /** The values are those of {@link HistoryIT}, which relies on them being stored in rows. */
    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void readsOverlapAndAWriteWaitsForThem(String engine) throws IOException {
        try (RunningServer server = RunningServer.start("--engine", engine);
                RawClient client = server.connect()) {
            call(
                    client,
                    "HSET hash d++ v",
                    "SADD set d++",
                    "ZADD zset 1 d++",
                    "RPUSH list v++ w++",
                    "XADD stream 1 f v");
            call(client, "SET string v");
            CommittableBatch reader = new CommittableBatch(server.context(), true);
            CommittableBatch probe = new CommittableBatch(server.context(), true);
            reader.begin();
            try {
                assertNull(reader.tryLockAll(List.of(new DbKey(0, bytes("string"))), LockMode.SHARED));
                for (String key : COLLECTIONS) {
                    assertTrue(MetaRow.inRows(Objects.requireNonNull(reader.read(0, bytes(key)))), key);
                }
                call(client, "HGETALL hash", "SMEMBERS set", "ZRANK zset d++", "LRANGE list 0 -1", "XRANGE stream - +");
                call(client, "MGET string other", "EXISTS string set", "SINTER set set", "ZUNION 2 set zset");
                client.send(RawClient.request("SET", "other", "v") + RawClient.request("SCARD", "set"));
                assertEquals("+OK\r\n:1\r\n", client.reply() + client.reply(), "a read in a batch with changes");

                client.send(RawClient.request("SADD", "set", "a"));
                Await.await("the write has reserved the key", () -> isClosedToReaders(probe, "set"));
                assertFalse(client.isAnswered());
            } finally {
                reader.abandon();
            }
            assertEquals(":1\r\n", client.reply());
        }
    }

    @Test
    void clientsThatAlternateWritesAndReadsShareCommits() throws IOException {
        int pairs = 8;
        AtomicInteger commits = new AtomicInteger();
        AtomicBoolean stalls = new AtomicBoolean();
        Semaphore resumed = new Semaphore(0);
        List<RawClient> clients = new ArrayList<>();
        try (RunningServer server = RunningServer.start(
                        step -> {
                            if (step == Step.BEFORE_APPEND
                                    && commits.incrementAndGet() > 0
                                    && stalls.getAndSet(false)) {
                                resumed.acquireUninterruptibly();
                            }
                        },
                        "--engine",
                        "memory",
                        "--io-threads",
                        "1");
                RawClient first = server.connect()) {
            try {
                while (clients.size() < 40) {
                    clients.add(server.connect());
                    call(clients.get(clients.size() - 1), "INCR n", "DECR n", "GET n");
                }
                stalls.set(true);
                first.send(RawClient.request("SET", "other", "v"));
                Await.await("the event loop is stalled", () -> !stalls.get());
                for (RawClient client : clients) {
                    client.send((RawClient.request("INCR", "n") + RawClient.request("GET", "n")).repeat(pairs));
                }
                commits.set(0);
            } finally {
                resumed.release();
            }
            for (RawClient client : clients) {
                long seen = 0;
                for (int i = 0; i < pairs; i++) {
                    long written = Long.parseLong(client.reply().substring(1).strip());
                    assertTrue(written > seen, "a write overtook an earlier read");
                    seen = Long.parseLong(client.reply().split("\r\n", -1)[1]);
                    assertTrue(seen >= written, "a read missed an earlier write");
                }
            }
            assertTrue(commits.get() < clients.size() * pairs, () -> "each write had its own commit: " + commits);
        } finally {
            for (RawClient client : clients) {
                client.close();
            }
        }
    }

    private static boolean isClosedToReaders(CommittableBatch probe, String key) {
        probe.begin();
        try {
            return !probe.tryLockForRead(0, bytes(key), LockMode.SHARED);
        } finally {
            probe.abandon();
        }
    }

    private static void call(RawClient client, String... commands) throws IOException {
        for (String command : commands) {
            String reply =
                    client.call(Stream.of(command.split(" ")).map(Words::expand).toArray(String[]::new));
            assertFalse(reply.startsWith("-"), reply);
        }
    }
}
