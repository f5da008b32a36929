package io.cairn.platform.text;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * The marks with which editors, mostly on Windows, begin a text file.
 *
 * <p><i>Immutable.</i>
 */
public enum ByteOrderMark {
    UTF_8("\uFEFF", StandardCharsets.UTF_8),
    UTF_16LE("\uFEFF", StandardCharsets.UTF_16LE),
    UTF_16BE("\uFEFF", StandardCharsets.UTF_16BE),
    NONE("", StandardCharsets.UTF_8);

    private final byte[] bytes;
    private final Charset charset;

    ByteOrderMark(String text, Charset charset) {
        this.bytes = text.getBytes(charset);
        this.charset = charset;
    }

    /** Returns the mark with which a file begins. The launcher calls it, so it must not generate a lambda's class. */
    public static ByteOrderMark of(byte[] file) {
        for (ByteOrderMark mark : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
            if (Arrays.equals(file, 0, Math.min(file.length, mark.length()), mark.bytes, 0, mark.length())) {
                return mark;
            }
        }
        return NONE;
    }

    /** Removes all marks from bytes that were decoded as ISO 8859-1. Concatenation leaves them within a file too. */
    public static String removeAll(String latin1) {
        String text = latin1;
        for (ByteOrderMark mark : values()) {
            text = text.replace(new String(mark.bytes, StandardCharsets.ISO_8859_1), "");
        }
        return text;
    }

    /** Its length in bytes. */
    public int length() {
        return bytes.length;
    }

    /** The encoding of the text after it, which is UTF-8 if there is no mark. */
    public Charset charset() {
        return charset;
    }
}
