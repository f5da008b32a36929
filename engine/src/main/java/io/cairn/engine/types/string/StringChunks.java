package io.cairn.engine.types.string;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.spi.ValueChunks;

/**
 * Transfers a string in chunks, using APPEND for new data and SETRANGE for modified ranges.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class StringChunks extends ValueChunks {
    private long position;

    StringChunks(byte[] name, byte[] row) {
        super(name, Strings.length(row));
    }

    @Override
    protected boolean resend(CommandBatch batch, byte[] row, byte[] rowKey) {
        long from = Strings.offset(rowKey);
        int count = (int) (Math.min(position, from + Strings.CHUNK_BYTES) - from);
        if (count > 0) {
            add("SETRANGE", from, Strings.readRange(batch, row, from, count));
            reread(count);
        }
        return true;
    }

    @Override
    protected boolean hasIndependentRows() {
        return true;
    }

    @Override
    protected boolean more(CommandBatch batch, byte[] row) {
        long length = Strings.length(row);
        int count = (int) Math.min(CHUNK_BYTES, length - position);
        if (count > 0) {
            add("APPEND", Strings.readRange(batch, row, position, count));
        }
        position += count;
        appended(count);
        return position == length;
    }
}
