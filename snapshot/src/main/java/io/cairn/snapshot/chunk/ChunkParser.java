package io.cairn.snapshot.chunk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Splits untrusted input into consecutive chunks, and verifies their lengths, checksums and positions. Newlines between
 * chunks are keepalives. It buffers one chunk, whose length is limited, and reuses that buffer: a chunk is
 * valid only until the next call. After an exception it must not be used again.
 *
 * <p><i>Confined to the reading thread.</i>
 */
public final class ChunkParser {
    private ByteBuffer target = ByteBuffer.allocate(Chunk.HEADER_BYTES);
    private boolean hasLength; // whether the header is complete, and the target's limit is the end of the chunk
    private ChunkPosition position;

    /** Creates a parser whose first chunk must start at the given position. */
    public ChunkParser(ChunkPosition start) {
        this.position = start;
    }

    /** The position at which the last valid chunk ended. */
    public ChunkPosition position() {
        return position;
    }

    /** Consumes input up to the end of the next chunk. Returns null if that needs more input. */
    public @Nullable Chunk next(ByteBuffer input) throws CorruptChunkException {
        while (input.hasRemaining()) {
            if (position.isEnd()) {
                throw new CorruptChunkException("data follows the last chunk");
            }
            if (target.position() == 0 && input.get(input.position()) == '\n') {
                input.get();
                continue;
            }
            int length = Math.min(input.remaining(), target.remaining());
            target.put(input.slice(input.position(), length));
            input.position(input.position() + length);
            Chunk chunk = parseTarget();
            if (chunk != null) {
                return chunk;
            }
        }
        return null;
    }

    /** Reads the next chunk from a file without keepalives. Returns null if the file ends before that chunk does. */
    public @Nullable Chunk next(ReadableByteChannel file) throws IOException {
        while (file.read(target) >= 0) {
            Chunk chunk = parseTarget();
            if (chunk != null) {
                return chunk;
            }
        }
        return null;
    }

    private @Nullable Chunk parseTarget() throws CorruptChunkException {
        if (!hasLength && !target.hasRemaining()) {
            int length = Chunk.length(target);
            if (length > target.capacity()) {
                target = ByteBuffer.allocate(length + length / 4).put(target.flip());
            }
            target.limit(length);
            hasLength = true;
        }
        if (target.hasRemaining()) {
            return null;
        }
        Chunk chunk = Chunk.verified(target.array(), target.limit());
        position = chunk.end(position);
        target.clear().limit(Chunk.HEADER_BYTES);
        hasLength = false;
        return chunk;
    }
}
