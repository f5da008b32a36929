package io.cairn.server.changes.tool;

import io.cairn.server.changes.Change;
import io.cairn.server.changes.ChangeBatch;
import io.cairn.server.changes.Position;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/**
 * Prints the feed as JSON Lines in ASCII. A key or an argument is a string if it is valid UTF-8, and otherwise an object
 * with its bytes in Base64. Only whole lines are written.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class ChangePrinter {
    private static final int FLUSH_BYTES = 64 << 10;

    /** A full pipe accepts this many bytes as soon as its reader has taken as many. */
    private static final int PIPE_PAGE_BYTES = 4 << 10;

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonWriteFeature.ESCAPE_FORWARD_SLASHES)
            .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
            .rootValueSeparator("")
            .build();

    private final PrintStream out;
    private final ByteArrayOutputStream lines = new ByteArrayOutputStream();
    private final JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), lines);
    private final CharsetDecoder utf8 = StandardCharsets.UTF_8.newDecoder();
    private final OutputStream pages = new Pages();
    private @Nullable Runnable progress;

    ChangePrinter(PrintStream out) {
        this.out = out;
    }

    void transaction(ChangeBatch.Transaction transaction, boolean isFirst) throws IOException {
        begin("transaction");
        json.writeStringProperty("position", transaction.position().toString());
        json.writeNumberProperty("unix_ms", transaction.millis());
        json.writeBooleanProperty("first", isFirst);
        json.writeBooleanProperty("last", transaction.isLast());
        commands(transaction.commands());
        end();
    }

    void position(Position position) throws IOException {
        begin("position");
        json.writeStringProperty("position", position.toString());
        end();
    }

    /** Sets what runs whenever the reader has taken some of the output, or null for nothing. */
    void onProgress(@Nullable Runnable listener) {
        progress = listener;
    }

    void beginSnapshot() throws IOException {
        begin("snapshot-begin");
        end();
    }

    void snapshot(Change command) throws IOException {
        begin("snapshot");
        commands(List.of(command));
        end();
    }

    void endSnapshot(Position position) throws IOException {
        begin("snapshot-end");
        json.writeStringProperty("position", position.toString());
        end();
    }

    private void begin(String type) {
        json.writeStartObject();
        json.writeStringProperty("type", type);
    }

    private void commands(List<Change> commands) {
        json.writeArrayPropertyStart("commands");
        for (Change command : commands) {
            json.writeStartObject();
            json.writeNumberProperty("db", command.db());
            strings("keys", command.keys());
            strings("args", command.args());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private void strings(String name, List<byte[]> strings) {
        json.writeArrayPropertyStart(name);
        for (byte[] bytes : strings) {
            CharBuffer text = CharBuffer.allocate(bytes.length);
            if (utf8.reset().decode(ByteBuffer.wrap(bytes), text, true).isError()) {
                json.writeStartObject();
                json.writeBinaryProperty("base64", bytes);
                json.writeEndObject();
            } else {
                json.writeString(text.array(), 0, text.position());
            }
        }
        json.writeEndArray();
    }

    private void end() throws IOException {
        json.writeEndObject();
        json.writeRaw('\n');
        json.flush();
        if (lines.size() >= FLUSH_BYTES) {
            flush();
        }
    }

    /** Writes the buffered lines. */
    void flush() throws IOException {
        lines.writeTo(pages);
        lines.reset();
        if (out.checkError()) {
            throw new OutputException();
        }
    }

    /** Writes in small steps while someone follows the progress. */
    private final class Pages extends OutputStream {
        @Override
        public void write(int next) {
            out.write(next);
        }

        @Override
        public void write(byte[] bytes, int from, int length) {
            Runnable listener = progress;
            if (listener == null) {
                out.write(bytes, from, length);
                return;
            }
            for (int done = 0; done < length; done += PIPE_PAGE_BYTES) {
                out.write(bytes, from + done, Math.min(PIPE_PAGE_BYTES, length - done));
                out.flush();
                listener.run();
            }
        }
    }

    /** The output is closed or full, which no other server can remedy. */
    static final class OutputException extends IOException {
        private static final long serialVersionUID = 1;

        OutputException() {
            super("cannot write the output; check the program that reads it, or the free space of its file system");
        }
    }
}
