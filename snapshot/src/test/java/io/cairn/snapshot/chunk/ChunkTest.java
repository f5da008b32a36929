package io.cairn.snapshot.chunk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.InitialData;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.eviction.Eviction;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.rows.UsageClock;
import io.cairn.snapshot.digest.DumpDigest;
import io.cairn.snapshot.rdb.RdbDialect;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.testing.dataset.Dump;
import io.cairn.testing.dataset.RandomDump;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests encoding a checkpoint as chunks from any position, and parsing and decoding chunks that may be corrupt. */
class ChunkTest {
    private static final byte[] SCRATCH = new byte[Chunk.scratchBytes(Chunk.RAW_BYTES_MAX)];

    @TempDir
    private Path directory;

    private Engine engineWith(InitialData data, boolean memory) throws IOException {
        EngineOptions options = EngineOptions.defaults(directory);
        Engine engine = Engine.open(memory ? options.inMemory(true) : options, new SimpleCommands());
        engine.load(data);
        return engine;
    }

    private static List<Chunk> chunks(Checkpoint checkpoint, ChunkPosition start, int threads) throws IOException {
        List<Chunk> chunks = new ArrayList<>();
        try (ChunkSource source =
                ChunkSource.start(checkpoint, start, null, task -> new Thread(task).start(), threads)) {
            for (ChunkPosition position = start; !position.isEnd(); ) {
                Chunk chunk = source.next();
                position = chunk.end(position);
                chunks.add(chunk);
            }
        }
        return chunks;
    }

    private static ByteBuffer bytes(List<Chunk> chunks) {
        ByteBuffer all = ByteBuffer.allocate(
                chunks.stream().mapToInt(chunk -> chunk.bytes().remaining()).sum());
        chunks.forEach(chunk -> all.put(chunk.bytes()));
        return all.flip();
    }

    private static Dump decode(ByteBuffer input) throws IOException {
        ChunkParser parser = new ChunkParser(ChunkPosition.START);
        Dump dump = new Dump();
        new ChunkDecoder(ChunkPosition.START, ChunkPosition.END, false, () -> parser.next(input)).decode(dump, 16);
        assertTrue(parser.position().isEnd());
        return dump;
    }

    /** Adds a value of each type that spans several chunks, and function libraries that do. */
    private static void addLargeValues(EntrySink sink, Random random) throws IOException {
        Supplier<byte[]> text =
                () -> Latin1.bytes(Long.toString(random.nextLong()).repeat(50));
        int count = 900;
        byte[] value = new byte[900_000];
        random.nextBytes(value);
        sink.library(Latin1.bytes("#!lua name=large\n--" + "x".repeat(500_000)));
        sink.string(4, Latin1.bytes(""), -1, value);
        for (ValueType type : List.of(ValueType.LIST, ValueType.SET, ValueType.ZSET)) {
            sink.begin(4, Latin1.bytes(type.name()), -1, type, count);
            for (int i = 0; i < count; i++) {
                if (type == ValueType.ZSET) {
                    sink.scored(text.get(), i);
                } else {
                    sink.element(text.get());
                }
            }
            sink.end();
        }
        sink.beginTimedHash(5, Latin1.bytes("hash"), -1, count, 0);
        for (int i = 0; i < count; i++) {
            sink.timedPair(Latin1.bytes("field" + i), text.get(), 4_000_000_000_000L + i);
        }
        sink.end();
        sink.begin(5, Latin1.bytes("stream"), -1, ValueType.STREAM, count);
        for (int i = 1; i <= count; i++) {
            sink.part(new StreamPart.Entry(new StreamId(i, 0), new byte[][] {Latin1.bytes("field"), text.get()}));
        }
        sink.part(new StreamPart.State(count, new StreamId(count, 0), new StreamId(1, 0), StreamId.ZERO, count, 0));
        sink.end();
    }

    @Test
    void continuesWithinAValueWhoseIdleTimeHasChanged() throws IOException {
        try (Engine engine = engineWith(sink -> addLargeValues(sink, new Random(1)), false)) {
            engine.eviction().settings(new Eviction.Settings(0, Eviction.Order.LAST_USED, false, 5, false));
            try (Checkpoint checkpoint = engine.checkpoint()) {
                Dump expected = new Dump();
                checkpoint.drain(expected);
                List<Chunk> pieced = new ArrayList<>();
                for (ChunkPosition position = ChunkPosition.START; !position.isEnd(); ) {
                    // Keys that the table does not know are as old as it is, which takes one or five bytes to encode.
                    long createdMillis = pieced.size() % 2 == 0 ? 0 : Long.MAX_VALUE / 2;
                    engine.context()
                            .accessTable(new AccessTable(AccessTable.MIN_BYTES, UsageClock.LAST_USED, createdMillis));
                    try (ChunkSource source =
                            ChunkSource.start(checkpoint, position, null, task -> new Thread(task).start(), 1)) {
                        pieced.add(source.next());
                    }
                    position = pieced.get(pieced.size() - 1).end(position);
                }
                assertEquals(expected, decode(bytes(pieced)));
            }
        }
    }

    @Seeded(runs = 1, longRuns = 20)
    void continuesAtTheEndOfEveryChunk(long seed) throws IOException {
        InitialData data = sink -> {
            RandomDump.withProducers(seed, 100).drain(sink);
            addLargeValues(sink, new Random(seed));
        };
        try (Engine engine = engineWith(data, false);
                Checkpoint checkpoint = engine.checkpoint()) {
            Dump expected = new Dump();
            checkpoint.drain(expected);
            List<Chunk> whole = chunks(checkpoint, ChunkPosition.START, 3);
            Dump decoded = decode(bytes(whole));
            assertEquals(expected, decoded);
            assertEquals(expected.libraries(), decoded.libraries());
            assertEquals(bytes(whole), bytes(chunks(checkpoint, ChunkPosition.START, 1)));

            // One chunk is taken from each attempt.
            List<Chunk> pieced = new ArrayList<>();
            Set<String> splitValues = new TreeSet<>();
            ChunkPosition position = ChunkPosition.START;
            while (!position.isEnd()) {
                ChunkPosition requested = ChunkPosition.parse(position.encode());
                try (ChunkSource source =
                        ChunkSource.start(checkpoint, requested, null, task -> new Thread(task).start(), 1)) {
                    pieced.add(source.next());
                }
                position = pieced.get(pieced.size() - 1).end(position);
                if (!position.isBetweenKeys()) {
                    splitValues.add(position.space() + "/" + Dump.text(position.key()));
                }
            }
            assertTrue(
                    splitValues.containsAll(List.of("-1/", "4/", "4/LIST", "4/SET", "4/ZSET", "5/hash", "5/stream")),
                    splitValues.toString());
            assertEquals(expected, decode(bytes(pieced)));
            long estimate = checkpoint.estimatedRows();
            assertTrue(Math.abs(position.rows() - estimate) < estimate / 4, position.rows() + " of " + estimate);
        }
    }

    @Test
    void progressCountsEachKeyAndEachRowOnce() throws IOException {
        StreamId id = new StreamId(1, 0);
        InitialData streams = sink -> {
            for (int i = 0; i < 100; i++) {
                sink.begin(0, Latin1.bytes("stream" + i), -1, ValueType.STREAM, 1);
                sink.part(new StreamPart.Entry(id, new byte[][] {{'f'}, {'v'}}));
                sink.part(new StreamPart.State(1, id, id, StreamId.ZERO, 1, 0));
                sink.end();
            }
        };
        try (Engine engine = engineWith(streams, false);
                Checkpoint checkpoint = engine.checkpoint()) {
            ChunkPosition position = ChunkPosition.START;
            for (Chunk chunk : chunks(checkpoint, position, 1)) {
                position = chunk.end(position);
            }
            assertEquals(200, position.rows());
        }
    }

    @Test
    void rejectsAPositionThatIsNotInTheCheckpoint() throws IOException {
        try (Engine engine = engineWith(sink -> sink.string(0, Latin1.bytes("k"), -1, new byte[100]), true);
                Checkpoint checkpoint = engine.checkpoint()) {
            for (String position : List.of("0:1000:0:6b", "0:5:0:6a", "9:5:0:6b", "-1:5:0:")) {
                IOException refusal =
                        assertThrows(IOException.class, () -> chunks(checkpoint, ChunkPosition.parse(position), 2));
                assertTrue(refusal.getMessage().contains("does not contain the requested position"), position);
            }
        }
    }

    private static Chunk chunk(ChunkPosition start, ChunkPosition end, byte[] raw) {
        return Chunk.of(start, end, 1, raw, raw.length, SCRATCH);
    }

    private static byte[] rdb(Dump keys) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        RdbWriter writer = new RdbWriter(RdbOutput.to(bytes), RdbWriteOptions.STREAM.withDialect(RdbDialect.NEWEST));
        keys.drain(writer);
        writer.flush();
        return bytes.toByteArray();
    }

    @Test
    void rejectsWrongPositions() {
        ChunkPosition start = ChunkPosition.parse("1:10:0:6b");
        for (String end : List.of("1:10:0:6b", "1:9:0:6b", "1:0:0:6a", "0:0:0:6c", "1:16:0:6b", "1:6:0:6c")) {
            assertThrows(
                    CorruptChunkException.class,
                    () -> chunk(start, ChunkPosition.parse(end), new byte[5]).end(start),
                    end);
        }
        Chunk skipping = chunk(ChunkPosition.parse("1:11:0:6b"), ChunkPosition.END, new byte[5]);
        assertThrows(CorruptChunkException.class, () -> skipping.end(start));
    }

    @Test
    void rejectsKeysOutsideItsPositionsOrOutOfOrder() {
        ChunkPosition start = ChunkPosition.parse("1:0:0:6b");
        ChunkDecoder decoder = new ChunkDecoder(start, ChunkPosition.parse("1:0:0:6c"), false, () -> null);
        assertThrows(IllegalArgumentException.class, () -> decoder.checkOrder(Latin1.bytes("j"), 1));
        decoder.checkOrder(Latin1.bytes("k"), 1);
        assertThrows(IllegalArgumentException.class, () -> decoder.checkOrder(Latin1.bytes("k"), 1));
        assertThrows(IllegalArgumentException.class, () -> decoder.checkOrder(Latin1.bytes("z"), 0));
        decoder.checkOrder(Latin1.bytes("l"), 1);
        assertThrows(CorruptChunkException.class, () -> decoder.decode(new Dump(), 16));
    }

    @Test
    void rejectsDataThatEndsTheRdbStreamEarly() {
        byte[] raw = {-1, 0, 0, 0, 0, 0, 0, 0, 0};
        assertThrows(
                CorruptChunkException.class,
                () -> decode(chunk(ChunkPosition.START, ChunkPosition.END, raw).bytes()));
    }

    private static byte[] sample(long seed) throws IOException {
        ChunkPosition middle = ChunkPosition.parse("0:7:0:6b6579");
        byte[] raw = rdb(RandomDump.withProducers(seed, 4));
        return bytes(List.of(
                        chunk(ChunkPosition.START, middle, Arrays.copyOf(raw, 7)),
                        chunk(middle, ChunkPosition.END, Arrays.copyOfRange(raw, 7, raw.length))))
                .array();
    }

    @Seeded(runs = 2, longRuns = 200)
    void detectsAnyCorruptionInInputOfAnyGranularity(long seed) throws IOException {
        Random random = new Random(seed);
        byte[] valid = sample(seed);
        assertTrue(parse(valid, random).isEnd());
        for (int i = 0; i < 300; i++) {
            byte[] corrupt = valid.clone();
            int at = random.nextInt(random.nextBoolean() ? Math.min(100, valid.length) : valid.length);
            corrupt[at] ^= (byte) (1 + random.nextInt(255));
            assertThrows(
                    CorruptChunkException.class,
                    () -> parse(Arrays.copyOf(corrupt, corrupt.length + 1), random),
                    "byte " + at);
            assertFalse(parse(Arrays.copyOf(valid, at), random).isEnd());
        }
    }

    private static ChunkPosition parse(byte[] input, Random random) throws CorruptChunkException {
        ChunkParser parser = new ChunkParser(ChunkPosition.START);
        for (int at = 0; at < input.length; ) {
            ByteBuffer piece = ByteBuffer.wrap(input, at, Math.min(input.length - at, 1 + random.nextInt(200)));
            at += piece.remaining();
            while (parser.next(piece) != null) {
                // Only the verification matters.
            }
        }
        return parser.position();
    }

    /** The checksums are valid, as they would be from a peer with a bug. */
    @Seeded(runs = 2, longRuns = 200)
    void failsOnlyWithAnIoExceptionOnWrongLengthsAndData(long seed) throws IOException {
        Random random = new Random(seed);
        byte[] valid = chunk(ChunkPosition.START, ChunkPosition.END, rdb(RandomDump.withProducers(seed, 4)))
                .bytes()
                .array();
        int rejected = 0;
        for (int i = 0; i < 200; i++) {
            ByteBuffer frame = ByteBuffer.wrap(valid.clone());
            if (random.nextBoolean()) {
                int at = 1 + 4 * random.nextInt(7);
                frame.putInt(at, random.nextBoolean() ? random.nextInt() : frame.getInt(at) + random.nextInt(9) - 4);
            } else {
                frame.put(random.nextInt(Chunk.HEADER_BYTES, valid.length), (byte) random.nextInt());
            }
            frame.putInt(33, crc(frame, Chunk.HEADER_BYTES, valid.length)).putInt(37, crc(frame, 0, 37));
            ChunkParser parser = new ChunkParser(ChunkPosition.START);
            try {
                new ChunkDecoder(ChunkPosition.START, ChunkPosition.END, false, () -> parser.next(frame))
                        .decode(new DumpDigest(), 16);
            } catch (IOException e) {
                rejected++;
            }
        }
        assertTrue(rejected > 20, "rejected=" + rejected);
    }

    private static int crc(ByteBuffer frame, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(frame.array(), from, to - from);
        return (int) crc.getValue();
    }

    @Test
    void compressesSmallJsonValuesToLessThanHalf() throws IOException {
        long[] valueBytes = new long[1];
        InitialData data = sink -> {
            Random random = new Random(1);
            for (int i = 0; i < 5000; i++) {
                String json =
                        "{\"id\":" + i + ",\"email\":\"user" + random.nextInt(1_000_000) + "@example.com\",\"active\":"
                                + random.nextBoolean() + ",\"plan\":\"basic\",\"logins\":" + random.nextInt(1000) + "}";
                valueBytes[0] += json.length();
                sink.string(0, Latin1.bytes("user:" + i), -1, Latin1.bytes(json));
            }
        };
        try (Engine engine = engineWith(data, true);
                Checkpoint checkpoint = engine.checkpoint()) {
            int sent = bytes(chunks(checkpoint, ChunkPosition.START, 2)).remaining();
            assertTrue(sent < valueBytes[0] / 2, sent + " of " + valueBytes[0]);
        }
    }
}
