package io.cairn.engine.rows.sst;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.dynatrace.hash4j.hashing.Hashing;
import com.sun.management.ThreadMXBean;
import io.cairn.engine.rows.sst.SampleFile.Format;
import io.cairn.testing.MemoryTempDir;
import io.cairn.testing.Seeded;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.CompressionType;

/**
 * Fuzzes the parser with changed blocks of real files. The point reader also parses memory that another thread is
 * overwriting, so any content must end in a result or in a runtime exception, with little work and little heap.
 */
final class MalformedBlocksTest {
    private static final int ROUNDS = 2_000;
    private static final int FOOTER_BYTES = 53;
    private static final long MAX_ALLOCATED_BYTES = 8 << 20;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @TempDir(factory = MemoryTempDir.class)
    Path directory;

    private int refused;
    private int accepted;

    private interface Parse {
        void run() throws IOException;
    }

    @Seeded(runs = 10)
    void aCursorStaysWithinItsBlock(long seed) throws Exception {
        Random random = new Random(seed);
        NavigableMap<byte[], byte[]> rows = SstLayoutTest.rows(random, 200);
        List<byte[]> keys = new ArrayList<>(rows.keySet());
        Format format = new Format(CompressionType.NO_COMPRESSION, false, random.nextBoolean(), random.nextBoolean());
        BlockCursor cursor = new BlockCursor();
        try (SampleFile file = new SampleFile(SampleFile.write(directory, format, rows))) {
            for (int round = 0; round < ROUNDS; round++) {
                byte[] key = keys.get(random.nextInt(keys.size()));
                boolean isIndex = random.nextBoolean();
                BlockHandle block = isIndex ? file.layout.index().block() : file.dataBlock(key);
                byte[] content = copy(file.bytes, Objects.requireNonNull(block));
                int bytes = (int) block.bytes();
                BlockCursor.Kind right = isIndex ? file.layout.indexKind() : BlockCursor.Kind.ROWS;
                BlockCursor.Kind kind = round % 10 == 0 ? BlockCursor.Kind.values()[random.nextInt(4)] : right;
                attempt(() -> {
                    change(random, content, 0, bytes);
                    cursor.open(wrap(content), 0, bytes, kind);
                    int steps = 0;
                    for (boolean isValid = cursor.seek(key); isValid; isValid = cursor.next()) {
                        assertTrue(++steps <= bytes && cursor.key().length <= bytes && cursor.value().length <= bytes);
                        if (kind == BlockCursor.Kind.ROWS) {
                            assertTrue(!cursor.isValue() || !cursor.isDeletion());
                        } else {
                            assertTrue(cursor.target().end() > 0);
                        }
                        if (random.nextInt(20) == 0) {
                            change(random, content, 0, bytes);
                        }
                    }
                });
            }
        }
        assertBothOutcomes();
    }

    @Seeded(runs = 5)
    void aProbeStaysWithinItsFilter(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            byte[] filter = new byte[random.nextInt(300)];
            random.nextBytes(filter);
            if (filter.length >= 5) {
                wrap(filter).position(filter.length - 5).put(new byte[] {-1, 0, (byte) random.nextInt(40), 0, 0});
                if (random.nextBoolean()) {
                    change(random, filter, filter.length - 5, 5);
                }
            }
            if (SstFilter.mayContain(wrap(filter), 0, filter.length, random.nextLong())) {
                accepted++;
            } else {
                refused++;
                ByteBuffer metadata = wrap(filter).position(filter.length - 5);
                assertEquals(0x00FF, metadata.getChar(), "a filter of an unknown kind has excluded a key");
                assertTrue((metadata.get() & 0xFF) <= 30 && metadata.getChar() == 0);
            }
        }
        assertBothOutcomes();
    }

    @Seeded(runs = 10)
    void decompressionStaysWithinItsBuffers(long seed) throws Exception {
        Random random = new Random(seed);
        NavigableMap<byte[], byte[]> rows = SstLayoutTest.rows(random, 100);
        List<byte[]> keys = new ArrayList<>(rows.keySet());
        int plainBytes = 4096;
        ByteBuffer stored = SampleFile.direct(plainBytes);
        ByteBuffer guarded = SampleFile.direct(plainBytes + 2 * Long.BYTES);
        ByteBuffer plain = guarded.slice(Long.BYTES, plainBytes);
        for (CompressionType type : List.of(CompressionType.LZ4_COMPRESSION, CompressionType.ZSTD_COMPRESSION)) {
            Format format = new Format(type, false, false, false);
            try (SampleFile file = new SampleFile(SampleFile.write(directory, format, rows));
                    Decompressor decompressor = new Decompressor()) {
                for (int round = 0; round < ROUNDS; round++) {
                    BlockHandle block = Objects.requireNonNull(file.dataBlock(keys.get(random.nextInt(keys.size()))));
                    byte[] content = copy(file.bytes, block);
                    int bytes = round % 10 == 0 ? random.nextInt((int) block.bytes()) : (int) block.bytes();
                    content[bytes] = content[(int) block.bytes()];
                    change(random, content, 0, bytes + 1);
                    stored.put(0, content);
                    attempt(() -> assertTrue(decompressor.decompress(stored, 0, bytes, plain) <= plainBytes));
                    assertEquals(0, guarded.getLong(0) | guarded.getLong(Long.BYTES + plainBytes));
                }
                BlockHandle first = Objects.requireNonNull(file.dataBlock(keys.get(0)));
                assertTrue(decompressor.decompress(file.bytes, 0, (int) first.bytes(), plain) > 0, "it still works");
            }
        }
        assertBothOutcomes();
    }

    @Seeded(runs = 10)
    void metadataWithValidChecksumsIsParsedOrRefused(long seed) throws Exception {
        Random random = new Random(seed);
        Path path = withRangeTombstones(random);
        byte[] original = Files.readAllBytes(path);
        try (SampleFile sample = new SampleFile(path);
                RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            BlockHandle metaindex = metaindex(original);
            BlockCursor names = new BlockCursor()
                    .open(sample.bytes, (int) metaindex.offset(), (int) metaindex.bytes(), BlockCursor.Kind.NAMES);
            List<BlockHandle> blocks = new ArrayList<>(List.of(metaindex));
            while (names.next()) {
                blocks.add(names.target());
            }
            for (int round = 0; round < ROUNDS / 4; round++) {
                byte[] content = original.clone();
                BlockHandle block = blocks.get(random.nextInt(blocks.size()));
                change(random, content, (int) block.offset(), (int) block.bytes());
                seal(content, sample.layout, block);
                if (round % 10 == 0) {
                    change(random, content, content.length - FOOTER_BYTES, FOOTER_BYTES);
                }
                file.seek(0);
                file.write(content);
                attempt(() -> {
                    SstLayout layout = SstLayout.read(file);
                    layout.deletedRanges(file).contains(SstLayoutTest.key(random));
                    StoredIndex index = new StoredIndex(file, layout.index().block(), layout.indexKind());
                    for (BlockCursor entries = index.interval(random.nextInt(index.intervals())); entries.next(); ) {
                        assertTrue(entries.target().end() > 0);
                    }
                });
            }
        }
        assertBothOutcomes();
    }

    /** Each entry of three bytes would take as much heap as the first key. */
    @Test
    void namesThatShareAHugePrefixAreRefused() throws Exception {
        Path path = withRangeTombstones(new Random(1));
        byte[] original = Files.readAllBytes(path);
        ByteBuffer out = wrap(new byte[1 << 20]);
        byte[] hugeLength = {-128, -128, 16};
        out.put((byte) 0).put(hugeLength).put((byte) 2);
        out.put("x".repeat(1 << 18).getBytes(StandardCharsets.US_ASCII)).putChar('\0');
        while (out.remaining() > 100) {
            out.put(hugeLength).put((byte) 0).put((byte) 2).putChar('\0');
        }
        BlockHandle metaindex = new BlockHandle(0, out.putInt(0).putInt(1).position());
        out.put(new byte[BlockHandle.TRAILER_BYTES]).put(original, original.length - FOOTER_BYTES, FOOTER_BYTES);
        out.putInt(out.position() - FOOTER_BYTES + 13, (int) metaindex.bytes());
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            seal(out.array(), SstLayout.read(file), metaindex);
            file.seek(0);
            file.write(out.array(), 0, out.position());
            String message = assertThrows(IllegalArgumentException.class, () -> SstLayout.read(file))
                    .getMessage();
            assertEquals("the keys of a block of metadata are too long", message);
        }
    }

    private Path withRangeTombstones(Random random) throws Exception {
        return SampleFile.write(directory, Format.PLAIN, options -> {}, (database, options) -> {
            for (int i = 0; i < 5; i++) {
                database.deleteRange(options, new byte[] {(byte) (3 * i)}, new byte[] {(byte) (3 * i + 2)});
            }
            for (int i = 0; i < 300; i++) {
                database.put(options, SstLayoutTest.key(random), new byte[50]);
            }
        });
    }

    private static BlockHandle metaindex(byte[] file) {
        int footer = file.length - FOOTER_BYTES;
        int bytes = wrap(file).getInt(footer + 13);
        return new BlockHandle(footer - BlockHandle.TRAILER_BYTES - bytes, bytes);
    }

    /** Gives an uncompressed block a valid checksum. */
    private static void seal(byte[] file, SstLayout layout, BlockHandle block) {
        int at = (int) block.offset();
        int hash = (int) Hashing.xxh3_64().hashBytesToLong(file, at, (int) block.bytes());
        wrap(file).putInt((int) block.end() - Integer.BYTES, hash + (layout.baseChecksum() ^ at));
        assertTrue(layout.isIntact(block, wrap(file), at));
    }

    /** Overwrites a few runs of bytes, preferably at the ends and with values that are extreme in a length. */
    private static void change(Random random, byte[] content, int from, int bytes) {
        int[] extremes = {0, 1, 0x7F, 0x80, 0xFF};
        for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
            int distance = random.nextInt(random.nextBoolean() ? bytes : Math.min(bytes, 12));
            int at = random.nextBoolean() ? distance : bytes - 1 - distance;
            int value = random.nextBoolean() ? random.nextInt() : extremes[random.nextInt(extremes.length)];
            for (int end = Math.min(bytes, at + 1 + random.nextInt(4) / 3 * random.nextInt(12)); at < end; at++) {
                content[from + at] = (byte) value;
            }
        }
    }

    private void attempt(Parse parse) throws IOException {
        long before = THREADS.getCurrentThreadAllocatedBytes();
        try {
            parse.run();
            accepted++;
        } catch (RuntimeException | EOFException e) {
            refused++;
        }
        assertTrue(THREADS.getCurrentThreadAllocatedBytes() - before < MAX_ALLOCATED_BYTES);
    }

    private void assertBothOutcomes() {
        assertTrue(accepted > 10 && refused > 10, accepted + " inputs were accepted, and " + refused + " refused");
    }

    private static byte[] copy(ByteBuffer file, BlockHandle block) {
        byte[] content = new byte[(int) (block.end() - block.offset())];
        file.get((int) block.offset(), content);
        return content;
    }

    private static ByteBuffer wrap(byte[] content) {
        return ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
    }
}
