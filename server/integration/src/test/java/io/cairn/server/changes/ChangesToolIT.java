package io.cairn.server.changes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.Console;
import io.cairn.testing.Latin1;
import io.cairn.testing.Processes;
import io.cairn.testing.Seeded;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerProgram;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.JavaCommand;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code cairn changes}, and the consumer of the manual. */
class ChangesToolIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void printsTheSelectedKeysAndThenTheirChanges() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        node.text("MSET", "a:1", "\u00c3\u00a9\n", "b:1", "other");
        Path file = testbed.directory().resolve("position");
        Object[] command = {
            "changes", "-p", node.port(), "--snapshot", "--no-follow", "--match", "a:*", "--position-file", file
        };
        String snapshot = CommandRun.of(command).exited(0).out();
        assertEquals("""
                {"type":"snapshot-begin"}
                {"type":"snapshot","commands":[{"db":0,"keys":["a:1"],"args":["SET","a:1","\\u00E9\\n"]}]}
                {"type":"snapshot-end","position":"%s"}
                """.formatted(Files.readString(file).strip()), snapshot);

        node.text("SET", "b:2", 1);
        node.text("SET", "a:2", new byte[] {0, -1});
        String changes = CommandRun.of(command).exited(0).out();
        assertEquals("""
                {"type":"transaction","position":"%s","unix_ms":0,"first":true,"last":true,"commands":\
                [{"db":0,"keys":["a:2"],"args":["SET","a:2",{"base64":"AP8="}]}]}
                """.formatted(Files.readString(file).strip()), changes.replaceFirst(":[0-9]{13},", ":0,"));
        assertEquals("", CommandRun.of(command).exited(0).out());
        assertEquals(
                3,
                CommandRun.of("changes", "-p", node.port(), "--from", "-", "--no-follow")
                        .out()
                        .lines()
                        .count());

        Files.writeString(file, Files.readString(file).substring(1));
        CommandRun.of(command).exited(1).assertOneLine("holds no position");
        CommandRun.of("changes", "-p", node.port(), "--from", "12").exited(2);
        CommandRun.of("changes", "-p", node.port(), "--db", 16).exited(1).assertOneLine("out of range");
    }

    private static CommandRun changes(Node node, Object... options) {
        return CommandRun.of(Stream.concat(Stream.of("changes", "-p", node.port(), "--no-follow"), Stream.of(options))
                .toArray());
    }

    /** The arguments of each command, or the type of a line that has none. */
    private static List<String> summary(CommandRun run) {
        return FeedLine.all(run.out()).stream()
                .map(line -> line.commands().isEmpty()
                        ? line.type()
                        : String.join(" ", line.commands().getFirst().args()))
                .toList();
    }

    @Test
    void printsANewSnapshotAfterItsDatabaseIsSwappedOrElseFails() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        node.text("SET", "price", "old");
        Object[] copying = {
            "--snapshot", "--db", 0, "--position-file", testbed.directory().resolve("position")
        };
        changes(node, copying).exited(0);
        String before = Page.present(node);
        node.text("EVAL", "redis.call('SELECT', 1) return redis.call('SET', 'price', 'new')", 0);
        node.text("SWAPDB", 1, 0);
        assertEquals(
                List.of("snapshot-begin", "SET price new", "snapshot-end"),
                summary(changes(node, copying).exited(0)));
        changes(node, "--db", 0, "--from", before, "--partial").exited(3).assertOneLine("SWAPPED", "--snapshot");
    }

    @Test
    void stopsBeforeAChangeThatDependsOnAnExcludedKey() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        Path file = testbed.directory().resolve("position");
        changes(node, "--position-file", file).exited(0);
        node.text("MSET", "order:1", 1, "draft", 2);
        node.text("RENAME", "draft", "order:2");
        CommandRun stopped =
                changes(node, "--position-file", file, "--match", "order:*").exited(3);
        assertTrue(stopped.messages().contains("RENAME of the keys [draft, order:2]"), stopped::toString);
        assertEquals(List.of("MSET order:1 1 draft 2"), summary(stopped));
        assertEquals(
                List.of("RENAME draft order:2"),
                summary(changes(node, "--position-file", file, "--match", "order:*", "--partial")
                        .exited(0)));
    }

    @Test
    void printsThePositionOfAQuietFilter() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        Path output = testbed.directory().resolve("output");
        List<String> arguments = List.of("changes", "-p", "" + node.port(), "--match", "order:*");
        start(JavaCommand.of(List.of(), Cairn.class.getName(), arguments), output);
        for (int i = 0; i < 2; i++) {
            node.text("SET", "other", i);
            awaitOutput(output, "{\"type\":\"position\",\"position\":\"" + Page.present(node) + "\"}\n");
        }
        node.text("SET", "order:1", 1);
        node.text("SET", "other", 2);
        CommandRun toTheEnd = changes(node, "--from", "-", "--match", "order:*").exited(0);
        assertEquals(List.of("SET order:1 1", "position"), summary(toTheEnd));
        assertEquals(Page.present(node), FeedLine.all(toTheEnd.out()).getLast().position());
    }

    @Test
    void continuesAnExportWithTheSamePatterns() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        node.text("MSET", "\u00ac\u00ed1", 1, "a:1", 1, "b:1", 1);
        Object[] patterns = {"--match", "\\xac\\xed*", "--match", "a:*"};
        assertEquals(
                Set.of("snapshot-begin", "SET a:1 1", "SET \u00ac\u00ed1 1", "snapshot-end"),
                Set.copyOf(summary(changes(node, with(patterns, "--snapshot")).exited(0))));
        changes(node, "--match", "").exited(2).assertOneLine("--match is empty");

        String ofNode = exportedPosition(node.address());
        node.stop();
        String ofDirectory = exportedPosition(node.directory());
        node.start().text("SET", "b:2", 2);
        node.text("SET", "a:2", 2);
        node.text("SET", "\u00ac\u00ed2", 2);
        for (String position : List.of(ofNode, ofDirectory)) {
            assertEquals(
                    List.of("SET a:2 2", "SET \u00ac\u00ed2 2"),
                    summary(changes(node, with(patterns, "--from", position)).exited(0)));
        }
    }

    private static Object[] with(Object[] first, Object... more) {
        return Stream.concat(Stream.of(first), Stream.of(more)).toArray();
    }

    private String exportedPosition(Object source) throws IOException {
        Path file = Files.createTempDirectory(testbed.directory(), "export").resolve("keys");
        String out = CommandRun.of("backup", "export", source, "--keys", "a:*", "--commands", file)
                .exited(0)
                .out();
        return out.substring(out.lastIndexOf(' ')).strip();
    }

    /** The snapshot exceeds the socket buffers, and the reader takes 200 KB per second for its first five seconds. */
    @Test
    void completesASnapshotForAReaderThatIsSlowerThanTheTimeout() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS, "--repl-timeout", "2", "--rdbcompression", "no")
                .start();
        node.text("EVAL", "for i = 1, 200 do redis.call('SET', i, string.rep('v', 100000)) end return 1", 0);
        OutputStream slow = new OutputStream() {
            private int steps;

            @Override
            public void write(int next) {
                throw new UnsupportedOperationException();
            }

            @Override
            public void write(byte[] bytes, int from, int length) {
                for (int done = 0; done < length && steps++ < 250; done += 4096) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
                }
            }
        };
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        assertEquals(
                0,
                Cairn.run(Console.of(slow, messages), "changes", "-p", "" + node.port(), "--snapshot", "--no-follow"));
        assertEquals("", messages.toString(StandardCharsets.UTF_8));
    }

    @Test
    void aSnapshotRecreatesEveryType() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        for (String command : List.of(
                "HSET hash a 1 b 2",
                "HPEXPIRE hash 9000000 FIELDS 1 a",
                "SADD set a b",
                "ZADD zset 1.5 a -inf b",
                "RPUSH list a b",
                "XADD stream 1-1 a b",
                "XGROUP CREATE stream group 0",
                "JSON.SET json $ [1,{}]",
                "BF.RESERVE packed 0.01 2",
                "BF.MADD packed a b c d e f g",
                "BF.RESERVE sparse 0.001 1000000",
                "BF.MADD sparse a b c",
                "BF.RESERVE layers 0.001 700")) {
            node.text((Object[]) command.split(" "));
        }
        node.text(Stream.concat(
                        Stream.of("BF.MADD", "layers"), IntStream.range(0, 3000).boxed())
                .toArray());
        Node copy = testbed.add(Program.IN_PROCESS).start();
        copySnapshot(node, "*", copy);
        for (String key : List.of("set", "zset", "list", "stream", "json", "packed", "sparse", "layers")) {
            assertEquals(node.text("DUMP", key), copy.text("DUMP", key), key);
        }
        Object[] expiry = {"HPEXPIRETIME", "hash", "FIELDS", 2, "a", "b"};
        assertEquals(node.text(expiry), copy.text(expiry));
    }

    private static void copySnapshot(Node source, String pattern, Node copy) throws IOException {
        String output = CommandRun.of("changes", "-p", source.port(), "--snapshot", "--no-follow", "--match", pattern)
                .exited(0)
                .out();
        try (RespClient client = copy.connect()) {
            for (FeedLine line : FeedLine.all(output)) {
                for (FeedLine.Logged command : line.commands()) {
                    client.succeed(command.args().toArray());
                }
            }
        }
    }

    /** The pattern omits half of the streams, whose missing entries must not be attributed to the others. */
    @Seeded(runs = 1, longRuns = 10)
    void aSnapshotKeepsTheReferencesToDeletedStreamEntries(long seed) throws IOException {
        Random random = new Random(seed);
        Node node = testbed.add(Program.IN_PROCESS).start();
        try (RespClient client = node.connect()) {
            for (int i = 0; i < 200; i++) {
                fillStream(client, "s" + i, random);
            }
        }
        for (Program program : List.of(Program.IN_PROCESS, Program.peer(PeerServer.REDIS_8_6))) {
            Node copy = testbed.add(program).start();
            copySnapshot(node, "*[02468]", copy);
            for (int i = 0; i < 200; i += 2) {
                assertEquals(describeStream(node, "s" + i), describeStream(copy, "s" + i), "s" + i + " on " + copy);
            }
        }
    }

    private static void fillStream(RespClient client, String key, Random random) throws IOException {
        List<String> ids = new ArrayList<>(List.of(client.text("XADD", key, "*", "field", "first")));
        client.succeed("XGROUP", "CREATE", key, "g0", 0);
        client.succeed("XGROUP", "CREATE", key, "g1", 0);
        for (int step = random.nextInt(25); step > 0; step--) {
            String group = "g" + random.nextInt(2);
            String id = ids.get(random.nextInt(ids.size()));
            switch (random.nextInt(8)) {
                case 0, 1 -> ids.add(client.text("XADD", key, "*", "field", step));
                case 2 -> ids.add(client.text("XADD", key, "IDMP", "producer", step, "*", "field", step));
                case 3, 4 -> client.call("XREADGROUP", "GROUP", group, "c" + step % 2, "STREAMS", key, ">");
                case 5 -> client.succeed("XDEL", key, id);
                case 6 -> client.succeed("XTRIM", key, "MAXLEN", random.nextInt(5));
                default -> client.succeed("XACK", key, group, id);
            }
        }
    }

    private static String describeStream(Node node, String key) throws IOException {
        return node.text("XINFO", "STREAM", key, "FULL", "COUNT", 0)
                .replaceAll("(seen-time|active-time|radix-tree-\\w+), -?\\d+", "");
    }

    @Test
    void recordsNothingThatItCouldNotWrite() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        Path file = testbed.directory().resolve("position");
        String[] command = {"changes", "-p", "" + node.port(), "--no-follow", "--position-file", file.toString()};
        CommandRun.of((Object[]) command).exited(0);
        node.text("SET", "key", 1);
        OutputStream closed = OutputStream.nullOutputStream();
        closed.close();
        assertEquals(1, Cairn.run(Console.of(closed, OutputStream.nullOutputStream()), command));
        assertEquals(
                1, CommandRun.of((Object[]) command).exited(0).out().lines().count());
    }

    @Test
    void fillsAGapFromTheArchiveWithoutDiscardedWritesAndStopsAtARestore() throws IOException {
        Path archive = testbed.directory().resolve("archive");
        Node node = testbed.add(Program.IN_PROCESS, "--archive-dir", archive.toString(), "--wal-segment-bytes", "60000")
                .start();
        Node other = testbed.add(Program.IN_PROCESS).startAsReplicaOf(node);
        node.text("RPUSH", "list", "snapshot");
        NodeGroup.of(node, other).awaitInSync(1);
        awaitBaseBackup(node); // The archive keeps no WAL from before its first base backup.
        Mirror mirror = new Mirror(testbed);
        mirror.catchUp(node);
        node.text("EVAL", "redis.call('SELECT', 1) redis.call('INCR', 'n') return redis.call('INCR', 'n')", 0);
        NodeGroup.of(node, other).awaitInSync(1);

        other.promote();
        node.text("RPUSH", "list", "discarded");
        String discarded = Page.present(node);
        node.text("BACKUP", "FLUSH");
        node.stop();
        other.stop();
        node = other.with("--archive-dir", archive.toString(), "--wal-segment-bytes", "60000")
                .start();
        node.text("BACKUP", "CLAIM");
        node.text("RPUSH", "list", "archived");
        ChangesIT.trim(node);
        node.text("RPUSH", "list", "retained");

        mirror.run(node).exited(3).assertOneLine("NOTRETAINED");
        CommandRun lost = CommandRun.of("changes", "-p", node.port(), "--from", discarded, "--archive", archive);
        assertEquals("", lost.exited(3).out());
        assertTrue(mirror.catchUp(node, "--archive", archive).messages().contains("from the archive"));
        mirror.verify(node);

        awaitBaseBackup(node);
        node.text("BACKUP", "FLUSH");
        Node restored = testbed.add(Program.IN_PROCESS);
        CommandRun.of("backup", "restore", archive, restored.directory()).exited(0);
        restored.start().text("RPUSH", "list", "restored");
        mirror.run(restored, "--archive", archive).exited(3);
        Files.delete(mirror.positionFile);
        mirror.catchUp(restored);
        mirror.verify(restored);
    }

    @Test
    void readsAnEncryptedArchiveAlsoAfterARotationOfItsKey() throws IOException {
        Path archive = testbed.directory().resolve("archive");
        Path key = testbed.directory().resolve("key");
        CommandRun.of("backup", "key", key).exited(0);
        Node node = testbed.add(
                        Program.IN_PROCESS,
                        "--archive-dir",
                        archive.toString(),
                        "--wal-segment-bytes",
                        "60000",
                        "--archive-key-file",
                        key.toString())
                .start();
        awaitBaseBackup(node);
        Mirror mirror = new Mirror(testbed);
        mirror.catchUp(node);
        node.text("RPUSH", "list", "archived");
        ChangesIT.trim(node);

        mirror.run(node, "--archive", archive).exited(1).assertOneLine("no key was given");
        assertTrue(mirror.catchUp(node, "--archive", archive, "--archive-key-file", key)
                .messages()
                .contains("from the archive"));
        mirror.verify(node);

        // The tool waits in its output, while the key is rotated and the WAL is archived with the new one.
        node.text("RPUSH", "list", "before the rotation");
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        OutputStream rotating = new FilterOutputStream(output) {
            @Override
            public void write(int next) throws IOException {
                if (output.size() == 0) {
                    node.stop();
                    CommandRun.of("backup", "key", key, "--rotate").exited(0);
                    node.start().text("RPUSH", "list", "after the rotation");
                    ChangesIT.trim(node);
                }
                super.write(next);
            }
        };
        String position = Files.readString(mirror.positionFile).strip();
        node.text("SET", "filler", "v".repeat(5 << 20)); // ends the first batch before the end of the feed
        node.text("SET", "next", 1);
        Stream<Object> arguments = Stream.of(
                "changes",
                "-p",
                node.port(),
                "--no-follow",
                "--from",
                position,
                "--archive",
                archive,
                "--archive-key-file",
                key);
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        assertEquals(
                0,
                Cairn.run(
                        Console.of(rotating, messages),
                        arguments.map(String::valueOf).toArray(String[]::new)),
                messages::toString);
        assertTrue(messages.toString(StandardCharsets.UTF_8).contains("from the archive"), messages::toString);
        assertTrue(output.toString(StandardCharsets.UTF_8).contains("after the rotation"));
    }

    private static void awaitBaseBackup(Node node) throws IOException {
        Await.await("a base backup", () -> {
            String info = node.text("INFO", "everything");
            return Await.field(info, "backup_in_progress").equals("0")
                    && !Await.field(info, "backup_last_time").equals("0");
        });
    }

    /** The tool is given the first primary, and is killed once itself. */
    @Test
    void followsAGroupAndRepeatsOnlyWhatItHadNotRecorded() throws IOException {
        NodeGroup nodes =
                testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, "--shutdown-timeout", "0"));
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        Node first = group.awaitHealthy();
        Node second = nodes.without(first).get(0);
        Mirror mirror = new Mirror(testbed);
        first.text("RPUSH", "list", "snapshot");
        Path output = testbed.directory().resolve("output");
        Process tool = startTool(first, mirror.positionFile, output);
        awaitOutput(output, "snapshot-end");
        first.text("RPUSH", "list", "first");
        group.failOver(second);
        first.kill();
        second.text("RPUSH", "list", "second");
        awaitOutput(output, "second");
        for (int i = 0; i < 50; i++) {
            second.text("RPUSH", "list", i);
        }
        Processes.kill(tool);

        long recorded = offset(Files.readString(mirror.positionFile).strip());
        mirror.apply(FeedLine.all(Files.readString(output)).stream()
                .filter(line -> line.position().isEmpty() || offset(line.position()) <= recorded)
                .toList());
        second.text("RPUSH", "list", "third");
        mirror.catchUp(second);
        mirror.verify(second);
    }

    @Test
    void readsThroughThePrimaryPortAndReportsAServerWithoutTheCommand() throws IOException {
        NodeGroup nodes =
                testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, "--shutdown-timeout", "0"));
        Node relay = nodes.get(1).withGroupPorts();
        Node primary = StandaloneGroup.create(nodes.start()).awaitHealthy();
        String start = Page.present(primary);
        primary.text("SET", "key", 1);
        try (RespClient client = new RespClient(relay.primaryPort())) {
            assertEquals(
                    List.of("0 [key] [SET, key, 1]"),
                    Page.of(client.call(Page.request(start, "BLOCK", 0))).texts());
        }

        Node alone = testbed.add(Program.IN_PROCESS, "--rename-command", "CHANGES", "")
                .start();
        CommandRun.of("changes", "-p", alone.port()).exited(1).assertOneLine("unknown command");
    }

    private static long offset(String position) {
        return Objects.requireNonNull(Position.parse(position)).offset();
    }

    private Process startTool(Node node, Path positionFile, Path output) throws IOException {
        List<String> arguments =
                List.of("changes", "-p", "" + node.port(), "--snapshot", "--position-file", positionFile.toString());
        return start(JavaCommand.of(List.of(), Cairn.class.getName(), arguments), output);
    }

    private Process start(List<String> command, Path output) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(testbed.directory().toFile())
                .redirectOutput(output.toFile())
                .redirectError(output.resolveSibling("messages").toFile());
        Process process = builder.start();
        testbed.closeLater(() -> Processes.kill(process));
        return process;
    }

    private static void awaitOutput(Path output, String text) throws IOException {
        Await.awaitText(text, () -> Files.readString(output) + Files.readString(output.resolveSibling("messages")));
    }

    /** The consumer is killed, and so is the server. The peers of the full tier include redis-py. */
    @Test
    @Tag("full")
    void theConsumerOfTheManualStoresEachChangeOnce() throws Exception {
        String page = Files.readString(Path.of(System.getProperty("cairn.root"), "docs/use/changes.md"));
        String program =
                page.substring(page.indexOf("# consumer.py"), page.indexOf("```", page.indexOf("# consumer.py")));
        Files.writeString(testbed.directory().resolve("consumer.py"), program);
        Node node = testbed.add(Program.CAIRN).start();
        String python = new PeerProgram("redis-py").path();
        List<String> command = List.of(python, "consumer.py", "redis://127.0.0.1:" + node.port());
        Path output = testbed.directory().resolve("output");

        node.text("MSET", "order:1", "new", "cart:1", "other");
        Process consumer = start(command, output);
        node.text("SET", "order:1", "paid");
        awaitRows(python, "MSET order:1,SET order:1");
        node.kill();
        node.start().text("DEL", "order:1");
        awaitRows(python, "MSET order:1,SET order:1,DEL order:1");
        Processes.kill(consumer);
        node.text("SET", "cart:2", "other");
        node.text("SET", "order:2", "new");
        start(command, output);
        awaitRows(python, "MSET order:1,SET order:1,DEL order:1,SET order:2");
    }

    private void awaitRows(String python, String expected) throws IOException {
        String query = "import sqlite3; rows = sqlite3.connect('audit.db').execute('SELECT command, key FROM audit');"
                + " print('<' + b','.join(b' '.join(row) for row in rows if row[1][0] == ord('o')).decode() + '>')";
        Await.awaitText("<" + expected + ">", () -> {
            Process process = new ProcessBuilder(python, "-c", query)
                    .directory(testbed.directory().toFile())
                    .redirectErrorStream(true)
                    .start();
            return Latin1.text(process.getInputStream().readAllBytes())
                    + Files.readString(testbed.directory().resolve("messages"));
        });
    }
}
