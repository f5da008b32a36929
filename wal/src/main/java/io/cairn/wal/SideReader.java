package io.cairn.wal;

import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads the entries of a side file, sequentially or by binary search.
 *
 * <p>The accessors describe the entry that was read last. Entry {@code i} belongs to record {@code i} of the segment,
 * counting from 0.
 *
 * <p><i>Confined to the thread that opened it.</i>
 */
final class SideReader implements Closeable {
    private static final int CHUNK_SLOTS = 1024;

    private final OpenFile file;
    private final long base;
    private final ByteBuffer chunk;
    private long chunkFirst; // index of the first entry in the chunk
    private int chunkCount;
    private int at; // offset of the current slot in the chunk

    SideReader(OpenFile file, long base, int chunkSlots) {
        this.file = file;
        this.base = base;
        this.chunk = ByteBuffer.allocate(chunkSlots * SideFormat.SLOT);
    }

    static SideReader sequential(Directory directory, long base) throws IOException {
        return new SideReader(directory.openRead(SideFormat.sideName(base)), base, CHUNK_SLOTS);
    }

    static SideReader searching(Directory directory, long base) throws IOException {
        return new SideReader(directory.openRead(SideFormat.sideName(base)), base, 1);
    }

    /** Moves to slot {@code index} without validating it. Returns false if the file ends before the end of the slot. */
    boolean slot(long index) throws IOException {
        if (index < chunkFirst || index >= chunkFirst + chunkCount) {
            chunk.clear();
            int read = file.readFully(chunk, SideFormat.SLOT * (index + 1));
            chunkFirst = index;
            chunkCount = read / SideFormat.SLOT;
            if (chunkCount == 0) {
                return false;
            }
        }
        at = (int) (index - chunkFirst) * SideFormat.SLOT;
        return true;
    }

    /** Makes the next move read the file again. */
    void discardBuffer() {
        chunkCount = 0;
    }

    /** Moves to entry {@code index}, which must be an intact entry. */
    void entry(long index) throws IOException {
        if (slot(index) && isEntry()) {
            return;
        }
        discardBuffer(); // the slot may have been read ahead while it was being written
        if (!slot(index) || !isEntry()) {
            throw new CorruptWalException(file.name(), -1, "entry " + index + " is corrupt or missing");
        }
    }

    /**
     * Finds the first of {@code count} entries whose record ends at or after {@code position}; returns {@code count} if
     * there is none.
     */
    long search(long position, long count) throws IOException {
        long low = 0;
        long high = count;
        while (low < high) {
            long middle = (low + high) >>> 1;
            entry(middle);
            if (end() < position) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    boolean isEntry() {
        return !SideFormat.isFooter(chunk, at) && SideFormat.intact(base, chunk, at);
    }

    boolean isFooter() {
        return SideFormat.isFooter(chunk, at) && SideFormat.intact(base, chunk, at);
    }

    long end() {
        return chunk.getLong(at);
    }

    long millis() {
        return chunk.getLong(at + 8);
    }

    int checksum() {
        return chunk.getInt(at + 16);
    }

    int db() {
        return chunk.getInt(at + 20);
    }

    /** The position that was durable when the record was appended, or -1 if that is not recorded. */
    long durable() {
        long unsynced = Integer.toUnsignedLong(chunk.getInt(at + 24));
        return unsynced == SideFormat.UNSYNCED_MAX ? -1 : end() - unsynced;
    }

    long footerEnd() {
        return chunk.getLong(at + 8);
    }

    long footerEntries() {
        return chunk.getLong(at + 16);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
