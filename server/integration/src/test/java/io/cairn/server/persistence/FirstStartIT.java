package io.cairn.server.persistence;

import static io.cairn.testing.server.RawClient.request;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests that a server imports the files of other servers, and tells them from its own. {@code FirstStartTest} has the
 * rules for their contents.
 */
final class FirstStartIT {
    private static final Charset BYTES = StandardCharsets.ISO_8859_1;
    private static final String FIRST = request("SELECT", "0") + request("SET", "first", "1");
    private static final String LAST = request("SET", "last", "2");
    private static final String FOREIGN = "REDIS0009\u00fe\0\0\1k\1v\u00ff" + "\0".repeat(8);

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @TempDir
    private Path data;

    @BeforeEach
    void listen() {
        log.start();
        logger().addAppender(log);
    }

    @AfterEach
    void listenNoMore() {
        logger().detachAppender(log);
    }

    private static Logger logger() {
        return (Logger) LoggerFactory.getLogger("io.cairn.server.persistence");
    }

    private long logged(String text) {
        return log.list.stream()
                .filter(event -> event.getFormattedMessage().contains(text))
                .count();
    }

    private Path write(String name, String... parts) throws IOException {
        Path file = data.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.write(file, String.join("", parts).getBytes(BYTES));
    }

    private RunningServer start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--dir", data.toString()));
        all.addAll(List.of(directives));
        return RunningServer.start(all.toArray(String[]::new));
    }

    private void assertServes(String keys, String... directives) throws IOException {
        try (RunningServer server = start(directives);
                RawClient wire = server.connect()) {
            assertEquals(keys, keys(wire));
        }
    }

    private static String keys(RawClient wire) throws IOException {
        String[] lines = wire.call("KEYS", "*").split("\r\n");
        List<String> keys = new ArrayList<>();
        for (int i = 2; i < lines.length; i += 2) {
            keys.add(lines[i]);
        }
        keys.sort(null);
        return String.join(" ", keys);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void loadsTheSingleFileOfOlderServers(String engine) throws IOException {
        write("appendonly.aof", FIRST, "#TS:1700000000\r\n", request("sEt", "k", "v"), request("select", "3"), LAST);
        try (RunningServer server = start("--engine", engine);
                RawClient wire = server.connect()) {
            assertEquals("first k", keys(wire));
            wire.call("SELECT", "3");
            assertEquals("last", keys(wire));
        }
    }

    @Test
    void runsScriptsAndKeepsFunctions() throws IOException {
        String library =
                "#!lua name=mine\nredis.register_function('f', function(keys) return redis.call('get', keys[1]) end)";
        write(
                "appendonly.aof",
                FIRST,
                request("SCRIPT", "LOAD", "return redis.call('incr', KEYS[1])"),
                request("EVAL", "redis.call('flushall') redis.call('set', KEYS[1], ARGV[1])", "1", "scripted", "41"),
                request("EVALSHA", "2bab3b661081db58bd2341920e0ba7cf5dc77b25", "1", "scripted"),
                request("FUNCTION", "LOAD", library));
        try (RunningServer server = start();
                RawClient wire = server.connect()) {
            assertEquals("scripted", keys(wire));
            assertEquals("$2\r\n42\r\n", wire.call("FCALL", "f", "1", "scripted"));
        }
    }

    @Test
    void refusesATruncatedFileIfConfigured() throws IOException {
        write("appendonly.aof", FIRST, LAST.substring(0, 9));
        IOException refusal = assertThrows(
                IOException.class, () -> start("--aof-load-truncated", "no").close());
        String message = String.valueOf(refusal.getMessage());
        assertTrue(message.contains("appendonly.aof ends within a command"), message);
        assertTrue(message.contains("position " + FIRST.length() + ": set aof-load-truncated yes"), message);
        assertServes("first");
    }

    @Test
    void ownEmptyDumpFileDoesNotHideAppendOnlyFiles() throws IOException {
        try (RunningServer server = start();
                RawClient wire = server.connect()) {
            wire.call("SAVE");
        }
        write("appendonly.aof", FIRST);
        assertServes("first");
    }

    @Test
    void looksForFilesUntilTheFirstWrite() throws IOException {
        for (int i = 0; i < 3; i++) {
            assertServes("");
        }
        Path copied = write("redis/dump.rdb", FOREIGN);
        assertThrows(IOException.class, () -> start().close());
        Files.move(copied, data.resolve("dump.rdb"));
        assertServes("k");
    }

    @Test
    void ownDumpFileTakesPrecedenceWithoutAWal() throws IOException {
        write("appendonly.aof", FIRST);
        try (RunningServer server = start("--engine", "memory", "--wal", "no");
                RawClient wire = server.connect()) {
            assertEquals("first", keys(wire));
            wire.call("SET", "saved", "v");
            assertEquals("+OK\r\n", wire.call("SAVE"));
        }
        assertServes("first saved", "--engine", "memory", "--wal", "no");
        Files.delete(data.resolve("KNOWN-FILES")); // a crash may come before it is written, and a copy has other times
        assertServes("first saved", "--engine", "memory", "--wal", "no");
    }

    @Test
    void warnsOnceAboutFilesAddedToAnExistingDataDirectory() throws IOException {
        try (RunningServer server = start();
                RawClient wire = server.connect()) {
            wire.call("SET", "own", "v");
            wire.call("SAVE");
        }
        assertServes("own");
        assertEquals(0, logged("not loaded"));
        write("dump.rdb", FOREIGN);
        Path manifest = write("appendonlydir/appendonly.aof.manifest", "file 1.aof seq 1 type i\n");
        assertServes("own");
        assertEquals(1, logged(data.resolve("dump.rdb").toString()));
        assertEquals(1, logged(manifest.toString()));
        assertServes("own");
        assertEquals(2, logged("not loaded"));
    }

    @Test
    void loadsTheGivenDirectoryManifestOrFile() throws IOException {
        write("appendonly.aof", FIRST);
        write("elsewhere/1.aof", LAST);
        Path manifest = write("elsewhere/x.manifest", "file 1.aof seq 1 type i\n");
        for (String named : Arrays.asList("elsewhere", "elsewhere/x.manifest", "elsewhere/1.aof")) {
            try (RunningServer server = RunningServer.start(
                            "--load-rdb", data.resolve(named).toString());
                    RawClient wire = server.connect()) {
                assertEquals("last", keys(wire), named);
            }
        }
        Files.delete(manifest);
        assertThrows(
                IOException.class,
                () -> start("--load-rdb", manifest.toString()).close());
    }
}
