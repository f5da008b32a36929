package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.testing.nodes.FaultyDisk;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.wal.Subscription;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the other event loops while one of them hangs in a WAL append. */
final class HungAppendIT {
    private static final int LOOPS = 4;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final CompletableFuture<Boolean> hung = new CompletableFuture<>();
    private final CompletableFuture<Boolean> repaired = new CompletableFuture<>();

    /** Returns one client of each event loop, because the loops take turns to accept connections. */
    private List<RawClient> connectToEachLoop(int port) throws IOException {
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < LOOPS; i++) {
            clients.add(testbed.closeLater(new RawClient(port)));
            clients.get(i).call("PING");
        }
        return clients;
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void otherLoopsServeReadsAndHoldTheCommandsThatMustWait(String engine) throws IOException {
        try (RunningServer server = RunningServer.start("--io-threads", "" + LOOPS, "--engine", engine)) {
            List<RawClient> first = connectToEachLoop(server.port());
            RawClient writer = first.get(0);
            List<RawClient> readers = first.subList(1, LOOPS);
            RawClient laterWriter = connectToEachLoop(server.port()).get(1);
            RawClient lockingReader = connectToEachLoop(server.port()).get(2);
            writer.call("SET", "key", "old");
            server.holdFlushes();
            Keyspace keyspace = server.context().keyspace();
            Subscription hangs = Wal.require(keyspace.wal()).onAppend(() -> {
                hung.complete(true);
                repaired.join();
            });
            try (hangs) {
                writer.send(RawClient.request("MSET", "key", "new", "added", "new"));
                hung.join();
                requireReads(readers);

                lockingReader.send(RawClient.request("MGET", "key", "added"));
                Await.await("the stall is noticed", keyspace.appender()::isStalled);
                laterWriter.send(RawClient.request("SET", "other", "value"));
                Await.awaitText("cmd=mget", () -> readers.get(2).call("CLIENT", "LIST"));
                Await.awaitText("cmd=set", () -> readers.get(2).call("CLIENT", "LIST"));
                requireReads(readers);
                Await.await("no thread spins", HungAppendIT::areCommandThreadsIdle);
                assertFalse(writer.isAnswered() || laterWriter.isAnswered() || lockingReader.isAnswered());
            } finally {
                repaired.complete(true);
            }
            assertEquals("+OK\r\n", writer.reply());
            assertEquals("+OK\r\n", laterWriter.reply());
            assertEquals("*2\r\n$3\r\nnew\r\n$3\r\nnew\r\n", lockingReader.reply());
        }
    }

    /** Here the system call hangs, and holds the locks within the WAL. The pings for the replica wait for it too. */
    @Test
    @Tag("full")
    void otherLoopsServeReadsWhileTheDiskHangs() throws Exception {
        Node primary = testbed.add(Program.CAIRN, "--io-threads", "" + LOOPS, "--repl-ping-replica-period", "1");
        FaultyDisk disk = primary.withFaultyDisk().disk();
        primary.start();
        testbed.add(Program.IN_PROCESS, "--replicaof", "127.0.0.1 " + primary.port())
                .start()
                .awaitInfo("master_link_status:up");
        List<RawClient> clients = connectToEachLoop(primary.port());
        RawClient writer = clients.get(0);
        writer.call("SET", "key", "old");
        disk.set(FaultyDisk.State.HUNG);
        try {
            writer.send(RawClient.request("MSET", "key", "new", "added", "new"));
            Await.await("the disk has hung for longer than a ping period", () -> {
                requireReads(clients.subList(1, LOOPS));
                return Long.parseLong(Await.field(clients.get(1).call("INFO", "everything"), "storage_fault_millis"))
                        > 2000;
            });
        } finally {
            disk.set(FaultyDisk.State.GOOD);
        }
        assertEquals("+OK\r\n", writer.reply());
    }

    private static void requireReads(List<RawClient> readers) throws IOException {
        for (RawClient reader : readers) {
            assertEquals("$3\r\nold\r\n", reader.call("GET", "key"));
            assertEquals("+none\r\n", reader.call("TYPE", "added"));
            assertEquals("*1\r\n$3\r\nkey\r\n", reader.call("KEYS", "*"));
            assertEquals("*2\r\n$1\r\n0\r\n*1\r\n$3\r\nkey\r\n", reader.call("SCAN", "0"));
            assertEquals("$3\r\nkey\r\n", reader.call("RANDOMKEY"));
            assertEquals(":1\r\n", reader.call("DBSIZE"));
            assertEquals("+PONG\r\n", reader.call("PING"));
            assertTrue(reader.call("INFO", "everything").contains("db0:keys=1,"));
        }
    }

    /** A thread that spins uses CPU time in every interval, and one that waits only in the few in which it has a timer. */
    private static boolean areCommandThreadsIdle() throws InterruptedException {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long[] ids = Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
                .filter(thread -> thread != null && thread.getThreadName().matches("(io|disk)-\\d+"))
                .mapToLong(ThreadInfo::getThreadId)
                .toArray();
        long before = Arrays.stream(ids).map(threads::getThreadCpuTime).sum();
        Thread.sleep(20);
        return Arrays.stream(ids).map(threads::getThreadCpuTime).sum() == before;
    }
}
