package io.cairn.wal;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds WAL segments and records by position.
 *
 * <p><i>Thread-safe.</i>
 */
final class Lookup {
    /**
     * A record boundary or segment base, and the database that is selected in the stream at that position (-1 if none).
     *
     * @param base the base of its segment
     * @param index the number of that segment's records before it
     */
    record Boundary(long position, int db, long base, long index) {}

    private final SegmentList segments;
    private final Pins pins;
    private final WalStatus status;

    Lookup(SegmentList segments, Pins pins, WalStatus status) {
        this.segments = segments;
        this.pins = pins;
        this.status = status;
    }

    void check(long position) throws WalTruncatedException {
        long end = status.end();
        if (position > end) {
            throw new IllegalArgumentException("position " + position + " is beyond the end " + end);
        }
        long start = pins.start();
        if (position < start) {
            throw new WalTruncatedException(position, start);
        }
    }

    /** The segment that contains the byte after {@code position}. */
    Segment containing(long position) throws WalTruncatedException {
        return held(segments.containing(position), position);
    }

    /** Returns a value obtained from a segment, or throws if it is null because retention has deleted the segment. */
    <T> T held(@Nullable T value, long position) throws WalTruncatedException {
        if (value == null) {
            throw new WalTruncatedException(position, pins.start());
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
                    return new Boundary(entries.end(), entries.db(), segment.base(), index);
                }
            }
        }
        return new Boundary(segment.base(), segment.header().db(), segment.base(), 0);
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
