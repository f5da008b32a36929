package io.cairn.server.backup.tool;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.engine.resp.ArgumentSplitter;
import io.cairn.platform.text.TextEncoding;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.digest.KeyText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A file with one key name per line.
 *
 * <p>Blank lines are ignored. A byte order mark selects UTF-8 or UTF-16, and without one the bytes are used as they are. A
 * line in double quotes has the escape sequences of redis-cli, so any name can be listed. Outside quotes, a space at either
 * end of a line is refused, because it may or may not belong to the name.
 *
 * <p><i>Immutable.</i>
 */
final class KeyList {
    private record Line(int number, byte[] name) {}

    private final Path file;
    private final List<Line> lines;

    private KeyList(Path file, List<Line> lines) {
        this.file = file;
        this.lines = lines;
    }

    /** Requires at least one name, because an empty list is more likely a failed query than a request. */
    static KeyList read(Path file) throws IOException {
        List<Line> lines = new ArrayList<>();
        int number = 0;
        for (String line : (Iterable<String>) text(file).lines()::iterator) {
            number++;
            if (!line.isBlank()) {
                lines.add(new Line(number, name(line, file, number)));
            }
        }
        if (lines.isEmpty()) {
            throw new ToolException(file + " lists no keys", "write one key name per line");
        }
        return new KeyList(file, lines);
    }

    /** Returns one character for each byte of the names, which are binary. Only UTF-16 is decoded. */
    private static String text(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return new String(TextEncoding.toUtf8(in.readAllBytes()), ISO_8859_1);
        }
    }

    private static byte[] name(String line, Path file, int number) throws ToolException {
        String stripped = line.strip();
        byte[] bytes = line.getBytes(ISO_8859_1);
        List<byte[]> quoted = stripped.startsWith("\"") && stripped.endsWith("\"")
                ? ArgumentSplitter.split(bytes, 0, bytes.length)
                : null;
        if (quoted != null && quoted.size() == 1) {
            return quoted.getFirst();
        }
        if (!stripped.equals(line)) {
            throw new ToolException(
                    "line " + number + " of " + file + " has white space "
                            + (line.startsWith(stripped) ? "after" : "before") + " the name "
                            + KeyText.of(stripped.getBytes(ISO_8859_1)),
                    "remove it, or put the name in double quotes if the white space belongs to it");
        }
        return bytes;
    }

    List<byte[]> names() {
        return lines.stream().map(Line::name).toList();
    }

    /** Describes where the file has a name. */
    String place(byte[] name) {
        return lines.stream()
                .filter(line -> Arrays.equals(line.name(), name))
                .findFirst()
                .map(line -> "line " + line.number() + " of " + file)
                .orElseGet(file::toString);
    }
}
