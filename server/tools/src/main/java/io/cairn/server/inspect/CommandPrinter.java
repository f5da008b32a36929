package io.cairn.server.inspect;

import io.cairn.engine.inspect.Escapes;
import io.cairn.engine.inspect.LoggedCommand;
import io.cairn.server.backup.archive.Moments;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * Prints each logged command as one line of ASCII, in chunks, so that a line may be longer than the heap.
 *
 * <pre>
 *   2026-12-19 14:03:22.120 UTC 1042 db0 SET "key" "a\x00b"
 *   {"time":"2026-12-19T14:03:22.120Z","unix_ms":1797689002120,"offset":1042,"db":0,"command":"SET","args":["key"]}
 * </pre>
 *
 * <p>A JSON string has one character per byte, U+0000 to U+00FF, which preserves binary values. A command that is not
 * known to be committed ends with a remark, or with {@code "committed":false}.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class CommandPrinter {
    private static final int CHUNK_BYTES = 16 << 10;

    private final PrintStream out;
    private final boolean isJson;
    private final StringBuilder text = new StringBuilder();
    private long formattedMillis = Long.MIN_VALUE;
    private String time = "";
    private boolean hasFailed;

    CommandPrinter(PrintStream out, boolean isJson) {
        this.out = out;
        this.isJson = isJson;
    }

    void print(LoggedCommand command, boolean isCommitted) throws IOException {
        if (command.millis() != formattedMillis) {
            formattedMillis = command.millis();
            time = Moments.text(formattedMillis);
            time = isJson ? time.replace(" UTC", "Z").replace(' ', 'T') : time;
        }
        if (isJson) {
            text.append("{\"time\":\"").append(time).append("\",\"unix_ms\":").append(formattedMillis);
            text.append(",\"offset\":")
                    .append(command.offset())
                    .append(",\"db\":")
                    .append(command.db());
            text.append(",\"command\":\"");
        } else {
            text.append(time)
                    .append(' ')
                    .append(command.offset())
                    .append(" db")
                    .append(command.db())
                    .append(' ');
        }
        append(command.name().getBytes(StandardCharsets.ISO_8859_1));
        text.append(isJson ? "\",\"args\":[" : "");
        command.rewind();
        command.nextArgument();
        for (String separator = isJson ? "" : " ";
                !hasFailed && command.nextArgument();
                separator = isJson ? "," : " ") {
            text.append(separator).append('"');
            do {
                append(command.read(CHUNK_BYTES));
            } while (command.remaining() > 0 && !hasFailed);
            text.append('"');
        }
        if (isJson) {
            text.append(isCommitted ? "]}\n" : "],\"committed\":false}\n");
        } else {
            text.append(isCommitted ? "\n" : " (not known to be committed)\n");
        }
    }

    private void append(byte[] bytes) {
        for (byte b : bytes) {
            if (isJson && (b < ' ' || b > '~')) {
                text.append("\\u00").append(Character.forDigit(b >> 4 & 15, 16)).append(Character.forDigit(b & 15, 16));
            } else {
                Escapes.append(text, b);
            }
        }
        if (text.length() >= CHUNK_BYTES) {
            flush();
        }
    }

    void flush() {
        if (!text.isEmpty()) {
            out.writeBytes(text.toString().getBytes(StandardCharsets.US_ASCII));
            text.setLength(0);
            hasFailed = out.checkError();
        }
    }

    /** Whether a write has failed, for example because the reader of a pipe has exited. */
    boolean hasFailed() {
        return hasFailed;
    }
}
