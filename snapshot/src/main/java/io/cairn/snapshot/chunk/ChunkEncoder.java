package io.cairn.snapshot.chunk;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.KeyRange;
import io.cairn.engine.entry.KeyAccess;
import io.cairn.snapshot.rdb.RdbDialect;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Encodes ranges of keys as chunks. A chunk ends after the first key that fills it, or within a value that does not
 * fit. To start within a value, the value is encoded from its beginning, and the bytes before the position are dropped.
 *
 * <p><i>Confined to the encoding thread.</i>
 */
final class ChunkEncoder {
    /** The length at which a chunk ends after the current key. */
    static final int TARGET_BYTES = 320 << 10;

    /** The length at which a chunk ends within the current key, which started before the target was reached. */
    private static final int MAX_BYTES = 384 << 10;

    private static final RdbWriteOptions OPTIONS = new RdbWriteOptions(false, false, 16 << 10, RdbDialect.NEWEST);

    /** Receives the chunks. */
    interface Output {
        void accept(Chunk chunk) throws IOException;

        /** Throws if no more chunks are wanted. */
        void requireOpen() throws IOException;
    }

    private interface Value {
        void writeTo(RdbWriter writer) throws IOException;
    }

    private final byte[] raw = new byte[MAX_BYTES];
    private final byte[] scratch = new byte[Chunk.scratchBytes(MAX_BYTES)];

    /** Encodes the function libraries, index definitions and slot imports, which end at {@link ChunkPosition#FIRST_KEY}. */
    void encodePreamble(Checkpoint checkpoint, ChunkPosition start, Output output) throws IOException {
        Run run = new Run(start, output, () -> 0);
        run.value(ChunkPosition.START.space(), -1, ChunkPosition.START.key(), null, writer -> {
            checkpoint.drainLibraries(writer);
            writer.indexesForCairn(checkpoint.indexes());
            checkpoint.drainImports(writer);
        });
        run.cutBetweenKeys(ChunkPosition.FIRST_KEY);
    }

    /** Encodes a range, up to the position after its last key. */
    void encode(Checkpoint checkpoint, KeyRange range, ChunkPosition start, Output output) throws IOException {
        Run run = new Run(start, output, range::rowsRead);
        List<KeyRange.Key> keys = range.keys();
        if (keys.get(0).rank() != null && !start.isInVersionOrder()) {
            if (!start.isBetweenKeys()) {
                throw invalidPosition();
            }
            run.cutBetweenKeys(ChunkPosition.FIRST_VERSION);
        }
        for (int i = 0; i < keys.size(); i++) {
            KeyRange.Key key = keys.get(i);
            ChunkPosition at = ChunkPosition.of(key);
            run.value(at.space(), key.db(), at.key(), checkpoint.access(key), writer -> range.drain(key, writer));
            if (run.isFull() || i == keys.size() - 1) {
                run.cutBetweenKeys(ChunkPosition.after(key));
            }
        }
    }

    /** Returns the empty chunk that ends a snapshot. */
    Chunk last(ChunkPosition start) throws IOException {
        if (!start.isBetweenKeys()) {
            throw invalidPosition();
        }
        return Chunk.of(start, ChunkPosition.END, 0, raw, 0, scratch);
    }

    private static IOException invalidPosition() {
        return new IOException("the checkpoint does not contain the requested position");
    }

    /** The chunks of one range. */
    private final class Run implements RdbOutput {
        private final Output output;
        private final LongSupplier rowsRead;
        private RdbWriter writer = new RdbWriter(this, OPTIONS);
        private ChunkPosition start;
        private int length;
        private long reportedRows;
        private int space;
        private byte[] key = {};

        // These count the bytes of the current writer.
        private long received;
        private long valueStart;
        private long skipTo;

        Run(ChunkPosition start, Output output, LongSupplier rowsRead) {
            this.start = start;
            this.output = output;
            this.rowsRead = rowsRead;
        }

        void value(int inSpace, int db, byte[] name, @Nullable KeyAccess access, Value value) throws IOException {
            space = inSpace;
            key = name;
            writer.ensureSelected(db);
            writer.nextKeyAccess(access); // its length varies, so positions within the value do not count it
            valueStart = writer.writtenBytes();
            if (start.isBetweenKeys()) {
                value.writeTo(writer);
                return;
            }
            if (start.space() != inSpace || !Arrays.equals(start.key(), name)) {
                throw invalidPosition();
            }
            skipTo = valueStart + start.offset();
            value.writeTo(writer);
            if (writer.writtenBytes() <= skipTo) {
                throw invalidPosition();
            }
        }

        /** Whether the chunk must end after the current key. One that starts within a value ends with that value. */
        boolean isFull() {
            return !start.isBetweenKeys() || writer.writtenBytes() >= TARGET_BYTES;
        }

        void cutBetweenKeys(ChunkPosition end) throws IOException {
            writer.flush();
            cut(end);
            writer = new RdbWriter(this, OPTIONS);
            received = 0;
            skipTo = 0;
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            if (received < skipTo) {
                output.requireOpen();
                int skipped = (int) Math.min(bytes.remaining(), skipTo - received);
                bytes.position(bytes.position() + skipped);
                received += skipped;
                reportedRows = rowsRead.getAsLong();
            }
            while (bytes.hasRemaining()) {
                if (length == MAX_BYTES) {
                    cut(new ChunkPosition(space, key, received - valueStart, 0));
                }
                int count = Math.min(bytes.remaining(), MAX_BYTES - length);
                bytes.get(raw, length, count);
                length += count;
                received += count;
            }
        }

        private void cut(ChunkPosition end) throws IOException {
            long rows = rowsRead.getAsLong();
            output.accept(Chunk.of(start, end, (int) (rows - reportedRows), raw, length, scratch));
            reportedRows = rows;
            start = end;
            length = 0;
        }
    }
}
