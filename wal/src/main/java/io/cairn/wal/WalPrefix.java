package io.cairn.wal;

import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.IOException;

/**
 * Copies the segments of a WAL up to a position. Sealed segments are immutable, so they are hard-linked. The others are
 * copied, the last one only up to the position, and the copies remain unsealed.
 *
 * <p><i>Immutable.</i>
 */
final class WalPrefix {
    private WalPrefix() {}

    /** Copies and syncs the files. The caller must sync the directory {@code to}. */
    static void copy(Directory from, Segment[] segments, long end, int dbAtEnd, Directory to) throws IOException {
        for (Segment segment : segments) {
            if (segment.sealed() && segment.end() <= end) {
                from.link(SideFormat.logName(segment.base()), to);
                from.link(SideFormat.sideName(segment.base()), to);
            } else {
                copyPart(from, segment, Math.min(end, segment.end()), dbAtEnd, to);
            }
            if (segment.end() >= end) {
                return;
            }
        }
    }

    private static void copyPart(Directory from, Segment segment, long end, int dbAtEnd, Directory to)
            throws IOException {
        long base = segment.base();
        try (OpenFile bytes = from.openRead(SideFormat.logName(base));
                OpenFile copy = to.create(SideFormat.logName(base))) {
            bytes.copyTo(copy, 0, end - base);
            copy.sync();
            copyEntries(from, segment, end, dbAtEnd, to, bytes);
        }
    }

    private static void copyEntries(
            Directory from, Segment segment, long end, int dbAtEnd, Directory to, OpenFile bytes) throws IOException {
        long base = segment.base();
        long entries = segment.entries();
        long completeRecords;
        long completeEnd = base;
        long millis = segment.header().millis();
        try (SideReader search = SideReader.searching(from, base)) {
            completeRecords = search.search(end + 1, entries);
            if (completeRecords > 0) {
                search.entry(completeRecords - 1);
                completeEnd = search.end();
            }
            if (completeRecords < entries) {
                search.entry(completeRecords);
                millis = search.millis();
            }
        }
        try (OpenFile side = from.openRead(SideFormat.sideName(base));
                OpenFile copy = to.create(SideFormat.sideName(base))) {
            long length = SideFormat.SLOT * (completeRecords + 1);
            side.copyTo(copy, 0, length);
            if (completeEnd < end) { // the copy ends in the middle of a record
                int checksum = new RecordBuffer(bytes).checksum(completeEnd - base, end - completeEnd);
                copy.write(
                        new SideFormat.EntryWriter().entry(base, end, millis, checksum, dbAtEnd, completeEnd), length);
            }
            copy.sync();
        }
    }
}
