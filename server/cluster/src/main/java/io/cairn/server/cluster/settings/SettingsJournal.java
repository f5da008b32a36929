package io.cairn.server.cluster.settings;

import io.cairn.platform.files.StateFile;
import java.util.HexFormat;

/**
 * Format 3 of the {@link SettingsFile}, to which a change is appended.
 *
 * <pre>
 *   format 3 := 'cairn-settings 3' LF record record*
 *   record   := length checksum LF text
 *   length   := that of the text, in eight hexadecimal digits
 *   checksum := the CRC-32C of those digits, in the same form
 *   text     := format 2 of {@link SettingsText} in the first record, and its changes in the others
 * </pre>
 *
 * <p>A last record that is too short, or padded with zeros, is the torn tail of a change that was never acknowledged. Any
 * other fault is corruption.
 *
 * <p><i>Immutable.</i>
 */
final class SettingsJournal {
    static final String FORMAT_3 = SettingsText.FORMAT + "3";

    private static final int DIGITS = 8;
    private static final int HEADER_LENGTH = 2 * DIGITS + 1;

    private SettingsJournal() {}

    /** The contents of a file without changes. */
    static String start(SettingsDocument document) {
        return FORMAT_3 + "\n" + record(SettingsText.encode(document));
    }

    /** What a change appends to the file. */
    static String change(SettingsDocument from, SettingsDocument to) {
        return record(SettingsText.encodeChanges(from, to));
    }

    private static String record(String text) {
        return header(text.length()) + text;
    }

    private static String header(int length) {
        String digits = HexFormat.of().toHexDigits(length);
        return digits + HexFormat.of().toHexDigits((int) StateFile.checksum(digits)) + "\n";
    }

    /** Applies all complete records, or throws an {@link IllegalArgumentException}. */
    static SettingsDocument parse(String text) {
        int end = text.length();
        while (end > 0 && text.charAt(end - 1) == 0) {
            end--;
        }
        SettingsDocument document = null;
        int at = FORMAT_3.length() + 1;
        while (end - at >= HEADER_LENGTH) {
            int length = HexFormat.fromHexDigits(text, at, at + DIGITS);
            SettingsText.require(length >= 0 && text.startsWith(header(length), at), "invalid record");
            at += HEADER_LENGTH;
            if (length > end - at) {
                break;
            }
            document = SettingsText.parseNext(text.substring(at, at + length), document);
            at += length;
        }
        if (document == null) {
            throw new IllegalArgumentException("the first record is incomplete");
        }
        return document;
    }
}
