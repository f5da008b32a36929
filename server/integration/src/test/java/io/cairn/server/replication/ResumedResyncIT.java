package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.Directories;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.chunk.Chunk;
import io.cairn.snapshot.chunk.ChunkParser;
import io.cairn.snapshot.chunk.ChunkPosition;
import io.cairn.snapshot.digest.DumpDiff;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Interrupts full resyncs under writes, and checks that they end with equal data and that little is sent twice.
 *
 * <p>One hash makes up half of the data, from 30 % to 80 % of the snapshot. {@code -Dcairn.resync.megabytes=2048} makes
 * it a gigabyte. {@code -Dcairn.long=true} kills either side at every point, with and without TLS.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ResumedResyncIT {
    private static final int MEGABYTES = Integer.getInteger("cairn.resync.megabytes", 10);
    private static final boolean IS_LONG = Boolean.getBoolean("cairn.long");
    private static final int VALUE_BYTES = 1000;
    private static final int VALUES = MEGABYTES * 1050;
    private static final int[] ALL_PERCENTS = {1, 10, 50, 70, 90, 99};
    private static final long RESENT_BYTES_MAX = 32_000_000;

    private int securePort;
    private Path path;
    private List<String> tls;
    private Testbed testbed;
    private Node primary;
    private int replicas;

    @BeforeAll
    void startPrimary(@TempDir Path directory) throws Exception {
        testbed = Testbed.in(directory);
        path = directory;
        securePort = FreePort.find();
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(path, "server", authority.issue("server"));
        tls = TestAuthority.directives(path, "server");
        restartPrimary();
        Random random = new Random(1);
        try (RespClient client = primary.connect()) {
            for (int i = 0; i < VALUES; i += 10) {
                for (int n = i; n < i + 10; n++) {
                    byte[] value = new byte[VALUE_BYTES];
                    random.nextBytes(value);
                    switch (n % 10) {
                        case 0, 1, 2 -> client.send("SET", "a:" + n, value);
                        case 3 -> client.send("SET", "c:" + n, value, "EX", 1_000_000 + n);
                        case 4 -> client.send("ZADD", "d:" + n / 100, n, value);
                        default -> client.send("HSET", "b:huge", n, value);
                    }
                }
                client.flush();
                for (int n = 0; n < 10; n++) {
                    assertFalse(client.receive() instanceof RespClient.Failure);
                }
            }
            client.succeed(
                    "FUNCTION", "LOAD", "#!lua name=library\nredis.register_function('one', function() return 1 end)");
            client.succeed("SELECT", 3);
            client.succeed("SET", "other", "database");
        }
    }

    private void restartPrimary() throws IOException {
        List<String> directives = directives(false);
        directives.addAll(tls);
        directives.addAll(List.of("--tls-port", "" + securePort));
        primary = testbed.startOn(path.resolve("primary"), directives);
    }

    @AfterAll
    void stopPrimary() {
        testbed.stop();
    }

    /** No timeout expires during a test. With little data, a small cache makes the segments small. */
    private List<String> directives(boolean isSecure) {
        List<String> directives = new ArrayList<>(List.of("--repl-timeout", "100000", "--rdbcompression", "no"));
        directives.addAll(List.of("--rocksdb-block-cache-bytes", MEGABYTES < 100 ? "8mb" : "256mb"));
        directives.addAll(List.of("--shutdown-timeout", "0"));
        if (isSecure) {
            directives.addAll(tls);
            directives.addAll(List.of("--tls-replication", "yes"));
        }
        return directives;
    }

    /** A replica behind a proxy, in this process or in a child. */
    private final class Replica implements AutoCloseable {
        final Relay proxy;
        final Path directory = path.resolve("replica-" + ++replicas);
        final int port;
        private final List<String> directives;
        private final boolean isChild;
        private final NavigableSet<Long> chunkEnds;
        private AutoCloseable server;
        private long keptBytes;

        Replica(int sourcePort, boolean isSecure, boolean isChild, String... more) throws IOException {
            this.isChild = isChild;
            port = FreePort.find();
            chunkEnds = chunkEnds(sourcePort);
            proxy = Relay.metered(isSecure ? securePort : sourcePort);
            directives = directives(isSecure);
            directives.addAll(List.of("--port", "" + port, "--dir", directory.toString()));
            directives.addAll(List.of(more));
            Files.createDirectories(directory);
            start();
            try (RespClient client = new RespClient(port)) {
                client.succeed("SET", "old", "data");
                client.succeed("REPLICAOF", "127.0.0.1", proxy.port());
            }
            directives.addAll(List.of("--replicaof", "127.0.0.1", "" + proxy.port()));
        }

        void start() throws IOException {
            server = isChild
                    ? testbed.startOn(directory, directives)
                    : RunningServer.start(directives.toArray(String[]::new));
        }

        /** Kills a child, and shuts a server in this process down. */
        void stop() throws Exception {
            server.close();
        }

        /** Lets the transfer advance to the middle of the chunk at a percentage, and stalls it there. */
        void receiveUpTo(int percent) throws IOException {
            long start = chunkEnds.floor(snapshotBytes() * percent / 100);
            while (chunkEnds.higher(start) - start < 100_000) {
                start = percent < 50 ? chunkEnds.higher(start) : chunkEnds.lower(start);
            }
            long bytes = (start + chunkEnds.higher(start)) / 2 - keptBytes;
            proxy.forward(bytes);
            long payload = bytes - bytes / 200 - 30_000; // less the handshake and the overhead of TLS
            Await.await(percent + " % to arrive", () -> number(port, "master_sync_read_bytes") >= payload);
            keptBytes = start;
            try (RespClient client = new RespClient(port)) {
                assertEquals("data", client.text("GET", "old"));
            }
        }

        long snapshotBytes() {
            return chunkEnds.last();
        }

        @Override
        public void close() throws IOException {
            try (proxy) {
                stop();
                DirectoryHealth.require(directory);
                assertFalse(Files.exists(directory.resolve("LOADING")));
                Directories.delete(directory);
            } catch (Exception e) {
                throw new IOException(e);
            }
        }
    }

    /** Reads a snapshot, and returns the byte counts at which its chunks end. They depend only on the data. */
    private static NavigableSet<Long> chunkEnds(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream()
                    .write("REPLCONF capa snapshot-chunks\r\nPSYNC ? -1\r\n".getBytes(StandardCharsets.US_ASCII));
            InputStream in = socket.getInputStream();
            for (int lines = 0; lines < 3; ) {
                int next = in.read();
                assertTrue(next >= 0, "the connection was closed");
                lines += next == '\r' ? 1 : 0;
            }
            TreeSet<Long> ends = new TreeSet<>(List.of(0L));
            ChunkParser parser = new ChunkParser(ChunkPosition.START);
            byte[] bytes = new byte[64 << 10];
            while (!parser.position().isEnd()) {
                ByteBuffer input = ByteBuffer.wrap(bytes, 0, in.read(bytes));
                for (Chunk chunk = parser.next(input); chunk != null; chunk = parser.next(input)) {
                    ends.add(ends.last() + chunk.bytes().remaining());
                }
            }
            return ends;
        }
    }

    private static String field(int port, String name) throws IOException {
        try (RespClient client = new RespClient(port)) {
            return Await.field(client.text("INFO", "replication", "stats"), name);
        }
    }

    private static long number(int port, String name) throws IOException {
        String text = field(port, name);
        return text.isEmpty() ? -1 : Long.parseLong(text);
    }

    /** Writes to the primary until it is closed, before, inside and after the large hash. */
    private final class Writes implements AutoCloseable {
        private final AtomicBoolean isClosed = new AtomicBoolean();
        private final FutureTask<Void> task = new FutureTask<>(this::write);

        Writes() {
            new Thread(task, "writes").start();
        }

        private Void write() throws IOException, InterruptedException {
            try (RespClient client = primary.connect()) {
                int i = 0;
                do {
                    client.succeed("INCR", "a:counter");
                    client.succeed("HINCRBY", "b:huge", "counter" + i++ % 10, 1);
                    client.succeed("RPUSH", "e:queue", i);
                    client.succeed("LTRIM", "e:queue", -10, -1);
                    Thread.sleep(10);
                } while (!isClosed.get());
                return null;
            }
        }

        @Override
        public void close() throws IOException {
            isClosed.set(true);
            try {
                task.get();
            } catch (InterruptedException | ExecutionException e) {
                throw new IOException(e);
            }
        }
    }

    private void assertEqualData(Replica replica) throws IOException {
        DumpDiff diff = new DumpDiff();
        try (RespClient one = primary.connect();
                RespClient other = new RespClient(replica.port)) {
            Await.awaitInSync(one, other);
            one.succeed("SAVE");
            other.succeed("SAVE");
            assertEquals(Await.field(one.text("INFO"), "db3"), Await.field(other.text("INFO"), "db3"));
            assertEquals(one.text("DBSIZE"), other.text("DBSIZE"));
            assertEquals(1, other.list("FUNCTION", "LIST").size());
        }
        RdbFile.load(path.resolve("primary/dump.rdb"), diff.left(), RdbEvents.NONE, RdbReadOptions.DEFAULT);
        RdbFile.load(replica.directory.resolve("dump.rdb"), diff.right(), RdbEvents.NONE, RdbReadOptions.DEFAULT);
        assertEquals(List.of(), diff.differences(5));
    }

    private interface Interruption {
        void of(Replica replica) throws Exception;
    }

    private static void cut(Replica replica) throws IOException {
        replica.proxy.cut();
    }

    private static void restart(Replica replica) throws Exception {
        replica.stop();
        replica.proxy.cut();
        replica.start();
    }

    /** Interrupts one full resync at each of the points. It must be resumed each time. */
    private void interrupt(int sourcePort, Replica replica, Interruption interruption, int... percents)
            throws Exception {
        long resumedBefore = number(sourcePort, "psync_resumed");
        long streamBefore = number(sourcePort, "repl_sent_bytes");
        long outputBefore = number(sourcePort, "total_net_repl_output_bytes");
        replica.receiveUpTo(percents[0]);
        long fullBefore = number(sourcePort, "sync_full");
        Writes writes = new Writes();
        try (writes) {
            interruption.of(replica);
            for (int i = 1; i < percents.length; i++) {
                replica.receiveUpTo(percents[i]);
                interruption.of(replica);
            }
            replica.proxy.forwardAll();
            Await.await(
                    "the link", () -> field(replica.port, "master_link_status").equals("up"));
        }
        assertEqualData(replica);
        assertEquals(percents.length, number(sourcePort, "psync_resumed") - resumedBefore);
        assertEquals(fullBefore, number(sourcePort, "sync_full"));
        long received = replica.proxy.forwarded();
        long sent = number(sourcePort, "total_net_repl_output_bytes") - outputBefore;
        long once = replica.snapshotBytes() + number(sourcePort, "repl_sent_bytes") - streamBefore;
        String counts =
                "bytes=" + once + " received=" + received + " sent=" + sent + " interruptions=" + percents.length;
        System.out.println(counts);
        // With the default size only the first bound is tight, since socket buffers can hold most of the snapshot.
        assertTrue(received - once <= percents.length * 500_000L + once / 200, counts);
        assertTrue(sent - once <= percents.length * RESENT_BYTES_MAX, counts);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @RotatedArguments(oneIn = 2)
    void resumesAfterTheLinkIsCut(boolean isSecure) throws Exception {
        try (Replica replica = new Replica(primary.port(), isSecure, false)) {
            interrupt(
                    primary.port(),
                    replica,
                    ResumedResyncIT::cut,
                    isSecure && !IS_LONG ? new int[] {10, 50} : ALL_PERCENTS);
            assertEquals("1", field(replica.port, "link_full_resyncs"));
        }
    }

    static Stream<Boolean> tlsVariants() {
        return IS_LONG ? Stream.of(false, true) : Stream.of(false);
    }

    @ParameterizedTest
    @MethodSource("tlsVariants")
    void resumesAfterTheReplicaIsKilled(boolean isSecure) throws Exception {
        try (Replica replica = new Replica(primary.port(), isSecure, true)) {
            interrupt(
                    primary.port(),
                    replica,
                    ResumedResyncIT::restart,
                    IS_LONG || MEGABYTES > 100 ? ALL_PERCENTS : new int[] {50, 99});
        }
    }

    @ParameterizedTest
    @MethodSource("tlsVariants")
    @Variant
    void startsOverAfterThePrimaryIsKilled(boolean isSecure) throws Exception {
        for (int percent : IS_LONG ? ALL_PERCENTS : new int[] {50}) {
            try (Replica replica = new Replica(primary.port(), isSecure, false)) {
                replica.receiveUpTo(percent);
                new Writes().close();
                primary.kill();
                restartPrimary();
                replica.proxy.target(isSecure ? securePort : primary.port());
                replica.proxy.cut();
                Writes writes = new Writes();
                try (writes) {
                    replica.proxy.forwardAll();
                    Await.await(
                            "the link",
                            () -> field(replica.port, "master_link_status").equals("up"));
                }
                assertEqualData(replica);
                assertEquals("resume_unknown", field(replica.port, "link_last_restart_reason"));
                assertEquals(1, number(primary.port(), "psync_resume_unknown"));
                long once = replica.snapshotBytes() + number(primary.port(), "repl_sent_bytes");
                assertTrue(number(primary.port(), "total_net_repl_output_bytes") < once + 500_000);
            }
        }
    }

    /** The last node is interrupted by a clean shutdown. */
    @Test
    @Variant
    void resumesAlongAChain() throws Exception {
        try (Replica middle = new Replica(primary.port(), false, false)) {
            interrupt(primary.port(), middle, ResumedResyncIT::cut, 90);
            try (Replica last = new Replica(middle.port, false, false)) {
                interrupt(middle.port, last, ResumedResyncIT::restart, IS_LONG ? ALL_PERCENTS : new int[] {10, 70});
            }
        }
    }

    @Test
    @Variant
    void twoReplicasResumeAtDifferentPositions() throws Exception {
        try (Replica first = new Replica(primary.port(), false, false);
                Replica second = MEGABYTES < 50
                        ? new Replica(primary.port(), false, false, "--engine", "memory")
                        : new Replica(primary.port(), false, false)) {
            long resumed = number(primary.port(), "psync_resumed");
            first.receiveUpTo(90);
            second.receiveUpTo(10);
            assertProgress(first, 80, 99.9);
            assertProgress(second, 1, 20);
            Writes writes = new Writes();
            try (writes) {
                cut(first);
                cut(second);
                first.proxy.forwardAll();
                second.receiveUpTo(50);
                cut(second);
                second.proxy.forwardAll();
            }
            for (Replica replica : List.of(first, second)) {
                assertEqualData(replica);
                assertTrue(replica.proxy.forwarded() < replica.snapshotBytes() + 2_000_000);
            }
            assertEquals(resumed + 3, number(primary.port(), "psync_resumed"));
        }
    }

    private static void assertProgress(Replica replica, double min, double max) throws IOException {
        double percent = Double.parseDouble(field(replica.port, "master_sync_perc"));
        assertTrue(percent >= min && percent <= max, "master_sync_perc:" + percent);
        assertTrue(number(replica.port, "master_sync_seconds_left") >= 0);
    }

    @Test
    void requestsACorruptChunkAgain() throws Exception {
        try (Replica replica = new Replica(primary.port(), false, false)) {
            replica.proxy.corrupt(replica.snapshotBytes() / 2);
            replica.proxy.forwardAll();
            assertEqualData(replica);
            assertEquals("1", field(replica.port, "link_corrupt_chunks"));
            assertEquals("1", field(replica.port, "link_full_resumed"));
        }
    }
}
