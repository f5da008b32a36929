package io.cairn.server.persistence;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests when the dump file is written without SAVE or BGSAVE. */
class SnapshotIT {
    @Test
    void shutdownSavesIfAskedTo() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            Path dump = server.directory().resolve("dump.rdb");
            assertEquals("+OK\r\n", wire.call("SET", "key", "value"));
            wire.send(RawClient.request("SHUTDOWN", "SAVE"));
            await("it has saved", () -> Files.exists(dump));
        }
    }

    @Test
    void savesAtTheConfiguredSavePoints() throws IOException {
        try (RunningServer server = RunningServer.start("--save", "1 2");
                RawClient wire = server.connect()) {
            Path dump = server.directory().resolve("dump.rdb");
            wire.call("MSET", "a", "1", "b", "2");
            wire.await("persistence", "rdb_saves:1");
            assertTrue(Files.exists(dump));
            wire.await("persistence", "rdb_changes_since_last_save:0");
            Files.delete(dump);
            wire.call("CONFIG", "SET", "save", "");
            wire.call("MSET", "a", "3", "b", "4");
            server.end();
            assertFalse(Files.exists(dump));
        }
    }

    /** Nobody waits for a dump file that a save point asks for. */
    @Test
    void scheduledSaveIsSkippedWhileDiskSpaceIsLow() throws IOException {
        try (RunningServer server = RunningServer.start("--save", "");
                RawClient wire = server.connect()) {
            wire.call("SET", "a", "1");
            wire.call("CONFIG", "SET", "min-free-disk-bytes", "1000000gb");
            wire.call("CONFIG", "SET", "save", "1 1");
            wire.await("persistence", "rdb_last_bgsave_status:err");
            assertFalse(Files.exists(server.directory().resolve("dump.rdb")));
            wire.call("CONFIG", "SET", "min-free-disk-bytes", "0");
            await("writes are accepted", () -> wire.call("SET", "a", "2").equals("+OK\r\n"));
            wire.await("persistence", "rdb_last_bgsave_status:ok");
            assertTrue(Files.exists(server.directory().resolve("dump.rdb")));
        }
    }

    /** Backups are often taken there, and there may be no change for long. */
    @Test
    void replicaSavesAfterAFullResync() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RawClient wire = primary.connect()) {
            wire.call("SET", "a", "1");
            String[] options = {"--save", "1 100000", "--replicaof", "127.0.0.1", Integer.toString(primary.port())};
            try (RunningServer replica = RunningServer.start(options)) {
                await("it has saved", () -> Files.exists(replica.directory().resolve("dump.rdb")));
            }
        }
    }

    @Test
    void shutdownSavesWithSavePointsUnlessNosaveIsGiven() throws Exception {
        for (String end : new String[] {"SHUTDOWN", "SHUTDOWN NOSAVE", "signal"}) {
            try (RunningServer server = RunningServer.start("--save", "900 1");
                    RawClient wire = server.connect()) {
                wire.call("SET", "a", "1");
                if (!end.equals("signal")) {
                    wire.send(RawClient.request(end.split(" ")));
                    server.awaitShutdown();
                }
                server.end();
                boolean isSaved = Files.exists(server.directory().resolve("dump.rdb"));
                assertEquals(!end.equals("SHUTDOWN NOSAVE"), isSaved, end);
            }
        }
    }

    @Test
    void refusesWritesWhileItCannotSaveAndTriesAgain() throws IOException {
        try (RunningServer server = RunningServer.start("--save", "1 1");
                RawClient wire = server.connect()) {
            Path blocker = server.directory().resolve("dump.rdb").resolve("in the way");
            Files.createDirectories(blocker);
            wire.call("SET", "a", "1");
            wire.await("persistence", "rdb_last_bgsave_status:err");
            assertTrue(wire.call("SET", "a", "2").startsWith("-MISCONF Redis is configured to save RDB snapshots"));
            assertEquals("$1\r\n1\r\n", wire.call("GET", "a"));
            wire.call("CONFIG", "SET", "stop-writes-on-bgsave-error", "no");
            assertEquals("+OK\r\n", wire.call("SET", "a", "2"));
            wire.call("CONFIG", "SET", "stop-writes-on-bgsave-error", "yes");
            Files.delete(blocker);
            Files.delete(server.directory().resolve("dump.rdb"));
            wire.await("persistence", "rdb_last_bgsave_status:ok");
            assertEquals("+OK\r\n", wire.call("SET", "a", "3"));
        }
    }

    @Test
    void shutdownIsRefusedIfTheSaveFails() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            Files.createDirectories(server.directory().resolve("dump.rdb").resolve("in the way"));
            String reply = wire.call("SHUTDOWN", "SAVE");
            assertTrue(reply.startsWith("-ERR "), reply);
            assertEquals("+PONG\r\n", wire.call("PING"));
        }
    }

    @Test
    void shutdownSavesAllAcknowledgedWritesEvenDuringABackgroundSave() throws Exception {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            fill(wire);
            AtomicLong answered = new AtomicLong();
            Thread writer = new Thread(() -> count(server, answered), "writer");
            writer.start();
            while (answered.get() == 0) {
                Thread.onSpinWait();
            }
            assertEquals("+Background saving started\r\n", wire.call("BGSAVE"));
            wire.send(RawClient.request("SHUTDOWN", "SAVE"));
            server.awaitShutdown();
            server.end();
            writer.join();
            assertEquals(List.of(), unfinished(server));
            String dump = server.directory().resolve("dump.rdb").toString();
            try (RunningServer next = RunningServer.inMemory("--load-rdb", dump);
                    RawClient again = next.connect()) {
                assertEquals(":" + (answered.get() + 1) + "\r\n", again.call("INCR", "n"));
            }
        }
    }

    private static void count(RunningServer server, AtomicLong answered) {
        try (RawClient wire = server.connect()) {
            while (true) {
                answered.set(Long.parseLong(wire.call("INCR", "n").substring(1).strip()));
            }
        } catch (IOException e) {
            // the server has ended
        }
    }

    @Test
    void shutdownAbortsABackgroundSave() throws IOException {
        Logger logger = (Logger) LoggerFactory.getLogger("io.cairn.server.persistence");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            fill(wire);
            assertEquals("+Background saving started\r\n", wire.call("BGSAVE"));
            server.end();
            assertEquals(List.of(), unfinished(server));
            await("it is told", () -> !log.list.isEmpty());
            assertEquals(
                    List.of(),
                    log.list.stream()
                            .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
                            .toList(),
                    "nothing has failed");
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void startupDeletesTemporaryFilesOfCrashedSaves(@TempDir Path directory) throws IOException {
        Path left = Files.writeString(directory.resolve("temp-999999999.rdb"), "half");
        Path someones = Files.writeString(directory.resolve("temp-" + parent() + ".rdb"), "half");
        Path backup = Files.writeString(directory.resolve("temp-old.rdb"), "whole");
        try (RunningServer server = RunningServer.inMemory("--dir", directory.toString());
                RawClient wire = server.connect()) {
            assertEquals("+PONG\r\n", wire.call("PING"));
            assertFalse(Files.exists(left));
            assertTrue(Files.exists(someones), "that process lives, and may be writing");
            assertTrue(Files.exists(backup));
        }
    }

    private static long parent() {
        return ProcessHandle.current().parent().orElseThrow().pid();
    }

    private static void fill(RawClient wire) throws IOException {
        String script = "for i = 1, 100000 do redis.call('SET', 'k' .. i, i) end";
        assertEquals("$-1\r\n", wire.call("EVAL", script, "0"));
    }

    private static List<String> unfinished(RunningServer server) throws IOException {
        try (Stream<Path> files = Files.list(server.directory())) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("temp-"))
                    .toList();
        }
    }
}
