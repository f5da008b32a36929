package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.WouldBlockException;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the live rows of a {@link SortedRun}. A deleted entry never becomes live again, so the first cursor
 * that meets one sets its bit in a bitmap that all cursors of the run share. Later cursors skip 64 entries at a time.
 * The bitmap is not synchronized, because a lost update only means that an entry is examined again.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LiveRun implements RowCursor {
    /** The number of deleted entries that one move on an event loop may examine. */
    private static final int NONBLOCKING_ENTRIES_MAX = 4096;

    private final SortedRun run;
    private final long[] deleted;
    private final @Nullable Table newer;
    private final boolean mayWait;
    private final LongAdder skipped;
    private byte @Nullable [] newerRow; // replaces the run's current row

    /** @param newer the table of the active memtable if the run belongs to the frozen one */
    LiveRun(SortedRun run, long[] deleted, @Nullable Table newer, boolean mayWait, LongAdder skipped) {
        this.skipped = skipped;
        this.run = run;
        this.deleted = deleted;
        this.newer = newer;
        this.mayWait = mayWait;
    }

    @Override
    public void seek(byte[] key) {
        run.seek(key);
        skipDeleted(true);
    }

    @Override
    public void seekToFirst() {
        run.seekToFirst();
        skipDeleted(true);
    }

    @Override
    public void seekToLast() {
        run.seekToLast();
        skipDeleted(false);
    }

    @Override
    public void seekForPrev(byte[] key) {
        run.seekForPrev(key);
        skipDeleted(false);
    }

    @Override
    public void next() {
        run.next();
        skipDeleted(true);
    }

    @Override
    public void prev() {
        run.prev();
        skipDeleted(false);
    }

    private void skipDeleted(boolean forward) {
        int examined = 0;
        try {
            while (run.valid()) {
                int at = run.index();
                long unmarked = ~deleted[at / Long.SIZE];
                // A long is shifted by the distance modulo 64.
                int marked = forward
                        ? Math.min(Long.numberOfTrailingZeros(unmarked >>> at), Long.SIZE - at % Long.SIZE)
                        : Math.min(Long.numberOfLeadingZeros(unmarked << ~at), at % Long.SIZE + 1);
                if (marked > 0) {
                    run.index(forward ? at + marked : at - marked);
                } else if (isLive()) {
                    return;
                } else {
                    deleted[at / Long.SIZE] |= 1L << at;
                    if (++examined == NONBLOCKING_ENTRIES_MAX && !mayWait) {
                        throw WouldBlockException.INSTANCE;
                    }
                }
            }
        } finally {
            if (examined > 0) {
                skipped.add(examined);
            }
        }
    }

    private boolean isLive() {
        if (run.valueBytes() < 0) {
            return false;
        }
        newerRow = newer == null ? null : newer.findPinned(run.key());
        return newerRow != RowChanges.DELETED;
    }

    @Override
    public boolean valid() {
        return run.valid();
    }

    @Override
    public byte[] key() {
        return run.key();
    }

    @Override
    public byte[] value() {
        byte[] row = newerRow;
        return row == null ? run.value() : row;
    }

    @Override
    public void close() {
        run.close();
    }
}
