package io.cairn.wal;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds segments and records by position.
 *
 * <p><i>Thread-safe.</i>
 */
final class Lookup {
    /**
     * A record boundary or segment base, and the database that is selected in the stream at that position (-1 if none).
     */
    record Boundary(long position, int db) {}

    private final Wal wal;

    Lookup(Wal wal) {
        this.wal = wal;
    }

    void check(long position) throws LogTruncatedException {
        long end = wal.end();
        if (position > end) {
            throw new IllegalArgumentException("position " + position + " is beyond the end " + end);
        }
        long start = wal.start();
        if (position < start) {
            throw new LogTruncatedException(position, start);
        }
    }

    /** The segment that contains the byte after {@code position}. */
    Segment containing(long position) throws LogTruncatedException {
        return held(wal.segmentList().containing(position), position);
    }

    /** Returns a value obtained from a segment, or throws if it is null because retention has deleted the segment. */
    <T> T held(@Nullable T value, long position) throws LogTruncatedException {
        if (value == null) {
            throw new LogTruncatedException(position, wal.start());
        }
        return value;
    }

    /** The last record boundary at or before {@code position}. */
    Boundary boundaryBefore(long position) throws IOException {
        check(position);
        Segment segment = containing(position);
        if (position > segment.base()) {
            try (SideReader entries = held(segment.searchEntries(), position)) {
                long index = entries.search(position + 1, segment.entries());
                if (index > 0) {
                    entries.entry(index - 1);
                    return new Boundary(entries.end(), entries.db());
                }
            }
        }
        return new Boundary(segment.base(), segment.header().db());
    }

    long millisAt(long position) throws IOException {
        check(position);
        Segment segment = containing(position);
        if (position == segment.base()) {
            return segment.header().millis();
        }
        try (SideReader entries = held(segment.searchEntries(), position)) {
            entries.entry(entries.search(position, segment.entries()));
            return entries.millis();
        }
    }
}
