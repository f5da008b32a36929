package io.cairn.engine.rows.rocks;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads the edits of a {@link ManifestFile} as streams, because one of them can contain the keys of all files. An edit
 * is one record, or consists of a first, some middle and a last record. Checksums are not verified.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ManifestReader implements Closeable {
    private static final int FULL = 1;
    private static final int LAST = 4;

    private final DataInputStream in;
    private final long end;
    private long position;
    private long recordEnd;
    private boolean isLastRecord = true;

    /** Reads the edits between two file offsets. */
    ManifestReader(Path file, long from, long to) throws IOException {
        this.in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file), ManifestFile.BLOCK_BYTES));
        this.end = to;
        this.recordEnd = from;
    }

    /** Moves to the next edit, after the current one has been read to its end. Returns false if there is none. */
    boolean nextEdit() throws IOException {
        advance(recordEnd - position);
        isLastRecord = position >= end;
        return !isLastRecord;
    }

    /** Whether the current edit has more bytes. */
    boolean hasRemaining() throws IOException {
        while (position == recordEnd && !isLastRecord) {
            long blockLeft = ManifestFile.BLOCK_BYTES - position % ManifestFile.BLOCK_BYTES;
            advance(blockLeft < ManifestFile.HEADER_BYTES ? blockLeft : 0);
            in.readInt();
            int length = Short.toUnsignedInt(Short.reverseBytes(in.readShort()));
            int type = in.readUnsignedByte();
            isLastRecord = type == FULL || type == LAST;
            position += ManifestFile.HEADER_BYTES;
            recordEnd = position + length;
        }
        return position < recordEnd;
    }

    long varint() throws IOException {
        long value = 0;
        for (int shift = 0, next = -1; next < 0; shift += 7) {
            available(1);
            next = in.readByte();
            position++;
            value |= (next & 0x7FL) << shift;
        }
        return value;
    }

    byte[] bytes(int count) throws IOException {
        byte[] bytes = new byte[count];
        for (int at = 0; at < count; ) {
            int part = (int) available(count - at);
            in.readFully(bytes, at, part);
            position += part;
            at += part;
        }
        return bytes;
    }

    void skip(long count) throws IOException {
        for (long left = count; left > 0; ) {
            long part = available(left);
            advance(part);
            left -= part;
        }
    }

    private long available(long wanted) throws IOException {
        if (!hasRemaining()) {
            throw new IOException("an edit ends early at file offset " + position);
        }
        return Math.min(wanted, recordEnd - position);
    }

    private void advance(long bytes) throws IOException {
        in.skipNBytes(bytes);
        position += bytes;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
