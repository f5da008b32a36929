package io.cairn.server.backup.tool;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.peer.Await.awaitInfo;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.cairn.engine.directory.NameRange;
import io.cairn.engine.directory.RangeWalk;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.platform.threads.Threads;
import io.cairn.server.types.Sample;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code cairn backup export} from a running node, and its selection of keys. */
class LiveExportIT {
    @TempDir
    private Path directory;

    private int files;

    private static CommandRun export(Object... args) {
        return CommandRun.of(
                Stream.concat(Stream.of("backup", "export"), Stream.of(args)).toArray());
    }

    private static String address(RunningServer server) {
        return "127.0.0.1:" + server.port();
    }

    private Path newFile() {
        return directory.resolve("export-" + ++files);
    }

    /** The names are sorted, and each has its database. */
    private record Dump(JsonObject result, List<String> names, String messages, Path file) {
        long number(String member) {
            return result.get(member).getAsLong();
        }
    }

    private Dump dump(Object source, Object... options) throws IOException {
        Path file = newFile();
        CommandRun run = export(Stream.concat(Stream.of(source, "--json", "--dump", file), Stream.of(options))
                        .toArray())
                .exited(0);
        List<String> names = new ArrayList<>();
        EntrySink sink = new FilteringSink(new EntrySink.Discarding()) {
            @Override
            protected boolean accepts(int db, byte[] key, long expireAtMillis) {
                return names.add(db + "/" + new String(key, ISO_8859_1));
            }
        };
        RdbFile.load(file, sink, RdbEvents.NONE, RdbReadOptions.DEFAULT);
        return new Dump(run.json(), names.stream().sorted().toList(), run.messages(), file);
    }

    private Path list(String text) throws IOException {
        return Files.writeString(newFile(), text);
    }

    private static void fill(RespClient client, String prefix, int keys) throws IOException {
        client.succeed(
                "EVAL", "for i = 1, ARGV[2] do redis.call('SET', ARGV[1] .. i, i) end return 1", 0, prefix, keys);
    }

    private static byte[] noise(int bytes) {
        byte[] value = new byte[bytes];
        new Random(bytes).nextBytes(value);
        return value;
    }

    private static long checkpoints(RunningServer server) throws IOException {
        try (Stream<Path> all = Files.list(server.directory().resolve("checkpoints"))) {
            return all.filter(path -> path.getFileName().toString().startsWith("checkpoint-"))
                    .count();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    @RotatedArguments(oneIn = 2)
    void copiesEveryTypeToAServerAndToBothKindsOfFiles(String engine) throws IOException {
        try (RunningServer source =
                        RunningServer.start("--engine", engine, "--wal", engine.equals("memory") ? "no" : "yes");
                RespClient client = new RespClient(source.port())) {
            List<List<?>> reads = new ArrayList<>();
            for (ValueType type : ValueType.values()) {
                for (int elements : type == ValueType.INDEX ? new int[0] : new int[] {3, 600}) {
                    String key = "t:1:" + type + elements;
                    Sample.of(type).add(client, key, 0, elements);
                    reads.add(Sample.of(type).read().apply(key));
                }
            }
            client.succeed("SET", "t:1:huge", noise(5 << 20), "EX", 100_000);
            client.succeed("HSETEX", "t:1:timed", "EX", 100_000, "FIELDS", 1, "f", "v");
            client.succeed("XGROUP", "CREATE", "t:1:STREAM3", "g", 0);
            client.succeed("XREADGROUP", "GROUP", "g", "c", "STREAMS", "t:1:STREAM3", ">");
            client.succeed("XNACK", "t:1:STREAM3", "g", "FAIL", "IDS", 1, "1-1");
            client.succeed("XGROUP", "CREATE", "t:1:capped", "g", 0, "MKSTREAM");
            for (int i = 0; i < 3; i++) {
                client.succeed("XADD", "t:1:capped", "MAXLEN", 2, "*", "field", noise(3 << 20));
                client.succeed("XREADGROUP", "GROUP", "g", "c", "STREAMS", "t:1:capped", ">");
            }
            reads.add(List.of("XPENDING", "t:1:capped", "g"));
            reads.add(List.of("XLEN", "t:1:capped"));
            reads.add(List.of("GET", "t:1:huge"));
            reads.add(List.of("PEXPIRETIME", "t:1:huge"));
            reads.add(List.of("HPEXPIRETIME", "t:1:timed", "FIELDS", 1, "f"));
            reads.add(List.of("XPENDING", "t:1:STREAM3", "g"));
            reads.add(List.of("DBSIZE"));
            List<Object> expected = replies(client, reads);
            client.succeed("SET", "t:2:other", "v");

            try (RunningServer target = RunningServer.inMemory();
                    RespClient copy = new RespClient(target.port())) {
                export(address(source), "--keys", "t:1:*", "--to-server", "-p", target.port())
                        .exited(0);
                assertEquals(expected, replies(copy, reads));
            }
            for (String form : List.of("--dump", "--commands")) {
                Path file = newFile();
                Path loaded = newFile();
                export("-p", source.port(), "--keys", "t:1:*", form, file).exited(0);
                CommandRun.of("load", "--dir", loaded, file).exited(0);
                try (RunningServer target = RunningServer.start("--dir", loaded.toString());
                        RespClient copy = new RespClient(target.port())) {
                    assertEquals(expected, replies(copy, reads), form);
                }
            }
        }
    }

    private static Object comparable(@Nullable Object reply) {
        if (reply instanceof List<?> elements) {
            return elements.stream().map(LiveExportIT::comparable).toList();
        }
        return reply instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : String.valueOf(reply);
    }

    private static List<Object> replies(RespClient client, List<List<?>> commands) throws IOException {
        List<Object> replies = new ArrayList<>();
        for (List<?> command : commands) {
            replies.add(comparable(client.succeed(command.toArray())));
        }
        return replies;
    }

    @Test
    void readsOnlyTheSelectedRangesOfANodeAndOfADirectory() throws IOException {
        Path data = directory.resolve("data");
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            fill(client, "t:1:", 20);
            assertEquals(20, dump(address(server), "--keys", "t:1:*").number("examined"));
            fill(client, "t:0:", 10_000);
            fill(client, "t:10:", 10_000);
            client.succeed("MSET", new byte[] {-1, 0, '\n'}, "v", "", "v", "a*", "v", "ab", "v");
            client.succeed("FUNCTION", "LOAD", "#!lua name=secret\nredis.register_function('f', function() end)");
            client.succeed("SELECT", 3);
            client.succeed("SET", "t:1:7", "v");
            assertSelections(address(server));
            export(data, "--dump", newFile()).exited(1).assertOneLine("HOST:PORT");
        }
        assertSelections(data);
    }

    private void assertSelections(Object source) throws IOException {
        Dump tenant = dump(source, "--keys", "t:1:*", "--keys", "t:1:1*", "--keys", "t:1:7", "--keys", "t:1:*");
        assertEquals(21, tenant.names.size());
        assertEquals(21, tenant.number("keys"));
        assertEquals(21, tenant.number("examined"));
        String content = Files.readString(tenant.file, ISO_8859_1);
        assertFalse(content.contains("repl-id") || content.contains("secret"));

        Dump some = dump(source, "--keys", "t:1:?0");
        assertEquals(List.of("0/t:1:10", "0/t:1:20"), some.names);
        assertEquals(21, some.number("examined"));

        assertEquals(List.of("0/a*", "0/\u00ff\0\n"), dump(source, "--keys", "\\xff*", "--keys", "a\\x2a").names);
        CommandRun garbled = export(source, "--keys", "\ufffd*", "--dump", newFile());
        garbled.exited(2).assertOneLine("not valid UTF-8");

        Dump listed =
                dump(source, "--keys-from", list("\uFEFFt:1:7\r\nabsent\r\n\"\\xff\\x00\\n\"\r\n\"\"\r\nt:1:7\r\na*"));
        assertEquals(List.of("0/", "0/a*", "0/t:1:7", "0/\u00ff\0\n", "3/t:1:7"), listed.names);
        assertEquals(5, listed.number("examined"));
        assertTrue(
                listed.messages.matches("(?s).*line 2 of .*: no key has the name absent\n.*1 of the keys in.*"),
                listed.messages);
        export(source, "--keys-from", list("t:1:7,cart\n"), "--dump", newFile()).exited(3);

        Dump all = dump(source, "--keys", "*", "--keys-from", list("ab\nabsent\n"));
        assertEquals(20_025, all.names.size());
        assertEquals(1, all.number("missing"));
        assertTrue(Files.readString(all.file, ISO_8859_1).contains("repl-id"));
        export(source, "--keys-from", list("\r\n"), "--dump", newFile())
                .exited(1)
                .assertOneLine("lists no keys");
    }

    @Test
    void exportsOnlyWhatTheUserMayRead() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RunningServer target = RunningServer.inMemory("--requirepass", "other");
                RespClient client = new RespClient(server.port())) {
            client.succeed("MSET", "t:1:a", "v", "t:2:a", "v", "t:3:a", "v", "t:4:a", "v");
            client.succeed("FUNCTION", "LOAD", "#!lua name=secret\nredis.register_function('f', function() end)");
            client.succeed("SELECT", 1);
            client.succeed("SET", "t:2:b", "v");
            client.succeed("ACL", "SETUSER", "one", "on", ">pw", "%R~t:1:*", "%W~t:2:*", "+export", "(~t:3:* +get)");
            client.succeed("ACL", "SETUSER", "app", "on", ">pw", "~*", "+@all", "-@dangerous");
            String uri = "redis://one:pw@" + address(server);
            Dump dump = dump(uri);
            assertEquals(List.of("0/t:1:a"), dump.names);
            assertEquals(1, dump.number("examined"));
            assertTrue(dump.messages.contains("that the user may read"), dump.messages);
            assertFalse(Files.readString(dump.file, ISO_8859_1).contains("secret"));
            for (String denied : List.of("t:2:a", "t:2:absent")) {
                export(uri, "--keys-from", list(denied), "--dump", newFile())
                        .exited(1)
                        .assertOneLine("NOPERM", denied);
            }
            client.succeed("ACL", "SETUSER", "worker", "on", ">pw", "~*", "+@list", "+@blocking");
            for (String user : List.of("app", "worker")) {
                export("redis://" + user + ":pw@" + address(server), "--dump", newFile())
                        .exited(1)
                        .assertOneLine("NOPERM");
            }
            assertTrue(client.text("ACL", "DRYRUN", "worker", "CHANGES", "READ", "$")
                    .contains("no permissions"));

            // Database 1 has no key of this user, and the source does not get the target's password.
            String into = "redis://other@" + address(target) + "/2";
            export(uri, "--to-server", "-u", into).exited(0);
            export(address(server), "--to-server", "-u", into).exited(1).assertOneLine("[0, 1]");
            export("localhost:" + server.port(), "--to-server", "-p", server.port())
                    .exited(1)
                    .assertOneLine("both");
            String itself = "redis://" + address(server);
            CommandRun refused = export(uri, "--to-server", "-u", itself + "/0").exited(1);
            assertTrue(refused.messages().contains("are both"), refused.messages());
            export(uri, "--to-server", "-u", itself + "/1").exited(0);
            assertEquals("v", client.text("GET", "t:1:a"));
            export("--to-server", "-p", server.port()).exited(1).assertOneLine("needs a source");
            for (String bad : List.of("JSON", "RDB MATCH", "RDB KEYS", "RDB x")) {
                assertInstanceOf(RespClient.Failure.class, client.call((Object[]) ("EXPORT " + bad).split(" ")));
            }
        }
    }

    /** Starts an export that does not fit into the buffers of the connection, and reads its first reply. */
    private static RespClient suspended(RunningServer server, String... login) throws IOException {
        RespClient reader = new RespClient(server.port());
        if (login.length > 0) {
            reader.succeed("AUTH", login[0], login[1]);
        }
        reader.send("PING");
        reader.send("EXPORT", "COMMANDS");
        reader.flush();
        assertEquals("PONG", reader.receive());
        assertInstanceOf(List.class, reader.receive());
        return reader;
    }

    /** Returns the replies up to the last one. */
    private static List<Object> rest(RespClient reader) throws IOException {
        List<Object> frames = new ArrayList<>();
        Object frame;
        do {
            frame = comparable(reader.receive());
            frames.add(frame);
        } while (frame instanceof List<?> words && !words.get(0).equals("end"));
        return frames;
    }

    @Test
    void keepsOneOffsetForASlowReaderAndReleasesItsCheckpoint() throws Exception {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            byte[] value = noise(1 << 20);
            for (int i = 0; i < 32; i++) {
                client.succeed("SET", "big:" + i, value);
            }
            client.succeed("SET", "z", "before");
            long offset = server.context().keyspace().state().offset();
            try (RespClient reader = suspended(server)) {
                client.succeed("MSET", "z", "after", "zz", "after");
                client.succeed("DEL", "big:9");
                List<Object> frames = rest(reader);
                assertEquals(
                        List.of("end", "33", "0", "0", "33", Long.toString(offset)),
                        ((List<?>) frames.getLast()).subList(0, 6));
                assertTrue(frames.stream()
                        .anyMatch(frame -> frame.toString().matches("(?s)\\[command, RESTORE, z, .*before.*")));
            }
            assertEquals(0, checkpoints(server));

            List<RespClient> readers = new ArrayList<>();
            while (readers.size() < 4) {
                readers.add(suspended(server));
            }
            Path refused = newFile();
            export(address(server), "--dump", refused).exited(1).assertOneLine("4 exports");
            for (RespClient reader : readers) {
                reader.close();
            }
            await("vanished readers release their checkpoints", () -> checkpoints(server) == 0);

            client.succeed("ACL", "SETUSER", "u", "on", ">pw", "~big:*", "+export", "+ping");
            try (RespClient reader = suspended(server, "u", "pw")) {
                client.succeed("ACL", "SETUSER", "u", "resetkeys");
                List<Object> frames = rest(reader);
                assertTrue(frames.get(frames.size() - 1).toString().contains("NOPERM"));
            }

            client.succeed("CONFIG", "SET", "repl-timeout", 1);
            RespClient stalled = suspended(server);
            try (stalled) {
                await("a stalled reader releases its checkpoint", () -> checkpoints(server) == 0);
            }
            try (Stream<Path> left = Files.list(directory)) {
                assertEquals(List.of(), left.toList());
            }
            client.succeed("CONFIG", "SET", "repl-timeout", 600);
            RespClient atShutdown = suspended(server);
            try (atShutdown) {
                server.end();
            }
        }
    }

    @Test
    void leavesNoFileAfterTheConnectionBreaks() throws Exception {
        try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            FutureTask<CommandRun> run =
                    new FutureTask<>(() -> export("127.0.0.1:" + node.getLocalPort(), "--commands", newFile()));
            Threads.startDaemon("export", run);
            try (Socket connection = node.accept()) {
                connection.getOutputStream().write(RequestEncoder.encode("command", "SET", "k", "v".repeat(100_000)));
                connection.shutdownOutput();
                run.get().exited(1).assertOneLine("closed the connection");
            }
        }
        try (Stream<Path> left = Files.list(directory)) {
            assertEquals(List.of(), left.toList());
        }
    }

    @Test
    void doesNotMixTwoExportsToTheSameName() throws Exception {
        Path file = newFile();
        try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                RunningServer empty = RunningServer.inMemory()) {
            FutureTask<CommandRun> slow =
                    new FutureTask<>(() -> export("127.0.0.1:" + node.getLocalPort(), "--commands", file));
            Threads.startDaemon("export", slow);
            try (Socket connection = node.accept()) {
                export(address(empty), "--commands", file).exited(0);
                connection.getOutputStream().write(RequestEncoder.encode("command", "SET", "k", "v"));
                connection.getOutputStream().write(RequestEncoder.encode("end", "1", "0", "0", "1", "1"));
                slow.get().exited(1);
            }
        }
        assertEquals("", Files.readString(file));
        try (Stream<Path> left = Files.list(directory)) {
            assertEquals(List.of(file), left.toList());
        }
    }

    @Test
    @Tag("full")
    void readsAReplicaAndWithholdsUnconfirmedWrites() throws IOException {
        try (RunningServer primary = RunningServer.start("--min-replicas-to-ack", "1");
                RespClient client = new RespClient(primary.port());
                RespClient writer = new RespClient(primary.port())) {
            try (RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port());
                    RespClient reader = new RespClient(replica.port())) {
                awaitInfo(reader, "master_link_status:up");
                await("a write is confirmed", () -> "OK".equals(client.call("SET", "t:1:a", "v")));
                awaitInSync(client, reader);
                assertEquals(List.of("0/t:1:a"), dump(address(replica), "--keys", "t:1:*").names);
                assertEquals(List.of("0/t:1:a"), dump(address(primary), "--keys", "t:1:*").names);

                long confirmed = primary.context().keyspace().state().offset();
                // The replica cannot log anything while it is under the keyspace lock.
                replica.context().exclusively(() -> assertWithheld(primary, client, writer, confirmed));
            }
        }
    }

    private void assertWithheld(RunningServer primary, RespClient client, RespClient writer, long confirmed) {
        try {
            client.succeed("CONFIG", "SET", "repl-timeout", 1);
            writer.send("SET", "t:1:b", "v".repeat(1000));
            writer.flush();
            await(
                    "the write is applied",
                    () -> primary.context().keyspace().state().offset() > confirmed + 1000);
            export(address(primary), "--dump", newFile()).exited(1).assertOneLine("replicas");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void readsTheSlotsOfAClusterNode() throws IOException {
        try (RunningServer node = RunningServer.clusterNode();
                RespClient client = new RespClient(node.port())) {
            client.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
            await("the cluster is up", () -> client.text("CLUSTER", "INFO").contains("cluster_state:ok"));
            for (int i = 0; i < 50; i++) {
                client.succeed("SET", "t:1:" + i, "v");
                client.succeed("SET", "{2}:" + i, "v");
                client.succeed("SET", "t:3:" + i, "v");
            }
            Dump dump = dump(
                    address(node), "--keys", "t:1:*", "--keys", "{2}:1*", "--keys-from", list("t:3:4\nt:1:4\n{2}:1"));
            assertEquals(62, dump.names.size());
            assertEquals(62, dump.number("examined"));
            assertEquals(0, dump.number("missing"));
            assertTrue(dump.messages.contains("this node's slots"), dump.messages);
            assertEquals(50, dump(address(node), "--keys", "{2}:*").names.size());

            List<NameRange> ranges = IntStream.range(0, 2000)
                    .mapToObj(i -> new NameRange(("t:" + i + ":1").getBytes(ISO_8859_1), true))
                    .toList();
            int[] steps = {0};
            int found = 0;
            Keyspace keyspace = node.context().keyspace();
            try (RangeWalk walk = new RangeWalk(keyspace.store(), keyspace.state(), ranges, () -> steps[0]++)) {
                while (walk.next()) {
                    found++;
                }
            }
            assertEquals(22, found);
            assertTrue(steps[0] < 4 * 150, "the steps depend on the keys, not on the ranges: " + steps[0]);
        }
    }
}
