package io.cairn.engine.types.stream;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.spi.CollectionType;
import io.cairn.engine.types.spi.DataType;
import io.cairn.engine.types.spi.ValueChunks;
import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * The {@link DataType} of a {@link StoredStream}.
 *
 * <p><i>Immutable.</i>
 */
public enum StreamType implements CollectionType {
    INSTANCE;

    @Override
    public long count(byte[] row) {
        return StoredStream.length(row);
    }

    @Override
    public boolean mayBeEmpty() {
        return true;
    }

    @Override
    public void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        StreamDrain.drain(db, key, row, view, sink);
    }

    @Override
    public CollectionLoader loader(
            long count, long expireAtMillis, Limits limits, RowBatch rowBatch, LongSupplier versions) {
        return new StreamLoader(expireAtMillis, rowBatch, versions.getAsLong());
    }

    @Override
    public String addCommand() {
        return "XADD";
    }

    @Override
    public ValueChunks chunks(CommandBatch batch, byte[] name, byte[] row, ValueChunks.Serializer serializer) {
        return new StreamChunks(batch, name, row, serializer);
    }

    @Override
    public void checkPacked(byte[] row) {
        throw new CorruptStoreException("the stream has no rows");
    }

    @Override
    public void check(byte[] row, CheckedRows rows) {
        StreamCheck.check(row, rows);
    }
}
