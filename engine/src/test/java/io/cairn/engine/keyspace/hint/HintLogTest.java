package io.cairn.engine.keyspace.hint;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.types.string.Strings;
import io.cairn.platform.files.FsDirectory;
import io.cairn.testing.Seeded;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The hint log of a WAL in which every byte is a command with a hint. */
class HintLogTest {
    private static final int BLOCK_HINTS_MAX = 1000;

    @TempDir
    private Path directory;

    private final Random random = new Random(1);
    private final List<Hint> recorded = new ArrayList<>();
    private Wal wal;
    private HintLog log;

    @BeforeEach
    void open() throws IOException {
        wal = openWal("wal");
        log = reopen();
    }

    @AfterEach
    void close() throws IOException {
        wal.close();
    }

    private Wal openWal(String name) throws IOException {
        WalOptions options = WalOptions.defaults().withSegmentBytes(50_000).withRetention(1, 0);
        return Wal.open(
                FsDirectory.open(Files.createDirectory(directory.resolve(name))), options, () -> 0, 0, () -> "a");
    }

    private HintLog reopen() {
        return HintLog.open(directory.resolve("hints"), wal);
    }

    private void write(int commits) throws IOException {
        for (int i = 0; i < commits; i++) {
            long base = wal.end();
            List<Hint> hints = new ArrayList<>();
            for (int end = 1; end <= 1000; end++) {
                OldString old = new OldString(random.nextBoolean(), random.nextBoolean() ? -1 : random.nextLong());
                Hint hint = new Hint(end, random.nextInt(), old);
                hints.add(hint);
                recorded.add(new Hint(base + end, hint.checksum(), old));
            }
            wal.append(ByteBuffer.allocate(hints.size()), 0, 0);
            log.record(base, hints, () -> new HintBlock.Origin(wal.identity().id(), base, 0, 0));
        }
    }

    /** Reads the blocks after a position, and checks that they have only hints of the current WAL. */
    private List<HintBlock> blocks(long position) {
        List<HintBlock> blocks = new ArrayList<>();
        BlockLog<HintBlock>.Cursor cursor = log.after(position);
        for (int i = 0; i < log.bytes() / HintBlock.BYTES; i++, cursor.advance()) {
            HintBlock block = cursor.peek();
            if (block != null) {
                block.hints().forEach(hint -> assertEquals(recorded.get((int) hint.end() - 1), hint));
                blocks.add(block);
            }
        }
        return blocks;
    }

    private void assertCompleteAfter(long position) {
        List<Hint> found = blocks(position).stream()
                .flatMap(block -> block.hints().stream())
                .filter(hint -> hint.end() > position)
                .toList();
        assertTrue(found.size() > wal.end() - position - BLOCK_HINTS_MAX);
        assertEquals(recorded.subList((int) position, (int) position + found.size()), found);
    }

    @Test
    void findsAnyPositionAndDeletesFilesWithTheWal() throws IOException {
        write(220);
        log = reopen();
        for (long position : new long[] {0, 1, 99_999, 218_000, wal.end()}) {
            assertCompleteAfter(position);
        }
        BlockLog<HintBlock>.Cursor slow = log.after(0);
        log.retain();
        assertCompleteAfter(0);
        wal.sync();
        wal.floor(wal.end());
        wal.retain(0);
        log.retain();
        assertTrue(log.bytes() < 1 << 20);
        assertEquals(log.bytes(), reopen().bytes());
        assertNotNull(slow.peek());
        assertCompleteAfter(wal.start());
    }

    /** Retention deletes files while a replay or a replica's feed reads them. */
    @Test
    void aReaderOfDeletedBlocksReportsNoFailure() throws IOException, InterruptedException {
        Logger logger = (Logger) LoggerFactory.getLogger(BlockLog.class);
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        logger.addAppender(events);
        AtomicBoolean isDone = new AtomicBoolean();
        Thread reader = Thread.ofPlatform().start(() -> {
            while (!isDone.get()) {
                log.after(0).peek();
            }
        });
        try {
            for (int i = 0; i < 200; i++) {
                write(2);
                log.clear();
            }
        } finally {
            isDone.set(true);
            reader.join();
            logger.detachAppender(events);
        }
        assertEquals(List.of(), events.list);
    }

    @Test
    void dropsTheHintsOfALostTail() throws IOException {
        write(100);
        wal.close();
        wal = openWal("shorter");
        wal.append(ByteBuffer.allocate(5000), 0, 0);
        recorded.subList(5000, recorded.size()).clear();
        log = reopen();
        assertCompleteAfter(0);
        wal.identity(wal.identity().continuedAs("b", 5000));
        write(10);
        log = reopen();
        assertCompleteAfter(5000);
    }

    @Test
    void ignoresTheHintsOfAnotherHistoryAtTheSameOffsets() throws IOException {
        write(10);
        wal.identity(wal.identity().continuedAs("b", 7000));
        assertTrue(blocks(0).size() > 5 && blocks(0).stream().allMatch(block -> block.end() <= 7000));
        wal.identity(WalIdentity.of("c"));
        assertEquals(List.of(), blocks(0));
        assertEquals(0, reopen().bytes());
    }

    @Test
    void beginsANewBlockUnderANewId() throws IOException {
        write(1);
        wal.identity(wal.identity().continuedAs("b", wal.end()));
        write(5);
        assertCompleteAfter(1000);
    }

    @Test
    void receivesEachBlockOnceAndOnlyAfterItsCommands() throws IOException {
        write(10);
        try (Wal other = openWal("replica")) {
            HintLog received = HintLog.open(directory.resolve("received"), other);
            for (int i = 0; i < 2; i++) {
                other.append(ByteBuffer.allocate(5000), 0, 0);
                blocks(0).forEach(block -> received.receive(block.bytes()));
                assertEquals(
                        blocks(0).stream()
                                .filter(block -> block.end() <= other.end())
                                .count(),
                        received.bytes() / HintBlock.BYTES);
            }
        }
    }

    @Seeded(runs = 20, longRuns = 500)
    void corruptionOnlyLosesHints(long seed) throws IOException {
        random.setSeed(seed);
        write(10);
        Path file = directory.resolve("hints/0");
        byte[] bytes = Files.readAllBytes(file);
        for (int i = 0; i < 3; i++) {
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        }
        Files.write(file, Arrays.copyOf(bytes, random.nextInt(2 * bytes.length)));
        assertTrue(blocks(0).size() < bytes.length / HintBlock.BYTES);
        log = reopen();
        write(5);
        assertCompleteAfter(10_000);
    }

    @Test
    void continuesAfterItsFilesCouldNotBeWritten() throws IOException {
        Path obstacle = Files.createFile(directory.resolve("hints"));
        log = reopen();
        write(3);
        assertEquals(0, log.bytes());
        Files.delete(obstacle);
        write(3);
        assertCompleteAfter(3000);
    }

    @Seeded(runs = 5, longRuns = 200)
    void decodesOrRejectsAnyBytesWithAValidChecksum(long seed) throws IOException {
        random.setSeed(seed);
        write(1);
        byte[] valid = blocks(0).get(0).bytes();
        for (int i = 0; i < 3000; i++) {
            byte[] bytes = valid.clone();
            int index = random.nextBoolean() ? random.nextInt(-60, 60) : random.nextInt();
            bytes[Math.floorMod(index, bytes.length)] = (byte) random.nextInt(random.nextBoolean() ? 8 : 256);
            ByteBuffer.wrap(bytes).putInt(BlockLog.checksum(bytes));
            HintBlock block = HintBlock.decode(bytes);
            assertTrue(block == null
                    || (bytes[4] == 1 && block.end() > block.origin().offset()));
            assertNull(HintBlock.decode(Arrays.copyOf(valid, random.nextInt(valid.length))));
        }
    }

    @Test
    void describesOnlyStringsThatAllNodesStoreAlike() {
        assertEquals(new OldString(false, 7), OldString.of(row(ValueType.STRING, new byte[384])));
        assertEquals(new OldString(true, 7), OldString.of(row(ValueType.STRING, new byte[385])));
        assertNull(OldString.of(row(ValueType.STRING, new byte[Strings.CHUNK_BYTES + 1])));
        assertNull(OldString.of(row(ValueType.STRING, "HYLL".getBytes(US_ASCII))));
        assertNull(OldString.of(row(ValueType.HASH, new byte[4])));
    }

    /** Appends commits of 100 bytes, each with 100 rows at its start. */
    private void writeOldRows(int commits) throws IOException {
        OldRow row = new OldRow(0, 3, new byte[] {'k'}, ByteBuffer.wrap(row(ValueType.HASH, new byte[2000])));
        for (int i = 0; i < commits; i++) {
            long base = wal.end();
            wal.append(ByteBuffer.allocate(100), 0, 0);
            log.oldRows().record(base, Collections.nCopies(100, row), () -> new KeyCounts(base, 7, 5));
        }
    }

    @Test
    void keepsTheNewestOldRowsWithinTheirLimit() throws IOException {
        long limit = 20 << 20;
        log.oldRows().retain(0, limit);
        writeOldRows(120);
        assertEquals(limit, log.oldRows().bytes());
        log.oldRows().retain(0, limit);
        writeOldRows(2);
        assertNotNull(log.oldRows().from(wal.end() - 100).peek());
        assertEquals(log.oldRows().bytes(), reopen().oldRows().bytes());

        log.oldRows().retain(0, 0);
        writeOldRows(2);
        assertEquals(0, reopen().oldRows().bytes());
        log.oldRows().retain(0, limit);
        writeOldRows(2);
        assertNotNull(reopen().oldRows().from(0).peek());
    }

    @Test
    void keepsAllBlocksOfOneUnitButNoneOfAnotherHistory() throws IOException {
        writeOldRows(3);
        BlockLog<OldRowBlock>.Cursor cursor = log.oldRows().from(0);
        long found = 0;
        for (OldRowBlock block = cursor.peekAfter(100); block != null; block = cursor.peekAfter(100)) {
            found += rows(block).stream()
                    .filter(row -> row.position() == 100 && row.db() == 3)
                    .count();
            cursor.advance();
        }
        assertEquals(100, found);
        wal.identity(wal.identity().continuedAs("b", 100));
        assertNull(log.oldRows().from(100).peek());
    }

    @Seeded(runs = 2, longRuns = 200)
    void decodesAndComparesAnyOldRowsWithAValidChecksum(long seed) throws IOException {
        random.setSeed(seed);
        writeOldRows(1);
        OldRowBlock valid = log.oldRows().from(0).peek();
        byte[] own = rows(valid).get(0).copy();
        for (int i = 0; i < 1000; i++) {
            byte[] bytes = valid.bytes().clone();
            bytes[random.nextInt(random.nextBoolean() ? 50 : bytes.length)] = (byte) random.nextInt();
            ByteBuffer.wrap(bytes).putInt(BlockLog.checksum(bytes));
            OldRowBlock block = OldRowBlock.decode(bytes);
            for (OldRow old : block == null ? List.<OldRow>of() : rows(block)) {
                byte[] row = old.copy();
                boolean isSame = OldRow.isEligible(old.key(), row) && OldRow.compare(row, own) == OldRow.Verdict.SAME;
                assertTrue(old.position() <= block.end() && (!isSame || Arrays.equals(row, own)));
            }
        }
    }

    @Test
    void recordsTheKeyCountsBeforeTheRowsOfSomeCommits() throws IOException {
        writeOldRows(5);
        BlockLog<OldRowBlock>.Cursor cursor = log.oldRows().from(0);
        List<OldState> entries = new ArrayList<>();
        for (OldRowBlock block = cursor.peek(); block != null; block = cursor.peek()) {
            entries.addAll(block.entries());
            cursor.advance();
        }
        assertEquals(new KeyCounts(0, 7, 5), entries.get(0));
        assertEquals(new KeyCounts(300, 7, 5), entries.get(301));
        assertEquals(2, entries.stream().filter(KeyCounts.class::isInstance).count());
    }

    @Test
    void trustsOnlyShortStringsThatReferToNoOtherRow() {
        byte[] longest = row(ValueType.STRING, new byte[SplitRow.INLINE_MAX_BYTES]);
        byte[] split = row(ValueType.STRING, new byte[SplitRow.INLINE_MAX_BYTES + 1]);
        assertTrue(OldRow.isShortString(longest));
        assertTrue(OldRow.isShortString(row(ValueType.STRING, new byte[0])));
        for (byte[] other : List.of(
                split,
                SplitRow.head(split),
                Arrays.copyOf(longest, 1),
                Arrays.copyOf(longest, 9),
                MetaRow.withExpiry(longest, -2),
                MetaRow.withFieldsExpiry(longest, 7),
                MetaRow.of(ValueType.STRING, Encoding.RAW, true, 7, new byte[16]),
                MetaRow.of(ValueType.STRING, Encoding.QUICKLIST, false, 7, new byte[4]),
                row(ValueType.STRING, "HYLL".getBytes(US_ASCII)),
                row(ValueType.HASH, new byte[4]))) {
            assertFalse(OldRow.isShortString(other), Arrays.toString(other));
        }
    }

    private static List<OldRow> rows(OldRowBlock block) {
        return block.entries().stream()
                .filter(OldRow.class::isInstance)
                .map(OldRow.class::cast)
                .toList();
    }

    private static byte[] row(ValueType type, byte[] payload) {
        return MetaRow.of(type, Encoding.RAW, false, 7, payload);
    }
}
