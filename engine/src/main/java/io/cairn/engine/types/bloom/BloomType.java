package io.cairn.engine.types.bloom;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.spi.ModuleType;
import io.cairn.engine.types.spi.ValueChunks;
import io.cairn.engine.types.spi.ValueCommands;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * The {@link ModuleType} of Bloom filters.
 *
 * <p><i>Immutable.</i>
 */
public enum BloomType implements ModuleType {
    INSTANCE;

    private static final int REWRITE_BYTES = 64 << 10;

    @Override
    public long bytes(byte[] row) {
        return BloomRows.header(row).bytes();
    }

    @Override
    public void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        try (BitmapReader reader = new BitmapReader(row, view)) {
            sink.module(db, key, MetaRow.expireAtMillis(row), ValueType.BLOOM, new BloomFields(reader));
        }
    }

    @Override
    public byte[] load(ModuleValue value, long expireAtMillis, LongSupplier versions, BiConsumer<byte[], byte[]> rows)
            throws IOException {
        return new BloomLoader(value, versions, rows).load(expireAtMillis);
    }

    /** The first command needs the parameters of all layers, which the fields yield only between the bitmaps. */
    @Override
    public void rewrite(ModuleValue value, ValueCommands commands, ValueCommands.Output output) throws IOException {
        if (!(value instanceof BloomFields stored)) {
            BloomRewrite.send(value, commands, output, REWRITE_BYTES);
            return;
        }
        BitmapReader reader = stored.reader();
        output.command(
                commands.of(LoadChunk.NAME, LoadChunk.HEADER, reader.header().encode()));
        for (BitmapReader.Run run = reader.nextRun(0, REWRITE_BYTES);
                run != null;
                run = reader.nextRun(run.end(), REWRITE_BYTES)) {
            output.command(run.command(commands));
        }
    }

    @Override
    public ValueChunks chunks(CommandBatch batch, byte[] name, byte[] row, ValueChunks.Serializer serializer) {
        return new BloomChunks(name);
    }

    @Override
    public void checkPacked(byte[] row) {
        BloomHeader header = checkedHeader(row);
        CheckedRows.requireCount("length of the bitmap", header.bytes(), BloomRows.bitmap(row, header).length);
    }

    /** An absent page stands for zeros, so a lost one cannot be detected. */
    @Override
    public void check(byte[] row, CheckedRows rows) {
        long bytes = checkedHeader(row).bytes();
        try (RowCursor pages = rows.cursor(Family.ROWS)) {
            for (; pages.valid(); pages.next()) {
                byte[] key = pages.key();
                CheckedRows.require(
                        key.length == BloomRows.KEY_BYTES && pages.valueBytes() == BloomRows.PAGE_BYTES,
                        "a page of the bitmap has the wrong size");
                long offset = BloomRows.offset(key);
                CheckedRows.require(offset >= 0 && offset < bytes, "a page lies beyond the end of the bitmap");
            }
        }
        rows.expectNone(Family.SCORES);
    }

    @Override
    public void requireAllRows(byte[] row, CheckedRows readable) {
        long pages = (checkedHeader(row).bytes() + BloomRows.PAGE_BYTES - 1) / BloomRows.PAGE_BYTES;
        readable.requireLookups(pages, number -> BloomRows.key(readable.version(), number * BloomRows.PAGE_BYTES));
    }

    private static BloomHeader checkedHeader(byte[] row) {
        BloomHeader header = BloomRows.header(row);
        int start = BloomRows.headerStart(row);
        CheckedRows.require(
                BloomHeader.parse(Arrays.copyOfRange(row, start, start + header.encodedBytes())) != null,
                "the parameters of the Bloom filter are inconsistent");
        return header;
    }
}
