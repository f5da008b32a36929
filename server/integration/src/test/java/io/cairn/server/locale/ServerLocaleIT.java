package io.cairn.server.locale;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.cairn.server.Main;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Processes;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.FaultyDisk;
import io.cairn.testing.nodes.FaultyDisk.Call;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a server, without the launcher, in a process whose C library translates its messages and has a decimal comma.
 * One process goes through all the faults, because its start takes longer than they do.
 */
final class ServerLocaleIT {

    private static final String TASK_FAILED = "background task failed";

    /** It exceeds every disk, so that the server lowers it. */
    private static final String COMPACTION_LIMIT = "max_compaction_bytes=" + (1L << 60);

    @TempDir
    private Path directory;

    private Path data;
    private Path output;
    private FaultyDisk disk;
    private Process process;

    static Stream<Arguments> servers() {
        Stream<Arguments> always =
                Stream.of(arguments(SystemLocale.TURKISH, false), arguments(SystemLocale.POLISH_LATIN_2, true));
        Stream<Arguments> more = Stream.of(
                arguments(SystemLocale.GERMAN, false),
                arguments(SystemLocale.GERMAN_MESSAGES, false),
                arguments(SystemLocale.GERMAN, true),
                arguments(SystemLocale.TURKISH, true));
        return Tier.isFull() ? Stream.concat(always, more) : always;
    }

    @BeforeEach
    void prepare() throws Exception {
        data = directory.resolve("data");
        output = directory.resolve("output");
        disk = new FaultyDisk(directory.resolve("data"), directory);
    }

    @AfterEach
    void kill() {
        if (process != null) {
            Processes.kill(process);
        }
    }

    @ParameterizedTest(name = "{0}, embedded: {1}")
    @MethodSource("servers")
    @RotatedArguments(oneIn = 2)
    void startsAndRecognizesDiskFaults(SystemLocale locale, boolean isEmbedded) throws Exception {
        disk.refuseDirectIo();
        try (RespClient client = new RespClient(start(locale, isEmbedded))) {
            fill(client);
            checkOptionsOfRocksDb();
            checkScrubWithoutDirectIo(client);
            assertEquals(List.of(), complaints());
            checkSaveOnAFullDisk(client);
            checkRepairOfAnUnreadableFile(client);
        }
        if (isEmbedded) {
            process.getOutputStream().close();
            assertTrue(process.waitFor(Await.PATIENCE_MILLIS, TimeUnit.MILLISECONDS), "the host does not exit");
            assertEquals(0, process.exitValue(), "the server has changed the default locale of its host");
        }
    }

    /** The JDK and RocksDB would take the name for two different directories. */
    @Test
    void refusesADirectoryWhoseNameIsNotInUtf8() throws Exception {
        List<String> command = new ArrayList<>(
                List.of("sh", "-c", "exec \"$@\" --dir \"$0/$(printf 'z\\363\\263w')\"", data.toString()));
        command.addAll(JavaCommand.of(List.of(), Main.class.getName(), List.of("--port", "0", "--bind", "127.0.0.1")));
        String messages = SystemLocale.run(SystemLocale.POLISH_LATIN_2.applyTo(new ProcessBuilder(command)), 1);
        assertTrue(messages.contains("RocksDB needs a UTF-8 locale"), messages);
    }

    private int start(SystemLocale locale, boolean isEmbedded) throws Exception {
        int port = FreePort.find();
        List<String> words = new ArrayList<>(
                isEmbedded
                        ? List.of(data.toString(), Integer.toString(port))
                        : List.of("--dir", data.toString(), "--port", Integer.toString(port)));
        words.addAll(List.of("--bind", "127.0.0.1", "--min-free-disk-bytes", "0", "--enable-debug-command", "yes"));
        words.addAll(List.of("--rocksdb-family-options", "max_bytes_for_level_multiplier=7.5;" + COMPACTION_LIMIT));
        Class<?> main = isEmbedded ? EmbeddingHost.class : Main.class;
        ProcessBuilder builder = locale.applyTo(new ProcessBuilder(JavaCommand.of(List.of(), main.getName(), words)));
        builder.environment().putAll(disk.environment());
        process = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        Await.awaitText("ready to accept connections", () -> {
            assertTrue(process.isAlive(), log());
            return log();
        });
        return port;
    }

    private static void fill(RespClient client) throws IOException {
        Random random = new Random(1);
        List<Object> command = new ArrayList<>(List.of("MSET"));
        for (int i = 0; i < 500; i++) {
            byte[] value = new byte[200];
            random.nextBytes(value);
            command.addAll(List.of("key" + i, value));
        }
        client.succeed(command.toArray());
        client.succeed("DEBUG", "RELOAD");
    }

    /** RocksDB prints its options with the decimal comma of the locale. */
    private void checkOptionsOfRocksDb() throws IOException {
        awaitQuietly(
                "compactions are limited to the free space", () -> !options().contains(COMPACTION_LIMIT));
        String options = options();
        assertTrue(options.contains("blob_garbage_collection_force_threshold=0,250000"), "Cairn's own fraction");
        assertTrue(options.contains("max_bytes_for_level_multiplier=7,500000"), "the operator's fraction");
    }

    private String options() throws IOException {
        Path newest =
                files(".*/store/OPTIONS-\\d+").max(Comparator.naturalOrder()).orElseThrow();
        try {
            return Files.readString(newest, ISO_8859_1);
        } catch (NoSuchFileException e) {
            return options(); // RocksDB has replaced it.
        }
    }

    private void checkScrubWithoutDirectIo(RespClient client) throws IOException {
        int refused = disk.refusedSstFiles();
        client.succeed("SCRUB");
        awaitQuietly(
                "the scrub ends", () -> !persistence(client, "scrub_last_time").equals("0"));
        assertTrue(disk.refusedSstFiles() > refused, "the scrub has not tried direct I/O");
        assertEquals("0", persistence(client, "corrupt_files"));
    }

    /** A save that fails for any other reason stops the writes, including the deletions that would free space. */
    private void checkSaveOnAFullDisk(RespClient client) throws IOException {
        client.succeed("CONFIG", "SET", "save", "3600 1000000", "stop-writes-on-bgsave-error", "yes");
        disk.failFiles(Call.WRITE, ".rdb", FaultyDisk.ENOSPC);
        client.succeed("BGSAVE");
        Await.awaitText("dump file could not be written", this::log);
        Await.awaitInfo(client, "rdb_last_bgsave_status:err");
        assertFalse(log().contains("No space left on device"), "the message is not translated");
        assertEquals(1L, client.call("DEL", "key0"));
        disk.healFiles();
        client.succeed("CONFIG", "SET", "save", "");
    }

    private void checkRepairOfAnUnreadableFile(RespClient client) throws IOException {
        Path largest = files(".*/store/\\d+\\.sst")
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElseThrow();
        disk.loseFirstSector(data.relativize(largest).toString());
        client.succeed("SCRUB");
        Await.await("the scrub reports the file or fails", () -> {
            assertFalse(log().contains(TASK_FAILED), log());
            return persistence(client, "corrupt_files").equals("1");
        });
        String detail = persistence(client, "corrupt_detail");
        assertTrue(detail.contains(largest.getFileName().toString()), detail);
        assertFalse(detail.contains("Input/output error"), "the message is not translated");

        client.succeed("REPAIR");
        Await.awaitInfo(client, "repair_in_progress:0");
        assertEquals("ok", persistence(client, "repair_last_status"), log());
        assertEquals("0", persistence(client, "corrupt_files"));
        assertEquals("0", persistence(client, "repair_lost_keys"), "the row cache has the keys of the sector");
        assertEquals(499L, client.succeed("DBSIZE"));
    }

    /** Waits for a condition, and fails at once if the server logs a problem instead. */
    private void awaitQuietly(String what, Await.Condition condition) throws IOException {
        Await.await(what, () -> {
            assertEquals(List.of(), complaints());
            return condition.holds();
        });
    }

    private List<String> complaints() throws IOException {
        return log().lines()
                .filter(line -> line.contains(" ERROR ") || line.contains("Exception"))
                .toList();
    }

    private Stream<Path> files(String pattern) {
        return LiveDirectory.files(data).stream().filter(file -> file.toString().matches(pattern));
    }

    private static String persistence(RespClient client, String field) throws IOException {
        return Await.field(client.text("INFO", "persistence"), field);
    }

    private String log() throws IOException {
        return Files.readString(output, ISO_8859_1);
    }
}
