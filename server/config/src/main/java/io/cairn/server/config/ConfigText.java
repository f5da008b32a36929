package io.cairn.server.config;

import io.cairn.platform.text.TextEncoding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a configuration file into lines and decodes them, whatever its encoding and line endings.
 *
 * <p><i>Immutable.</i>
 */
public final class ConfigText {
    private ConfigText() {}

    /** The lines of a file that is in UTF-8 or has a byte order mark. A line ends with LF, CR or CRLF. */
    public static List<byte[]> lines(byte[] file) {
        byte[] text = TextEncoding.toUtf8(file);
        List<byte[]> lines = new ArrayList<>();
        int from = 0;
        for (int at = 0; at <= text.length; at++) {
            boolean isLast = at + 1 >= text.length;
            if (at == text.length || text[at] == '\n' || (text[at] == '\r' && (isLast || text[at + 1] != '\n'))) {
                boolean endsWithBoth = at < text.length && text[at] == '\n' && at > from && text[at - 1] == '\r';
                lines.add(Arrays.copyOfRange(text, from, endsWithBoth ? at - 1 : at));
                from = at + 1;
            }
        }
        return lines;
    }

    /**
     * Decodes a line. Returns an empty string for a blank line or a comment in any encoding, and null for invalid
     * UTF-8.
     */
    static @Nullable String decode(byte[] line) {
        String ascii = new String(line, StandardCharsets.ISO_8859_1).strip();
        if (ascii.isEmpty() || ascii.startsWith("#")) {
            return "";
        }
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(line))
                    .toString()
                    .strip();
            return hasQuotes(text) ? text : text.replace('\u00A0', ' '); // no-break space, from word processors
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    /** Decodes all lines, including comments. A line that is not valid UTF-8 is read as Latin-1. */
    static List<String> texts(byte[] file) {
        List<String> texts = new ArrayList<>();
        for (byte[] line : lines(file)) {
            String text = new String(line, StandardCharsets.UTF_8);
            boolean isUtf8 = Arrays.equals(text.getBytes(StandardCharsets.UTF_8), line);
            texts.add(isUtf8 ? text : new String(line, StandardCharsets.ISO_8859_1));
        }
        if (texts.get(texts.size() - 1).isEmpty()) {
            texts.remove(texts.size() - 1); // the empty text after the last line ending
        }
        return texts;
    }

    /** Whether the line contains quotes, in which case its characters are taken literally. */
    static boolean hasQuotes(String line) {
        return line.indexOf('"') >= 0 || line.indexOf('\'') >= 0;
    }

    /** Whether an argument starts with a typographic quote, which the parser does not treat as a quote. */
    public static boolean hasTypographicQuote(String word) {
        return !word.isEmpty() && "\u201C\u201D\u201E\u2018\u2019\u201A\u00AB".indexOf(word.charAt(0)) >= 0;
    }

    /** The reason for an I/O error, in the wording of the operating system. */
    public static String reason(IOException e) {
        if (e instanceof NoSuchFileException) {
            return "No such file or directory";
        }
        if (e instanceof AccessDeniedException) {
            return "Permission denied";
        }
        return e instanceof FileSystemException file && file.getReason() != null
                ? file.getReason()
                : String.valueOf(e.getMessage());
    }
}
