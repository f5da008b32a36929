package io.cairn.server.types;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.types.element.MurmurHash2;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.Logged;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests Bloom filters against published output of Redis's module, which is not available as a reference server. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class BloomIT {
    /** The DUMP of Redis after {@code BF.RESERVE key 0.01 100}, from issue 3319 of Apache Kvrocks. */
    private static final byte[] REDIS_DUMP = hex("07 81 3016e5a289bef804 0200 0201 0205 0202 024064 04 7b14ae47e17a743f"
            + " 0208 04 e9862fb2350e2640 024480 0200 05 c3 09 4090 010000e08300010000 0200 00 0c00 379228de1348b8ac");

    private RunningServer server;
    private RespClient client;

    @BeforeAll
    void start() throws IOException {
        server = RunningServer.start();
        client = new RespClient(server.port());
    }

    @BeforeEach
    void clear() throws IOException {
        client.succeed("FLUSHALL");
        client.succeed("CONFIG", "SET", "bf-error-rate", 0.01, "bf-initial-size", 100, "bf-expansion-factor", 2);
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits.replace(" ", ""));
    }

    /** Sends a command with the items {@code prefix + n} for a range of numbers, and returns its flags. */
    static List<Object> each(RespClient to, String command, String key, String prefix, int from, int end)
            throws IOException {
        return to.list(Stream.concat(
                        Stream.of(command, key), IntStream.range(from, end).mapToObj(n -> prefix + n))
                .toArray());
    }

    private static List<Integer> zeros(List<Object> flags) {
        return IntStream.range(0, flags.size())
                .filter(i -> flags.get(i).equals(0L))
                .boxed()
                .toList();
    }

    private List<String> debug(String key) throws IOException {
        return client.list("BF.DEBUG", key).stream()
                .map(line -> Latin1.text((byte[]) line))
                .toList();
    }

    private byte[] chunk(String key, long iterator) throws IOException {
        return (byte[]) client.list("BF.SCANDUMP", key, iterator).get(1);
    }

    private String error(Object... command) throws IOException {
        return client.call(command) instanceof RespClient.Failure failure ? failure.message() : "no error";
    }

    @Test
    void hasTheSizesAndFalsePositivesOfRedis() throws IOException {
        client.succeed("BF.RESERVE", "a", 0.01, 10);
        assertEquals(List.of(70), zeros(each(client, "BF.MADD", "a", "", 0, 100)));
        assertEquals(
                List.of(
                        "size:99",
                        "bytes:16 bits:128 hashes:8 hashwidth:64 capacity:10 size:10 ratio:0.005",
                        "bytes:32 bits:256 hashes:9 hashwidth:64 capacity:20 size:20 ratio:0.0025",
                        "bytes:72 bits:576 hashes:10 hashwidth:64 capacity:40 size:40 ratio:0.00125",
                        "bytes:160 bits:1280 hashes:11 hashwidth:64 capacity:80 size:29 ratio:0.000625"),
                debug("a"));
        client.succeed("BF.RESERVE", "b", 0.001, 100);
        assertEquals(List.of(1579, 3631, 3780), zeros(each(client, "BF.MADD", "b", "", 0, 4000)));
        assertEquals(3997L, client.succeed("BF.CARD", "b"));
        assertEquals(7, debug("b").size());
        assertTrue(
                debug("b").get(6).endsWith(" capacity:3200 size:897 ratio:1.5625e-05"),
                debug("b").get(6));
    }

    @Test
    void setsTheBitsOfRedis() throws IOException {
        client.succeed("BF.ADD", "default", "foo");
        assertEquals(
                "{21, 25, 145, 269, 475, 599, 723, 847}",
                BitSet.valueOf(chunk("default", 1)).toString());

        // The example in Redis's documentation of BF.SCANDUMP.
        client.succeed("BF.RESERVE", "bf", 0.1, 10);
        client.succeed("BF.ADD", "bf", "item1");
        assertArrayEquals(
                hex("0100000000000000 01000000 05000000 02000000 0800000000000000 4000000000000000 0100000000000000"
                        + " 9a9999999999a93f 4af7d49edef01840 05000000 0a00000000000000 00"),
                chunk("bf", 0));
        assertArrayEquals(hex("0108008000042000"), chunk("bf", 1));
        assertEquals(9L, client.list("BF.SCANDUMP", "bf", 1).get(0));
        assertEquals(0L, client.list("BF.SCANDUMP", "bf", 9).get(0));
    }

    @Test
    void readsAndWritesThePayloadOfRedis() throws IOException {
        client.succeed("RESTORE", "theirs", 0, REDIS_DUMP);
        client.succeed("BF.RESERVE", "ours", 0.01, 100);
        byte[] ours = (byte[]) client.succeed("DUMP", "ours");
        assertArrayEquals(ours, (byte[]) client.succeed("DUMP", "theirs"));
        int bitmap = 48; // which each side compresses in its own way
        assertArrayEquals(Arrays.copyOf(REDIS_DUMP, bitmap), Arrays.copyOf(ours, bitmap));
    }

    /** Each line has a command, its reply in RESP2, and its reply in RESP3 if that differs. */
    @Test
    void repliesAsRedisDoes() throws IOException {
        String lines = """
                SET string x | +OK
                BF.ADD f a | :1 | #t
                BF.ADD f a | :0 | #f
                BF.MADD f a b | *2 :0 :1 | *2 #f #t
                BF.EXISTS f b | :1 | #t
                BF.MEXISTS f b c | *2 :1 :0 | *2 #t #f
                BF.EXISTS string a | :0 | #f
                BF.MEXISTS none a | *1 :0 | *1 #f
                BF.CARD f | :2
                BF.CARD none | :0
                TYPE f | +MBbloom--
                BF.INFO f | *10 +Capacity :100 +Size :240 +Number of filters :1 +Number of items inserted :2 +Expansion rate :2 \
                | %5 +Capacity :100 +Size :240 +Number of filters :1 +Number of items inserted :2 +Expansion rate :2
                BF.INFO f items | *1 :2 | %1 +Number of items inserted :2
                BF.INFO f other | -Invalid information value
                BF.INFO f size size | -ERR wrong number of arguments for 'bf.info' command
                BF.INFO none | -ERR not found
                BF.CARD string | -WRONGTYPE Operation against a key holding the wrong kind of value
                BF.ADD string a | -WRONGTYPE Operation against a key holding the wrong kind of value
                GET f | -WRONGTYPE Operation against a key holding the wrong kind of value
                BF.RESERVE f 0.1 1 | -ERR item exists
                BF.RESERVE g x 1 | -ERR bad error rate
                BF.RESERVE g 1 1 | -ERR error rate must be in the range (0.000000, 1.000000)
                BF.RESERVE g 0.1 x | -ERR bad capacity
                BF.RESERVE g 0.1 1073741825 | -ERR capacity must be in the range [1, 1073741824]
                BF.RESERVE g 0.1 1 EXPANSION | -ERR no expansion
                BF.RESERVE g 0.1 1 EXPANSION x | -ERR bad expansion
                BF.RESERVE g 0.1 1 EXPANSION 32769 | -ERR expansion must be in the range [0, 32768]
                BF.RESERVE g 0.1 1 NONSCALING EXPANSION 2 | -Nonscaling filters cannot expand
                BF.RESERVE g 4.9e-324 1 | -ERR could not create filter
                BF.INSERT g NOCREATE ITEMS a | -ERR not found
                BF.INSERT g ERROR 0 ITEMS a | -Bad error rate
                BF.INSERT g CAPACITY 0 ITEMS a | -Bad capacity
                BF.INSERT g EXPANSION -1 ITEMS a | -Bad expansion
                BF.INSERT g TIGHTENING 0.5 ITEMS a | -Unknown argument received
                BF.INSERT g NONSCALING ITEMS | -ERR wrong number of arguments for 'bf.insert' command
                BF.INSERT g NONSCALING CAPACITY | -ERR wrong number of arguments for 'bf.insert' command
                EXISTS g | :0
                BF.INSERT g CAPACITY 2 ERROR 0.9 NONSCALING ITEMS a b a c d | *4 :1 :1 :0 -ERR non scaling filter is full \
                | *4 #t #t #f -ERR non scaling filter is full
                BF.ADD g c | -ERR non scaling filter is full
                BF.INFO g expansion | *1 $-1 | %1 +Expansion rate _
                BF.DEBUG g | *2 $6 size:2 $66 bytes:8 bits:64 hashes:3 hashwidth:64 capacity:2 size:2 ratio:0.25
                BF.SCANDUMP g -5 | *2 :0 $0
                BF.SCANDUMP none 0 | -ERR not found
                BF.LOADCHUNK none 2 x | -ERR not found
                BF.LOADCHUNK none 1 x | -ERR received bad data
                BF.LOADCHUNK g 0 x | -ERR received bad data
                BF.LOADCHUNK g -1 x | -ERR received bad data
                BF.LOADCHUNK g 10 x | -ERR invalid offset - no link found
                BF.LOADCHUNK g 10 xx | -ERR invalid chunk - Too big for current filter
                EVAL return(redis.call('BF.ADD','f','lua')) 0 | :1
                """;
        for (int protocol = 2; protocol <= 3; protocol++) {
            try (RawClient raw = server.connect()) {
                raw.call("HELLO", Integer.toString(protocol));
                raw.call("FLUSHALL");
                for (String line : lines.lines().toList()) {
                    String[] parts = line.split(" \\| ", -1);
                    String reply = raw.call(parts[0].split(" ", -1))
                            .replace("\r\n", " ")
                            .strip();
                    assertEquals(parts[Math.min(protocol, parts.length) - 1], reply, parts[0]);
                }
            }
        }
    }

    @Test
    void logsEveryCreationWithAllParameters() throws IOException {
        int before = Logged.lines(Logged.bytes(server)).size();
        client.succeed("CONFIG", "SET", "bf-error-rate", "1e-3", "bf-initial-size", 7, "bf-expansion-factor", 3);
        assertTrue(error("CONFIG", "SET", "bf-error-rate", 1).contains("above 0 and below 1"));
        for (String command : List.of(
                "BF.ADD a x",
                "BF.ADD a x",
                "BF.MADD a x y",
                "BF.INSERT b NONSCALING ITEMS x",
                "BF.RESERVE c 0.5 9",
                "BF.RESERVE d 0.1 9 NONSCALING",
                "BF.RESERVE e 0.1 9 EXPANSION 0")) {
            client.succeed((Object[]) command.split(" ", -1));
        }
        List<String> lines = Logged.lines(Logged.bytes(server));
        List<String> logged = lines.subList(before, lines.size());
        assertEquals(
                List.of(
                        "bf.insert a CAPACITY 7 ERROR 0.001 EXPANSION 3 ITEMS x",
                        "bf.madd a x y",
                        "bf.insert b CAPACITY 7 ERROR 0.001 EXPANSION 3 NONSCALING ITEMS x",
                        "bf.reserve c 0.25 9 EXPANSION 3",
                        "bf.reserve d 0.1 9 NONSCALING",
                        "bf.reserve e 0.1 9 EXPANSION 0"),
                logged);
        try (RunningServer other = RunningServer.inMemory();
                RespClient replay = new RespClient(other.port())) {
            for (String command : logged) {
                replay.succeed((Object[]) command.split(" ", -1));
            }
            for (String key : List.of("a", "b", "c", "d", "e")) {
                assertEquals(client.text("DUMP", key), replay.text("DUMP", key), key);
            }
        }
    }

    /** The filter starts packed and grows to 15 layers in pages. The last filter is large from the start. */
    @ParameterizedTest
    @CsvSource({"1, 20000, 15", "1000000000, 100, 1"})
    void writesAtMostEightKilobytesPerItem(long capacity, int items, long layers) throws IOException {
        client.succeed("BF.RESERVE", "f", 0.01, capacity);
        each(client, "BF.MADD", "f", "", 0, items);
        assertEquals(List.of(layers), client.list("BF.INFO", "f", "FILTERS"));
        List<byte[]> written = new CopyOnWriteArrayList<>();
        Watches.Listener listener = (family, key) -> written.add(key);
        server.context().watches().listen(listener);
        try {
            assertEquals(1L, client.succeed("BF.ADD", "f", "one more"));
        } finally {
            server.context().watches().ignore(listener);
        }
        assertTrue(!written.isEmpty() && written.size() <= 7 + layers, written.size() + " rows");
        byte[] page = server.context().keyspace().store().get(Family.ROWS, written.get(0), ReadMode.DISK);
        int pageRow = written.get(0).length + Objects.requireNonNull(page).length;
        int header = chunk("f", 0).length;
        // Each further layer adds a hash function and its own parameters. 30 layers hold a billion items.
        long atThirtyLayers = (7 + 30L) * pageRow + header + (30 - layers) * 53 + 32;
        assertTrue(atThirtyLayers <= 8000, atThirtyLayers + " bytes");
    }

    static List<Arguments> filters() {
        return Tier.rotate(
                1,
                List.of(
                        Arguments.of(0.01, 1000, ""),
                        Arguments.of(0.01, 30000, "NONSCALING"),
                        Arguments.of(0.01, 30000, ""),
                        Arguments.of(0.1, 30000, "NONSCALING")));
    }

    @ParameterizedTest
    @MethodSource("filters")
    void keepsItsFalsePositiveRate(double rate, int capacity, String option) throws IOException {
        client.succeed("BF.RESERVE", "f", rate, capacity, option);
        assertEquals(30_000, each(client, "BF.MADD", "f", "in", 0, 30_000).size());
        assertEquals(List.of(), zeros(each(client, "BF.MEXISTS", "f", "in", 0, 30_000)));
        int found = Collections.frequency(each(client, "BF.MEXISTS", "f", "out", 0, 100_000), 1L);
        assertTrue(found > 0 && found <= 1.1 * rate * 100_000, found + " false positives");
    }

    @Seeded(runs = 6, longRuns = 200)
    void addsGroupsOfItemsLikeSingleOnesAndCopiesThemInChunks(long seed) throws IOException {
        Random random = new Random(seed);
        Object[] options = {0.2 / (1 + random.nextInt(50)), 10 + random.nextInt(400), "EXPANSION", 1 + random.nextInt(3)
        };
        for (String key : List.of("single", "grouped")) {
            client.succeed(Stream.concat(Stream.of("BF.RESERVE", key), Stream.of(options))
                    .toArray());
        }
        List<Integer> items = random.ints(1500, 0, 1500).boxed().toList();
        for (Integer item : items) {
            client.send("BF.ADD", "single", item);
        }
        client.flush();
        List<Object> flags = new ArrayList<>();
        while (flags.size() < items.size()) {
            flags.add(client.receive());
        }
        assertEquals(
                flags,
                client.list(Stream.concat(Stream.of("BF.MADD", "grouped"), items.stream())
                        .toArray()));
        String expected = client.text("DUMP", "single");
        assertEquals(expected, client.text("DUMP", "grouped"));

        client.succeed("BF.LOADCHUNK", "copy", 1, chunk("single", 0));
        for (long iterator = 1; chunk("single", iterator).length > 0; ) {
            byte[] rest = chunk("single", iterator);
            byte[] part = Arrays.copyOf(rest, Math.min(rest.length, 1 + random.nextInt(500)));
            byte[] ones = new byte[part.length];
            Arrays.fill(ones, (byte) -1);
            iterator += part.length;
            client.succeed("BF.LOADCHUNK", "copy", iterator, ones);
            client.succeed("BF.LOADCHUNK", "copy", iterator, new byte[part.length]);
            assertArrayEquals(new byte[part.length], Arrays.copyOf(chunk("copy", iterator - part.length), part.length));
            client.succeed("BF.LOADCHUNK", "copy", iterator, part);
        }
        assertEquals(expected, client.text("DUMP", "copy"));
    }

    /** Filters of early RedisBloom releases have 32-bit hashes, and grow by powers of two. */
    @ParameterizedTest
    @CsvSource({"0, 958, 0", "1, 1024, 10", "1, 0, 10", "2, 1024, 10", "3, 958, 0"})
    void loadsEarlierEncodings(int encoding, int bits, int log2Bits) throws IOException {
        byte[] item = Latin1.bytes("a-little-bit-long-string");
        int first = MurmurHash2.hash32(item, 0x9747b28c);
        assertEquals(-985_981_536, first); // Kafka's partitioner uses the same function and seed
        long step = Integer.toUnsignedLong(MurmurHash2.hash32(item, first));
        int modulus = log2Bits > 0 ? 1 << log2Bits : bits;
        BitSet bitmap = new BitSet();
        IntStream.range(0, 7).forEach(i -> bitmap.set((int) ((Integer.toUnsignedLong(first) + i * step) % modulus)));
        List<Object> fields = new ArrayList<>(encoding < 2 ? List.of(1, 1) : List.of(1, 1, 0));
        fields.addAll(List.of(100, 0.01, 7, 9.585058377367439));
        fields.addAll(encoding < 1 ? List.of() : List.of(bits, log2Bits));
        fields.addAll(List.of(Arrays.copyOf(bitmap.toByteArray(), (modulus + 7) / 8), 1));
        client.succeed("RESTORE", "old", 0, payload(encoding, fields));
        assertEquals(List.of(1L, 0L), client.list("BF.MEXISTS", "old", item, "other"));

        each(client, "BF.MADD", "old", "", 0, 150);
        assertTrue(
                debug("old").get(2).startsWith("bytes:512 bits:4096 hashes:8 hashwidth:32 capacity:371 "),
                debug("old").get(2));
        client.succeed("RESTORE", "again", 0, client.succeed("DUMP", "old"));
        assertEquals(List.of(), zeros(each(client, "BF.MEXISTS", "again", "", 0, 150)));
        String refusal = error("RESTORE", "later", 0, payload(5, fields));
        assertTrue(refusal.startsWith("ERR Bad data format: encoding 5 of Bloom filters is not supported"), refusal);
    }

    /** Returns a DUMP payload without a checksum. */
    private static byte[] payload(int encoding, List<Object> fields) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(ByteBuffer.allocate(10)
                .put(hex("0781"))
                .putLong(0x3016e5a289bef800L + encoding)
                .array());
        for (Object field : fields) {
            if (field instanceof Double real) {
                out.writeBytes(ByteBuffer.allocate(9)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .put((byte) 4)
                        .putDouble(real)
                        .array());
            } else if (field instanceof byte[] bytes) {
                out.writeBytes(ByteBuffer.allocate(6)
                        .put(hex("0580"))
                        .putInt(bytes.length)
                        .array());
                out.writeBytes(bytes);
            } else {
                out.writeBytes(ByteBuffer.allocate(6)
                        .put(hex("0280"))
                        .putInt((Integer) field)
                        .array());
            }
        }
        out.writeBytes(hex("00 0900 0000000000000000"));
        return out.toByteArray();
    }

    /** Whatever is accepted must be a filter that works, and whatever is refused must leave no key. */
    @Seeded(runs = 2, longRuns = 100)
    void survivesCorruptPayloadsAndHeaders(long seed) throws IOException {
        Random random = new Random(seed);
        client.succeed("BF.RESERVE", "f", 0.01, 10);
        each(client, "BF.MADD", "f", "", 0, seed % 2 == 0 ? 25 : 500);
        byte[] header = chunk("f", 0);
        byte[] payload = (byte[]) client.succeed("DUMP", "f");
        Arrays.fill(payload, payload.length - Long.BYTES, payload.length, (byte) 0);
        int accepted = 0;
        for (int round = 0; round < 1000; round++) {
            boolean isHeader = round % 2 == 0;
            byte[] bad = (isHeader ? header : payload).clone();
            for (int changes = 1 + random.nextInt(2); changes > 0; changes--) {
                int at = random.nextInt(Math.min(bad.length, 200));
                bad[at] = (byte) (random.nextBoolean() ? bad[at] ^ (1 << random.nextInt(8)) : random.nextInt(3) - 1);
            }
            if (random.nextInt(10) == 0) {
                int cut = random.nextInt(bad.length - 10);
                System.arraycopy(bad, bad.length - 10, bad, cut, 10);
                bad = Arrays.copyOf(bad, cut + 10);
            }
            String error = isHeader ? error("BF.LOADCHUNK", "bad", 1, bad) : error("RESTORE", "bad", 0, bad);
            if (error.equals("no error")) {
                accepted++;
                Object reply = client.call("BF.MADD", "bad", "x", "y", "z");
                assertTrue(
                        reply instanceof List
                                || error("BF.ADD", "bad", "x").matches("WRONGTYPE.*|ERR the value would need.*"),
                        String.valueOf(reply));
                assertEquals(1L, client.succeed("DEL", "bad"));
            } else {
                assertTrue(
                        error.matches("ERR (received bad data|Bad data format|DUMP payload|the value would need).*"),
                        error);
                assertEquals(0L, client.succeed("EXISTS", "bad"));
            }
        }
        assertTrue(accepted > 0 && accepted < 700, accepted + " accepted");
    }

    /** The next item would make a total negative, and no snapshot with that filter could be loaded. */
    @Test
    void refusesCountsThatCouldOverflow() throws IOException {
        client.succeed("BF.RESERVE", "f", 0.01, 10);
        int totalItems = 0;
        int layerItems = 36;
        int layerCapacity = 64;
        for (List<Integer> offsets : List.of(List.of(totalItems, layerItems), List.of(layerCapacity))) {
            ByteBuffer header = ByteBuffer.wrap(chunk("f", 0)).order(ByteOrder.LITTLE_ENDIAN);
            offsets.forEach(at -> header.putLong(at, Long.MAX_VALUE));
            assertEquals("ERR received bad data", error("BF.LOADCHUNK", "bad", 1, header.array()));
        }
    }

    @Test
    void refusesAFilterThatCouldNeverFitOnlyForClients() throws IOException {
        try (RunningServer small = RunningServer.start("--maxdisk", "10mb");
                RespClient limited = new RespClient(small.port())) {
            client.succeed("BF.RESERVE", "large", 0.01, 10_000_000);
            limited.succeed("BF.RESERVE", "growing", 0.01, 500, "EXPANSION", 32_768);
            for (Object[] command : List.of(
                    new Object[] {"BF.RESERVE", "f", 0.01, 10_000_000},
                    new Object[] {"BF.INSERT", "f", "CAPACITY", 10_000_000, "ITEMS", "a"},
                    new Object[] {"BF.LOADCHUNK", "f", 1, chunk("large", 0)},
                    new Object[] {"RESTORE", "f", 0, client.succeed("DUMP", "large")},
                    Stream.concat(
                                    Stream.of("BF.MADD", "growing"),
                                    IntStream.range(0, 600).boxed())
                            .toArray())) {
                String reply = String.valueOf(limited.call(command));
                assertTrue(reply.contains("but this server can store only 10485760"), command[0] + ": " + reply);
            }
            assertEquals(0L, limited.succeed("EXISTS", "f"));
            assertEquals(0L, limited.succeed("BF.CARD", "growing"));

            limited.succeed("REPLICAOF", "127.0.0.1", server.port());
            Await.awaitInSync(client, limited);
            client.succeed("BF.INSERT", "later", "CAPACITY", 10_000_000, "ITEMS", "a");
            Await.awaitInSync(client, limited);
            assertEquals(2L, limited.succeed("EXISTS", "large", "later"));
            assertEquals(1L, limited.succeed("BF.EXISTS", "later", "a"));
        }
    }

    /** Redis replicates these commands verbatim, also when they change nothing or a filter is full. */
    @Test
    void followsTheStreamOfRedis() throws IOException {
        try (RunningServer replica = RunningServer.start("--bf-initial-size", "2", "--bf-expansion-factor", "0");
                RespClient copy = new RespClient(replica.port());
                ScriptedPrimary primary = new ScriptedPrimary(copy)) {
            primary.send("BF.MADD a x y z", "BF.ADD a z", "bf.add a x", "BF.INSERT b cap 2000000000 err 0.1 item x");
            assertEquals(List.of(1L, 1L, 0L), copy.list("BF.MEXISTS", "a", "x", "y", "z"));
            assertEquals(List.of(2_000_000_000L), copy.list("BF.INFO", "b", "CAPACITY"));
            assertTrue(copy.text("INFO").contains("unexpected_error_replies:0\r\n"));

            // Valkey creates its filters with other hash functions, which must not go unnoticed.
            primary.send("BF.INSERT c CAPACITY 9 ERROR 0.1 TIGHTENING 0.5 SEED s EXPANSION 2 ITEMS x");
            assertFalse(copy.text("INFO").contains("unexpected_error_replies:0\r\n"));
        }
    }
}
