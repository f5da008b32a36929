package io.cairn.engine.rows.sst;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * An uncompressed index block that is read from its file in parts, because with long common prefixes it can be as large as
 * the data. A part is a restart interval: the entries from one key that shares no prefix up to the next restart point.
 * The checksum of the block is not verified.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class StoredIndex {
    /** An interval has four keys of about 1 MiB at most. */
    private static final int MAX_INTERVAL_BYTES = 5 << 20;

    /** This much of the end of the block stays in memory. That is usually the whole block. */
    private static final int TAIL_BYTES = 64 << 10;

    private final RandomAccessFile file;
    private final BlockHandle block;
    private final BlockCursor.Kind kind;
    private final long tailAt;
    private final ByteBuffer tail;
    private final int intervals;
    private final long restartsAt;

    /** Reads the end of a block. The file must stay open. */
    public StoredIndex(RandomAccessFile file, BlockHandle block, BlockCursor.Kind kind) throws IOException {
        this.file = file;
        this.block = block;
        this.kind = kind;
        tailAt = Math.max(block.offset(), block.end() - TAIL_BYTES);
        tail = SstLayout.bytes(file, tailAt, (int) (block.end() - tailAt));
        int trailer = tail.limit() - BlockHandle.TRAILER_BYTES;
        if (BlockHandle.isCompressed(tail, trailer)) {
            throw new IllegalArgumentException("the index is compressed");
        }
        intervals = BlockCursor.restartCount(tail.getInt(trailer - Integer.BYTES));
        restartsAt = block.offset() + block.bytes() - Integer.BYTES * (intervals + 1L);
    }

    /** The number of restart intervals, which is at least 1. */
    public int intervals() {
        return intervals;
    }

    /** Returns a cursor before the first entry of an interval. It cannot seek. */
    public BlockCursor interval(int number) throws IOException {
        long from = restart(Objects.checkIndex(number, intervals));
        long bytes = (number + 1 == intervals ? restartsAt : restart(number + 1)) - from;
        return new BlockCursor().openEntries(read(from, bytes), kind);
    }

    private long restart(int number) throws IOException {
        return block.offset()
                + read(restartsAt + (long) Integer.BYTES * number, Integer.BYTES)
                        .getInt(0);
    }

    private ByteBuffer read(long from, long bytes) throws IOException {
        if (from < block.offset() || bytes < 0 || bytes > Math.min(MAX_INTERVAL_BYTES, block.end() - from)) {
            throw new IllegalArgumentException("the index has no part of " + bytes + " bytes at offset " + from);
        }
        return from < tailAt
                ? SstLayout.bytes(file, from, (int) bytes)
                : tail.slice((int) (from - tailAt), (int) bytes).order(tail.order());
    }
}
