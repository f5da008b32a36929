package io.cairn.server.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.DumpDiff;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.testing.dataset.Peers;
import io.cairn.testing.dataset.RandomDump;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.HaltingTool;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a load that is killed repeatedly, in the snapshot and in the commands, ends with the same data as Redis.
 */
final class InterruptedLoadIT {
    /** With {@code --keep-millis 0}, a load stores its progress after every 1,024 keys or commands. */
    private static final int KEYS = 5_000;

    private static final int COMMANDS = 6_001;

    private static final String INCR_SUM = "2bab3b661081db58bd2341920e0ba7cf5dc77b25";
    private static final String INCRBY_SUM = "5b833168cf05294e5b435aee0a8090bc9fd3e0c0";

    /** So that many collections have rows of their own. */
    private static final String CONFIGURATION =
            "hash-max-listpack-entries 3\nset-max-intset-entries 3\nzset-max-listpack-entries 3\nlist-max-listpack-size 3\n";

    @TempDir
    private Path directory;

    private Path data;
    private Path log;

    @BeforeEach
    void createDirectories() throws IOException {
        data = Files.createDirectory(directory.resolve("data"));
        log = directory.resolve("log");
    }

    private static List<String> command(int i) {
        if (i < 2) {
            return i == 0
                    ? List.of("SCRIPT", "LOAD", "return redis.call('incr', KEYS[1])")
                    : List.of("EVAL", "return redis.call('incrby', KEYS[1], 7)", "1", "scripted");
        }
        if (i % 1000 == 0) {
            String sum = i % 2000 == 0 ? INCR_SUM : INCRBY_SUM;
            return List.of("EVALSHA", sum, "1", "scripted");
        }
        return switch (i % 5) {
            case 0 -> List.of("INCR", "my count:" + i % 700);
            case 1 -> List.of("RPUSH", "my list:" + i % 300, "item " + i);
            case 2 -> List.of("HINCRBY", "my hash:" + i % 200, "field" + i % 11, "" + i);
            case 3 -> List.of("APPEND", "mine:" + i, "more");
            default -> List.of("SELECT", "" + i / 5 % 3);
        };
    }

    /** Runs commands on a Redis, and writes them to a file. */
    private static void send(RespClient client, Path file, int count, IntFunction<List<String>> command)
            throws IOException {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < count; i++) {
            List<String> words = command.apply(i);
            text.append(String.join(
                    " ", words.stream().map(word -> '"' + word + '"').toList()));
            text.append('\n');
            client.send(words.toArray());
        }
        client.flush();
        for (int i = 0; i < count; i++) {
            client.receive();
        }
        Files.writeString(file, text);
    }

    private String told() throws IOException {
        return Files.readString(log, StandardCharsets.UTF_8);
    }

    @Test
    @Tag("full")
    void resumesInADumpFileAndTheCommandsAfterIt() throws Exception {
        Path dump = directory.resolve("first");
        Path commands = directory.resolve("second");
        Path expected = directory.resolve("expected");
        try (RedisProcess redis = RedisProcess.start(directory, "--enable-debug-command", "yes");
                RespClient client = redis.client()) {
            RandomDump.of(5, 3000).drain(Peers.filling(client));
            client.succeed("SELECT", "0");
            client.succeed("DEBUG", "POPULATE", KEYS, "mine");
            client.succeed("SAVE");
            Files.move(directory.resolve("dump.rdb"), dump);
            client.succeed("SELECT", "0");
            send(client, commands, COMMANDS, InterruptedLoadIT::command);
            client.succeed("SAVE");
            Files.move(directory.resolve("dump.rdb"), expected);
        }
        loadWithKills(dump, commands);
        assertServes(expected);
    }

    @Test
    void resumesInCommandsThatBeginWithNewStrings() throws Exception {
        Path strings = directory.resolve("first");
        Path commands = directory.resolve("second");
        Path expected = directory.resolve("expected");
        try (RedisProcess redis = RedisProcess.start(directory);
                RespClient client = redis.client()) {
            send(client, strings, KEYS, i -> List.of("SET", "mine:" + i * 7L % KEYS, "value " + i));
            send(client, commands, COMMANDS, InterruptedLoadIT::command);
            client.succeed("SAVE");
            Files.move(directory.resolve("dump.rdb"), expected);
        }
        loadWithKills(strings, commands);
        assertServes(expected);
    }

    /** Kills a load at each kind of step, always after it has made progress, and then lets it complete. */
    private void loadWithKills(Path... files) throws Exception {
        Path configuration = Files.writeString(directory.resolve("conf"), CONFIGURATION);
        List<String> load = new ArrayList<>(
                List.of("load", "--dir", data.toString(), "--config", configuration.toString(), "--keep-millis", "0"));
        Stream.of(files).map(Path::toString).forEach(load::add);

        kill(load, Step.KEYS_INGESTED, 2, false);
        convertNoteToFormat1();
        kill(load, Step.NOTE_WRITTEN, 2, false);
        kill(load, Step.AFTER_FLUSH, 2, true);
        convertNoteToFormat1();
        kill(load, Step.BEFORE_FLUSH, 2, true);
        CommandRun last = CommandRun.of(load.toArray()).exited(0);

        List<Long> resumedKeys = Pattern.compile("resuming with ([0-9,]+) keys")
                .matcher(told() + last)
                .results()
                .map(match -> Long.parseLong(match.group(1).replace(",", "")))
                .toList();
        assertEquals(4, resumedKeys.stream().filter(keys -> keys > 0).distinct().count(), told() + last);
    }

    private void kill(List<String> load, Step step, int occurrence, boolean isAtCommands) throws Exception {
        HaltingTool.runUntil(step, occurrence, log, load);
        String progress = Files.readAllLines(data.resolve("LOADING")).get(0);
        assertEquals(isAtCommands, !progress.endsWith(" -1"), progress);
        IOException refusal = assertThrows(
                IOException.class,
                () -> RunningServer.start("--dir", data.toString()).close());
        assertTrue(String.valueOf(refusal.getMessage()).contains("cairn load was interrupted"), refusal.getMessage());
    }

    /** Releases that wrote format 1 did not record the kind of operation. */
    private void convertNoteToFormat1() throws IOException {
        Path note = data.resolve("LOADING");
        Files.writeString(note, Files.readString(note).replaceFirst("^cairn 2 (\\S+) load", "cairn 1 $1"));
    }

    private void assertServes(Path expected) throws IOException {
        DumpDiff diff = new DumpDiff();
        RdbFile.load(expected, diff.left(), RdbEvents.NONE, RdbReadOptions.DEFAULT);
        long[] counted = new long[1];
        RdbEvents events = new RdbEvents() {
            @Override
            public void databaseSize(int db, long keys, long expires) {
                counted[0] += keys;
            }
        };
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("SAVE");
            long keys = RdbFile.load(data.resolve("dump.rdb"), diff.right(), events, RdbReadOptions.DEFAULT)
                    .keys();
            assertEquals(keys, counted[0], "the server's own count");
        }
        assertEquals(List.of(), diff.differences(10), told());
    }
}
