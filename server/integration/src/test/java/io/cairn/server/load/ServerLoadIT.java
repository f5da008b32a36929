package io.cairn.server.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.engine.rows.RowLimits;
import io.cairn.server.cli.Cairn;
import io.cairn.server.load.Tripwire.Then;
import io.cairn.server.tool.Console;
import io.cairn.server.types.Sample;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.DumpDiff;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.testing.Variant;
import io.cairn.testing.dataset.RandomDump;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.tls.TestAuthority;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code cairn load --to-server}. */
final class ServerLoadIT {
    private static final String SWAP = "\r\nswapped ";
    private static final String KEYS = "MSETNX";
    private static final String LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
    private static final Tripwire.Action NOTHING = () -> {};
    private static final long HOUR_MILLIS = 3_600_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node server(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, "--engine", "memory", "--save", "")
                .start(directives);
    }

    private CommandRun load(int port, Object... args) throws IOException {
        Path temporary = Files.createTempDirectory(testbed.directory(), "temporary");
        Stream<Object> common = Stream.of("load", "--to-server", "-p", port, "--temp-dir", temporary, "--no-pacing");
        CommandRun run = CommandRun.of(Stream.concat(common, Stream.of(args)).toArray());
        Files.delete(temporary); // It must be empty.
        return run;
    }

    private CommandRun nightly(int port, Path file) throws IOException {
        return load(port, "--db", 1, "--existing", "flush", "--swap", 0, "--json", file);
    }

    private static void assertFails(CommandRun run, String message) {
        assertTrue(run.exited(1).messages().contains(message), run::toString);
    }

    private Path dump(String name, RdbFile.Content content) throws IOException {
        RdbFile.save(testbed.directory(), name, new RdbHeader(0, 0, null), RdbWriteOptions.FILE, content);
        return testbed.directory().resolve(name);
    }

    /** A file whose keys all have its name as their value. */
    private Path strings(String name, int keys) throws IOException {
        return dump(name, writer -> {
            for (int i = 0; i < keys; i++) {
                writer.string(0, bytes("key:" + i), -1, bytes(name));
            }
        });
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static String in(Node node, int db, Object... command) throws IOException {
        try (RespClient client = node.connect()) {
            client.succeed("SELECT", db);
            return Node.format(client.call(command));
        }
    }

    private Path saved(Node node) throws IOException {
        node.text("SAVE");
        return Files.move(
                node.directory().resolve("dump.rdb"), testbed.directory().resolve(node.port() + ".rdb"));
    }

    private void assertHas(Path expected, Node... nodes) throws IOException {
        DumpDiff diff = new DumpDiff();
        RdbFile.load(expected, diff.left(), RdbEvents.NONE, RdbReadOptions.DEFAULT);
        for (Node node : nodes) {
            Path file = saved(node);
            RdbFile.load(file, diff.right(), RdbEvents.NONE, RdbReadOptions.DEFAULT);
            Files.delete(file);
        }
        assertEquals(List.of(), diff.differences(10));
    }

    /** Requires the new dataset in database 0, and the key "old" with the marker in database 1. */
    private static void assertSwappedOnce(Node node, int keys) throws IOException {
        assertEquals(Integer.toString(keys), in(node, 0, "DBSIZE"));
        assertEquals("2", in(node, 1, "DBSIZE"));
        assertEquals("2", in(node, 1, "EXISTS", "old", "cairn:load"));
    }

    private static void addEveryType(Node node, String prefix, int elements) throws IOException {
        long due = System.currentTimeMillis() + HOUR_MILLIS;
        try (RespClient client = node.connect()) {
            for (ValueType type : ValueType.values()) {
                if (type != ValueType.INDEX) {
                    Sample.of(type).add(client, prefix + type, 0, elements);
                    client.succeed("COPY", prefix + type, prefix + type + ":expiring");
                    client.succeed("PEXPIREAT", prefix + type + ":expiring", due);
                }
            }
            client.succeed("HPEXPIREAT", prefix + ValueType.HASH, due, "FIELDS", 2, 1, 3);
            client.succeed("XGROUP", "CREATE", prefix + ValueType.STREAM, "group", 0);
            client.succeed("XREADGROUP", "GROUP", "group", "c", "COUNT", 3, "STREAMS", prefix + ValueType.STREAM, ">");
        }
    }

    @Test
    void sendsEveryTypeSmallAndLargeToItsDatabaseAndTheReplica() throws IOException {
        Node source = server();
        addEveryType(source, "small:", 5);
        addEveryType(source, "large:", 5000);
        source.text("XDEL", "small:STREAM", "1-1");
        source.text("XNACK", "small:STREAM", "group", "FAIL", "IDS", 1, "2-1");
        source.text("XADD", "producers", "IDMP", "producer", "message", "*", "field", "value");
        source.text("XGROUP", "CREATE", "empty", "group", "$", "MKSTREAM");
        source.text("JSON.SET", "document", "$", "[" + "\"0123456789\",".repeat(60_000) + "1]");
        source.text("BF.RESERVE", "filter", 0.001, 1_000_000);
        source.text("BF.MADD", "filter", "a", "b");
        source.text("MOVE", "small:SET", 3);
        source.text("MOVE", "large:LIST", 3);
        Path file = saved(source);

        Node target = server("--proto-max-bulk-len", "1mb");
        Node replica = testbed.add(Program.IN_PROCESS, "--engine", "memory").startAsReplicaOf(target);
        JsonObject result = load(target.port(), "--json", file).exited(0).json();
        assertEquals(36, result.get("keys").getAsInt());
        assertEquals(36, result.get("sent_keys").getAsInt());
        assertHas(file, target);
        Await.awaitInSync(target::info, replica::info);
        assertHas(file, replica);
        assertFails(load(replica.port(), file), "is a replica");
        assertFails(load(target.port(), "--db", 1, file), "are in the databases [0, 3]");

        load(target.port(), "--existing", "replace", file).exited(0);
        assertEquals(
                36,
                load(target.port(), "--existing", "keep", "--json", file)
                        .exited(0)
                        .json()
                        .get("existing_keys")
                        .getAsInt());
        assertHas(file, target);
    }

    @Test
    @Variant
    void keepsTheConsumersAndDeletedPendingEntriesOfALargeStream() throws IOException {
        Node source = server();
        try (RespClient client = source.connect()) {
            for (int i = 1; i <= 100; i++) {
                client.succeed("XADD", "s", i + "-1", "field", "x".repeat(10_000));
            }
            client.succeed("XADD", "s", "IDMP", "producer", "message", "*", "field", "value");
            client.succeed("XGROUP", "CREATE", "s", "group", 0);
            client.succeed("XREADGROUP", "GROUP", "group", "c", "COUNT", 5, "STREAMS", "s", ">");
            client.succeed("XGROUP", "CREATECONSUMER", "s", "group", "idle");
            client.succeed("XNACK", "s", "group", "FAIL", "IDS", 1, "3-1");
            client.succeed("XTRIM", "s", "MINID", 2);
            client.succeed("XDEL", "s", "4-1");
        }
        Node target = server("--proto-max-bulk-len", "1mb");
        Node replica = testbed.add(Program.IN_PROCESS, "--engine", "memory").startAsReplicaOf(target);
        Await.awaitInSync(target::info, replica::info);
        Path file = saved(source);
        load(target.port(), "--db", 1, file).exited(0);
        Await.awaitInSync(target::info, replica::info);
        assertTrue(target.text("INFO", "commandstats").contains("cmdstat_xadd:calls=99,"));
        for (Node node : List.of(target, replica)) {
            assertEquals(
                    in(source, 0, "XINFO", "STREAM", "s", "FULL", "COUNT", 5).replace("x".repeat(10_000), ""),
                    in(node, 1, "XINFO", "STREAM", "s", "FULL", "COUNT", 5).replace("x".repeat(10_000), ""));
        }
    }

    /** Its pending entries alone exceed the size of one request. */
    @Test
    @Variant
    void keepsTheDeletedEntriesOfAVeryLongPendingList() throws IOException {
        Node source = server();
        source.text("EVAL", "for i = 1, 20000 do redis.call('XADD', KEYS[1], i .. '-1', 'f', i) end return 1", 1, "s");
        source.text("XGROUP", "CREATE", "s", "group", 0);
        source.text("XREADGROUP", "GROUP", "group", "c", "STREAMS", "s", ">");
        source.text("XTRIM", "s", "MAXLEN", 5000);
        source.text("XDEL", "s", "17000-1", "20000-1");
        Node target = server("--proto-max-bulk-len", "1mb");
        load(target.port(), saved(source)).exited(0);
        assertTrue(target.text("INFO", "commandstats").contains("cmdstat_xclaim:calls=20000,"));
        assertEquals(source.text("XPENDING", "s", "group"), target.text("XPENDING", "s", "group"));
        assertEquals(source.text("XINFO", "GROUPS", "s"), target.text("XINFO", "GROUPS", "s"));
        assertEquals(source.text("XRANGE", "s", "-", "+"), target.text("XRANGE", "s", "-", "+"));
    }

    @Test
    void sendsAStreamWithAProducerWhoseMessagesHaveExpired() throws IOException {
        Path file = dump("producer", writer -> {
            writer.begin(0, bytes("s"), -1, ValueType.STREAM, 0);
            writer.part(new StreamPart.Head(0, false, true));
            writer.part(new StreamPart.State(0, StreamId.ZERO, StreamId.ZERO, StreamId.ZERO, 0, 0));
            writer.part(new StreamPart.Producers(100, 100, 1));
            writer.part(new StreamPart.Producer(bytes("producer"), 0));
            writer.part(new StreamPart.Sent(0, 0));
            writer.end();
        });
        Node target = server();
        load(target.port(), file).exited(0);
        assertEquals("stream", target.text("TYPE", "s"));
    }

    @Test
    void flushesNothingForFilesWithoutKeysAndOverwritesNoKeyWithTheMarker() throws IOException {
        Node target = server();
        target.text("SET", "cairn:load", "of an application");
        assertFails(nightly(target.port(), strings("new", 1)), "database 0 has a key cairn:load that no load");
        target.text("RENAME", "cairn:load", "old");
        Path expired = dump("expired", out -> out.string(3, bytes("a"), 1, bytes("b")));
        assertFails(load(target.port(), "--existing", "flush", expired), "only expired ones");
        assertFails(load(target.port(), "--db", 0, "--existing", "flush", strings("empty", 0)), "have no keys");
        assertEquals("of an application", target.text("GET", "old"));
    }

    @Test
    void leavesNoPartOfALargeValueAfterAConflict() throws IOException {
        Node target = server("--proto-max-bulk-len", "1mb");
        Path file = dump("large", out -> out.string(0, bytes("large"), -1, new byte[600_000]));
        try (Tripwire proxy = new Tripwire(target.port())) {
            proxy.before("RENAMENX", () -> target.text("SET", "large", "theirs"), Then.CONTINUE);
            assertFails(load(proxy.port(), file), "the key large exists already");
        }
        assertEquals("[large]", target.text("KEYS", "*"));
    }

    @Test
    @Tag("full")
    void searchFindsTheDatasetThatIsSwappedIn() throws IOException {
        Node target = server();
        target.text("FT.CREATE", "idx", "SCHEMA", "title", "TEXT");
        target.text("HSET", "old", "title", "word");
        nightly(target.port(), Files.writeString(testbed.directory().resolve("new"), "HSET new title word\n"))
                .exited(0);
        Await.awaitText("[1, new]", () -> target.ask("FT.SEARCH", "idx", "word", "NOCONTENT"));
        target.text("SWAPDB", 0, 1);
        Await.awaitText("[1, old]", () -> target.ask("FT.SEARCH", "idx", "word", "NOCONTENT"));
    }

    @Test
    void sendsRandomKeys() throws IOException {
        Path file = dump("random.rdb", RandomDump.withProducers(1, 1000)::drain);
        Node target = server();
        Node offline = testbed.add(Program.IN_PROCESS);
        CommandRun.of("load", "--dir", offline.directory(), file).exited(0);
        load(target.port(), file).exited(0);
        assertHas(saved(offline.start()), target);
    }

    @Test
    void needsToBeToldWhatHappensToExistingKeys() throws IOException {
        Node target = server();
        Path file = strings("new", 300);
        in(target, 2, "MSET", "key:7", "old", "other", "old");
        assertFails(load(target.port(), "--db", 2, file), "database 2 is not empty: it has 2 keys");
        assertFails(load(target.port(), "--db", 16, file), "the server has no database 16");

        load(target.port(), "--db", 2, "--existing", "keep", file).exited(0);
        assertEquals("[old, new, old]", in(target, 2, "MGET", "key:7", "key:8", "other"));
        load(target.port(), "-u", "redis://" + target.address() + "/2", "--existing", "replace", file)
                .exited(0);
        assertEquals("[new, new, old]", in(target, 2, "MGET", "key:7", "key:8", "other"));
        load(target.port(), "--db", 2, "--existing", "flush", file).exited(0);
        assertEquals("300", in(target, 2, "DBSIZE"));
        assertEquals("0", in(target, 0, "DBSIZE"));

        load(target.port(), "--swap", 0, file).exited(2);
        load(target.port(), "--db", 1, "--swap", 1, file).exited(2);
        load(target.port(), "--db", 1, "--swap", 0, "--existing", "keep", file).exited(2);
        load(target.port(), "--replace", file).exited(2);
        Path directory = testbed.directory().resolve("unused");
        CommandRun.of("load", "--dir", directory, "-p", target.port(), file)
                .exited(2)
                .assertOneLine("--port needs --to-server");
        assertFalse(Files.exists(directory));
    }

    private Path text(String name, String content) throws IOException {
        return Files.writeString(testbed.directory().resolve(name), content);
    }

    private static String resp(String... commands) {
        return Stream.of(commands)
                .map(command -> new String(RequestEncoder.encode(command.split(" ")), UTF_8))
                .collect(Collectors.joining());
    }

    @Test
    void replacesKeysWithThoseOfACommandFileOnlyIfTheyAreKnownToBeWhole() throws IOException {
        Node target = server();
        target.text("HSET", "user", "name", "Ada");
        String offset = target.field("master_repl_offset");
        String updates = resp("SELECT 0", "HSET user plan gold");
        Path inline = text("updates.txt", "HSET user plan gold\n");
        Path increment = text("a.aof.1.incr.aof", updates);
        for (Path file : List.of(
                inline,
                increment,
                text("updates.resp", updates),
                text("piped.aof", resp("HSET user plan gold")),
                text("ttl.resp", resp("SELECT 0", "PEXPIREAT user 1")))) {
            assertFails(load(target.port(), "--existing", "replace", file), file + " is a command file");
        }
        assertFails(load(target.port(), "--existing", "replace", strings("dump", 1), inline), "--whole-keys");
        assertEquals(offset, target.field("master_repl_offset"));

        Path base = text("a.aof.1.base.aof", resp("SELECT 0", "SET other 1"));
        Path manifest =
                text("a.aof.manifest", "file a.aof.1.base.aof seq 1 type b\nfile a.aof.1.incr.aof seq 1 type i\n");
        for (List<?> accepted : List.of(
                List.of("--whole-keys", inline),
                List.of(text("appendonly.aof", updates)),
                List.of(base, increment),
                List.of(manifest))) {
            target.text("HSET", "user", "name", "Ada");
            load(
                            target.port(),
                            Stream.concat(Stream.of("--existing", "replace"), accepted.stream())
                                    .toArray())
                    .exited(0);
            assertEquals("[plan, gold]", target.text("HGETALL", "user"), accepted::toString);
        }
    }

    @Test
    void replacesKeysWithThoseOfAnExport() throws IOException {
        Node source = server();
        source.text("SET", "small", "new");
        for (int i = 1; i <= 5; i++) {
            source.text("XADD", "large", i, "field", "x".repeat(1 << 20));
        }
        source.text("XGROUP", "CREATE", "large", "group", 0);
        source.text("EXPIRE", "large", 3600);
        Path file = testbed.directory().resolve("export.resp");
        CommandRun.of("backup", "export", "-p", source.port(), "--commands", file)
                .exited(0);
        Node target = server();
        target.text("MSET", "small", "old", "large", "old");
        load(target.port(), "--existing", "replace", file).exited(0);
        assertEquals("new", target.text("GET", "small"));
        assertEquals("5", target.text("XLEN", "large"));
    }

    @Test
    void refusesANameBeyondTheLimitBeforeItFlushes() throws IOException {
        Node target = server();
        target.text("SET", "old", 1);
        String longest = "n".repeat(RowLimits.KEY_BYTES_MAX);
        Path longKey = dump("key", out -> {
            out.string(0, bytes("harmless"), -1, bytes("v"));
            out.string(0, bytes(longest + "n"), -1, bytes("v"));
        });
        assertFails(load(target.port(), "--existing", "flush", longKey), "the name of the key nnn");
        byte[] half = new byte[RowLimits.KEY_BYTES_MAX / 2];
        Path longConsumer = dump("consumer", out -> {
            out.begin(0, bytes("s"), -1, ValueType.STREAM, 0);
            out.part(new StreamPart.Head(0, true, false));
            out.part(new StreamPart.State(0, StreamId.ZERO, StreamId.ZERO, StreamId.ZERO, 0, 1));
            out.part(new StreamPart.Group(half, StreamId.ZERO, 0, 0));
            out.part(new StreamPart.Consumers(1));
            out.part(new StreamPart.Consumer(half, 1, 1, 0));
            out.end();
        });
        assertFails(load(target.port(), "--existing", "flush", longConsumer), "the name of the key s,");
        assertEquals("[old]", target.text("KEYS", "*"));

        load(target.port(), "--existing", "flush", dump("fits", out -> out.string(0, bytes(longest), -1, bytes("v"))))
                .exited(0);
        assertEquals("v", target.text("GET", longest));
    }

    @Test
    void aFlushKeepsTheSearchIndexes() throws IOException {
        Node target = server();
        target.text("FT.CREATE", "idx", "SCHEMA", "title", "TEXT");
        target.text("HSET", "old", "title", "word");
        target.text("EVAL", "for i = 1, 5000 do redis.call('SET', 'filler:' .. i, i) end return 1", 0);
        Path file = text("new", "HSET new title word\n");
        target.text((Object[]) "ACL SETUSER loader on >secret +@all ~new ~filler:* ~cairn:load*".split(" "));
        assertFails(load(target.port(), "--existing", "flush", "--user", "loader", "-a", "secret", file), "~*");
        assertEquals("5001", target.text("DBSIZE"));

        load(target.port(), "--existing", "flush", file).exited(0);
        assertEquals("[new]", target.text("KEYS", "*"));
        assertEquals("[1, new]", target.text("FT.SEARCH", "idx", "word", "NOCONTENT"));
    }

    @Test
    void writesNothingUnlessAllFilesAreValid() throws IOException {
        Node target = server("--proto-max-bulk-len", "1mb");
        in(target, 1, "SET", "old", 1);
        String offset = target.field("master_repl_offset");
        byte[] valid = Files.readAllBytes(strings("valid", 20_000));
        Path file = testbed.directory().resolve("file");

        assertFails(
                nightly(target.port(), Files.write(file, Arrays.copyOf(valid, valid.length - 9))), "cannot be loaded");
        valid[valid.length - 12] ^= 1;
        assertFails(nightly(target.port(), Files.write(file, valid)), "checksum");
        assertFails(nightly(target.port(), Files.writeString(file, "SET a x\nINCR a\n")), "cannot be run");
        assertFails(
                nightly(target.port(), Files.writeString(file, "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n*2\r\n$4\r\nIN")),
                "ends within a command");
        assertFails(
                nightly(target.port(), dump("expired", out -> out.string(0, bytes("a"), 1, bytes("b")))),
                "only expired ones");
        assertFails(
                nightly(target.port(), dump("long", out -> out.string(0, bytes("a"), -1, new byte[2 << 20]))),
                "raise proto-max-bulk-len");
        ModuleValue notJson =
                ModuleValue.of(3, List.of(new ModuleValue.Text(2, new ByteArrayInputStream(bytes("{]")))));
        assertFails(
                nightly(target.port(), dump("json", out -> out.module(0, bytes("a"), -1, ValueType.JSON, notJson))),
                "cannot be loaded");
        assertFails(load(target.port(), strings("one", 5), strings("two", 5)), "--prefer");
        assertEquals(offset, target.field("master_repl_offset"));
    }

    @Test
    void replaysCommandsAndMergesDumpFilesAndSendsOnlyKeys() throws IOException {
        Node target = server();
        target.text("SET", "untouched", 1);
        Path commands =
                Files.writeString(testbed.directory().resolve("commands"), """
                SELECT 0
                SET gone 1
                FLUSHALL
                RPUSH list a b
                EVAL "return redis.call('INCRBY', 'n', 5)" 0
                FUNCTION LOAD "%s"
                FT.CREATE idx SCHEMA title TEXT
                SET cairn:load "swapped elsewhere"
                """.formatted(LIBRARY.replace("\n", "\\n")));
        String messages = load(target.port(), "--db", 2, commands).exited(0).messages();
        assertTrue(messages.contains("the function library lib is not sent"), messages);
        assertTrue(messages.contains("the search index idx is not sent"), messages);
        assertTrue(messages.contains("the key cairn:load is not sent"), messages);
        assertEquals("2", in(target, 2, "DBSIZE"));
        assertEquals("5", in(target, 2, "GET", "n"));
        assertEquals("[untouched]", target.text("KEYS", "*"));
        assertEquals("[]", target.text("FUNCTION", "LIST"));

        Path packed = testbed.directory().resolve("two.rdb.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(packed))) {
            Files.copy(strings("two", 3), out);
        }
        load(target.port(), "--db", 3, "--swap", 2, "--prefer", "last", strings("one", 5), packed)
                .exited(0);
        assertEquals("[two, one]", in(target, 2, "MGET", "key:2", "key:3"));
    }

    @Test
    void swapsTheSameFilesInOnlyOnce() throws IOException {
        Node target = server();
        target.text("SET", "old", 1);
        Path monday = strings("monday", 10);
        assertEquals(
                "now",
                nightly(target.port(), monday).exited(0).json().get("swapped").getAsString());
        Path copy = Files.copy(monday, testbed.directory().resolve("copy"));
        assertEquals(
                "earlier",
                nightly(target.port(), copy).exited(0).json().get("swapped").getAsString());
        load(target.port(), "--db", 1, "--swap", 0, monday).exited(0);
        assertSwappedOnce(target, 10);

        target.text("SWAPDB", 1, 0);
        assertFails(nightly(target.port(), monday), "swapped back");
        assertEquals("1", target.text("GET", "old"));

        nightly(target.port(), strings("tuesday", 20)).exited(0);
        assertSwappedOnce(target, 20);
        nightly(target.port(), monday).exited(0);
        assertEquals("monday", target.text("GET", "key:0"));
    }

    @Test
    void swapsOnceIfTheToolDiesOrLosesItsConnectionAroundTheSwap() throws IOException {
        Node target = server();
        Path file = strings("new", 10);
        for (Then then : List.of(Then.DISCONNECT, Then.FAIL)) {
            for (boolean isBefore : List.of(true, false)) {
                target.text("FLUSHALL");
                target.text("CONFIG", "RESETSTAT");
                target.text("SET", "old", 1);
                try (Tripwire proxy = new Tripwire(target.port())) {
                    nightly(
                                    (isBefore ? proxy.before(SWAP, NOTHING, then) : proxy.after(SWAP, NOTHING, then))
                                            .port(),
                                    file)
                            .exited(then == Then.FAIL ? 1 : 0);
                }
                nightly(target.port(), file).exited(0);
                assertSwappedOnce(target, 10);
                assertTrue(target.text("INFO", "commandstats").contains("cmdstat_swapdb:calls=1,"));
            }
        }
    }

    @Test
    void continuesWhereAnInterruptedLoadHasRecordedItsProgress() throws IOException {
        Node target = server();
        target.text("SET", "old", 1);
        Path file = strings("new", 30_000);
        try (Tripwire proxy = new Tripwire(target.port())) {
            proxy.before(KEYS, () -> Thread.sleep(1000), Then.CONTINUE) // Progress is recorded once per second.
                    .after("IFEQ", NOTHING, Then.CONTINUE)
                    .after(KEYS, NOTHING, Then.FAIL);
            load(proxy.port(), "--db", 1, "--swap", 0, file).exited(1);
        }
        assertFails(load(target.port(), "--db", 1, "--swap", 0, strings("other", 1)), "is not empty");
        JsonObject result = load(target.port(), "--db", 1, "--swap", 0, "--json", file)
                .exited(0)
                .json();
        assertTrue(
                result.get("sent_keys").getAsInt() + result.get("existing_keys").getAsInt() < 30_000, result::toString);
        assertSwappedOnce(target, 30_000);
    }

    @Test
    void sendsAgainWhatAnAsynchronousFailoverHasLost() throws IOException {
        Node primary = server();
        Node replica = testbed.add(Program.IN_PROCESS, "--engine", "memory").startAsReplicaOf(primary);
        primary.text("SET", "old", 1);
        try (Tripwire proxy = new Tripwire(primary.port())) {
            Tripwire.Action detach = () -> {
                Await.awaitInSync(primary::info, replica::info);
                replica.promote();
            };
            proxy.before(KEYS, detach, Then.CONTINUE).after(SWAP, () -> proxy.target(replica.port()), Then.DISCONNECT);
            nightly(proxy.port(), strings("new", 500)).exited(0);
        }
        assertSwappedOnce(replica, 500);
    }

    @Test
    void swapsOnceInAGroupThatFailsOver() throws IOException {
        NodeGroup nodes =
                testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, "--shutdown-timeout", "0"));
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        Node first = group.awaitHealthy();
        Node second = nodes.without(first).get(0);
        first.text("SET", "old", 1);
        Path file = strings("new", 500);
        try (Tripwire proxy = new Tripwire(first.port())) {
            proxy.after(SWAP, () -> group.failOver(second), Then.DISCONNECT);
            nightly(proxy.port(), file).exited(0);
        }
        nightly(first.port(), file).exited(0);
        assertSwappedOnce(second, 500);

        try (Tripwire proxy = new Tripwire(second.port())) {
            proxy.before(KEYS, () -> group.failOver(first), Then.CONTINUE);
            load(proxy.port(), "--db", 2, file).exited(0);
        }
        assertEquals("500", in(first, 2, "DBSIZE"));
    }

    @Test
    void doesNotSwapAfterAnotherClientHasWrittenToTheTarget() throws IOException {
        Node target = server();
        target.text("SET", "old", 1);
        Path file = strings("new", 10);
        record Intrusion(String when, List<Object> command, String message) {}
        for (Intrusion intrusion : List.of(
                new Intrusion(SWAP, List.of("SET", "surplus", 1), "has 11 keys without a TTL and 0 with one"),
                new Intrusion(SWAP, List.of("SET", "surplus", 1, "EX", 1000), "and 1 with one"),
                new Intrusion(SWAP, List.of("DEL", "key:1"), "has 9 keys"),
                new Intrusion(SWAP, List.of("FLUSHDB"), "was removed from database 1"),
                new Intrusion(KEYS, List.of("FLUSHDB"), "was removed from database 1"),
                new Intrusion(KEYS, List.of("SET", "key:3", "theirs"), "the key key:3 exists already"))) {
            try (Tripwire proxy = new Tripwire(target.port())) {
                proxy.before(
                        intrusion.when(),
                        () -> in(target, 1, intrusion.command().toArray()),
                        Then.CONTINUE);
                assertFails(nightly(proxy.port(), file), intrusion.message());
            }
            assertEquals("[old]", target.text("KEYS", "*"));
        }
        assertEquals("theirs", in(target, 1, "GET", "key:3"));
        nightly(target.port(), file).exited(0);
        assertSwappedOnce(target, 10);
    }

    @Test
    void allowsForKeysAndFieldsThatExpireDuringTheLoad() throws IOException {
        Node target = server();
        target.text("SET", "old", 1);
        long soon = System.currentTimeMillis() + 1000;
        Path file = dump("expiring", writer -> {
            writer.string(0, bytes("permanent"), -1, bytes("v"));
            writer.string(0, bytes("later"), soon + HOUR_MILLIS, bytes("v"));
            writer.string(0, bytes("expired"), 1, bytes("v"));
            writer.string(0, bytes("soon"), soon, bytes("v"));
            for (long due : new long[] {1, soon}) {
                writer.beginTimedHash(0, bytes("fields:" + due), -1, 1, due);
                writer.timedPair(bytes("f"), bytes("v"), due);
                writer.end();
            }
            writer.string(0, bytes("large"), soon, new byte[5 << 20]);
        });
        try (Tripwire proxy = new Tripwire(target.port())) {
            proxy.before(
                    "UNLINK",
                    () -> Await.await("the deadline", () -> System.currentTimeMillis() > soon),
                    Then.CONTINUE);
            nightly(proxy.port(), file).exited(0);
        }
        Await.awaitText("2", () -> target.text("DBSIZE"));
        assertEquals("2", target.text("EXISTS", "permanent", "later"));
    }

    @Test
    void refusesASecondLoadOnlyIfItUsesTheSameDatabase() throws IOException {
        Node target = server();
        target.text("SET", "old", 1);
        Path other = strings("other", 3);
        try (Tripwire proxy = new Tripwire(target.port())) {
            Tripwire.Action others = () -> {
                assertFails(nightly(target.port(), other), "another load from 127.0.0.1");
                load(target.port(), "--db", 2, other).exited(0);
            };
            nightly(proxy.before(KEYS, others, Then.CONTINUE).port(), strings("new", 10))
                    .exited(0);
        }
        assertSwappedOnce(target, 10);
    }

    @Test
    void worksOverTlsWithTheDocumentedPermissions() throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(testbed.directory(), "server", authority.issue("server"));
        int port = FreePort.find();
        Node target = server(Stream.concat(
                        TestAuthority.directives(testbed.directory(), "server").stream(),
                        Stream.of("--tls-port", "" + port, "--tls-auth-clients", "no"))
                .toArray(String[]::new));
        target.text("SET", "old", 1);
        target.text(
                (Object[]) "ACL SETUSER loader on >secret ~cairn:load* +@read +@write +@connection +info +eval -swapdb"
                        .split(" "));
        Object[] args = {
            "--tls",
            "--cacert",
            testbed.directory().resolve("ca.crt"),
            "--user",
            "loader",
            "-a",
            "secret",
            "--db",
            1,
            "--swap",
            0,
            strings("new", 10)
        };
        assertFails(load(port, args), "may not run SWAPDB");
        assertEquals("0", in(target, 1, "DBSIZE"));
        target.text("ACL", "SETUSER", "loader", "+swapdb");
        assertFails(load(port, args), "may not run SWAPDB, which needs ~*");
        assertFails(
                load(
                        port,
                        Stream.concat(Stream.of(args).limit(7), Stream.of("--db", 2, args[11]))
                                .toArray()),
                "the key key:0 was not loaded");
        target.text("ACL", "SETUSER", "loader", "~*");
        load(port, args).exited(0);
        assertSwappedOnce(target, 10);
    }

    @Test
    @Tag("full")
    void stopsAtMaxdiskAndContinuesOnceItIsRaised() throws IOException {
        Node target = testbed.add(Program.IN_PROCESS, "--maxdisk", "4mb").start();
        target.text("SET", "old", 1);
        Random random = new Random(1);
        Path file = dump("big", writer -> {
            for (int i = 0; i < 20_000; i++) {
                byte[] value = new byte[2000];
                random.nextBytes(value);
                writer.string(0, bytes("key:" + i), -1, value);
            }
        });
        assertFails(nightly(target.port(), file), "raise maxdisk");
        assertEquals("[old]", target.text("KEYS", "*"));
        target.text("CONFIG", "SET", "maxdisk", "1gb");
        nightly(target.port(), file).exited(0);
        assertSwappedOnce(target, 20_000);
    }

    @Test
    void followsMovedAndAskInACluster() throws IOException {
        Cluster cluster = Cluster.create(testbed.startClusterNodes(2), 2);
        Node first = cluster.node(0);
        Node second = cluster.node(1);
        RdbFile.Content keys = writer -> {
            for (int i = 0; i < 2000; i++) {
                writer.string(0, bytes("key:" + i), -1, bytes("v"));
                writer.string(0, bytes("{a}" + i % 20 + ":" + i / 20), -1, bytes("v"));
            }
            writer.begin(0, bytes("{b}list"), -1, ValueType.LIST, 5000);
            for (int i = 0; i < 5000; i++) {
                writer.element(bytes(i + "x".repeat(1000)));
            }
            writer.end();
        };
        Path file = dump("with-library", writer -> {
            writer.library(bytes(LIBRARY));
            keys.write(writer);
        });
        assertFails(load(first.port(), "--db", 0, file), "a cluster has only database 0");
        assertFails(load(first.port(), "--db", 1, "--swap", 0, file), "a cluster has only database 0");
        assertFails(
                load(first.port(), dump("db", out -> out.string(1, bytes("a"), -1, bytes("v")))), "a cluster has only");

        String slot = first.text("CLUSTER", "KEYSLOT", "a");
        // The tool mentions the library after it has found the primaries, and before it sends a key.
        ByteArrayOutputStream messages = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] text, int from, int length) {
                super.write(text, from, length);
                try {
                    if (new String(text, from, length, UTF_8).contains("is not sent")) {
                        cluster.migrate(first, second, 3000, 4000);
                        first.text("CLUSTER", "SETSLOT", slot, "IMPORTING", second.id());
                        second.text("CLUSTER", "SETSLOT", slot, "MIGRATING", first.id());
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
        String[] args = {
            "load", "--to-server", "-p", "" + first.port(), "--temp-dir", "" + testbed.directory(), "" + file
        };
        assertEquals(0, Cairn.run(Console.of(messages, messages), args), () -> messages.toString(UTF_8));
        assertFalse(messages.toString(UTF_8).contains("retrying"), () -> messages.toString(UTF_8));
        assertTrue(first.text("INFO", "errorstats").contains("errorstat_MOVED"));
        assertTrue(second.text("INFO", "errorstats").contains("errorstat_ASK"));
        for (Node node : List.of(first, second)) {
            node.text("CLUSTER", "SETSLOT", slot, "NODE", first.id());
        }
        assertHas(dump("keys", keys), first, second);
        assertFails(load(second.port(), file), "it has 4,001 keys");
    }
}
