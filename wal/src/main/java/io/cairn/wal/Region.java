package io.cairn.wal;

import io.cairn.platform.files.OpenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A byte range of one segment file, for sendfile.
 *
 * <p>The file stays open until {@link #release} is called, even if the segment is deleted or the reader is closed in
 * the meantime.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Region {
    private final Segment segment;
    private final OpenFile file;
    private final long position;
    private final int length;
    private final AtomicBoolean released = new AtomicBoolean();

    Region(Segment segment, OpenFile file, long position, int length) {
        this.segment = segment;
        this.file = file;
        this.position = position;
        this.length = length;
    }

    /** The segment file. */
    public FileChannel channel() {
        return file.channel();
    }

    /** The offset of the first byte in the file. */
    public long filePosition() {
        return position - segment.base();
    }

    /** The WAL position of the first byte. */
    public long position() {
        return position;
    }

    /** The length in bytes, at least 1. */
    public int length() {
        return length;
    }

    /** Fills a buffer with the bytes from an offset within this region. */
    public void read(ByteBuffer target, int offset) throws IOException {
        file.readFully(target, filePosition() + offset);
        if (target.hasRemaining()) {
            throw new CorruptWalException(file.name(), position + offset, "segment file is shorter than expected");
        }
    }

    /** Releases the reference to the file. Idempotent. */
    public void release() throws IOException {
        if (released.compareAndSet(false, true)) {
            segment.release();
        }
    }
}
