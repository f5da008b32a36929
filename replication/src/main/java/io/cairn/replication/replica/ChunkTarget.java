package io.cairn.replication.replica;

import io.cairn.snapshot.chunk.Chunk;
import io.cairn.snapshot.chunk.ChunkPosition;
import java.io.Closeable;
import java.io.IOException;

/**
 * Fills a new generation with the content of chunks. The link thread only writes them to the page cache, and snapshot
 * threads do the rest.
 *
 * <p><i>Confined to the link thread.</i>
 */
interface ChunkTarget extends Closeable {
    /** Callbacks, which run on a snapshot thread. */
    interface Outcome {
        /** The {@link #isBehind backlog} has shrunk. */
        void committed();

        /** The generation is ready to be installed. */
        void complete();

        void failed(Exception cause);
    }

    /** Takes over what an earlier process has left, if anything. It precedes the first chunk. */
    void recover() throws IOException;

    /** The position at which the next chunk must start. */
    ChunkPosition position();

    /** Adds a verified chunk that ends at the given position. */
    void append(Chunk chunk, ChunkPosition end) throws IOException;

    /** Whether the link should stop reading until the snapshot threads have caught up. */
    boolean isBehind();

    /** Stops, and waits until no thread uses the generation. */
    @Override
    void close() throws IOException;
}
