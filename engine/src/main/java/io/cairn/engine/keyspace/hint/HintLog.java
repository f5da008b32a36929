package io.cairn.engine.keyspace.hint;

import io.cairn.wal.CommitLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The hints for one WAL, in the order of their commands.
 *
 * <ul>
 *   <li>A block is accepted or returned only if it is intact, and the WAL has all its commands under its replication ID.
 *       Only one node ever writes under an ID, so these are the commands for which it was recorded.
 *   <li>Only full blocks are written, and they are deleted with the WAL. The newest hints are therefore not available.
 *   <li>No method fails because of the disk. The hints concerned are then missing.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class HintLog {
    /** The name of the directory in a generation. */
    public static final String DIRECTORY = "hints";

    private static final Logger LOG = LoggerFactory.getLogger(HintLog.class);

    private final HintFiles files;
    private final Path contradiction;
    private final CommitLog wal;
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final LongAdder used = new LongAdder();
    private HintBlock.@Nullable Builder filling; // guarded by this
    private volatile long end; // of the last block that was written
    private volatile boolean isContradicted;
    private long retainedFrom = -1; // confined to the caller of retain

    private HintLog(Path directory, CommitLog wal) {
        this.files = new HintFiles(directory);
        this.contradiction = directory.resolve("CONTRADICTED");
        this.isContradicted = Files.exists(contradiction);
        this.wal = wal;
    }

    /** Opens the hints of a WAL, and deletes those for a tail that it has lost. The first block creates the directory. */
    public static HintLog open(Path directory, CommitLog wal) {
        HintLog log = new HintLog(directory, wal);
        try {
            log.recover();
        } catch (IOException e) {
            log.failed(e);
        }
        return log;
    }

    private void recover() throws IOException {
        files.load();
        long next = files.next();
        for (; next > files.first(); next--) {
            HintBlock last = read(next - 1);
            if (last != null) {
                end = last.end();
                break;
            }
        }
        if (next < files.next()) {
            files.truncate(next);
        }
    }

    /**
     * Records the hints of the commit that the WAL has just appended.
     *
     * @param base the position of the commit's first command, to which the ends of the hints are relative
     * @param origin supplies the state at that position
     */
    public synchronized void record(long base, List<Hint> hints, Supplier<HintBlock.Origin> origin) {
        HintBlock.Builder block = filling;
        if (block != null && !block.reaches(wal.identity().id(), wal.end())) {
            block = null;
        }
        for (Hint hint : hints) {
            if (block == null) {
                block = new HintBlock.Builder(origin.get());
            }
            block.add(base, hint);
            if (block.isFull()) {
                append(block.finish(), block.end());
                block = null;
            }
        }
        filling = block;
    }

    /** Stores a block from the primary, unless it is invalid or already known. */
    public synchronized void receive(byte[] bytes) {
        HintBlock block = validated(bytes);
        if (block != null && block.end() > end) {
            append(bytes, block.end());
        }
    }

    private void append(byte[] block, long blockEnd) {
        try {
            files.append(block);
            end = blockEnd;
        } catch (IOException e) {
            failed(e);
        }
    }

    private @Nullable HintBlock validated(byte[] bytes) {
        HintBlock block = HintBlock.decode(bytes);
        boolean isOfWal = block != null
                && block.end() <= wal.end()
                && wal.identity().isValid(block.origin().id(), block.end());
        return isOfWal ? block : null;
    }

    private @Nullable HintBlock read(long number) {
        try {
            return validated(files.read(number));
        } catch (IOException e) {
            if (number >= files.first()) {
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

    /** Deletes the files whose commands the WAL no longer has. Only one thread may call this. */
    public void retain() {
        long start = wal.start();
        try {
            while (start != retainedFrom && files.first() + HintFiles.FILE_BLOCKS <= files.next()) {
                HintBlock last = read(files.first() + HintFiles.FILE_BLOCKS - 1);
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

    /** Records that the rows differ from what the hints state, after which this node neither uses nor records any. */
    public void contradicted(long offset) {
        if (!isContradicted) {
            isContradicted = true;
            LOG.warn(
                    "ignoring replay hints, because the data differs from that of the primary that wrote them; compare"
                            + " the nodes with cairn check-replicas id={} offset={}",
                    wal.identity().id(),
                    offset);
            try {
                Files.write(contradiction, new byte[0]);
            } catch (IOException e) {
                failed(e);
            }
        }
    }

    /** Returns whether {@link #contradicted} has been called for this generation. */
    public boolean isContradicted() {
        return isContradicted;
    }

    /** Counts a hint that has replaced a read. */
    public void countUse() {
        used.increment();
    }

    /** Returns the number of hints that have replaced a read. */
    public long used() {
        return used.sum();
    }

    /** Returns the size of the files. */
    public long bytes() {
        long first = files.first();
        return (files.next() - first) * HintBlock.BYTES;
    }

    /** Returns a cursor at the first block that ends after a position, or at a later one if some are unreadable. */
    public Cursor after(long position) {
        long high = files.next();
        long low = position >= end ? high : files.first();
        while (low < high) {
            long middle = (low + high) >>> 1;
            HintBlock block = read(middle);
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
        private @Nullable HintBlock current;

        private Cursor(long next) {
            this.next = next;
        }

        /** Returns the current block, or null at the end. It also returns null once for each invalid block. */
        public @Nullable HintBlock peek() {
            if (current == null && next < files.next()) {
                next = Math.max(next, files.first());
                current = next < files.next() ? read(next++) : null;
            }
            return current;
        }

        /** Moves past the block that {@link #peek} has returned. */
        public void advance() {
            current = null;
        }
    }
}
