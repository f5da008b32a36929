package io.cairn.server.changes.tool;

import io.cairn.platform.text.TextEncoding;
import io.cairn.server.changes.Position;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses a position as people and scripts save it: with white space around it, or in the quotes of JSON and redis-cli.
 *
 * <p><i>Immutable.</i>
 */
final class PositionText {
    private PositionText() {}

    /** Returns the position, or null if the text is none. */
    static @Nullable Position parse(String text) {
        return Position.parse(bare(text));
    }

    /** Says why a text is no position. */
    static String problem(String text) {
        int length = bare(text).length();
        return length == Position.TEXT_BYTES
                ? "its checksum does not match, so it was altered"
                : "it has " + length + " characters instead of " + Position.TEXT_BYTES;
    }

    private static String bare(String text) {
        return text.strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
    }

    /** Returns the position in a file, or null if the file does not exist. */
    static @Nullable Position read(Path file) throws IOException {
        byte[] bytes;
        try {
            bytes = Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            return null;
        }
        List<String> lines = TextEncoding.decode(bytes).lines().toList();
        Position position = null;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isBlank()) {
                continue;
            }
            String place = "line " + (i + 1) + " of " + file;
            if (position != null) {
                throw new ToolException(place + " follows the position", "keep only the line of one position");
            }
            position = parse(line);
            if (position == null) {
                throw invalid(place + " holds no position: " + problem(line));
            }
        }
        if (position == null) {
            throw invalid("file " + file + " holds no position: it is empty");
        }
        return position;
    }

    private static ToolException invalid(String message) {
        return new ToolException(message, "write only a position into the file, or delete it to start again");
    }
}
