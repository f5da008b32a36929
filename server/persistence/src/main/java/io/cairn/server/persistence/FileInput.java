package io.cairn.server.persistence;

import io.cairn.engine.replay.CommandInput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Reads the commands of a file as a byte stream, from a given position.
 *
 * <p><i>Confined to the loading thread.</i>
 */
final class FileInput implements CommandInput {
    private final FileChannel channel;
    private final long bytes;
    private long position;

    FileInput(Path file, long from) throws IOException {
        channel = FileChannel.open(file, StandardOpenOption.READ);
        bytes = channel.size();
        position = from;
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public long available() {
        return bytes - position;
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int total = 0;
        while (into.hasRemaining()) {
            int read = channel.read(into, position);
            if (read < 0) {
                break;
            }
            position += read;
            total += read;
        }
        return total;
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
