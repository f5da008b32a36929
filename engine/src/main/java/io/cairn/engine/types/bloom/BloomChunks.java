package io.cairn.engine.types.bloom;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.element.BatchElements;
import io.cairn.engine.types.spi.ValueChunks;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Transfers the stored pages of a filter with BF.LOADCHUNK. The header is sent again whenever it has changed.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class BloomChunks extends ValueChunks {
    private @Nullable BloomHeader sent;
    private long position;

    BloomChunks(byte[] name) {
        super(name, 0); // New items do not prolong the transfer.
    }

    @Override
    protected void follow(CommandBatch batch, byte[] row) {
        BloomHeader header = BloomRows.header(row);
        if (!header.equals(sent)) {
            add(LoadChunk.NAME, sent == null ? LoadChunk.HEADER : LoadChunk.UPDATED_HEADER, header.encode());
            sent = header;
        }
    }

    @Override
    protected boolean resend(CommandBatch batch, byte[] row, byte[] rowKey) {
        long start = BloomRows.offset(rowKey);
        if (start >= position) {
            return true;
        }
        BloomHeader header = Objects.requireNonNull(sent);
        byte[] page = Objects.requireNonNullElse(batch.rows().get(Family.ROWS, rowKey), BloomRows.ZEROS);
        long end = Math.min(start + page.length, header.bytes());
        for (long from = start; from < end; ) {
            long to = Math.min(end, header.layerEnd(from));
            add(new BitmapReader.Run(from, Arrays.copyOfRange(page, (int) (from - start), (int) (to - start)))
                    .command(commands));
            from = to;
        }
        reread(page.length);
        return true;
    }

    @Override
    protected boolean hasIndependentRows() {
        return true;
    }

    @Override
    protected boolean more(CommandBatch batch, byte[] row) {
        try (BitmapReader reader = new BitmapReader(row, new BatchElements(batch))) {
            for (int runs = 0, bytes = 0;
                    position != Long.MAX_VALUE && runs < MAX_ELEMENTS && bytes < CHUNK_BYTES;
                    runs++) {
                BitmapReader.Run run = reader.nextRun(position, CHUNK_BYTES - bytes);
                if (run == null) {
                    position = Long.MAX_VALUE; // from now on, the pages of new layers are sent as modified rows
                } else {
                    add(run.command(commands));
                    position = run.end();
                    bytes += run.bytes().length;
                }
            }
        }
        return position == Long.MAX_VALUE;
    }
}
