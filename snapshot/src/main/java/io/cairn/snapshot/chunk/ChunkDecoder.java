package io.cairn.snapshot.chunk;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbInput;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a sequence of chunks that starts and ends between keys, and checks that its keys ascend between those two
 * positions. No key can therefore occur twice among those in key order. The loader must count those in version order.
 *
 * <p><i>Confined to the decoding thread.</i>
 */
public final class ChunkDecoder {
    private static final byte[] RDB_HEADER = "REDIS0009".getBytes(StandardCharsets.US_ASCII);

    /** The EOF opcode and an unused checksum. */
    private static final byte[] RDB_TRAILER = {-1, 0, 0, 0, 0, 0, 0, 0, 0};

    private static final int BUFFER_BYTES = 64 << 10;

    /** Supplies the chunks. */
    @FunctionalInterface
    public interface Chunks {
        /** Returns the next chunk, or null after the last. */
        @Nullable
        Chunk next() throws IOException;
    }

    private final ChunkPosition start;
    private final ChunkPosition end;
    private final boolean hasSlots;
    private final Chunks chunks;
    private final byte[] scratch = new byte[Chunk.RAW_BYTES_MAX];
    private ByteBuffer data = ByteBuffer.wrap(RDB_HEADER);
    private boolean isAtTrailer;
    private int lastSpace;
    private byte @Nullable [] lastKey;

    /** @param hasSlots whether the spaces of the positions are slots */
    public ChunkDecoder(ChunkPosition start, ChunkPosition end, boolean hasSlots, Chunks chunks) {
        this.start = start;
        this.end = end;
        this.hasSlots = hasSlots;
        this.chunks = chunks;
    }

    /** Sends all keys to a sink, which must call {@link #checkOrder} for each unless they are in version order. */
    public void decode(EntrySink sink, int databases) throws IOException {
        RdbReader reader = new RdbReader(this::read, new RdbReadOptions(databases, false, false, BUFFER_BYTES));
        reader.read(sink, RdbEvents.NONE);
        if (!isAtTrailer || data.hasRemaining() || reader.rest().hasRemaining()) {
            throw new CorruptChunkException("the data contains the end of an RDB stream");
        }
        byte[] last = lastKey;
        if (last != null && !end.isAfter(lastSpace, last, 0)) {
            throw new CorruptChunkException("a key lies after the end position");
        }
    }

    /**
     * Checks the next key.
     *
     * @throws IllegalArgumentException if it is out of order
     */
    public void checkOrder(byte[] key, int db) {
        int space = hasSlots ? KeySlot.of(key) : db;
        byte[] last = lastKey;
        boolean ascends = last == null
                ? !start.isAfter(space, key, 0)
                : space > lastSpace || (space == lastSpace && Arrays.compareUnsigned(key, last) > 0);
        if (!ascends) {
            throw new IllegalArgumentException("corrupt snapshot chunk: a key is out of order");
        }
        lastSpace = space;
        lastKey = key;
    }

    private int read(ByteBuffer into) throws IOException {
        while (!data.hasRemaining()) {
            if (isAtTrailer) {
                return -1;
            }
            Chunk chunk = chunks.next();
            isAtTrailer = chunk == null;
            data = chunk == null ? ByteBuffer.wrap(RDB_TRAILER) : chunk.data(scratch);
        }
        return RdbInput.from(data).read(into);
    }
}
