package io.cairn.server.persistence;

import static io.cairn.testing.server.RawClient.request;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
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
 * Tests the import of other servers' files from the data directory: intact, truncated, corrupt, incomplete, or added
 * after the first start.
 */
final class FirstStartIT {
    private static final Charset BYTES = StandardCharsets.ISO_8859_1;
    private static final String FIRST = request("SELECT", "0") + request("SET", "first", "1");
    private static final String LAST = request("SET", "last", "2");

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

    private long told(String text) {
        return log.list.stream()
                .filter(event -> event.getFormattedMessage().contains(text))
                .count();
    }

    // ---- files

    private Path write(String name, String... parts) throws IOException {
        Path file = data.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.write(file, String.join("", parts).getBytes(BYTES));
    }

    /** A snapshot with one string, as Redis 6 puts it in front of an append-only file, or saves it as a dump file. */
    private static String snapshot(boolean isFollowed, String key, String value, long expireAtMillis) {
        StringBuilder expiry = new StringBuilder("\u00fc");
        for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
            expiry.append((char) (expireAtMillis >>> shift & 0xFF));
        }
        return "REDIS0009" + "\u00fa" + string("redis-ver") + string("6.2.14") + "\u00fa" + string("aof-preamble")
                + "\u00c0" + (isFollowed ? '\1' : '\0') + "\u00fe\0" + "\u00fb\1\0"
                + (expireAtMillis > 0 ? expiry : "") + '\0' + string(key) + string(value) + "\u00ff" + "\0".repeat(8);
    }

    private static String string(String text) {
        return (char) text.length() + text;
    }

    // ---- servers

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

    /** The start fails with a message that has all of this, changes no file, and leaves the directory as new as it was. */
    private void assertRefused(Path file, String... told) throws IOException {
        byte[] before = Files.readAllBytes(file);
        IOException refusal = assertThrows(IOException.class, () -> start().close());
        for (String text : told) {
            assertTrue(String.valueOf(refusal.getMessage()).contains(text), refusal.getMessage());
        }
        assertArrayEquals(before, Files.readAllBytes(file));
        Files.delete(file);
        write("appendonly.aof", FIRST, LAST);
        assertServes("first last");
    }

    // ---- what is loaded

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
    void keepsExpiredKeysOfThePreambleForTheCommandsAfterIt() throws IOException {
        write(
                "appendonly.aof",
                snapshot(true, "kept", "v", 1000),
                request("SELECT", "0"),
                request("PERSIST", "kept"),
                LAST);
        assertServes("kept last");
    }

    @Test
    void skipsExpiredKeysInADumpFile() throws IOException {
        write("dump.rdb", snapshot(false, "due", "v", 1000));
        assertServes("");
        assertEquals(1, told("keys=0 "));
    }

    @Test
    void readsAManifestAsAnEditorMaySaveIt() throws IOException {
        write("appendonlydir/the old.rdb", snapshot(false, "base", "v", 0));
        write("appendonlydir/2.aof", FIRST);
        write("appendonlydir/3.aof", LAST);
        write(
                "appendonlydir/appendonly.aof.manifest",
                "\u00ef\u00bb\u00bf# mended\r\nfile \"the old.rdb\" seq 1 type b\r\n",
                "file gone.aof seq 1 type h\r\nfile 2.aof seq 2 type i later yes\r\nfile 3.aof seq 3 type i");
        assertServes("base first last");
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
    void hidesKeysThatHaveExpiredSince() throws IOException {
        write(
                "appendonly.aof",
                FIRST,
                request("PEXPIREAT", "first", "1000"),
                request("SET", "k", "v", "PXAT", "1000"),
                LAST);
        assertServes("last");
    }

    // ---- ends that are missing

    @Test
    void skipsATruncatedCommand() throws IOException {
        Path file = write("appendonly.aof", FIRST, LAST.substring(0, LAST.length() - 1));
        byte[] before = Files.readAllBytes(file);
        assertServes("first");
        assertEquals(
                1, told(file + " ends within a command or a transaction that begins at position " + FIRST.length()));
        assertArrayEquals(before, Files.readAllBytes(file));
    }

    @Test
    void skipsATruncatedTransaction() throws IOException {
        write("appendonly.aof", FIRST, request("MULTI"), LAST, request("DEL", "first"));
        assertServes("first");
        assertEquals(1, told(" begins at position " + FIRST.length()));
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

    // ---- damage

    @Test
    void refusesATornCommandInTheMiddle() throws IOException {
        for (int left = 1; left < LAST.length(); left++) {
            String torn = LAST.substring(0, left);
            Path file = write("appendonly.aof", FIRST, torn, request("SET", "k", "v"), request("SET", "l", "v"));
            IOException refusal = assertThrows(
                    IOException.class, () -> start("--engine", "memory").close(), torn);
            String message = String.valueOf(refusal.getMessage());
            assertTrue(message.contains(file.toString()) && message.contains("position "), message);
        }
    }

    @Test
    void refusesALengthThatExtendsPastTheEnd() throws IOException {
        Path file = write("appendonly.aof", FIRST, "*3\r\n$3\r\nSET\r\n$4\r\nlost\r\n$900\r\nv\r\n", LAST);
        assertRefused(file, file.toString(), "position " + FIRST.length());
    }

    @Test
    void refusesMalformedCommands() throws IOException {
        Path file = write("appendonly.aof", FIRST, "garbage\r\n", LAST);
        assertRefused(file, file.toString(), "position " + FIRST.length());
    }

    @Test
    void refusesZerosAtTheEnd() throws IOException {
        Path file = write("appendonly.aof", FIRST, "\0\0\0\0");
        assertRefused(file, file.toString(), "position " + FIRST.length());
    }

    @Test
    void refusesUnsupportedCommandsByName() throws IOException {
        Path file = write("appendonly.aof", FIRST, request("TS.ADD", "k", "1", "1"), LAST);
        assertRefused(file, file.toString(), "position " + FIRST.length(), "TS.ADD");
    }

    @Test
    void refusesCommandsThatWouldBlock() throws IOException {
        Path file = write("appendonly.aof", FIRST, request("BLPOP", "nothing", "0"), LAST);
        assertRefused(file, file.toString(), "position " + FIRST.length(), "BLPOP");
    }

    @Test
    void refusesACorruptSnapshot() throws IOException {
        String whole = snapshot(true, "k", "v", 0);
        Path file = write("appendonly.aof", whole.substring(0, whole.length() - 9));
        assertRefused(file, file.toString());
    }

    @Test
    void refusesAnIncompleteDirectory() throws IOException {
        String manifest = "appendonlydir/appendonly.aof.manifest";
        write("appendonlydir/1.aof", FIRST, LAST.substring(0, 9));
        write("appendonlydir/2.aof", LAST);
        for (String[] lines : new String[][] {
            {"file 1.aof seq 1 type i\nfile 2.aof seq 2 type i\n", "1.aof ends within"},
            {"file 0.aof seq 0 type b\nfile 2.aof seq 2 type i\n", "0.aof is missing"},
            {"file 2.aof seq 2 type i\nfile 1.aof seq 1 type i\n", "line 2"},
            {"file 2.aof seq 2 type i\n\n", "line 2"},
            {"file 2.aof seq 2 type b\nfile 1.aof seq 1 type b\n", "line 2"},
            {"file 2.aof seq 2 type\n", "line 1"},
            {"file 2.aof seq 2 type x\n", "line 1"},
            {"file 2.aof seq two type i\n", "line 1"},
            {"file ../2.aof seq 2 type i\n", "line 1"},
            {"", "lists no files"},
        }) {
            write(manifest, lines[0]);
            IOException refusal = assertThrows(IOException.class, () -> start().close(), lines[0]);
            assertTrue(String.valueOf(refusal.getMessage()).contains(lines[1]), refusal.getMessage());
        }
        Files.delete(data.resolve(manifest));
        IOException refusal = assertThrows(IOException.class, () -> start().close());
        assertTrue(String.valueOf(refusal.getMessage()).contains("manifest"), refusal.getMessage());
    }

    // ---- several

    @Test
    void appendOnlyFilesTakePrecedenceOverTheDumpFile() throws IOException {
        write("dump.rdb", snapshot(false, "old", "v", 0));
        write("appendonly.aof", FIRST);
        assertServes("first");
        assertEquals(1, told("not loaded"));
        assertServes("first");
        assertEquals(1, told("not loaded"));
    }

    @Test
    void dumpFileTakesPrecedenceIfAppendonlyIsOff() throws IOException {
        write("dump.rdb", snapshot(false, "old", "v", 0));
        write("appendonly.aof", FIRST);
        assertServes("old", "--appendonly", "no");
    }

    @Test
    void appendOnlyFilesAreLoadedWithoutADumpFileEvenIfAppendonlyIsSwitchedOff() throws IOException {
        write("appendonly.aof", FIRST);
        assertServes("first", "--appendonly", "no");
    }

    @Test
    void emptyAppendOnlyFileDoesNotHideADumpFile() throws IOException {
        write("dump.rdb", snapshot(false, "old", "v", 0));
        write("appendonly.aof");
        assertServes("old");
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
        assertEquals(0, told("not loaded"));
        write("dump.rdb", snapshot(false, "restored", "v", 0));
        Path manifest = write("appendonlydir/appendonly.aof.manifest", "file 1.aof seq 1 type i\n");
        assertServes("own");
        assertEquals(1, told(data.resolve("dump.rdb").toString()));
        assertEquals(1, told(manifest.toString()));
        assertServes("own");
        assertEquals(2, told("not loaded"));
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
