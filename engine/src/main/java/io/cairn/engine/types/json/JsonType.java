package io.cairn.engine.types.json;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.spi.ModuleType;
import io.cairn.engine.types.spi.ValueChunks;
import io.cairn.engine.types.spi.ValueCommands;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * The type of {@link Document}s, in the RDB encodings of RedisJSON. Documents are streamed in both directions.
 *
 * <pre>
 *   version 0   a tree of fields ({@link NodeReader})
 *   version 2   the text, an integer, and two strings about an index if that is not 0
 *   version 3   the text; this one is written, because Redis 8 and Valkey both read it
 *   version 4   one string of CBOR ({@link CborReader})
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
public enum JsonType implements ModuleType {
    INSTANCE;

    /** The encoding in which Cairn saves documents. */
    public static final int WRITTEN_VERSION = 3;

    /** Far beyond what any server lets clients create. It bounds the memory that a corrupt value can take. */
    private static final int MAX_LOADED_DEPTH = 10_000;

    @Override
    public long bytes(byte[] row) {
        return Document.length(row);
    }

    @Override
    public void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        Document document = Document.open(DocumentRows.readOnly(id -> view.get(Family.ROWS, id, ReadMode.DISK)), row);
        ModuleValue.Text text = new ModuleValue.Text(document.length(), document.stream());
        sink.module(
                db, key, MetaRow.expireAtMillis(row), ValueType.JSON, ModuleValue.of(WRITTEN_VERSION, List.of(text)));
    }

    @Override
    public void requireAllRows(byte[] row, CheckedRows readable) {
        // A document is read by lookups, which omit no row.
    }

    @Override
    public byte[] load(ModuleValue value, long expireAtMillis, LongSupplier versions, BiConsumer<byte[], byte[]> rows)
            throws IOException {
        DocumentRows target = DocumentRows.loading(versions, rows);
        PageBuilder builder = new PageBuilder(target);
        TextSplitter splitter = builder.input();
        CanonicalWriter writer = new CanonicalWriter(0, MAX_LOADED_DEPTH, TextBuffer.UNRESERVED, splitter);
        try {
            read(value, writer);
            TextBuffer text = writer.text();
            if (text.length() <= Document.PACKED_MAX_BYTES) {
                return new Document(target, new JsonValue(text.bytes(), 0, text.length()), text.length())
                        .metaRow(expireAtMillis);
            }
            splitter.finish(text.bytes(), 0, text.length());
        } catch (InvalidJsonException e) {
            throw invalid(e);
        }
        Document document = new Document(target, builder.result(), builder.inputBytes());
        document.root(builder.result());
        return document.metaRow(expireAtMillis);
    }

    /** Converts a value in any encoding to the text that Cairn would store and save. */
    public static void writeCanonical(ModuleValue value, TextOutput output) throws IOException {
        CanonicalWriter writer = new CanonicalWriter(0, MAX_LOADED_DEPTH, TextBuffer.UNRESERVED, output);
        try {
            read(value, writer);
        } catch (InvalidJsonException e) {
            throw invalid(e);
        }
        output.write(writer.text().bytes(), 0, writer.text().length());
    }

    private static IOException invalid(InvalidJsonException cause) {
        return new ModuleValue.InvalidException("invalid JSON document: " + cause.problem());
    }

    private static void read(ModuleValue value, CanonicalWriter writer) throws IOException {
        switch (value.version()) {
            case 0 -> NodeReader.read(value, writer);
            case 2 -> {
                TextParser.parse(contents(value), writer);
                if (value.next(ModuleValue.Int.class).value() != 0) {
                    value.next(ModuleValue.Text.class);
                    value.next(ModuleValue.Text.class);
                }
            }
            case WRITTEN_VERSION -> TextParser.parse(contents(value), writer);
            case 4 -> CborReader.read(new BufferedInputStream(contents(value), Nodes.PAGE_BYTES), writer);
            default ->
                throw new ModuleValue.UnknownEncodingException("unknown JSON encoding version " + value.version());
        }
        if (value.next() != null) {
            throw new ModuleValue.InvalidException("a field follows the JSON document");
        }
    }

    private static InputStream contents(ModuleValue value) throws IOException {
        ModuleValue.Text text = value.next(ModuleValue.Text.class);
        // A small compressed payload of RESTORE may expand to one long name or number, which is not read in parts.
        LargeRows.reading((int) Math.min(text.length(), Integer.MAX_VALUE));
        return text.bytes();
    }

    @Override
    public void rewrite(ModuleValue value, ValueCommands commands, ValueCommands.Output output) throws IOException {
        DocumentCommands rest =
                new DocumentCommands(value.next(ModuleValue.Text.class).bytes(), commands);
        while (!rest.isAtEnd()) {
            for (byte[][] command : rest.next()) {
                output.command(command);
            }
        }
    }

    @Override
    public ValueChunks chunks(CommandBatch batch, byte[] name, byte[] row, ValueChunks.Serializer serializer) {
        return new DocumentChunks(batch, name, row);
    }

    @Override
    public void checkPacked(byte[] row) {
        DocumentCheck.requireCanonical(MetaRow.payload(row), false);
    }

    @Override
    public void check(byte[] row, CheckedRows rows) {
        DocumentCheck.run(row, rows);
    }
}
