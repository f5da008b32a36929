package io.cairn.server.persistence;

import io.cairn.engine.replay.WalCommands;
import io.cairn.engine.resp.ProtocolException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Distinguishes a file truncated inside its last command from one with a wrong length or a torn write in the middle. In
 * the second case further commands follow, and they would be lost.
 */
final class TornEnd {
    private static final Pattern BEGINNING = Pattern.compile("\\*[1-9][0-9]{0,9}\r\n\\$[0-9]{1,10}\r\n");
    private static final int LONGEST_BEGINNING = 32;
    private static final int CHUNK_BYTES = 1 << 20;

    private TornEnd() {}

    /** Returns whether a complete command occurs anywhere after the start of the command at the given position. */
    static boolean isFollowed(Path file, long position) throws IOException {
        try (FileInput input = new FileInput(file, position + 1)) {
            ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
            while (input.available() > 0) {
                long start = input.position() - chunk.position();
                input.read(chunk);
                Matcher beginnings =
                        BEGINNING.matcher(new String(chunk.array(), 0, chunk.position(), StandardCharsets.ISO_8859_1));
                while (beginnings.find()) {
                    if (isCommand(file, start + beginnings.start())) {
                        return true;
                    }
                }
                int rest = Math.min(LONGEST_BEGINNING, chunk.position());
                chunk.position(chunk.position() - rest).limit(chunk.position() + rest);
                chunk.compact();
            }
            return false;
        }
    }

    private static boolean isCommand(Path file, long position) throws IOException {
        try (WalCommands reader = new WalCommands(new FileInput(file, position))) {
            return reader.next() != null;
        } catch (ProtocolException e) {
            return false;
        }
    }
}
