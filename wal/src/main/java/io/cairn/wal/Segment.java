package io.cairn.wal;

import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A contiguous range of the WAL: a file of stream bytes and its side file (see {@link SideFormat}).
 *
 * <p>Life cycle: <i>active</i> (the newest segment, which receives appends) → <i>rolled</i> (full, not yet known to be
 * durable) → <i>sealed</i> (durable, footer written, write handles closed) → <i>retired</i> (deleted; open readers can
 * continue). After recovery there are only sealed segments and at most one active segment.
 *
 * <pre>
 *   field                      written by         read by      guard
 *   end, entries, db, millis   the appender       any thread   end is volatile and written last
 *   data, side (write)         the appender while active, then the syncing thread; hand-over through Wal.segments
 *   parts                      the appender       the appender
 *   sealed                     syncing thread     any thread   volatile
 *   checkedFrom                checking thread    any thread   volatile; SegmentChecks
 *   reading, readers, retired  any thread         any thread   this
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
final class Segment {
    private final Directory directory;
    private final SideFormat.Header header;
    private volatile long end;
    private long entries;
    private int lastDb;
    private long lastMillis;
    private volatile boolean sealed;
    private volatile long checkedFrom; // later records were verified or written since the WAL was opened

    private @Nullable OpenFile data;
    private @Nullable OpenFile side;
    private long parts; // bytes of an incomplete record, written after the end
    private final CRC32C partsChecksum = new CRC32C();

    private @Nullable OpenFile reading;
    private int readers;
    private boolean retired;

    private Segment(Directory directory, SideFormat.Header header) {
        this.directory = directory;
        this.header = header;
        this.end = header.base();
        this.checkedFrom = header.base();
        this.lastDb = header.db();
        this.lastMillis = header.millis();
    }

    /**
     * Deletes the files of a segment whose creation failed, because a cleanly closed WAL must not contain them. Returns
     * whether any file existed.
     */
    static boolean removeUnfinished(Directory directory, long base) throws IOException {
        List<String> names = directory.list();
        boolean any = false;
        for (String name : List.of(SideFormat.logName(base), SideFormat.sideName(base))) {
            if (names.contains(name)) {
                directory.delete(name);
                any = true;
            }
        }
        return any;
    }

    /** Creates an active segment: first the side file with its header, then the empty segment file. */
    static Segment create(Directory directory, SideFormat.Header header) throws IOException {
        Segment segment = new Segment(directory, header);
        OpenFile side = directory.create(SideFormat.sideName(header.base()));
        try {
            side.write(SideFormat.header(header), 0);
            segment.data = directory.create(SideFormat.logName(header.base()));
        } catch (IOException e) {
            side.close();
            throw e;
        }
        segment.side = side;
        return segment;
    }

    /** Wraps a segment that recovery found valid, and opens it for writing unless it is sealed. */
    static Segment recovered(Directory directory, SegmentScan scan) throws IOException {
        SideFormat.Header header = scan.header();
        if (header == null) {
            throw new IllegalArgumentException("segment " + scan.base() + " has no header");
        }
        Segment segment = new Segment(directory, header);
        segment.entries = scan.entries();
        segment.lastDb = scan.lastDb();
        segment.lastMillis = scan.lastMillis();
        segment.sealed = scan.sealed();
        segment.end = scan.end();
        segment.checkedFrom = scan.checkedFrom();
        if (!scan.sealed()) {
            segment.data = directory.openWrite(SideFormat.logName(scan.base()));
            segment.side = directory.openWrite(SideFormat.sideName(scan.base()));
        }
        return segment;
    }

    long base() {
        return header.base();
    }

    /** The position after the last byte. */
    long end() {
        return end;
    }

    long bytes() {
        return end - header.base();
    }

    boolean sealed() {
        return sealed;
    }

    /** Whether this segment's records after {@code position} are known to be valid. */
    boolean isChecked(long position) {
        return position >= checkedFrom;
    }

    /** Marks all records from a position onwards as verified. */
    void checked(long from) {
        checkedFrom = Math.min(checkedFrom, from);
    }

    /** The database that is selected in the stream at the end of this segment. */
    int db() {
        long published = end; // volatile read; the other fields are written before it
        return published == header.base() ? header.db() : lastDb;
    }

    /** The timestamp of the last record, or of the record before the base if the segment is empty. */
    long millis() {
        long published = end;
        return published == header.base() ? header.millis() : lastMillis;
    }

    long entries() {
        long published = end;
        return published == header.base() ? 0 : entries;
    }

    SideFormat.Header header() {
        return header;
    }

    // ---- writing

    /**
     * Appends a record by writing its bytes and then its entry. It becomes visible only after both are written.
     *
     * @throws IOException if a write fails; the caller must then call {@link #rollback}
     */
    void append(SideFormat.EntryWriter entry, ByteBuffer prefix, ByteBuffer bytes, int db, long millis, long durable)
            throws IOException {
        long before = end;
        long after = before + prefix.remaining() + bytes.remaining();
        int checksum = entry.checksum(prefix, bytes);
        open(data).write(prefix, bytes, before - header.base());
        open(side)
                .write(
                        entry.entry(header.base(), after, millis, checksum, db, durable),
                        SideFormat.SLOT * (entries + 1));
        added(after, db, millis);
    }

    private void added(long after, int db, long millis) {
        entries++;
        lastDb = db;
        lastMillis = millis;
        end = after;
    }

    /** The number of bytes written so far of a record that is being appended in parts. */
    long parts() {
        return parts;
    }

    /**
     * Writes part of a record after the end, where readers do not see it.
     *
     * @throws IOException if the write fails; the caller must then call {@link #rollback}
     */
    void appendPart(ByteBuffer part) throws IOException {
        int length = part.remaining();
        int position = part.position();
        if (parts == 0) {
            partsChecksum.reset();
        }
        partsChecksum.update(part);
        part.position(position);
        open(data).write(part, bytes() + parts);
        parts += length;
    }

    /** Publishes the parts as one record. If this fails, the caller must call {@link #rollback}. */
    void completeParts(SideFormat.EntryWriter entry, int db, long millis, long durable) throws IOException {
        long after = end + parts;
        int checksum = (int) partsChecksum.getValue();
        open(side)
                .write(
                        entry.entry(header.base(), after, millis, checksum, db, durable),
                        SideFormat.SLOT * (entries + 1));
        parts = 0;
        added(after, db, millis);
    }

    /** Truncates the remains of a failed {@link #append} and the parts of an incomplete record. */
    void rollback() throws IOException {
        parts = 0;
        open(side).truncate(SideFormat.SLOT * (entries + 1));
        open(data).truncate(end - header.base());
    }

    /**
     * Rewrites the records after {@code from} in place, which dirties their pages so that the next sync writes them.
     */
    void rewrite(long from) throws IOException {
        if (from >= end) {
            return;
        }
        long entry = 0;
        if (from > header.base()) {
            try (SideReader search = SideReader.searching(directory, header.base())) {
                entry = search.search(from + 1, entries) + 1;
            }
        }
        OpenFile bytes = open(data);
        bytes.copyTo(bytes, Math.max(0, from - header.base()), end - header.base());
        OpenFile slots = open(side);
        slots.copyTo(slots, SideFormat.SLOT * entry, SideFormat.SLOT * (entries + 1));
    }

    /** Makes all previous appends durable, syncing the segment file before the side file. */
    void sync() throws IOException {
        open(data).sync();
        open(side).sync();
    }

    /** Writes the footer. The segment must be synced and must receive no more records. */
    void writeFooter() throws IOException {
        OpenFile file = open(side);
        long at = SideFormat.SLOT * (entries + 1);
        try {
            file.write(SideFormat.footer(header.base(), end, entries), at);
        } catch (IOException e) {
            file.truncate(at);
            // Otherwise a power failure could restore the partial footer after the position became durable.
            file.sync();
            throw e;
        }
    }

    /** Makes the footer durable and closes the write handles. */
    void seal() throws IOException {
        open(side).sync();
        sealed = true;
        closeWriters();
    }

    void closeWriters() throws IOException {
        OpenFile first = data;
        OpenFile second = side;
        data = null;
        side = null;
        try (first;
                second) {
            // Closes both files, even if closing one fails.
        }
    }

    private static OpenFile open(@Nullable OpenFile file) throws IOException {
        if (file == null) {
            throw new IOException("segment is not open for writing");
        }
        return file;
    }

    // ---- reading

    /** Opens the segment file for a reader, which must {@link #release} it. Returns null if the segment is retired. */
    synchronized @Nullable OpenFile acquire() throws IOException {
        if (retired) {
            return null;
        }
        if (reading == null) {
            String name = SideFormat.logName(header.base());
            try {
                reading = directory.openRead(name);
            } catch (NoSuchFileException | FileNotFoundException e) {
                throw new CorruptWalException(name, header.base(), "segment file was deleted externally");
            }
        }
        readers++;
        return reading;
    }

    /** Adds a reference to a file that is already acquired. */
    synchronized void reacquire() {
        if (readers == 0) {
            throw new IllegalStateException("segment " + header.base() + " is not acquired");
        }
        readers++;
    }

    synchronized void release() throws IOException {
        if (readers == 0) {
            throw new IllegalStateException("segment " + header.base() + " released too often");
        }
        if (--readers == 0 && reading != null) {
            reading.close();
            reading = null;
        }
    }

    synchronized void retire() {
        retired = true;
    }

    /** Opens the side file for binary search, or returns null if the segment is retired. */
    @Nullable
    SideReader searchEntries() throws IOException {
        synchronized (this) {
            return retired ? null : SideReader.searching(directory, header.base());
        }
    }

    /** Opens the side file for sequential reading, or returns null if the segment is retired. */
    @Nullable
    SideReader readEntries() throws IOException {
        synchronized (this) {
            return retired ? null : SideReader.sequential(directory, header.base());
        }
    }

    @Override
    public String toString() {
        return "segment[" + header.base() + ".." + end + (sealed ? " sealed]" : "]");
    }
}
