package io.cairn.server.changes.tool;

import io.cairn.server.changes.Change;
import io.cairn.server.changes.ChangeBatch;
import io.cairn.server.changes.Position;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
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
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonWriteFeature.ESCAPE_FORWARD_SLASHES)
            .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
            .rootValueSeparator("")
            .build();

    private final PrintStream out;
    private final ByteArrayOutputStream lines = new ByteArrayOutputStream();
    private final JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), lines);
    private final CharsetDecoder utf8 = StandardCharsets.UTF_8.newDecoder();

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
        lines.writeTo(out);
        lines.reset();
        if (out.checkError()) {
            throw new OutputException();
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
