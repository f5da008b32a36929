package io.cairn.engine.rows.memory;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.testing.interleaving.ModelCheck;
import java.nio.file.Path;
import java.util.Arrays;
import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that an overwrite in place never shows a reader a torn row, or a checkpoint a later one. */
class OverwriteInterleavingTest {
    @Test
    void nodeIsAnAtomicRegister() {
        new ModelCheck(2, 2, 15, 100).assertLinearizable(Node.class);
    }

    @Test
    @Tag("full")
    void checkpointKeepsItsRow() {
        new ModelCheck(2, 1, 4, 100).assertInvariants(Checkpoint.class);
    }

    /** Each byte of a row is its length, so that a mixture of two rows differs from both. */
    private static byte[] row(int length) {
        byte[] row = new byte[length];
        Arrays.fill(row, (byte) length);
        return row;
    }

    /** A row is overwritten in place, outgrows its buffer, or becomes the empty row, which has none. */
    public static final class Node {
        private final RowNode node = new RowNode(0, new byte[0], row(3));

        @Operation(nonParallelGroup = "writer")
        public void set(@Param(gen = IntGen.class, conf = "0:4") int length) {
            node.set(row(length));
        }

        @Operation
        public String get() {
            return Arrays.toString(node.row());
        }
    }

    /** The first overwrite after a checkpoint races with its readers. */
    public static final class Checkpoint {
        private static final byte[] KEY = {1}; // Lincheck cannot run the code that reads longer keys as longs

        private final MemoryRowStore store = new MemoryRowStore();
        private final RowView checkpoint;

        public Checkpoint() {
            put(3);
            checkpoint = store.checkpoint(Path.of("unused"));
        }

        private void put(int length) {
            RowBatch batch = store.newBatch();
            batch.put(Family.ROWS, KEY, row(length));
            store.write(batch);
        }

        @Operation
        public void overwrite() {
            put(2);
        }

        @Operation
        public void read() {
            assertArrayEquals(row(3), checkpoint.get(Family.ROWS, KEY, ReadMode.MEMORY));
            try (RowCursor cursor = checkpoint.cursor(Family.ROWS, KEY, null, ReadMode.MEMORY)) {
                cursor.seekToFirst();
                assertArrayEquals(row(3), cursor.value());
            }
        }
    }
}
