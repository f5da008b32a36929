package io.cairn.server.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.inspect.LoggedCommand;
import io.cairn.engine.inspect.WalFollower;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.server.cli.Cairn;
import io.cairn.server.crash.Directories;
import io.cairn.server.tool.Console;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RunningServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cairn log} on the directories of running and stopped servers. */
class LogIT {
    @TempDir
    Path path;

    /** Returns the lines without time and offset. */
    private static List<String> commands(Path data, Object... options) {
        CommandRun run = CommandRun.of(
                Stream.concat(Stream.of("log", data), Stream.of(options)).toArray());
        assertEquals(0, run.status(), run.toString());
        return run.out()
                .lines()
                .map(line -> line.replaceFirst("^.{23} UTC [0-9]+ ", ""))
                .toList();
    }

    /** The start of the oldest segment file. INFO reports a new start of the WAL before the files are deleted. */
    private static long firstSegment(Path data) throws IOException {
        Path wal;
        try (Stream<Path> entries = Files.list(data)) {
            wal = entries.map(entry -> entry.resolve("wal"))
                    .filter(Files::isDirectory)
                    .findFirst()
                    .orElseThrow();
        }
        try (Stream<Path> files = Files.list(wal)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".log"))
                    .mapToLong(name -> Long.parseLong(name.replace(".log", "")))
                    .min()
                    .orElseThrow();
        }
    }

    private static long offset(RespClient client) throws IOException {
        return Long.parseLong(Await.field(client.text("INFO", "replication"), "master_repl_offset"));
    }

    /** Returns a time that is after all earlier commands and before all later ones. */
    private static long timeBetweenCommands() throws IOException {
        long between = System.currentTimeMillis() + 1;
        Await.await("the clock advances", () -> System.currentTimeMillis() > between);
        return between;
    }

    @Test
    void printsAndFiltersCommandsOfRunningServer() throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            Path data = server.directory();
            client.succeed("SET", "user:1", new byte[] {0, 27, '"', '\\', '\n', (byte) 0xFF});
            long offset = offset(client);
            long time = timeBetweenCommands();
            client.succeed("MSET", "other", "user:1", "user:2", "");
            client.succeed("SELECT", 3);
            client.succeed("SADD", "other", "user:1");
            client.succeed("ZUNIONSTORE", "union", 2, "other", "user:3");
            client.succeed("FLUSHDB");
            List<String> all = List.of(
                    "db0 SET \"user:1\" \"\\x00\\x1b\\\"\\\\\\n\\xff\"",
                    "db0 MSET \"other\" \"user:1\" \"user:2\" \"\"",
                    "db3 SADD \"other\" \"user:1\"",
                    "db3 ZUNIONSTORE \"union\" \"2\" \"other\" \"user:3\"",
                    "db3 FLUSHDB");
            assertEquals(all, commands(data));
            assertEquals(List.of(all.get(0), all.get(4)), commands(data, "--key", "user:1"));
            assertEquals(List.of(all.get(1), all.get(3), all.get(4)), commands(data, "--key", "user:[23]"));
            assertEquals(all.subList(1, 3), commands(data, "--command", "mset,SADD"));
            assertEquals(all.subList(2, 5), commands(data, "--db", 3));
            assertEquals(all.subList(1, 5), commands(data, "--from-offset", offset));
            assertEquals(all.subList(2, 5), commands(data, "--from-offset", offset + 1));
            assertEquals(all.subList(0, 1), commands(data, "--to-offset", offset));
            assertEquals(all.subList(1, 5), commands(data, "--since", time));
            assertEquals(all.subList(0, 1), commands(data, "--until", time));
            assertEquals(all, commands(data, "--since", "1 day ago"));
            assertEquals(all.subList(0, 1), commands(data, "--follow", "--from-offset", 0, "--to-offset", offset));
            assertLinesMatch(
                    List.of("\\{\"time\":\"[-0-9]{10}T[:.0-9]{12}Z\",\"unix_ms\":[0-9]{13},"
                            + Pattern.quote("\"offset\":23,\"db\":0,\"command\":\"SET\",\"args\":[\"user:1\","
                                    + "\"\\u0000\\u001b\\\"\\\\\\u000a\\u00ff\"]}")),
                    commands(data, "--json", "--command", "set"));
            CommandRun.of("log", data, "--from-offset", 1 << 20).exited(1).assertOneLine("beyond the end");
            assertEquals(2, CommandRun.of("log", data, "--since", "soon").status());
            assertEquals(
                    2,
                    CommandRun.of("log", data, "--from-offset", 9, "--to-offset", 8)
                            .status());
        }
    }

    @Test
    void findsWritesInTimeRangeWhateverTheClockDid() throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer server = RunningServer.start(clock, "--wal-segment-bytes", "1mb");
                RespClient client = new RespClient(server.port())) {
            long now = clock.wallMillis();
            long hour = 3_600_000;
            List<String> expected = new ArrayList<>();
            for (long step : new long[] {24 * hour, -48 * hour, -24 * hour, 0}) {
                client.succeed("SET", "inside", step);
                expected.add("db0 SET \"inside\" \"" + step + "\"");
                clock.stepWall(step);
                for (int i = 0; step != 0 && i < 3; i++) { // each step spans a segment
                    client.succeed("SET", "outside", new byte[600_000]);
                }
                clock.stepWall(-step);
            }
            assertEquals(expected, commands(server.directory(), "--since", now - hour, "--until", now + hour));
            clock.stepWall(-24 * hour);
            for (int i = 0; i < 3; i++) {
                client.succeed("SET", "outside", new byte[600_000]);
            }
            assertEquals(expected, commands(server.directory(), "--since", now - hour, "--key", "inside"));
        }
    }

    @Test
    void findsWritesToOtherDatabasesAndDestinations() throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            Path data = server.directory();
            client.succeed("RPUSH", "list", 2, 1);
            client.succeed("COPY", "list", "copy", "DB", 5);
            client.succeed("SORT", "list", "STORE", "sorted");
            client.succeed("MOVE", "list", 6);
            client.succeed("EVAL", "redis.call('SELECT', 7) return redis.call('SET', 'scripted', 1)", 0);
            String copy = "db0 COPY \"list\" \"copy\" \"DB\" \"5\"";
            String move = "db0 MOVE \"list\" \"6\"";
            assertEquals(List.of(copy), commands(data, "--db", 5));
            assertEquals(List.of(copy), commands(data, "--db", 5, "--key", "copy"));
            assertEquals(List.of(), commands(data, "--db", 5, "--key", "list"));
            assertEquals(List.of(move), commands(data, "--db", 6));
            assertEquals(List.of(move), commands(data, "--db", 6, "--key", "l*"));
            assertEquals(List.of("db7 SET \"scripted\" \"1\""), commands(data, "--db", 7));
            assertEquals(List.of(), commands(data, "--db", 8));
            assertEquals(List.of("db0 SORT \"list\" \"STORE\" \"sorted\""), commands(data, "--key", "sorted"));
        }
    }

    @Test
    void printsRemovalOfSlotsForEveryKey() throws IOException {
        Path data = path.resolve("data");
        try (RunningServer server = RunningServer.start("--dir", data.toString())) {
            CommittableBatch batch = new CommittableBatch(server.context(), true);
            batch.begin();
            for (String command : List.of("TRIMSLOTS RANGES 1 0 9", "CLUSTER FLUSHSLOT 7", "CLUSTER SYNCSLOTS ACK")) {
                batch.effect(
                        0,
                        Stream.of(command.split(" "))
                                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                                .toArray(byte[][]::new));
                batch.endUnit();
            }
            batch.commit();
            assertEquals(
                    List.of("db0 TRIMSLOTS \"RANGES\" \"1\" \"0\" \"9\"", "db0 CLUSTER \"FLUSHSLOT\" \"7\""),
                    commands(data, "--key", "any"));
        }
    }

    @Test
    void findsKeyAtEndOfLongCommand() throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            client.succeed(
                    Stream.concat(Stream.of("MSET"), IntStream.range(0, 20_000).mapToObj(i -> "word" + i))
                            .toArray());
            assertEquals(1, commands(server.directory(), "--key", "word19998").size());
            assertEquals(List.of(), commands(server.directory(), "--key", "word19999"));
        }
    }

    @Test
    void stopsAtCorruptionAndChangesNothing() throws IOException {
        Path data = path.resolve("data");
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "first", "value");
            client.succeed("SET", "second", "value");
        }
        for (String suffix : List.of(".log", ".side")) {
            Path file = data.resolve("gen-000001/wal/00000000000000000000" + suffix);
            byte[] bytes = Files.readAllBytes(file);
            Files.write(file, Arrays.copyOf(bytes, bytes.length - 3));
            Map<String, String> before = Directories.snapshot(data);
            CommandRun run = CommandRun.of("log", data);
            assertLinesMatch(
                    List.of(".*" + file.getFileName() + " at offset 58: .*run cairn check.*"),
                    run.exited(1).messages().lines().toList());
            assertTrue(run.out().endsWith("SET \"first\" \"value\"\n"), run.out());
            assertEquals(before, Directories.snapshot(data));
            Files.write(file, bytes);
        }
        Files.writeString(data.resolve("CURRENT"), "cairn 4 gen-000001 primary\n");
        CommandRun.of("log", data).exited(1).assertOneLine("has format 4");
        CommandRun.of("log", path).exited(1).assertOneLine("not a Cairn data directory");
        try (RunningServer server = RunningServer.inMemory()) {
            CommandRun.of("log", server.directory()).exited(1).assertOneLine("has no WAL");
        }
    }

    @Test
    void endsQuietlyWhenOutputIsClosed() throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "key", "value");
            OutputStream closed = OutputStream.nullOutputStream();
            closed.close();
            ByteArrayOutputStream messages = new ByteArrayOutputStream();
            String[] arguments = {"log", server.directory().toString(), "--follow", "--from-offset", "0"};
            assertEquals(0, Cairn.run(Console.of(closed, messages), arguments));
            assertEquals(0, messages.size());
        }
    }

    /** Returns the keys of the SET commands that have arrived. */
    private static List<String> drain(WalFollower follower) throws IOException {
        List<String> keys = new ArrayList<>();
        for (LoggedCommand command = follower.next(); command != null; command = follower.next()) {
            if (command.name().equals("SET") && command.nextArgument() && command.nextArgument()) {
                keys.add(new String(command.read(100), StandardCharsets.UTF_8));
            }
        }
        return keys;
    }

    private static String gap(WalFollower follower) {
        return assertThrows(IOException.class, () -> drain(follower)).getMessage();
    }

    private static List<String> write(RespClient client, String prefix, int count) throws IOException {
        List<String> keys = IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
        for (String key : keys) {
            client.succeed("SET", key, "v".repeat(25_000));
        }
        return keys;
    }

    @Test
    void followsAcrossRollsAndFailsAtRetentionAndAtAFullResync() throws Exception {
        List<String> notices = new ArrayList<>();
        WalFollower.Range fromEnd = new WalFollower.Range(WalFollower.Range.END, Long.MAX_VALUE, 0, Long.MAX_VALUE);
        try (RunningServer server = RunningServer.start("--wal-segment-bytes", "60000");
                RunningServer other = RunningServer.start();
                RespClient client = new RespClient(server.port());
                RespClient primary = new RespClient(other.port())) {
            write(client, "earlier", 1);
            try (WalFollower follower = WalFollower.open(server.directory(), fromEnd, notices::add)) {
                assertEquals(List.of(), drain(follower));

                FutureTask<List<String>> writing = new FutureTask<>(() -> write(client, "rolled", 60));
                new Thread(writing, "writer").start();
                List<String> seen = new ArrayList<>();
                while (!writing.isDone()) {
                    seen.addAll(drain(follower));
                }
                seen.addAll(drain(follower));
                assertEquals(writing.get(), seen);
                assertEquals(List.of(), notices);

                long read = offset(client);
                write(client, "missed", 10);
                client.succeed("CONFIG", "SET", "wal-retention-bytes", 1);
                client.succeed("SAVE");
                Await.await("retention", () -> firstSegment(server.directory()) > read + 150_000);
                assertTrue(gap(follower).startsWith("retention deleted offset "));
                CommandRun.of("log", server.directory(), "--from-offset", read)
                        .exited(1)
                        .assertOneLine("no longer retained", "continues at offset");
                CommandRun.of("log", server.directory(), "--since", "1 day ago", "--key", "none")
                        .exited(3)
                        .assertOneLine("does not reach back");
            }
            try (WalFollower follower = WalFollower.open(server.directory(), fromEnd, notices::add)) {
                client.succeed("REPLICAOF", "127.0.0.1", other.port());
                Await.awaitInSync(primary, client);
                assertTrue(gap(follower).startsWith("a full resync or a rollback replaced the WAL "));
            }
        }
    }

    /** The directory has one value, one collection and one command that each exceed the heap of the commands. */
    @Test
    @Tag("full")
    void checkAndLogNeedLittleHeap() throws Exception {
        Path data = path.resolve("data");
        int heapMegabytes = 20;
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            byte[] large = new byte[(heapMegabytes + 1) << 20];
            new Random(1).nextBytes(large);
            client.succeed("HSET", "hash", "field", large);
            client.succeed("ZADD", "zset", 1, large);
            Object[] members = IntStream.range(0, 60_000)
                    .mapToObj(i -> i + "m".repeat(400))
                    .toArray();
            members[0] = "SADD";
            members[1] = "set";
            client.succeed(members);
            client.succeed("SAVE");
        }
        for (List<String> command : List.of(List.of("check"), List.of("log", "--key", "[hs]*"))) {
            List<String> arguments = new ArrayList<>(command);
            arguments.add(data.toString());
            Path output = path.resolve("output");
            Process process = new ProcessBuilder(JavaCommand.of(
                            List.of("-Xmx" + heapMegabytes + "m", "-XX:+UseSerialGC"),
                            Cairn.class.getName(),
                            arguments))
                    .redirectOutput(output.toFile())
                    .start();
            String messages = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), messages);
            if (command.size() == 1) {
                assertTrue(Files.readString(output).contains("is healthy: errors=0 warnings=0 keys=3 "));
            } else {
                assertTrue(Files.size(output) > (2L * heapMegabytes) << 20);
            }
        }
    }
}
