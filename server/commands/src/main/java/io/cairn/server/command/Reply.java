package io.cairn.server.command;

import io.cairn.engine.rows.StorageException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The reply to a command, before it is encoded as RESP2 or RESP3.
 *
 * <p>Replies are values, so that a command can be aborted, queued in a transaction or run by a script without writing
 * any output. The arrays inside a reply must not be modified after construction.
 *
 * <p><i>Immutable.</i>
 */
public sealed interface Reply {
    /** A status, {@code +OK}. */
    record Simple(String text) implements Reply {}

    /**
     * An error. The text begins with the error prefix, as in {@code ERR syntax error}.
     *
     * @param counted whether it wraps a nested error that the statistics have already counted
     */
    @SuppressWarnings("JavaLangClash") // the name used by the protocol
    record Error(String text, boolean counted) implements Reply {
        /** Creates an error that has not been counted yet. */
        public Error(String text) {
            this(text, false);
        }

        /** Reduces the text to one line, as Redis does: strips trailing line breaks and replaces others by spaces. */
        public Error {
            int end = text.length();
            while (end > 0 && isLineEnd(text.charAt(end - 1))) {
                end--;
            }
            text = text.substring(0, end).replace('\r', ' ').replace('\n', ' ');
        }

        private static boolean isLineEnd(char c) {
            return c == '\r' || c == '\n';
        }
    }

    /** An integer. */
    record Int(long value) implements Reply {}

    /** A string: the bytes from {@code from} (inclusive) to {@code to} (exclusive). */
    record Bulk(byte[] bytes, int from, int to) implements Reply {}

    /** A null string: {@code $-1}, or {@code _} in RESP3. */
    record Null() implements Reply {}

    /** A null array: {@code *-1}, or {@code _} in RESP3. */
    record NullArray() implements Reply {}

    /** An array. */
    record Array(List<? extends Reply> items) implements Reply {}

    /** A map as alternating keys and values; in RESP2 a flat array. */
    record Pairs(List<? extends Reply> items) implements Reply {}

    /** A set; in RESP2 an array. */
    record Members(List<? extends Reply> items) implements Reply {}

    /** A double; in RESP2 a string, as {@link Doubles#format} prints it. */
    record Real(double value) implements Reply {}

    /** A double that is already formatted, because it may have more digits than a Java double; in RESP2 a string. */
    record Decimal(byte[] digits) implements Reply {}

    /** A boolean; in RESP2 the integer 1 or 0. */
    record Bool(boolean value) implements Reply {}

    /** An integer of arbitrary size, given as digits; in RESP2 a string. */
    record BigNumber(String digits) implements Reply {}

    /** A verbatim string with its format ("txt"); in RESP2 a string. */
    record Verbatim(String format, byte[] text) implements Reply {}

    /** An out-of-band RESP3 push message; in RESP2 an array. */
    record Push(List<? extends Reply> items) implements Reply {}

    /** Several consecutive replies to one command (SUBSCRIBE with more than one channel). */
    record Several(List<? extends Reply> items) implements Reply {}

    /** No output, for a command that has no reply (REPLCONF ACK) or whose reply is sent separately. */
    record Silent() implements Reply {}

    /** {@code +OK}. */
    Reply OK = new Simple("OK");

    /** {@code $-1}. */
    Reply NULL = new Null();

    /** {@code *-1}. */
    Reply NULL_ARRAY = new NullArray();

    /** {@code :0}. */
    Reply ZERO = new Int(0);

    /** {@code :1}. */
    Reply ONE = new Int(1);

    /** {@code *0}. */
    Reply EMPTY_ARRAY = new Array(List.of());

    /** No output. */
    Reply SILENT = new Silent();

    /** An integer. */
    static Reply integer(long value) {
        return value == 0 ? ZERO : value == 1 ? ONE : new Int(value);
    }

    /** The integer 1 or 0. */
    static Reply integer(boolean value) {
        return value ? ONE : ZERO;
    }

    /** A string. */
    static Reply bulk(byte[] bytes) {
        return new Bulk(bytes, 0, bytes.length);
    }

    /** A string, encoded as UTF-8. */
    static Reply bulk(String text) {
        return bulk(text.getBytes(StandardCharsets.UTF_8));
    }

    /** A status. */
    static Reply simple(String text) {
        return new Simple(text);
    }

    /** An error whose text begins with the error prefix. */
    static Reply error(String text) {
        return new Error(text);
    }

    /** The error reply for a storage failure. ERR is prepended if the message has no error prefix. */
    static Error error(StorageException failure) {
        String text = String.valueOf(failure.getMessage());
        int space = text.indexOf(' ');
        boolean hasCode = space > 1 && text.chars().limit(space).allMatch(c -> c >= 'A' && c <= 'Z');
        return new Error(hasCode ? text : "ERR " + text);
    }

    /** An array. */
    static Reply array(List<? extends Reply> items) {
        return new Array(items);
    }

    /** Appends a name and its value to the items of a map. */
    static void addField(List<Reply> fields, String name, Reply value) {
        fields.add(bulk(name));
        fields.add(value);
    }

    /** Appends a name and its integer value to the items of a map. */
    static void addField(List<Reply> fields, String name, long value) {
        addField(fields, name, integer(value));
    }

    /** A double. */
    static Reply real(double value) {
        return new Real(value);
    }
}
