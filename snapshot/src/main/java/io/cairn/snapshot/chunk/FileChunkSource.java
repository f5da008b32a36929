package io.cairn.snapshot.chunk;

import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.files.OpenFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Produces the {@link StoreFiles} of a checkpoint as chunks, from a position onwards. Each file is like a key in space 0
 * with the file's name, and each byte counts as a row. A chunk has bytes of only one file. Reads bypass the page cache.
 *
 * <p><i>Confined to the reading thread.</i>
 */
final class FileChunkSource implements Closeable {
    static final int SPACE = 0;
    private static final int CHUNK_BYTES = 256 << 10;

    private final Deque<Path> files = new ArrayDeque<>();
    private final byte[] raw = new byte[CHUNK_BYTES];
    private final byte[] scratch = new byte[Chunk.scratchBytes(CHUNK_BYTES)];
    private ChunkPosition position;
    private @Nullable OpenFile open;

    /**
     * @param all the files in the order of their names
     * @throws IOException if the position is within a file that is not among them
     */
    FileChunkSource(List<Path> all, ChunkPosition start) throws IOException {
        all.stream()
                .filter(file -> !start.isAfter(SPACE, name(file), Long.MAX_VALUE))
                .forEach(files::add);
        Path first = files.peek();
        if (!start.isBetweenKeys()
                && (first == null || !start.isAfter(SPACE, name(first), 0) || start.offset() >= Files.size(first))) {
            throw new IOException("the checkpoint does not contain the requested position");
        }
        position = start;
    }

    private static byte[] name(Path file) {
        return String.valueOf(file.getFileName()).getBytes(StandardCharsets.US_ASCII);
    }

    /** Reads the next chunk. It must not be called after the chunk that ends at {@link ChunkPosition#END}. */
    Chunk next() throws IOException {
        ChunkPosition start = position;
        Path path = files.peek();
        if (path == null) {
            return Chunk.of(start, ChunkPosition.END, 0, raw, 0, scratch);
        }
        if (open == null) {
            open = FsDirectory.uncached(path.resolveSibling("")).openRead(String.valueOf(path.getFileName()));
        }
        long left = open.size() - start.offset();
        int length = (int) Math.min(CHUNK_BYTES, left);
        if (length < 0 || open.readFully(ByteBuffer.wrap(raw, 0, length), start.offset()) != length) {
            throw new IOException("file " + path + " was truncated while it was being sent");
        }
        if (length == left) {
            close();
            position = ChunkPosition.after(SPACE, name(files.remove()));
        } else {
            position = new ChunkPosition(SPACE, name(path), start.offset() + length, 0);
        }
        return Chunk.of(start, position, length, raw, length, scratch);
    }

    @Override
    public void close() throws IOException {
        OpenFile file = open;
        open = null;
        if (file != null) {
            file.close();
        }
    }
}
