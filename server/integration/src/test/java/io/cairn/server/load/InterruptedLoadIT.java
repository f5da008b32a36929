package io.cairn.server.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cli.Cairn;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.DumpDiff;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.testing.dataset.Peers;
import io.cairn.testing.dataset.RandomDump;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RunningServer;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a load that is killed repeatedly, in the snapshot and in the commands, ends with the same data as Redis.
 */
final class InterruptedLoadIT {
    private static final int KEYS = 30_000;
    private static final int COMMANDS = 60_000;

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

    private Process start(Path... files) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "load", "--dir", data.toString(), "--config", directory.resolve("conf") + "", "--keep-millis", "0"));
        Stream.of(files).map(Path::toString).forEach(arguments::add);
        List<String> command = JavaCommand.of(List.of(), Cairn.class.getName(), arguments);
        File to = log.toFile();
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(to))
                .start();
    }

    /** Number of the newest file of RocksDB's: it grows with each step that stays. */
    private long progress() throws IOException {
        try (Stream<Path> files =
                Files.find(data, 3, (file, is) -> file.toString().endsWith(".sst"))) {
            return files.map(file -> file.getFileName().toString().replace(".sst", ""))
                    .filter(name -> name.matches("[0-9]+"))
                    .mapToLong(Long::parseLong)
                    .max()
                    .orElse(0);
        } catch (UncheckedIOException e) {
            return 0; // a file has gone meanwhile
        }
    }

    private boolean isAtCommands() throws IOException {
        try {
            return !Files.readString(data.resolve("LOADING")).split("\n", 2)[0].endsWith(" -1");
        } catch (NoSuchFileException e) {
            return false; // the load has not begun, or has just ended
        }
    }

    private String told() throws IOException {
        return Files.readString(log, StandardCharsets.UTF_8);
    }

    @Test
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
        killAgainAndAgain(dump, commands);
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
            send(client, commands, COMMANDS / 2, InterruptedLoadIT::command);
            client.succeed("SAVE");
            Files.move(directory.resolve("dump.rdb"), expected);
        }
        killAgainAndAgain(strings, commands);
        assertServes(expected);
    }

    /** Each time a little later, until a load comes to its end. */
    private void killAgainAndAgain(Path... files) throws Exception {
        Files.writeString(directory.resolve("conf"), CONFIGURATION);
        int kills = 0;
        boolean hasCommands = false;
        Process load = start(files);
        while (true) {
            long enough = progress() + 25 + 10L * kills;
            while (load.isAlive() && progress() < enough) {
                TimeUnit.MILLISECONDS.sleep(2);
                if (!hasCommands && isAtCommands()) {
                    hasCommands = true;
                    enough = progress() + 15;
                }
            }
            if (!load.isAlive()) {
                assertEquals(0, load.exitValue(), told());
                break;
            }
            load.destroyForcibly().waitFor();
            if (Files.readString(data.resolve("CURRENT")).contains(" primary")) {
                break; // the load had already published its data
            }
            kills++;
            IOException refusal = assertThrows(
                    IOException.class,
                    () -> RunningServer.start("--dir", data.toString()).close());
            assertTrue(
                    String.valueOf(refusal.getMessage()).contains("cairn load was interrupted"), refusal.getMessage());
            if (kills % 2 == 1) {
                Path note = data.resolve("LOADING");
                // Format 1, as releases without the kind of operation wrote it.
                Files.writeString(note, Files.readString(note).replaceFirst("^cairn 2 (\\S+) load", "cairn 1 $1"));
            }
            load = start(files);
        }
        assertTrue(kills > 1, told());
        assertTrue(told().contains("resuming with"), told());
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
