package io.cairn.engine.rows.cold;

import static io.cairn.engine.entry.ByteText.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.hint.OldString;
import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.SplitRow;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The parts of the head table that need no store. */
class HeadTableTest {
    @Test
    void attributesDescribeTheSameStringsAsHints() {
        for (ValueType type : ValueType.values()) {
            for (int length : new int[] {0, 3, 4, 384, 385, 8192, 8193}) {
                for (long expiry : new long[] {MetaRow.NO_EXPIRY, 0, 1, 4_000_000_000_000L}) {
                    for (String start : new String[] {"text", "HYLL"}) {
                        byte[] payload = Arrays.copyOf(bytes(start), length);
                        compare(MetaRow.of(type, Encoding.RAW, false, expiry, payload));
                        compare(MetaRow.of(type, Encoding.RAW, true, expiry, payload));
                    }
                }
            }
        }
        assertEquals(HeadAttributes.NONE, HeadAttributes.of(string(Long.MAX_VALUE, 1)), "the time does not fit");
        assertEquals(HeadAttributes.NONE, HeadAttributes.of(string(1, 1000)), "an earlier release has not split it");
    }

    private static byte[] string(long expiry, int length) {
        return MetaRow.of(ValueType.STRING, Encoding.RAW, false, expiry, new byte[length]);
    }

    private static void compare(byte[] row) {
        byte[] stored = SplitRow.isLong(row) ? SplitRow.head(row) : row;
        long attributes = HeadAttributes.of(stored);
        assertEquals(
                OldString.of(stored),
                attributes == HeadAttributes.NONE
                        ? null
                        : new OldString(
                                HeadAttributes.hasValueRow(attributes), HeadAttributes.expireAtMillis(attributes)));
    }

    @Test
    void slotsHoldNearlyAllKeysAndNeverReturnOtherAttributes() {
        int keys = 60_000;
        Fingerprints prints = new Fingerprints();
        HeadSlots slots = new HeadSlots(true, HeadSlots.segmentsFor(true, keys, 1 << 16), 1 << 16);
        while (slots.allocated() < slots.segments()) {
            slots.grow();
        }
        int refused = 0;
        for (int key = 0; key < keys; key++) {
            refused += slots.put(prints.of(bytes("key:" + key)), key + 1) ? 0 : 1;
        }
        assertTrue(refused < keys / 100, "refused " + refused);
        for (int key = 0; key < keys; key += 2) {
            slots.put(prints.of(bytes("key:" + key)), HeadAttributes.NONE);
        }
        slots.shrink();
        int found = 0;
        for (int key = 0; key < 2 * keys; key++) {
            long attributes = slots.find(prints.of(bytes("key:" + key)));
            if (attributes != HeadAttributes.NONE) {
                assertTrue(attributes == key + 1 && key % 2 == 1 && key < keys, "key " + key);
                found++;
            }
        }
        assertEquals((double) slots.allocated() / slots.segments(), 2.0 * found / keys, 0.03);
    }

    @Test
    void aReaderSeesOnlyMissesWhileSegmentsAreFreed() throws Exception {
        Fingerprints.Print key = new Fingerprints().of(bytes("key"));
        HeadSlots slots = new HeadSlots(true, 1, 128);
        AtomicBoolean isDone = new AtomicBoolean();
        FutureTask<?> reader = new FutureTask<>(
                () -> {
                    while (!isDone.get()) {
                        long attributes = slots.find(key);
                        assertTrue(attributes == 7 || attributes == HeadAttributes.NONE);
                        assertFalse(Thread.interrupted(), "an interrupt would close the WAL");
                    }
                },
                null);
        new Thread(reader).start();
        try {
            for (int round = 0; round < 300; round++) {
                slots.grow();
                slots.put(key, 7);
                slots.shrink();
            }
        } finally {
            isDone.set(true);
        }
        reader.get();
    }

    @Test
    void takesAndYieldsAnyShareOfItsMemory() {
        HeadTable table = new HeadTable(new HeadTable.Shape(7, 2, 128));
        for (int segments : new int[] {1, 9, 4, 5, 0, 20, 0}) {
            table.growTo(() -> segments * 128L);
            table.shrinkTo(segments * 128L);
            assertEquals(Math.min(9, segments) * 128L, table.bytes());
        }
    }
}
