package io.cairn.engine.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.testing.Seeded;
import io.cairn.wal.WalIdentity;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks that the size is a function of the live rows, and how accurate its sample is. */
final class LiveSizeTest {
    private static final AppliedState STATE = AppliedState.empty(WalIdentity.of("0".repeat(40)), 1, 0, -1);
    private static final byte[] REPETITIVE = "row 17 ".repeat(600).getBytes(StandardCharsets.US_ASCII);

    private final Map<Integer, byte[]> rows = new HashMap<>();
    private final LiveSize size = counted(Map.of());

    private static byte[] key(int number) {
        return ByteBuffer.allocate(12).putLong(1).putInt(number).array();
    }

    private static RowSizes sizes(LiveSize size, Map<Integer, byte[]> rows) {
        RowSizes sizes = size.newSizes();
        rows.forEach((number, value) -> sizes.addRow(Family.ROWS, key(number), value));
        return sizes;
    }

    private static LiveSize counted(Map<Integer, byte[]> rows) {
        LiveSize size = new LiveSize(0, () -> {});
        size.beginScan();
        size.counted(sizes(size, rows));
        size.endScan(true);
        size.complete();
        return size;
    }

    private void write(int number, byte @Nullable [] value) {
        byte[] before = value == null ? rows.remove(number) : rows.put(number, value);
        RowSizes change = size.newSizes();
        change.subtractRow(Family.ROWS, key(number), before == null ? -1 : before.length);
        if (value != null) {
            change.addRow(Family.ROWS, key(number), value);
        }
        size.committed(new LiveSize.Change(change, List.of()), STATE);
    }

    private static byte[] noise(Random random, int length) {
        byte[] value = new byte[length];
        random.nextBytes(value);
        return value;
    }

    private static byte[] anyValue(Random random) {
        return switch (random.nextInt(4)) {
            case 0 -> REPETITIVE;
            case 1 -> noise(random, random.nextInt(2000));
            case 2 ->
                ("{\"status\": \"shipped\", \"id\": " + random.nextInt() + "}").getBytes(StandardCharsets.US_ASCII);
            default -> new byte[random.nextInt(600)];
        };
    }

    @Seeded(runs = 2, longRuns = 20)
    void equalsANewCountAfterGrowingAndShrinking(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 60_000; i++) {
            write(random.nextInt(40_000), anyValue(random));
        }
        size.refresh();
        assertEquals((double) counted(rows).bytes(), (double) size.bytes(), 10);

        for (int i = 6000; i < 40_000; i++) {
            write(i, null);
        }
        assertTrue(size.needsScan());
        size.prepareScan();
        size.beginScan();
        RowSizes checkpoint = sizes(size, rows);
        for (int i = 0; i < 3000; i++) { // the scan then reports outdated rows
            write(random.nextInt(6000), random.nextInt(4) == 0 ? null : anyValue(random));
        }
        size.scanned(checkpoint);
        size.endScan(true);
        assertFalse(size.needsScan());
        assertEquals((double) counted(rows).bytes(), (double) size.bytes(), 10);
    }

    @Test
    void overwritingRowsWithThemselvesChangesNothing() {
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            write(i, anyValue(random));
        }
        size.refresh();
        long before = size.bytes();
        for (int i = 0; i < 20_000; i++) {
            write(i, rows.get(i));
            assertEquals((double) before, (double) size.bytes(), 1);
        }
    }

    @Test
    void noticesFewRandomRowsAmongManyRepetitiveOnesWithoutARefresh() {
        for (int i = 0; i < 75_000; i++) {
            write(i, REPETITIVE);
        }
        size.refresh();
        long repetitive = size.bytes();
        assertTrue(repetitive < size.uncompressedBytes() / 30);
        Random random = new Random(1);
        for (int i = 0; i < 2000; i++) {
            write(100_000 + i, noise(random, REPETITIVE.length));
        }
        assertEquals(1, size.bytes() / (repetitive + 2000.0 * REPETITIVE.length), 0.1);
    }

    @Test
    void judgesArgumentsByTheirCompressedSize() {
        Random random = new Random(1);
        byte[][] pieces = new byte[3000][];
        for (int i = 0; i < pieces.length; i++) {
            pieces[i] = noise(random, 1000);
        }
        byte[][] half = {new byte[3_000_000], noise(random, 3_000_000)};
        for (byte[][] args : List.of(pieces, half)) {
            assertTrue(BlockModel.exceeds(args, 2_800_000));
            assertFalse(BlockModel.exceeds(args, 3_200_000));
        }
    }
}
