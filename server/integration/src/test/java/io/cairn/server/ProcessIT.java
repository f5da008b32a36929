package io.cairn.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the server as a process: startup, shutdown, and the data that survives a restart. */
final class ProcessIT {
    @TempDir
    private Path directory;

    private Process start(String... args) throws IOException {
        return startMain(Main.class.getName(), args);
    }

    private Process startMain(String mainClass, String... args) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "env", // a shell in the background has its children ignore SIGINT, and theirs
                "--default-signal=INT"));
        command.addAll(JavaCommand.of(List.of(), mainClass, List.of(args)));
        return run(command);
    }

    private Process run(List<String> command) throws IOException {
        return new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile())
                .start();
    }

    private Process startServer(int port, String... more) throws IOException {
        return start(serverArgs(port, more).toArray(String[]::new));
    }

    private List<String> serverArgs(int port, String... more) {
        List<String> args = new ArrayList<>(List.of("--port", Integer.toString(port), "--bind", "127.0.0.1"));
        args.addAll(List.of("--dir", directory.resolve("data").toString(), "--min-free-disk-bytes", "0"));
        args.addAll(List.of(more));
        return args;
    }

    /** As many clients as there are files for beside its own, and it goes on writing. */
    @Test
    void limitsClientsToTheAvailableFileDescriptors() throws Exception {
        int port = FreePort.find();
        List<String> command = new ArrayList<>(List.of("sh", "-c", "ulimit -n 250; exec \"$@\"", "sh"));
        command.addAll(JavaCommand.of(List.of(), Main.class.getName(), serverArgs(port, "--requirepass", "secret")));
        // Each jar on the class path takes a descriptor, whereas the packaged server is one jar. Omit the unused ones.
        int classPath = command.indexOf("-cp") + 1;
        command.set(classPath, command.get(classPath).replaceAll("[^:]*/(software/amazon|org/junit)/[^:]*:?", ""));
        Process process = run(command);
        List<RawClient> clients = new ArrayList<>();
        try (RawClient writer = connect(process, port)) {
            Await.awaitText("maxclients is lowered", this::output);
            assertEquals("+OK\r\n", writer.call("AUTH", "secret"));
            int most =
                    Integer.parseInt(writer.call("CONFIG", "GET", "maxclients").replaceAll("(?s).*\n(\\d+)\r\n", "$1"));
            assertEquals("+OK\r\n", writer.call("CONFIG", "SET", "maxclients", Integer.toString(most)));
            String refusal = writer.call("CONFIG", "SET", "maxclients", Integer.toString(most + 1));
            assertTrue(refusal.endsWith("specified number of clients, try with " + most + "\r\n"), refusal);
            for (int i = 1; i < most; i++) {
                clients.add(new RawClient(port));
                assertEquals("+OK\r\n", clients.get(i - 1).call("AUTH", "secret"));
            }
            try (RawClient late = new RawClient(port)) {
                assertEquals("-ERR max number of clients reached\r\n(closed)", late.exchange(""));
            }
            for (int i = 0; i < 500; i++) {
                assertEquals("+OK\r\n", writer.call("SET", "k" + i, "v".repeat(60_000)));
            }
            assertEquals("+OK\r\n", writer.call("SAVE"));
        } finally {
            for (RawClient client : clients) {
                client.close();
            }
            process.destroy();
            assertEquals(0, end(process), output());
        }
    }

    private String output() throws IOException {
        return Files.readString(directory.resolve("output"), StandardCharsets.UTF_8);
    }

    /** A connection to the server once that has its data. */
    private RawClient connect(Process process, int port) throws IOException {
        return RawClient.connect(port, process, directory.resolve("output"));
    }

    private static int end(Process process) throws InterruptedException {
        assertTrue(process.waitFor(Await.PATIENCE_MILLIS, TimeUnit.MILLISECONDS), "did not end");
        return process.exitValue();
    }

    private static List<Object> functionsAndTimes(int port) throws IOException {
        try (RemoteSubject client = new RemoteSubject(port)) {
            return List.of(
                    client.call("FUNCTION", "LIST", "WITHCODE"),
                    client.call("HPEXPIRETIME", "h", "FIELDS", "2", "f", "g"),
                    client.call("HGETALL", "h"));
        }
    }

    /** The other server checks that all of a payload has arrived. */
    @Test
    @Tag("full")
    void sendsValuesLargerThanItsHeapToARealServer() throws Exception {
        int port = FreePort.find();
        Files.createDirectories(directory.resolve("data"));
        Process process = startServer(port);
        try (Peer peer = Peer.startInstalled();
                RawClient wire = connect(process, port);
                RawClient there = new RawClient(peer.port())) {
            byte[] random = new byte[1 << 20];
            new Random(1).nextBytes(random);
            String part = new String(random, StandardCharsets.ISO_8859_1);
            int parts = 300;
            for (int i = 0; i < parts; i++) {
                wire.call("APPEND", "string", part);
                wire.call("HSET", "hash", "field" + i, part);
            }
            for (String key : List.of("string", "hash")) {
                String target = Integer.toString(peer.port());
                assertEquals("+OK\r\n", wire.call("MIGRATE", "127.0.0.1", target, key, "0", "180000"));
            }
            assertEquals(":0\r\n", wire.call("DBSIZE"));
            assertEquals(":" + ((long) parts << 20) + "\r\n", there.call("STRLEN", "string"));
            assertEquals(":" + parts + "\r\n", there.call("HLEN", "hash"));
        } finally {
            process.destroyForcibly();
            end(process);
        }
    }

    @Test
    @Tag("full")
    void functionsAndFieldExpiriesSurviveAKill() throws Exception {
        int port = FreePort.find();
        Files.createDirectories(directory.resolve("data"));
        Process process = startServer(port);
        List<Object> written;
        try (RawClient wire = connect(process, port)) {
            for (String name : List.of("one", "other")) {
                String code =
                        "#!lua name=" + name + "\nredis.register_function('" + name + "', function() return 7 end)";
                wire.call("FUNCTION", "LOAD", code);
            }
            assertEquals("+OK\r\n", wire.call("FUNCTION", "DELETE", "other"));
            assertEquals(":2\r\n", wire.call("HSET", "h", "f", "1", "g", "2"));
            assertEquals("*1\r\n:1\r\n", wire.call("HPEXPIREAT", "h", "4000000000000", "FIELDS", "1", "f"));
            written = functionsAndTimes(port);
            process.destroyForcibly();
        }
        end(process);
        assertEquals(List.of(4_000_000_000_000L, -1L), written.get(1));

        process = startServer(port);
        try (RawClient wire = connect(process, port)) {
            assertEquals(written, functionsAndTimes(port));
            assertEquals(":7\r\n", wire.call("FCALL", "one", "0"));
            wire.send(RawClient.request("SHUTDOWN"));
        }
        assertEquals(0, end(process), output());
        process = startServer(port);
        try (RawClient wire = connect(process, port)) {
            assertEquals(written, functionsAndTimes(port));
            wire.send(RawClient.request("SHUTDOWN"));
        } finally {
            process.destroy();
        }
        end(process);
    }

    @Test
    void writesSurviveShutdownSignalAndKill() throws Exception {
        int port = FreePort.find();
        Path pidFile = directory.resolve("pid");
        Files.createDirectories(directory.resolve("data"));
        Process process = startServer(port, "--pidfile", pidFile.toString());
        try (RawClient wire = connect(process, port)) {
            assertEquals("+OK\r\n", wire.call("SET", "a", "1"));
            assertTrue(Files.exists(pidFile));
            assertEquals("(closed)", wire.exchange(RawClient.request("SHUTDOWN")));
        }
        assertEquals(0, end(process), output());
        assertFalse(Files.exists(pidFile));

        process = startServer(port);
        try (RawClient wire = connect(process, port)) {
            assertEquals("$1\r\n1\r\n", wire.call("GET", "a"));
            assertEquals(":2\r\n", wire.call("INCR", "a"));
            process.destroyForcibly();
        }
        end(process);

        process = startServer(port);
        try (RawClient wire = connect(process, port)) {
            assertEquals("$1\r\n2\r\n", wire.call("GET", "a"));
            assertEquals(":3\r\n", wire.call("INCR", "a"));
            process.destroy();
        }
        assertEquals(0, end(process), output());

        process = startServer(port, "--appendfsync", "always");
        try (RawClient wire = connect(process, port)) {
            assertEquals("$1\r\n3\r\n", wire.call("GET", "a"));
            wire.send(RawClient.request("INCR", "a").repeat(100));
            for (int i = 4; i < 104; i++) {
                assertEquals(":" + i + "\r\n", wire.reply());
            }
        } finally {
            process.destroyForcibly();
            end(process);
        }
    }

    @Test
    void keepsRunningIfASignalledShutdownIsAborted() throws Exception {
        int port = FreePort.find();
        Process process = startServer(port, "--shutdown-timeout", "1000");
        try (RawClient client = connect(process, port);
                RunningServer follower = RunningServer.start("--replicaof", "127.0.0.1 " + port);
                RawClient replica = follower.connect()) {
            Await.awaitText(",state=online,", () -> client.call("INFO", "replication"));
            follower.context()
                    .exclusively(
                            () -> { // so it applies nothing, and acknowledges nothing new
                                try {
                                    client.call("SET", "key", "1");
                                    signal(process, "TERM");
                                    Await.await(
                                            "it can be aborted",
                                            () -> client.call("SHUTDOWN", "ABORT")
                                                    .equals("+OK\r\n"));
                                } catch (IOException | InterruptedException e) {
                                    throw new AssertionError(e);
                                }
                            });
            assertEquals("+OK\r\n", client.call("SET", "key", "2"));
            assertEquals("-ERR No shutdown in progress.\r\n", client.call("SHUTDOWN", "ABORT"));
            signal(process, "TERM");
            assertEquals(0, end(process), output());
            assertEquals("$1\r\n2\r\n", replica.call("GET", "key"));
        } finally {
            process.destroyForcibly();
        }
    }

    private static void signal(Process process, String name) throws IOException, InterruptedException {
        new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                .start()
                .waitFor();
    }

    @Test
    void ignoresSighupAndSigpipeAndExitsOnSigint() throws Exception {
        int port = FreePort.find();
        Files.createDirectories(directory.resolve("data"));
        Process process = startServer(port);
        try (RawClient wire = connect(process, port)) {
            signal(process, "HUP");
            signal(process, "PIPE");
            assertFalse(process.waitFor(1, TimeUnit.SECONDS), output());
            assertEquals("+PONG\r\n", wire.call("PING"));
            signal(process, "INT");
            assertEquals(0, end(process), output());
        } finally {
            process.destroyForcibly();
        }
    }

    /** An orderly end waits for commands under way; an operator who interrupts again does not wait for it. */
    @Test
    @Tag("full")
    void exitsImmediatelyOnASecondSigint() throws Exception {
        int port = FreePort.find();
        Files.createDirectories(directory.resolve("data"));
        Process process = startServer(port, "--enable-debug-command", "yes");
        try (RawClient wire = connect(process, port);
                RawClient sleeper = connect(process, port)) {
            sleeper.send(RawClient.request("DEBUG", "SLEEP", "600"));
            wire.await("stats", "commands_off_loop:1");
            do {
                signal(process, "INT");
            } while (!process.waitFor(1, TimeUnit.SECONDS));
            assertEquals(1, process.exitValue(), output());
        } finally {
            process.destroyForcibly();
        }
    }

    /** What the launcher calls for an archive of classes. */
    @Test
    void completesTheTrainingRunUnattended() throws Exception {
        Path data = Files.createDirectories(directory.resolve("data"));
        Process process = startMain("io.cairn.server.CdsTrainingRun", data.toString());
        assertEquals(0, end(process), output());
        assertTrue(output().contains("ready to accept connections"), output());
        assertTrue(output().contains("partial resynchronization"), output());
    }

    /** Ten values of 25 MiB at once, where the heap has 256. */
    @Test
    @Tag("full")
    void survivesManyLargeValues() throws Exception {
        int port = FreePort.find();
        Files.createDirectories(directory.resolve("data"));
        Process process = startServer(port);
        ExecutorService threads = Executors.newFixedThreadPool(10, task -> new Thread(task, "client"));
        try (RawClient wire = connect(process, port)) {
            List<Future<String>> replies = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                String key = "k" + i;
                replies.add(threads.submit(() -> set(port, key, 25)));
            }
            for (Future<String> reply : replies) {
                assertEquals("+OK\r\n", reply.get());
            }
            for (int i = 0; i < 10; i++) {
                assertEquals(":" + (25 << 20) + "\r\n", wire.call("STRLEN", "k" + i));
            }
        } finally {
            threads.shutdown();
            process.destroy();
        }
        assertEquals(0, end(process), output());
    }

    private static String set(int port, String key, int mebibytes) throws IOException {
        String piece = "0123456789abcdef".repeat(1 << 16);
        try (RawClient wire = new RawClient(port)) {
            wire.send("*3\r\n$3\r\nSET\r\n$" + key.length() + "\r\n" + key + "\r\n$" + (mebibytes << 20) + "\r\n");
            for (int i = 0; i < mebibytes; i++) {
                wire.send(piece);
            }
            wire.send("\r\n");
            return wire.reply();
        }
    }

    @Test
    void shutsDownCleanlyWithUnsyncedWrites() throws Exception {
        int port = FreePort.find();
        Files.createDirectories(directory.resolve("data"));
        Process process = startServer(port, "--appendfsync", "always");
        try (RawClient wire = connect(process, port)) {
            assertEquals("+OK\r\n", wire.call("SET", "a", "1"));
            assertEquals("+OK\r\n", wire.call("CONFIG", "SET", "appendfsync", "no"));
            assertEquals("+OK\r\n", wire.call("SET", "a", "2"));
            process.destroy();
        }
        assertEquals(0, end(process), output());
        assertFalse(output().contains("ERROR"), output());
    }

    @Test
    void reportsConfigurationErrorsAndExitsWithStatus1() throws Exception {
        Process process = start("--foo", "bar");
        assertEquals(1, end(process));
        assertTrue(
                output().contains("the command line, '--foo (redacted)': Neither Cairn nor Redis has this directive"),
                output());
        process = start(directory.resolve("missing.conf").toString());
        assertEquals(1, end(process));
        assertTrue(output().contains("can't open config file"), output());
        process = start("--tls-port", Integer.toString(FreePort.find()));
        assertEquals(1, end(process));
        assertTrue(output().contains("tls-cert-file is required for tls-port"), output());
    }

    @Test
    @Tag("full")
    void refusesAPortInUse() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Files.createDirectories(directory.resolve("data"));
            Process process = startServer(taken.getLocalPort(), "--engine", "memory", "--wal", "no");
            assertEquals(1, end(process));
            String reason = "could not listen on 127.0.0.1:" + taken.getLocalPort();
            assertTrue(output().contains(reason) && !output().contains("\tat "), output());
        }
    }

    @Test
    void reportsAnUnusableDirectoryInOneLine() throws Exception {
        Path file = Files.createFile(directory.resolve("file"));
        Process process = start("--dir", file.toString(), "--port", "0", "--bind", "127.0.0.1");
        assertEquals(1, end(process));
        assertTrue(output().contains(file + " is not a directory") && !output().contains("\tat "), output());
    }

    @Test
    void rewritesItsConfigurationFile() throws Exception {
        int port = FreePort.find();
        Path data = Files.createDirectories(directory.resolve("data"));
        Path file = directory.resolve("cairn.conf");
        Files.writeString(file, "# mine\nport " + port + "\nbind 127.0.0.1\ndir " + data + "\nengine memory\nwal no\n");
        Process process = start(file.toString());
        try (RawClient wire = connect(process, port)) {
            assertEquals("+OK\r\n", wire.call("CONFIG", "SET", "timeout", "300", "requirepass", "a b"));
            assertEquals("+OK\r\n", wire.call("CONFIG", "REWRITE"));
        } finally {
            process.destroy();
            assertEquals(0, end(process), output());
        }
        String text = Files.readString(file);
        assertTrue(text.startsWith("# mine\nport " + port + "\n"), text);
        assertTrue(text.contains("\ntimeout 300\n") && text.contains("\nrequirepass \"a b\"\n"), text);
        assertTrue(Objects.requireNonNull(directory.toFile().list()).length <= 3, "something was left behind");
    }
}
