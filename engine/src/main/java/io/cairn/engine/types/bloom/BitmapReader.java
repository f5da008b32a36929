package io.cairn.engine.types.bloom;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.spi.ValueCommands;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the bitmap of a stored filter at ascending offsets, with one page on the heap at a time.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class BitmapReader implements AutoCloseable {
    private static final long AT_END = Long.MAX_VALUE / 2;

    /** A range of stored bytes within one layer. */
    record Run(long offset, byte[] bytes) {
        long end() {
            return offset + bytes.length;
        }

        /** Returns the command that writes this range. Its iterator counts from 1. */
        byte[][] command(ValueCommands commands) {
            return commands.of(LoadChunk.NAME, end() + 1, bytes);
        }
    }

    private final byte[] row;
    private final BloomHeader header;
    private final RowView view;
    private @Nullable RowCursor cursor;
    private byte[] page; // for a packed filter, the whole bitmap
    private long pageStart;

    BitmapReader(byte[] row, RowView view) {
        this.row = row;
        this.header = BloomRows.header(row);
        this.view = view;
        this.page = MetaRow.inRows(row) ? new byte[0] : BloomRows.bitmap(row, header);
    }

    BloomHeader header() {
        return header;
    }

    /** Moves to the first stored page that ends after an offset. */
    private void advanceTo(long offset) {
        while (pageStart + page.length <= offset) {
            RowCursor pages = cursor;
            if (pages != null) {
                pages.next();
            } else if (MetaRow.inRows(row)) {
                long version = MetaRow.version(row);
                pages = view.cursor(
                        Family.ROWS,
                        BloomRows.key(version, offset),
                        SystemRows.versionStart(version + 1),
                        ReadMode.DISK);
                cursor = pages;
                pages.seekToFirst();
            }
            if (pages != null && pages.valid()) {
                pageStart = BloomRows.offset(pages.key());
                page = pages.value();
            } else {
                pageStart = AT_END;
            }
        }
    }

    /** Copies a range of the bitmap. */
    void read(long offset, byte[] into, int from, int length) {
        for (int done = 0; done < length; ) {
            long at = offset + done;
            advanceTo(at);
            int count = (int) Math.min(length - done, (pageStart > at ? pageStart : pageStart + page.length) - at);
            if (pageStart > at) {
                Arrays.fill(into, from + done, from + done + count, (byte) 0);
            } else {
                System.arraycopy(page, (int) (at - pageStart), into, from + done, count);
            }
            done += count;
        }
    }

    /** Returns the next stored bytes at or after an offset, up to about {@code maxBytes}, or null if there are none. */
    @Nullable
    Run nextRun(long offset, int maxBytes) {
        advanceTo(offset);
        long start = Math.max(offset, pageStart);
        long layerEnd = header.layerEnd(start);
        if (layerEnd < 0) {
            return null;
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (long at = start; at < layerEnd && at - start < maxBytes && pageStart <= at; advanceTo(at)) {
            int count = (int) (Math.min(layerEnd, pageStart + page.length) - at);
            bytes.write(page, (int) (at - pageStart), count);
            at += count;
        }
        return new Run(start, bytes.toByteArray());
    }

    /** Returns the bitmap of a layer as a stream. The bitmaps of later layers must be read after it. */
    InputStream stream(int layer) {
        long end = header.start(layer + 1);
        return new InputStream() {
            private long position = header.start(layer);

            @Override
            public int read() {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
            }

            @Override
            public int read(byte[] into, int from, int max) {
                int count = (int) Math.min(max, end - position);
                BitmapReader.this.read(position, into, from, count);
                position += count;
                return count == 0 && max > 0 ? -1 : count;
            }
        };
    }

    @Override
    public void close() {
        if (cursor != null) {
            cursor.close();
        }
    }
}
