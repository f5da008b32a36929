package io.cairn.snapshot.chunk;

import io.cairn.engine.directory.StoreFiles;
import io.cairn.platform.files.LocalFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the untrusted chunks of a {@link FileChunkSource} to files in one directory. It creates only
 * {@link StoreFiles}, overwrites none, and writes no more than the announced bytes. It neither verifies nor syncs them.
 * After an exception it can only be closed.
 *
 * <p><i>Confined to the receiving thread.</i>
 */
public final class FileChunkWriter implements Closeable {
    private final Path directory;
    private final long totalBytes;
    private final byte[] scratch = new byte[Chunk.RAW_BYTES_MAX];
    private ChunkPosition position;
    private @Nullable FileChannel open;

    /** Creates a writer that continues at a position between files. Call {@link #recover} next. */
    public FileChunkWriter(Path directory, long totalBytes, ChunkPosition start) {
        this.directory = directory;
        this.totalBytes = totalBytes;
        this.position = start;
    }

    /** Creates the directory, or deletes what an earlier process has written after the position. */
    public void recover() throws IOException {
        try (Stream<Path> files = Files.list(LocalFiles.createDirectories(directory))) {
            for (Path file : files.toList()) {
                byte[] name = String.valueOf(file.getFileName()).getBytes(StandardCharsets.US_ASCII);
                if (!position.isAfter(FileChunkSource.SPACE, name, 0)) {
                    Files.delete(file);
                }
            }
        }
    }

    /** The position at which the next chunk must start. */
    public ChunkPosition position() {
        return position;
    }

    /** Writes a chunk that a {@link ChunkParser} has verified. Returns the file that it completes, or null. */
    public @Nullable Path append(Chunk chunk, ChunkPosition end) throws IOException {
        require(
                end.rows() - position.rows() == chunk.rawBytes() && end.rows() <= totalBytes,
                "the files differ from their announced size");
        if (end.isEnd()) {
            require(open == null && chunk.rawBytes() == 0 && end.rows() == totalBytes, "the files are incomplete");
            position = end;
            return null;
        }
        String name = name(end);
        require(position.isBetweenKeys() || name.equals(name(position)), "a file starts within another");
        require(end.isBetweenKeys() || end.offset() == position.offset() + chunk.rawBytes(), "wrong offset in a file");
        Path file = directory.resolve(name);
        if (open == null) {
            open = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        }
        for (ByteBuffer data = chunk.data(scratch); data.hasRemaining(); ) {
            open.write(data);
        }
        position = end;
        if (!end.isBetweenKeys()) {
            return null;
        }
        close();
        return file;
    }

    /** Returns the name of the file that a position is within, or directly after. */
    private static String name(ChunkPosition at) throws CorruptChunkException {
        String key = new String(at.key(), StandardCharsets.ISO_8859_1);
        boolean isAfter = key.endsWith("\0");
        String name = isAfter ? key.substring(0, key.length() - 1) : key;
        require(
                at.space() == FileChunkSource.SPACE && isAfter == at.isBetweenKeys() && StoreFiles.isName(name),
                "invalid file name");
        return name;
    }

    private static void require(boolean holds, String problem) throws CorruptChunkException {
        if (!holds) {
            throw new CorruptChunkException(problem);
        }
    }

    @Override
    public void close() throws IOException {
        FileChannel file = open;
        open = null;
        if (file != null) {
            file.close();
        }
    }
}
