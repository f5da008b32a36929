package io.cairn.wal;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the append times of records for a sequential WAL reader, reading each side file entry only once.
 *
 * <p><i>Confined to the reader's thread.</i>
 */
public final class RecordClock implements Closeable {
    private final Wal wal;
    private @Nullable Segment segment;
    private @Nullable SideReader entries;
    private long index;
    private long end = -1; // end of the current record
    private long millis;

    RecordClock(Wal wal) {
        this.wal = wal;
    }

    /**
     * The timestamp of the record that contains or ends at {@code position}. Positions must not decrease between calls.
     */
    public long millisAt(long position) throws IOException {
        while (position > end) {
            SideReader next = next(position);
            next.entry(index);
            end = next.end();
            millis = next.millis();
        }
        return millis;
    }

    /** The end position of the record that {@link #millisAt} last looked up. */
    public long recordEnd() {
        return end;
    }

    private SideReader next(long position) throws IOException {
        if (segment != null && entries != null && end < segment.end()) {
            index++;
            return entries;
        }
        close();
        Segment containing = wal.lookup().containing(position - 1);
        SideReader opened = containing.readEntries();
        if (opened == null) {
            throw new WalTruncatedException(position, wal.start());
        }
        segment = containing;
        entries = opened;
        index = opened.search(position, containing.entries());
        return opened;
    }

    @Override
    public void close() throws IOException {
        SideReader open = entries;
        entries = null;
        if (open != null) {
            open.close();
        }
    }
}
