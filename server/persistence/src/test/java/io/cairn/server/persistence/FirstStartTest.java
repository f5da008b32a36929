package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.engine.Engine;
import io.cairn.engine.TestOptions;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.replay.FileCommands;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests the import of other servers' files from the data directory: intact, truncated, corrupt or incomplete.
 */
final class FirstStartTest {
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

    private long logged(String text) {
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

    private static String request(String... words) {
        return Stream.of(words)
                .map(word -> "$" + word.length() + "\r\n" + word + "\r\n")
                .collect(Collectors.joining("", "*" + words.length + "\r\n", ""));
    }

    // ---- loading

    /** Opens the directory as a server does at its start, and returns the sorted keys of database 0. */
    private String load(String... directives) throws IOException {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, directives);
        configuration.note(Directives.DIR, data.toString());
        DumpFile dump = new DumpFile(configuration, Clock.SYSTEM);
        EngineOptions options =
                TestOptions.small(data, List.of(directives).contains("memory"), WalOptions.defaults(), Clock.SYSTEM);
        try (Engine engine = Engine.open(options, FileCommands.ofLog(configuration.renamedCommands()))) {
            new FirstStart(
                            configuration,
                            dump,
                            new Loading(Clock.SYSTEM),
                            () -> FileCommands.executor(engine.context(), configuration.renamedCommands()))
                    .load(engine);
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            batch.begin();
            try {
                Reply.Array keys =
                        (Reply.Array) FileCommands.answer(batch, 0, "KEYS".getBytes(BYTES), "*".getBytes(BYTES));
                return keys.items().stream()
                        .map(Reply.Bulk.class::cast)
                        .map(key -> new String(key.bytes(), key.from(), key.to() - key.from(), BYTES))
                        .sorted()
                        .collect(Collectors.joining(" "));
            } finally {
                batch.abandon();
            }
        }
    }

    private void assertLoads(String keys, String... directives) throws IOException {
        assertEquals(keys, load(directives));
    }

    /** The start fails with a message that has all of this, changes no file, and leaves the directory as new as it was. */
    private void assertRefused(Path file, String... told) throws IOException {
        byte[] before = Files.readAllBytes(file);
        IOException refusal = assertThrows(IOException.class, () -> load());
        for (String text : told) {
            assertTrue(String.valueOf(refusal.getMessage()).contains(text), refusal.getMessage());
        }
        assertArrayEquals(before, Files.readAllBytes(file));
        Files.delete(file);
        write("appendonly.aof", FIRST, LAST);
        assertLoads("first last");
    }

    // ---- what is loaded

    @Test
    void keepsExpiredKeysOfThePreambleForTheCommandsAfterIt() throws IOException {
        write(
                "appendonly.aof",
                snapshot(true, "kept", "v", 1000),
                request("SELECT", "0"),
                request("PERSIST", "kept"),
                LAST);
        assertLoads("kept last");
    }

    @Test
    void skipsExpiredKeysInADumpFile() throws IOException {
        write("dump.rdb", snapshot(false, "due", "v", 1000));
        assertLoads("");
        assertEquals(1, logged("keys=0 "));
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
        assertLoads("base first last");
    }

    @Test
    void hidesKeysThatHaveExpiredSince() throws IOException {
        write(
                "appendonly.aof",
                FIRST,
                request("PEXPIREAT", "first", "1000"),
                request("SET", "k", "v", "PXAT", "1000"),
                LAST);
        assertLoads("last");
    }

    // ---- truncated files

    @Test
    void skipsATruncatedCommand() throws IOException {
        Path file = write("appendonly.aof", FIRST, LAST.substring(0, LAST.length() - 1));
        byte[] before = Files.readAllBytes(file);
        assertLoads("first");
        assertEquals(
                1, logged(file + " ends within a command or a transaction that begins at position " + FIRST.length()));
        assertArrayEquals(before, Files.readAllBytes(file));
    }

    @Test
    void skipsATruncatedTransaction() throws IOException {
        write("appendonly.aof", FIRST, request("MULTI"), LAST, request("DEL", "first"));
        assertLoads("first");
        assertEquals(1, logged(" begins at position " + FIRST.length()));
    }

    // ---- corruption

    @Test
    void refusesATornCommandInTheMiddle() throws IOException {
        for (int left = 1; left < LAST.length(); left++) {
            String torn = LAST.substring(0, left);
            Path file = write("appendonly.aof", FIRST, torn, request("SET", "k", "v"), request("SET", "l", "v"));
            IOException refusal = assertThrows(IOException.class, () -> load("--engine", "memory"), torn);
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
            IOException refusal = assertThrows(IOException.class, () -> load(), lines[0]);
            assertTrue(String.valueOf(refusal.getMessage()).contains(lines[1]), refusal.getMessage());
        }
        Files.delete(data.resolve(manifest));
        IOException refusal = assertThrows(IOException.class, () -> load());
        assertTrue(String.valueOf(refusal.getMessage()).contains("manifest"), refusal.getMessage());
    }

    // ---- precedence

    @Test
    void refusesToChooseBetweenAppendOnlyFilesAndTheDumpFile() throws IOException {
        Path dump = write("dump.rdb", snapshot(false, "current", "v", 0));
        Path single = write("appendonly.aof", FIRST);
        assertStartNames(dump, single);
        Files.move(single, Files.createDirectory(data.resolve("appendonlydir")).resolve("1.aof"));
        assertStartNames(dump, write("appendonlydir/appendonly.aof.manifest", "file 1.aof seq 1 type i\n"));
        assertLoads("current", "--appendonly", "no");
        assertLoads("current");
    }

    private void assertStartNames(Path... files) {
        String message =
                String.valueOf(assertThrows(IOException.class, () -> load()).getMessage());
        for (Path file : files) {
            assertTrue(message.contains(file.toString()), message);
        }
    }

    @Test
    void appendOnlyFilesTakePrecedenceIfAppendonlyIsOn() throws IOException {
        write("dump.rdb", snapshot(false, "old", "v", 0));
        write("appendonly.aof", FIRST);
        assertLoads("first", "--appendonly", "yes");
        assertEquals(1, logged("not loaded"));
        assertLoads("first");
        assertEquals(1, logged("not loaded"));
    }

    @Test
    void dumpFileTakesPrecedenceIfAppendonlyIsOff() throws IOException {
        write("dump.rdb", snapshot(false, "old", "v", 0));
        write("appendonly.aof", FIRST);
        assertLoads("old", "--appendonly", "no");
    }

    @Test
    void appendOnlyFilesAreLoadedWithoutADumpFileEvenIfAppendonlyIsSwitchedOff() throws IOException {
        write("appendonly.aof", FIRST);
        assertLoads("first", "--appendonly", "no");
    }

    @Test
    void emptyAppendOnlyFileDoesNotHideADumpFile() throws IOException {
        write("dump.rdb", snapshot(false, "old", "v", 0));
        write("appendonly.aof");
        assertLoads("old");
    }

    // ---- subdirectories

    @Test
    void refusesToStartEmptyAboveTheFilesOfRedis() throws IOException {
        write("lost+found/#12");
        write("instances/second/CURRENT");
        write("cairn.log");
        assertLoads("");
        for (String name :
                List.of("redis/appendonly.aof", "redis/appendonlydir/appendonly.aof.manifest", "redis/6379/dump.rdb")) {
            Path file = write(name, FIRST);
            assertStartNames(file);
            Files.delete(file);
        }
        Path dump = write("redis/dump.rdb", snapshot(false, "copied", "v", 0));
        assertStartNames(dump);
        assertLoads("copied", "--load-rdb", dump.toString());
        assertLoads("copied");
    }

    @Test
    void ignoresTheFilesOfOtherInstances() throws IOException {
        for (String name : List.of("other", "nodes/7000", "instances/second", "lost+found")) {
            write(name + "/dump.rdb", snapshot(false, "other", "v", 0));
        }
        write("other/CURRENT");
        write("nodes/7000/CURRENT");
        assertLoads("");
        assertEquals(0, logged("dump.rdb"));
    }

    @ParameterizedTest
    @ValueSource(strings = {".profile", ".git/HEAD", "src/Main.java"})
    void onlyWarnsInADirectoryWithAnotherPurpose(String unrelated) throws IOException {
        write(unrelated);
        Path dump = write("project/dump.rdb", snapshot(false, "other", "v", 0));
        assertLoads("");
        assertEquals(1, logged(dump.toString()));
    }
}
