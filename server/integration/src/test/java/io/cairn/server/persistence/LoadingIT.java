package io.cairn.server.persistence;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.server.Server;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.RawClient;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what clients see while a server is starting, loading its data and stopping. */
final class LoadingIT {
    private static final String LOADING = "-LOADING Redis is loading the dataset in memory\r\n";

    @TempDir
    private Path directory;

    /** A server whose start takes until it is told to go on. */
    private final class SlowStart implements AutoCloseable {
        private final int port = FreePort.find();
        private final CountDownLatch continues = new CountDownLatch(1);
        private final CountDownLatch shutdown = new CountDownLatch(1);
        private final CompletableFuture<Server> server;

        SlowStart(String... directives) throws IOException {
            Configuration configuration = configure(port, directives);
            server = CompletableFuture.supplyAsync(
                    () -> start(configuration), task -> new Thread(task, "start").start());
        }

        private Server start(Configuration configuration) {
            try {
                return Server.start(configuration, (save, force) -> shutdown.countDown(), this::at);
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }

        private void at(Step step) {
            try {
                if (step == Step.STAGED && !continues.await(1, TimeUnit.MINUTES)) {
                    throw new IllegalStateException("the test has forgotten it");
                }
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        RawClient connect() throws IOException {
            await("it listens", this::isListening);
            return new RawClient(port);
        }

        private boolean isListening() throws IOException {
            try {
                new RawClient(port).close();
                return true;
            } catch (ConnectException e) {
                return false;
            }
        }

        @Override
        public void close() throws IOException {
            continues.countDown();
            server.join().close();
        }
    }

    private Configuration configure(int port, String... directives) throws IOException {
        List<String> args = new ArrayList<>(List.of("--port", Integer.toString(port), "--bind", "127.0.0.1"));
        args.addAll(List.of("--dir", directory.toString(), "--min-free-disk-bytes", "0"));
        args.addAll(List.of(directives));
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, args.toArray(String[]::new));
        return configuration;
    }

    private void writeAppendOnlyFile() throws IOException {
        String commands = RawClient.request("SELECT", "0") + RawClient.request("SET", "a", "1");
        Files.writeString(directory.resolve("appendonly.aof"), commands, StandardCharsets.US_ASCII);
    }

    @Test
    void answersAsRedisDoesWhileItLoads() throws Exception {
        writeAppendOnlyFile();
        try (SlowStart start = new SlowStart("--appendonly", "yes", "--enable-debug-command", "yes");
                RawClient wire = start.connect()) {
            assertEquals(LOADING, wire.call("PING"));
            for (String[] refused : new String[][] {
                {"GET", "a"},
                {"SET", "a", "2"},
                {"DBSIZE"},
                {"SAVE"},
                {"REPLICAOF", "NO", "ONE"},
                {"EVAL", "return 1", "0"},
                {"PSYNC", "?", "-1"},
                {"DEBUG", "CHANGE-REPL-ID"},
                {"WAIT", "0", "0"}
            }) {
                assertEquals(LOADING, wire.call(refused), refused[0]);
            }
            assertTrue(wire.call("INFO", "persistence").contains("\r\nloading:1\r\n"));
            assertTrue(wire.call("INFO", "persistence").contains("\r\nloading_start_time:"));
            assertEquals("+OK\r\n", wire.call("CLIENT", "SETNAME", "early"));
            assertEquals("+OK\r\n", wire.call("WATCH", "a"));
            assertEquals("+OK\r\n", wire.call("MULTI"));
            assertEquals(LOADING, wire.call("GET", "a"));
            assertTrue(wire.call("EXEC").startsWith("-EXECABORT"));
            assertEquals("+OK\r\n", wire.call("WATCH", "a"));

            start.continues.countDown();
            start.server.join();
            assertEquals("+OK\r\n", wire.call("MULTI"));
            assertEquals("+QUEUED\r\n", wire.call("GET", "a"));
            assertEquals("*-1\r\n", wire.call("EXEC"), "the key came while it was watched");
            assertEquals("$1\r\n1\r\n", wire.call("GET", "a"));
            assertEquals("$5\r\nearly\r\n", wire.call("CLIENT", "GETNAME"));
            assertFalse(wire.call("INFO", "persistence").contains("loading_"));
        }
    }

    /** The host of an embedded server continues to run, and may try again. */
    @Test
    void errorDuringStartupReleasesThePortAndTheDirectory() throws IOException {
        Configuration configuration = configure(FreePort.find(), "--replicaof", "127.0.0.1 " + FreePort.find());
        Error error = new OutOfMemoryError("simulated");
        StepObserver failing = step -> {
            if (step == Step.BEFORE_CURRENT) {
                throw error;
            }
        };
        assertSame(error, assertThrows(Error.class, () -> Server.start(configuration, (save, force) -> {}, failing)));
        assertEquals(List.of(), List.of(error.getSuppressed()));
        try (Server server = Server.start(configuration, (save, force) -> {});
                RawClient wire = new RawClient(server.port())) {
            assertEquals(":0\r\n", wire.call("DBSIZE"));
        }
    }

    /** Sentinels ask for it, and would make a primary of it. */
    @Test
    void replicaReportsItsRoleWhileItLoads() throws Exception {
        writeAppendOnlyFile();
        int primary = FreePort.find();
        try (SlowStart start = new SlowStart("--appendonly", "yes", "--replicaof", "127.0.0.1 " + primary);
                RawClient wire = start.connect()) {
            String info = wire.call("INFO", "replication");
            assertTrue(info.contains("role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:" + primary + "\r\n"), info);
            assertTrue(info.contains("\r\nmaster_link_status:down\r\n"), info);
            assertEquals(LOADING, wire.call("PING"));
        }
    }

    /** It has nothing yet, so that must not take the place of what was saved before. */
    @Test
    void aShutdownWhileItLoadsSavesNothing() throws Exception {
        writeAppendOnlyFile();
        Path dump = directory.resolve("dump.rdb");
        byte[] bytes = {1, 2, 3};
        Files.write(dump, bytes);
        try (SlowStart start = new SlowStart("--appendonly", "yes");
                RawClient wire = start.connect()) {
            assertEquals(LOADING, wire.call("PING"));
            wire.send(RawClient.request("SHUTDOWN", "SAVE"));
            assertTrue(start.shutdown.await(1, TimeUnit.MINUTES));
            assertArrayEquals(bytes, Files.readAllBytes(dump));
        }
    }

    /** Connections that come at the very moment in which a start or a server ends are answered or closed: none is forgotten. */
    @Test
    void noConnectionHangsDuringStartupOrShutdown() throws Exception {
        writeAppendOnlyFile();
        AtomicBoolean ended = new AtomicBoolean();
        CountDownLatch answered = new CountDownLatch(4);
        List<CompletableFuture<Void>> clients = new ArrayList<>();
        SlowStart start = new SlowStart("--appendonly", "yes", "--io-threads", "4");
        try (start) {
            start.connect().close();
            for (int i = 0; i < 4; i++) {
                clients.add(CompletableFuture.runAsync(
                        () -> askAgainAndAgain(start.port, answered, ended),
                        task -> new Thread(task, "client").start()));
            }
            assertTrue(answered.await(1, TimeUnit.MINUTES), "nobody is answered");
            start.continues.countDown();
            start.server.join();
        } finally {
            ended.set(true);
        }
        for (CompletableFuture<Void> client : clients) {
            client.get(2, TimeUnit.MINUTES);
        }
    }

    /** Tells when it was answered first; fails where nothing comes, not even an end. */
    private static void askAgainAndAgain(int port, CountDownLatch answered, AtomicBoolean ended) {
        boolean isAnswered = false;
        while (true) {
            try (RawClient wire = new RawClient(port)) {
                String reply = wire.call("PING");
                assertTrue(reply.equals(LOADING) || reply.equals("+PONG\r\n"), reply);
                if (!isAnswered) {
                    isAnswered = true;
                    answered.countDown();
                }
            } catch (ConnectException e) {
                if (ended.get()) {
                    return;
                }
            } catch (EOFException | SocketException e) {
                // it was told that the connection has ended
            } catch (IOException e) {
                throw new AssertionError("nothing came", e);
            }
        }
    }
}
