package io.cairn.platform.text;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The encoding of a text file that a user has saved. It is UTF-8, unless the file begins with the byte order mark of UTF-16,
 * as the output of Windows PowerShell does. Editors on Windows also mark UTF-8.
 *
 * <p><i>Immutable.</i>
 *
 * @param markBytes the length of the byte order mark, or 0
 */
public record TextEncoding(Charset charset, int markBytes) {
    private static final String MARK = "\uFEFF";

    /** Returns the encoding of a file that begins with these bytes. The launcher calls it, so it must not use a lambda. */
    public static TextEncoding of(byte[] file) {
        for (Charset charset :
                new Charset[] {StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE}) {
            byte[] mark = MARK.getBytes(charset);
            if (Arrays.equals(file, 0, Math.min(file.length, mark.length), mark, 0, mark.length)) {
                return new TextEncoding(charset, mark.length);
            }
        }
        return new TextEncoding(StandardCharsets.UTF_8, 0);
    }

    /** Returns the text of a file without any byte order marks, which concatenation also leaves within a file. */
    public static String decode(byte[] file) {
        return new String(file, of(file).charset).replace(MARK, "");
    }

    /** Returns the text of a file in UTF-8. Unlike {@link #decode}, it preserves binary names and other invalid UTF-8. */
    public static byte[] toUtf8(byte[] file) {
        TextEncoding encoding = of(file);
        byte[] text = Arrays.copyOfRange(file, encoding.markBytes, file.length);
        return encoding.charset.equals(StandardCharsets.UTF_8)
                ? text
                : new String(text, encoding.charset).getBytes(StandardCharsets.UTF_8);
    }
}
