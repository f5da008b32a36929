package io.cairn.engine.keyspace.hint;

import io.cairn.wal.CommitLog;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Blocks of one size that describe a WAL, in the order of their positions.
 *
 * <ul>
 *   <li>A block is accepted or returned only if it is intact, and the WAL reaches its end under its replication ID. Only
 *       one node ever writes under an ID, so these are the commands for which it was recorded.
 *   <li>No method fails because of the disk. The blocks concerned are then missing.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class BlockLog<B extends BlockLog.Block> {
    private static final Logger LOG = LoggerFactory.getLogger(BlockLog.class);

    /** A decoded block. */
    public interface Block {
        /** Returns the replication ID of the primary that recorded it. */
        String id();

        /** Returns the last position that it describes. */
        long end();

        /** Returns the encoded block, which must not be modified. */
        byte[] bytes();
    }

    private final HintFiles files;
    private final CommitLog wal;
    private final Function<byte[], @Nullable B> decoder;
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final Object deleting = new Object(); // taken before this
    private volatile long end; // of the last block that was written
    private long retainedFrom = -1; // confined to the caller of retain

    /** Opens the blocks of a WAL, and deletes those for a tail that it has lost. */
    BlockLog(HintFiles files, CommitLog wal, Function<byte[], @Nullable B> decoder) {
        this.files = files;
        this.wal = wal;
        this.decoder = decoder;
        try {
            recover();
        } catch (IOException e) {
            failed(e);
        }
    }

    /** Returns the CRC-32C of a block without its first four bytes, in which it is stored. */
    static int checksum(byte[] block) {
        CRC32C crc = new CRC32C();
        crc.update(block, Integer.BYTES, block.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    private void recover() throws IOException {
        files.load();
        long next = files.next();
        for (; next > files.first(); next--) {
            B last = read(next - 1);
            if (last != null) {
                end = last.end();
                break;
            }
        }
        if (next < files.next()) {
            files.truncate(next);
        }
    }

    /** Stores a block from the primary, unless it is of another history or already known. */
    synchronized void receive(B block) {
        if (isOfWal(block) && block.end() > end) {
            append(block.bytes(), block.end());
        }
    }

    synchronized void append(byte[] block, long blockEnd) {
        try {
            files.append(block);
            end = blockEnd;
        } catch (IOException e) {
            failed(e);
        }
    }

    private boolean isOfWal(B block) {
        return block.end() <= wal.end() && wal.identity().isValid(block.id(), block.end());
    }

    private @Nullable B read(long number) {
        try {
            B block = decoder.apply(files.read(number));
            return block != null && isOfWal(block) ? block : null;
        } catch (IOException e) {
            if (!files.isDiscarded(number)) {
                failed(e);
            }
            return null;
        }
    }

    private void failed(IOException e) {
        if (hasWarned.compareAndSet(false, true)) {
            LOG.warn("cannot access replay hints; recovery and replicas may be slower reason=\"{}\"", e.toString());
        } else {
            LOG.debug("cannot access replay hints", e);
        }
    }

    /** Deletes the oldest files beyond a size, and those that end by {@code start}. Only one thread may call this. */
    void retain(long start, long maxBytes) {
        synchronized (deleting) {
            deleteOldFiles(start, maxBytes);
        }
    }

    /** Deletes all blocks that have been written so far. */
    void clear() throws IOException {
        synchronized (deleting) {
            for (long next = files.next(); files.first() < next; ) {
                deleteOldestFile();
            }
        }
    }

    private void deleteOldestFile() throws IOException {
        synchronized (this) {
            files.completeOldest();
        }
        files.deleteOldest();
    }

    private void deleteOldFiles(long start, long maxBytes) {
        try {
            if (end > 0 && end <= wal.start()) {
                clear(); // the last file may never become full
            }
            while (files.bytes() > maxBytes) {
                deleteOldestFile();
            }
            while (start != retainedFrom && files.first() + HintFiles.FILE_BLOCKS <= files.next()) {
                B last = read(files.first() + HintFiles.FILE_BLOCKS - 1);
                if (last != null && last.end() > start) {
                    break;
                }
                files.deleteOldest();
            }
            retainedFrom = start;
        } catch (IOException e) {
            failed(e);
        }
    }

    long bytes() {
        return files.bytes();
    }

    long end() {
        return end;
    }

    /** Returns a cursor at the first block that ends after a position, or at a later one if some are unreadable. */
    Cursor after(long position) {
        long high = files.next();
        long low = position >= end ? high : files.first();
        while (low < high) {
            long middle = (low + high) >>> 1;
            B block = read(middle);
            if (block == null || block.end() <= position) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return new Cursor(low);
    }

    /** Reads blocks in order for one thread, and continues as the log grows. It needs no closing. */
    public final class Cursor {
        private long next;
        private @Nullable B current;

        private Cursor(long next) {
            this.next = next;
        }

        /** Returns the current block, or null at the end. It also returns null once for each invalid block. */
        public @Nullable B peek() {
            if (current == null && next < files.next()) {
                next = Math.max(next, files.first());
                current = next < files.next() ? read(next++) : null;
            }
            return current;
        }

        /** Like {@link #peek}, but first skips the blocks that end at or before a position. */
        public @Nullable B peekAfter(long position) {
            B block = peek();
            if (block != null && block.end() <= position) {
                next = Math.max(next, after(position).next);
                advance();
                return peek();
            }
            return block;
        }

        /** Moves past the block that {@link #peek} has returned. */
        public void advance() {
            current = null;
        }
    }
}
