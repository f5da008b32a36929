package io.cairn.server.persistence;

import io.cairn.engine.replay.WalCommands;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestTooLargeException;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.platform.heap.HeapLimit;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the commands of a file sequentially.
 *
 * <p><i>Confined to the loading thread.</i>
 */
interface CommandReader extends Closeable {
    /** The most trailing whitespace that is tolerated as left by an editor. */
    int BLANK_BYTES_MAX = 1024;

    /** The heap that the arguments of one command may take. */
    long MAX_COMMAND_BYTES = HeapLimit.APPLIER.bytes();

    /** Returns the failure for a command that exceeds {@link #MAX_COMMAND_BYTES}. */
    static IOException tooLarge(Path file, String place) {
        return new IOException("file " + file + ", " + place + ": the command needs more than "
                + (MAX_COMMAND_BYTES >> 20) + " MB of heap: raise memory-budget, or -Xmx for a tool");
    }

    /**
     * Returns the next command, or null at the end of the file.
     *
     * @throws ProtocolException if the input is not a valid command
     */
    byte @Nullable [][] next() throws IOException;

    /** Returns the position after the last command read. */
    long position();

    /** Describes the position of the current command for an error message; text formats use line numbers. */
    default String place(long position) throws IOException {
        return "position " + position;
    }

    /**
     * Opens a file of RESP commands. Skips timestamp annotations, which start with {@code #}, and trailing empty lines
     * left by an editor.
     */
    static CommandReader ofProtocol(Path file, long from) throws IOException {
        WalCommands commands = new WalCommands(new FileInput(file, from));
        ElementHeap heap = new ElementHeap();
        commands.beforeAllocating(heap::cover);
        return new CommandReader() {
            @Override
            public byte @Nullable [][] next() throws IOException {
                while (commands.skipAnnotation()) {
                    // Skips consecutive annotations.
                }
                long position = commands.position();
                heap.release();
                try {
                    return commands.next(MAX_COMMAND_BYTES);
                } catch (RequestTooLargeException e) {
                    throw tooLarge(file, place(position));
                } catch (ProtocolException e) {
                    if (isBlank(position)) {
                        return null;
                    }
                    throw e;
                }
            }

            private boolean isBlank(long position) throws IOException {
                ByteBuffer rest = ByteBuffer.allocate(BLANK_BYTES_MAX);
                try (FileInput end = new FileInput(file, position)) {
                    end.read(rest);
                    return end.available() == 0
                            && new String(rest.array(), 0, rest.position(), StandardCharsets.ISO_8859_1).isBlank();
                }
            }

            @Override
            public long position() {
                return commands.position();
            }

            @Override
            public void close() throws IOException {
                heap.close();
                commands.close();
            }
        };
    }
}
