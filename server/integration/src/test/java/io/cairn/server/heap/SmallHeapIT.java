package io.cairn.server.heap;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.Main;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a server with the heap of the smallest container survives whatever clients request concurrently. */
final class SmallHeapIT {
    private static final int CLIENTS = 12;
    private static final List<String> KEYS =
            IntStream.range(0, 2000).mapToObj(i -> "key" + i).toList();

    /** A value that is not large by itself. Those of all {@link #KEYS} exceed the heap. */
    private static final String VALUE = "v".repeat(30_000);

    @TempDir
    private Path directory;

    private Path data;
    private int port;
    private Process process;

    private interface Work {
        Object run(RemoteSubject client, int number);
    }

    @BeforeEach
    void begin() throws IOException, InterruptedException {
        data = Files.createDirectory(directory.resolve("first"));
        start();
    }

    private void start() throws IOException, InterruptedException {
        start(List.of(), List.of());
    }

    private void start(List<String> moreFlags, List<String> options) throws IOException, InterruptedException {
        port = FreePort.find();
        List<String> flags = new ArrayList<>(List.of(
                "-Xmx48m", "-Xmn12m", "-XX:+UseParallelGC", "-XX:-UseGCOverheadLimit", "-XX:+ExitOnOutOfMemoryError"));
        flags.addAll(moreFlags);
        List<String> args = new ArrayList<>(List.of(
                "--port",
                Integer.toString(port),
                "--bind",
                "127.0.0.1",
                "--dir",
                data.toString(),
                "--min-free-disk-bytes",
                "0"));
        args.addAll(options);
        process = new ProcessBuilder(JavaCommand.of(flags, Main.class.getName(), args))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile())
                .start();
        for (boolean listens = false; !listens; ) {
            assertTrue(process.isAlive(), output());
            try (RawClient wire = new RawClient(port)) {
                listens = wire.call("PING").equals("+PONG\r\n");
            } catch (IOException e) {
                TimeUnit.MILLISECONDS.sleep(20);
            }
        }
    }

    @AfterEach
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    private String output() throws IOException {
        return Files.readString(directory.resolve("output"));
    }

    /** What each of several clients was answered at the same time. */
    private List<String> all(Work work) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS, task -> new Thread(task, "client"));
        try {
            List<Future<String>> replies = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                int number = i;
                replies.add(threads.submit(() -> {
                    try (RemoteSubject client = new RemoteSubject(port)) {
                        return work.run(client, number).toString();
                    }
                }));
            }
            List<String> texts = new ArrayList<>();
            for (Future<String> reply : replies) {
                try {
                    texts.add(reply.get());
                } catch (ExecutionException e) {
                    throw new AssertionError(output(), e);
                }
            }
            assertTrue(process.isAlive(), output());
            return texts;
        } finally {
            threads.shutdownNow();
        }
    }

    private static void fill(RemoteSubject client, int members) {
        for (int from = 0; from < members; from += 1000) {
            List<byte[]> args = new ArrayList<>(List.of("ZADD".getBytes(US_ASCII), "z".getBytes(US_ASCII)));
            for (int i = from; i < from + 1000; i++) {
                args.add(Integer.toString(i).getBytes(US_ASCII));
                args.add(("member:" + i).getBytes(US_ASCII));
            }
            client.call(args.toArray(byte[][]::new));
        }
    }

    /** Their rows would take several times the heap. */
    @Test
    @Tag("full")
    void restoresManyLargeCollectionsAndHasThemAfterAKill() throws Exception {
        int members = 60_000;
        byte[] payload;
        try (RemoteSubject client = new RemoteSubject(port)) {
            fill(client, members);
            payload = client.call("DUMP", "z").toString().substring(1).getBytes(ISO_8859_1);
        }
        List<String> replies = all((client, number) -> client.call(
                "RESTORE".getBytes(US_ASCII), ("copy" + number).getBytes(US_ASCII), "0".getBytes(US_ASCII), payload));
        assertEquals(List.of("+OK"), replies.stream().distinct().toList());
        kill();
        start();
        List<String> counts = all((client, number) -> client.call("ZCOUNT", "copy" + number, "-inf", "+inf"));
        assertEquals(
                List.of(Integer.toString(members)), counts.stream().distinct().toList());
    }

    @Test
    void receivesAndSendsStringsOfAThirdOfTheHeapInAFullResync() throws Exception {
        try (RunningServer first = RunningServer.start();
                RunningServer last = RunningServer.start();
                RawClient source = first.connect();
                RawClient middle = new RawClient(port);
                RawClient copy = last.connect()) {
            for (int i = 0; i < 4; i++) {
                assertEquals(":16000004\r\n", source.call("SETRANGE", "string" + i, "16000000", "end" + i));
            }
            middle.call("REPLICAOF", "127.0.0.1", Integer.toString(first.port()));
            middle.await("replication", "master_link_status:up");
            copy.call("REPLICAOF", "127.0.0.1", Integer.toString(port));
            copy.await("replication", "master_link_status:up");
            for (int i = 0; i < 4; i++) {
                assertEquals("$4\r\nend" + i + "\r\n", copy.call("GETRANGE", "string" + i, "16000000", "-1"));
            }
        }
    }

    /** The element is on the heap, so no disk read reserves memory for the replies. */
    @Test
    @Tag("full")
    void noClientIsEvictedForReadingALargeElement() throws Exception {
        kill();
        data = Files.createDirectory(directory.resolve("memory"));
        start(List.of(), List.of("--engine", "memory"));
        String value = "v".repeat(5 << 20);
        try (RemoteSubject client = new RemoteSubject(port)) {
            client.call("HSET", "hash", "field", value);
        }
        List<String> replies = all((client, number) ->
                client.call("HGET", "hash", "field").toString().contains(value));
        assertEquals(List.of("true"), replies.stream().distinct().toList());
        try (RawClient wire = new RawClient(port)) {
            wire.await("stats", "evicted_clients:0");
        }
    }

    /** None of these is large by itself. */
    @Test
    @Tag("full")
    void writesManyMediumValuesAtOnce() throws Exception {
        List<String> replies = all((client, number) -> {
            Object reply = null;
            for (int round = 0; round < 5; round++) {
                List<String> words = new ArrayList<>(List.of("MSET"));
                for (int i = 0; i < 50; i++) {
                    words.add("key:" + number + ":" + i);
                    words.add("v".repeat(18_000));
                }
                reply = client.call(words.toArray(String[]::new));
            }
            return reply;
        });
        assertEquals(List.of("+OK"), replies.stream().distinct().toList());
    }

    /** Returns a command for each of the {@link #KEYS}, which takes the place of {@code $}. */
    private static List<String[]> forEachKey(String... command) {
        return KEYS.stream()
                .map(key -> Stream.of(command)
                        .map(word -> word.equals("$") ? key : word)
                        .toArray(String[]::new))
                .toList();
    }

    /** Returns one command in which {@code each} is repeated for all {@link #KEYS}. */
    private static String[] withAllKeys(String start, String each) {
        String all = KEYS.stream().map(key -> each.replace("$", key)).collect(Collectors.joining(" "));
        return (start + " " + all).split(" ");
    }

    private static String transaction(RemoteSubject client, String... command) {
        client.call("MULTI");
        client.pipeline(forEachKey(command));
        return client.call("EXEC").toString();
    }

    /** The old values come from the row cache or the write buffer, which return them complete. */
    @Test
    @Tag("full")
    void changesKeysWhoseOldValuesExceedTheHeap() throws Exception {
        kill();
        start(List.of("-XX:MaxDirectMemorySize=512m"), List.of("--rocksdb-row-cache-bytes", "256mb"));
        try (RemoteSubject client = new RemoteSubject(port)) {
            client.pipeline(forEachKey("SET", "$", VALUE));
            assertEquals(Collections.nCopies(KEYS.size(), 0).toString(), transaction(client, "SETNX", "$", "new"));
            assertEquals((long) KEYS.size(), client.call(withAllKeys("DEL", "$")));
            client.pipeline(forEachKey("SET", "$", VALUE));
            assertEquals(1L, client.call(withAllKeys("MSETEX " + KEYS.size(), "$ new")));
            assertEquals("$new", client.call("GET", "key0"));
        }
    }

    /** A short value is part of its key's row, which the batch keeps until the commit. */
    @Test
    @Tag("full")
    void spillsTheShortValuesThatAScriptDeletesOrFailsToChange() throws IOException {
        String fill = "local v = string.rep('v', 380) for i = 1, 1000 do redis.call('SET', ARGV[1] .. ':' .. i, v) end";
        String delete = "for n = 1, ARGV[1] do for i = 1, 1000 do redis.call('DEL', n .. ':' .. i) end end";
        try (RemoteSubject client = new RemoteSubject(port)) {
            for (int n = 1; n <= 50; n++) {
                client.call("EVAL", fill, "0", Integer.toString(n));
            }
            String fail =
                    "for n = 1, 50 do for i = 1, 1000 do redis.pcall('LPUSH', n .. ':' .. i, 'x') end end return 1";
            assertEquals(1L, client.call("EVAL", fail, "0"));
            client.call("EVAL", delete, "0", "30");
            assertEquals(20_000L, client.call("DBSIZE"));
            assertTrue(client.call("INFO", "stats").toString().contains("spilled_writes:2"));
        }
    }

    @Test
    @Tag("full")
    void refusesToKeepMoreValuesThanTheHeapHolds() throws Exception {
        try (RemoteSubject client = new RemoteSubject(port)) {
            client.pipeline(forEachKey("SET", "$", VALUE));
            client.call(withAllKeys("RPUSH keys", "$"));
            assertExceedsBudget(transaction(client, "GETDEL", "$"));
            assertExceedsBudget(client.call(withAllKeys("BITOP OR result", "$")));
            assertExceedsBudget(client.call("SORT", "keys", "BY", "*", "ALPHA"));
            assertEquals(KEYS.size() + 1L, client.call("DBSIZE"));

            // Each collection is packed into a row of a few kilobytes, which is read once for each time that it is
            // named.
            for (int i = 0; i < 100; i++) {
                client.call("ZADD", "zset", "1", i + "m".repeat(20));
            }
            for (int i = 0; i < 500; i++) {
                client.call("SADD", "set", Long.toString(Long.MAX_VALUE - i));
            }
            assertExceedsBudget(client.call(withAllKeys("SUNION", "set ".repeat(9) + "set")));
            assertExceedsBudget(client.call(withAllKeys("ZUNION " + KEYS.size() * 10, "zset ".repeat(9) + "zset")));
        }
    }

    @Test
    @Tag("full")
    void refusesToReadMoreThanTheHeapFromManyStreams() throws IOException {
        try (RemoteSubject client = new RemoteSubject(port)) {
            client.pipeline(forEachKey("XADD", "$", "*", "field", VALUE));
            String read = "XREAD STREAMS " + String.join(" ", KEYS);
            assertExceedsBudget(client.call(withAllKeys(read, "0")));
        }
    }

    @Test
    @Tag("full")
    void runsTransactionsThatReadMoreThanTheHeapButReturnLittle() throws IOException {
        try (RemoteSubject client = new RemoteSubject(port)) {
            client.call("SET", "k", VALUE);
            assertEquals(
                    Collections.nCopies(KEYS.size(), "$v").toString(), transaction(client, "GETRANGE", "k", "0", "0"));
            client.call("MULTI");
            client.pipeline(Collections.nCopies(100, ("BITOP OR result" + " k".repeat(20)).split(" ")));
            assertEquals(Collections.nCopies(100, (long) VALUE.length()), client.call("EXEC"));
        }
    }

    /** Every SETBIT replaces a chunk of 8 KB, and every LREM many blocks of the list. */
    @Test
    @Tag("full")
    void appliesTransactionsThatChangeTheSameRowsOftenAndStopsAtOneThatIsTooLarge() throws Exception {
        try (RunningServer server = RunningServer.start();
                RemoteSubject primary = new RemoteSubject(server.port())) {
            List<String> replicaOf = List.of("--replicaof", "127.0.0.1 " + server.port());
            kill();
            start(List.of(), replicaOf);
            try (RemoteSubject replica = new RemoteSubject(port)) {
                awaitInfo(replica, "master_link_status:up");
                primary.call("EVAL", "for i = 1, 10000 do redis.call('RPUSH', 'l', ('%099d'):format(i)) end", "0");
                String changes = """
                        for i = 1, 15000 do redis.call('SETBIT', 'bits', i * 7919 % 2^20, 1) end
                        for i = 5001, 5150 do redis.call('LREM', 'l', 1, ('%099d'):format(i)) end
                        return 1""";
                assertEquals(1L, primary.call("EVAL", changes, "0"));
                String copies = "for i = 1, 400 do redis.call('BITOP', 'NOT', 'copy' .. i, 'bits') end"
                        + " redis.call('SORT', 'l', " + "'GET', '#', ".repeat(30) + "'STORE', 'sorted') return 1";
                assertEquals(1L, primary.call("EVAL", copies, "0"));
                awaitInfo(replica, "MB of heap: raise memory-budget");
            }
            kill();
            start(List.of(), replicaOf);
            try (RemoteSubject replica = new RemoteSubject(port)) {
                awaitInfo(replica, "MB of heap: raise memory-budget");
                assertEquals(primary.call("GET", "bits"), replica.call("GET", "bits"));
                assertEquals(9850L, replica.call("LLEN", "l"));
                assertEquals(2L, replica.call("DBSIZE"));
                String refusal = replica.call("REPLICAOF", "NO", "ONE").toString();
                assertTrue(refusal.contains("MB of heap"), refusal);
            }
            kill();
            start(List.of("-Xmx160m"), replicaOf);
            try (RemoteSubject replica = new RemoteSubject(port)) {
                Await.await(
                        "the transaction is applied",
                        () -> replica.call("DBSIZE").equals(403L));
            }
        }
    }

    /** The argument and the rows of the second document fit into the heap, but not its parsed text as well. */
    @Test
    void stopsAtAJsonDocumentThatIsTooLargeToParse() throws Exception {
        try (RunningServer server = RunningServer.start();
                RemoteSubject primary = new RemoteSubject(server.port())) {
            kill();
            start(List.of("-Xmx96m"), List.of("--replicaof", "127.0.0.1 " + server.port()));
            try (RemoteSubject replica = new RemoteSubject(port)) {
                awaitInfo(replica, "master_link_status:up");
                // The first is about the largest that a primary with the same heap accepts.
                for (int megabytes : List.of(18, 26)) {
                    String text = '"' + "x".repeat(megabytes << 20) + '"';
                    assertEquals(
                            "+OK",
                            primary.call("JSON.SET", "k" + megabytes, "$", text).toString());
                }
                awaitInfo(replica, "MB of heap: raise memory-budget");
                assertEquals(1L, replica.call("DBSIZE"));
            }
        }
    }

    /** The parser streams strings, but holds several copies of a name or number. */
    @Test
    void refusesJsonNamesAndNumbersThatExceedTheHeap() throws IOException {
        String digits = "1".repeat(7_000_000);
        try (RemoteSubject client = new RemoteSubject(port)) {
            assertExceedsBudget(client.call("JSON.SET", "k", "$", "{\"" + digits + "\":1}"));
            assertExceedsBudget(client.call("JSON.SET", "k", "$", "0." + digits));
            assertEquals(
                    "+OK", client.call("JSON.SET", "k", "$", '"' + digits + '"').toString());
        }
    }

    /** The indexer has no client that could be refused, and would read the key again after a restart. */
    @Test
    @Tag("full")
    void omitsATextThatIsTooLargeToAnalyzeButIndexesItsKey() throws IOException {
        try (RawClient client = new RawClient(port)) {
            client.call("FT.CREATE", "texts", "SCHEMA", "text", "TEXT");
            Await.awaitText("state=ready", () -> client.call("INFO", "search"));
            assertEquals(":1\r\n", client.call("HSET", "large", "text", distinctWords(400_000)));
            assertEquals(":1\r\n", client.call("HSET", "small", "text", distinctWords(50_000)));
            Await.awaitText("search_pending_keys:0\r\n", () -> client.call("INFO", "search"));
            assertEquals("*1\r\n:2\r\n", client.call("FT.SEARCH", "texts", "*", "LIMIT", "0", "0"));
            assertTrue(client.call("FT.SEARCH", "texts", "abc", "NOCONTENT").contains("of the key large"));
            String info = client.call("FT.INFO", "texts");
            assertTrue(info.contains("The indexed values exceed"), info);
        }
    }

    private static String distinctWords(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> Integer.toString(i, Character.MAX_RADIX))
                .collect(Collectors.joining(" "));
    }

    private static void awaitInfo(RemoteSubject client, String text) throws IOException {
        Await.awaitText(text, () -> client.call("INFO", "everything").toString());
    }

    @Test
    @Tag("full")
    void expiresAndCollectsKeysWhoseNamesExceedTheHeap() throws IOException {
        String name = "n".repeat(60_000);
        try (RemoteSubject client = new RemoteSubject(port)) {
            for (String db : List.of("1", "0")) {
                client.call("SELECT", db);
                for (int i = 0; i < 800; i++) {
                    assertEquals(
                            "+OK",
                            client.call("SET", i + name, "v", "EX", "3600").toString());
                }
            }
            client.call("CONFIG", "SET", "import-mode", "yes"); // so that all keys are due at once
            for (int i = 0; i < 800; i++) {
                client.call("PEXPIRE", i + name, "1");
            }
            client.call("CONFIG", "SET", "import-mode", "no");
            Await.await("the keys expire", () -> client.call("DBSIZE").equals(0L));
            client.call("SELECT", "1");
            client.call("FLUSHDB");
            client.call("SET", "collected", VALUE.repeat(3));
            client.call("DEL", "collected");
            awaitInfo(client, "lazyfreed_objects:1");
            awaitInfo(client, "lazyfree_pending_objects:0");
        }
        assertTrue(process.isAlive(), output());
    }

    @Test
    @Tag("full")
    void tracksSamplesAndDeletesKeysWhoseNamesExceedTheHeap() throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        byte[] noise = new byte[45_000];
        try (RemoteSubject client = new RemoteSubject(port)) {
            assertEquals("+OK", client.call("HOTKEYS", "START", "METRICS", "2", "CPU", "NET"));
            for (int i = 0; i < 1000; i++) {
                random.nextBytes(noise);
                String name = "{slot}" + Base64.getEncoder().encodeToString(noise);
                assertEquals("+OK", client.call("SET", name, "v", "EX", "3600"));
            }
            assertTrue(client.call("HOTKEYS", "GET").toString().contains("more bytes)"));
            assertTrue(client.call("SPACESAMPLE", "DURATION", "120").toString().contains("{slot}"));
        }
        kill();
        start(List.of(), List.of("--cluster-enabled", "yes", "--cluster-port", Integer.toString(FreePort.find())));
        try (RemoteSubject client = new RemoteSubject(port)) {
            Await.await("the keys are converted", () -> client.call("DBSIZE").equals(1000L));
            String slot = client.call("CLUSTER", "KEYSLOT", "slot").toString();
            assertExceedsBudget(client.call("CLUSTER", "GETKEYSINSLOT", slot, "1000"));
            String reply = client.call("CLUSTER", "FLUSHSLOT", slot).toString();
            assertTrue(reply.contains("write batch too large"), reply);
        }
        assertTrue(process.isAlive(), output());
    }

    @Test
    @Tag("full")
    void exportsAndDeletesAPrefixThatExceedsTheHeap() throws Exception {
        try (RemoteSubject client = new RemoteSubject(port)) {
            for (String key : KEYS) {
                assertEquals("+OK", client.call("SET", "t:" + key + VALUE, VALUE));
            }
            for (int i = 0; i < 60; i++) {
                client.call("APPEND", "t:long", "a".repeat(1 << 20));
            }
            for (String form : List.of("--dump", "--commands")) {
                Path file = directory.resolve("export" + form);
                CommandRun run = CommandRun.of("backup", "export", "-p", port, "--keys", "t:*", form, file);
                assertTrue(run.exited(0).out().startsWith("2,001 keys"), run::toString);
            }
            CommandRun.of("top", "--space", "--prefix", "t:", "--seconds", 120, "-p", port)
                    .exited(0);
            CommandRun.of("delete", "-p", port, "--match", "t:*", "--yes").exited(0);
            assertEquals(0L, client.call("DBSIZE"));
        }
        assertTrue(process.isAlive(), output());
    }

    /** Each SST file has only a few of these keys, and RocksDB's listing of the files has two keys of each. */
    @Test
    @Tag("full")
    void storesListsAndCompactsKeysWithTheLongestNames() throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        byte[] name = new byte[1_000_000];
        try (RemoteSubject client = new RemoteSubject(port)) {
            for (int i = 0; i < 150; i++) {
                random.nextBytes(name);
                assertEquals("+OK", client.call("SET".getBytes(US_ASCII), name, new byte[1]));
            }
            assertExceedsBudget(client.call("KEYS", "*"));
            assertExceedsBudget(client.call("SCAN", "0", "COUNT", "1000"));
            client.call("COMPACT");
            awaitInfo(client, "compact_in_progress:0");
            assertEquals(150L, client.call("DBSIZE"));
        }
        assertTrue(process.isAlive(), output());
    }

    /** Whether a buffer that doubles exhausts the heap depends on its first size, so each has several. */
    @Test
    void refusesTextsThatGrowBeyondTheHeap() throws IOException {
        try (RemoteSubject client = new RemoteSubject(port)) {
            for (int length = 60_000; length < 120_000; length += 15_000) {
                client.call("JSON.SET", "doc", "$", "[\"" + "x".repeat(length) + "\"]");
                assertExceedsBudget(client.call("JSON.GET", "doc", "$[0" + ",0".repeat(1000) + "]"));
                String script = "local t = {} for i = 1, 1000 do t[i] = i end"
                        + " return #string.gsub(table.concat(t, 'y'), 'y', string.rep('x', " + length + "))";
                String reply = client.call("EVAL", script, "0").toString();
                assertTrue(reply.contains("MiB"), reply);
            }
        }
        assertTrue(process.isAlive(), output());
    }

    private static void assertExceedsBudget(Object reply) {
        assertTrue(reply.toString().contains("OOM heap budget exceeded"), reply::toString);
    }

    /** A cursor for each of them would take more than the heap. */
    @Test
    @Tag("full")
    void intersectsThousandsOfCollectionsThatAreStoredInRows() throws Exception {
        String member = "m".repeat(15_000);
        try (RemoteSubject client = new RemoteSubject(port)) {
            client.pipeline(forEachKey("SADD", "$", member));
            for (String command : List.of("SINTERCARD ", "ZINTERCARD ")) {
                assertEquals(1L, client.call(withAllKeys(command + KEYS.size() * 5, "$ $ $ $ $")), command);
            }
        }
    }

    /**
     * The partial requests together exceed the heap, so they are completed one after the other. A server that has been
     * suspended finds all sockets ready in one iteration.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @RotatedArguments(oneIn = 2)
    void handlesManyPartlyReceivedRequests(boolean isSuspended) throws Exception {
        String request = RawClient.request("SET", "k", "v".repeat(150_000));
        List<RawClient> clients = new ArrayList<>();
        try {
            suspend(isSuspended);
            for (int i = 0; i < 400; i++) {
                RawClient client = new RawClient(port);
                clients.add(client);
                client.send(request.substring(0, 100_000));
            }
            suspend(false);
            for (RawClient client : clients) {
                client.send(request.substring(100_000));
            }
            for (RawClient client : clients) {
                assertEquals("+OK\r\n", client.reply());
            }
        } finally {
            for (RawClient client : clients) {
                client.close();
            }
        }
        assertTrue(process.isAlive(), output());
    }

    /** The end of the input is seen before the throttled request has its reservation. */
    @Test
    void runsAThrottledRequestThatPrecedesAHalfClose() throws Exception {
        try (RawClient holder = new RawClient(port);
                RawClient writer = new RawClient(port)) {
            throttleClients(holder);
            writer.call("PING");
            suspend(true);
            writer.send(RawClient.request("SET", "k", "v".repeat(20_000)) + RawClient.request("APPEND", "k", "w"));
            writer.sendsNoMore();
            suspend(false);
            assertEquals("+OK\r\n:20001\r\n", writer.readAll());
        }
    }

    /** Each command arrives in several reads, and reserves much more than its size until it is complete. */
    @Test
    void aThrottledTransactionReservesOnlyWhatItHasQueued() throws Exception {
        try (RawClient holder = new RawClient(port);
                RawClient writer = new RawClient(port)) {
            throttleClients(holder);
            writer.call("MULTI");
            String request = RawClient.request("APPEND", "k", "v".repeat(5000));
            writer.send(request.repeat(40));
            for (int i = 0; i < 40; i++) {
                assertEquals("+QUEUED\r\n", writer.reply());
            }
            long reserved = memoryField("clients_heap");
            assertTrue(reserved < 3L * 40 * request.length(), reserved + " bytes are reserved");
            assertTrue(writer.call("EXEC").endsWith(":200000\r\n"));
        }
    }

    /** Queues commands until they take more than half of the limit for client buffers. */
    private void throttleClients(RawClient holder) throws IOException {
        long limit = Math.max(memoryField("clients_heap_max") / 2, (48 << 20) / 8);
        holder.call("MULTI");
        while (memoryField("clients_heap_held") < limit * 11 / 20) {
            for (int i = 0; i < 50; i++) {
                assertEquals("+QUEUED\r\n", holder.call("SET", "queued", "v".repeat(1000)));
            }
        }
    }

    private long memoryField(String name) throws IOException {
        try (RawClient client = new RawClient(port)) {
            return Long.parseLong(Await.field(client.call("INFO", "everything"), name));
        }
    }

    private void suspend(boolean suspends) throws IOException, InterruptedException {
        assertEquals(
                0,
                new ProcessBuilder("kill", suspends ? "-STOP" : "-CONT", "" + process.pid())
                        .start()
                        .waitFor());
        if (suspends) {
            Await.awaitText("(stopped)", () -> Files.readString(Path.of("/proc/" + process.pid() + "/status")));
        }
    }

    /** Neither the dump nor what is read from it is ever in memory as a whole. */
    @Test
    @Tag("full")
    void savesAndLoadsStringsThatAreLongerThanTheHeap() throws Exception {
        int parts = 60;
        String bits;
        try (RemoteSubject client = new RemoteSubject(port)) {
            for (int i = 0; i < parts; i++) {
                client.call("APPEND", "long", Character.toString('a' + i % 26).repeat(1 << 20));
            }
            client.call("SETRANGE", "mostly zeroes", Integer.toString(50 << 20), "end");
            bits = client.call("BITCOUNT", "long").toString();
            assertEquals("+OK", client.call("SAVE").toString(), output());
        }
        kill();
        Path dump = data.resolve("dump.rdb");
        data = Files.createDirectory(directory.resolve("second"));
        Files.copy(dump, data.resolve("dump.rdb"));
        start();
        try (RemoteSubject client = new RemoteSubject(port)) {
            assertEquals(
                    Integer.toString(parts << 20), client.call("STRLEN", "long").toString());
            assertEquals(bits, client.call("BITCOUNT", "long").toString());
            assertEquals(
                    "$zzaa",
                    client.call("GETRANGE", "long", Integer.toString((26 << 20) - 2), Integer.toString((26 << 20) + 1))
                            .toString());
            assertEquals(
                    Integer.toString((50 << 20) + 3),
                    client.call("STRLEN", "mostly zeroes").toString());
            assertEquals("12", client.call("BITCOUNT", "mostly zeroes").toString());
        }
    }

    /** What a script writes comes from no client, which would have had to ask for it. */
    @Test
    void refusesScriptsWhoseWritesExceedTheBudget() throws Exception {
        String script =
                "local v = string.rep('x', 100000) for i = 1, 1000 do redis.call('SET', ARGV[1] .. i, v .. i) end";
        for (String reply : all((client, number) -> client.call("EVAL", script, "0", "key" + number))) {
            assertTrue(reply.contains("write batch too large"), reply);
        }
        try (RemoteSubject client = new RemoteSubject(port)) {
            assertEquals(0L, client.call("DBSIZE"));
        }
    }

    /** They have a quarter of the heap together. */
    @Test
    void abortsScriptsThatUseTooMuchMemory() throws Exception {
        List<String> scripts = List.of(
                "local s = 'x' for i = 1, 40 do s = s .. s end",
                "return #string.rep('x', 4e8)",
                "local t = {} for i = 1, 1e9 do t[i] = i end",
                "local s, t = string.rep('x', 1e6), {} for i = 1, 1e5 do t[i] = s .. i end");
        for (String reply : all((client, number) -> client.call("EVAL", scripts.get(number % scripts.size()), "0"))) {
            assertTrue(reply.matches("(?s).* more than [12]\\d MiB.*"), reply);
        }
        try (RemoteSubject client = new RemoteSubject(port)) {
            assertEquals(
                    "" + 8_000_000,
                    client.call("EVAL", "return #string.rep('x', 8e6)", "0").toString());
        }
    }

    /** Each loop sends more than the heap holds into a table that outlives the request. */
    @Test
    @Tag("full")
    void boundsTheTablesThatClientsFill() throws Exception {
        String large = "x".repeat(500_000);
        try (RemoteSubject client = new RemoteSubject(port)) {
            for (int i = 0; i < 100; i++) {
                assertEquals((long) i, client.call("EVAL", "local s = '" + large + "' return " + i, "0"));
            }
            assertFalse(client.call("INFO", "stats").toString().contains("evicted_scripts:0"));
            assertRefused("OOM", i -> client.call("SCRIPT", "LOAD", "return '" + large + i + "'"));
            assertEquals("+OK", client.call("SCRIPT", "FLUSH"));
            assertEquals(
                    41,
                    client.call("SCRIPT", "LOAD", "return '" + large + "'")
                            .toString()
                            .length());

            IntFunction<String> library = i -> "#!lua name=l" + i + "\nredis.register_function('f" + i
                    + "', function() return '" + large + "' end)";
            for (int i = 0; i < 100; i++) {
                assertEquals("$l" + i, client.call("FUNCTION", "LOAD", library.apply(i)));
                assertEquals("+OK", client.call("FUNCTION", "DELETE", "l" + i));
            }
            assertRefused("OOM", i -> client.call("FUNCTION", "LOAD", library.apply(i)));
            assertEquals("$" + large, client.call("FCALL", "f0", "0"));

            assertRefused("OOM", i -> client.call("EVAL", "a=1 ".repeat(500_000), "0"));
            String compiles = "local t, s = {}, ('a=1 '):rep(1e4) for i = 1, 1e4 do t[i] = loadstring(s) end";
            assertRefused("used more than", i -> client.call("EVAL", compiles, "0"));

            assertRefused("ACL users may take", i -> client.call("ACL", "SETUSER", "u" + i, "~" + large));
            assertEquals(1L, client.call("ACL", "DELUSER", "u0"));
            assertEquals("+OK", client.call("ACL", "SETUSER", "again", "~" + large));

            client.call("CONFIG", "SET", "slowlog-log-slower-than", "0");
            for (int i = 0; i < 100; i++) {
                client.call("CLIENT", "SETNAME", large + i);
                client.call("AUTH", "nobody" + i, "wrong");
                client.call("EVAL", "return {err = ARGV[1] .. ' failed'}", "0", i + large);
            }
            assertEquals("+PONG", client.call("PING"));
        }
    }

    /** Repeats a request until it is refused with an error that contains the text. */
    private static void assertRefused(String error, IntFunction<Object> request) {
        assertTrue(
                IntStream.range(0, 100)
                        .anyMatch(i -> request.apply(i).toString().contains(error)),
                error);
    }
}
