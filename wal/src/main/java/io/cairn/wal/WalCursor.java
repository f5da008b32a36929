package io.cairn.wal;

import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a WAL directly from its files, without opening the WAL. It takes no lock and writes nothing, so
 * another process may append to the WAL and delete its old segments meanwhile.
 *
 * <p>A writer appends a record's bytes before its entry, so a record whose entry is visible is complete. Invalid data is
 * passed to {@link Recovery}, which decides between a torn tail, where the cursor ends, and corruption. Memory use does
 * not depend on the size of a record.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class WalCursor implements RecordCursor {
    /**
     * What the identity file and the file names tell about a WAL.
     *
     * @param identity the replication ids
     * @param segments the base positions of the retained segments in ascending order; never empty
     * @param durable a position up to which the WAL must have records
     */
    public record Extent(WalIdentity identity, List<Long> segments, long durable) {
        /** Reads the current extent. */
        public static Extent of(Directory directory) throws IOException {
            WalState state = WalState.read(directory);
            if (state == null) {
                throw new CorruptWalException(WalState.FILE, -1, "identity file is missing");
            }
            List<Long> bases = bases(directory).stream()
                    .filter(base -> base >= state.start())
                    .toList();
            return new Extent(state.identity(), bases.isEmpty() ? List.of(state.start()) : bases, state.durable());
        }

        /** The base positions of all segments that have a file, in ascending order. It needs no identity file. */
        public static List<Long> bases(Directory directory) throws IOException {
            return directory.list().stream()
                    .map(SideFormat::baseOf)
                    .filter(base -> base >= 0)
                    .distinct()
                    .sorted()
                    .toList();
        }

        /** The oldest retained position. */
        public long start() {
            return segments.get(0);
        }

        /** The base of the newest segment. */
        public long lastBase() {
            return segments.get(segments.size() - 1);
        }

        /** The base of the last segment that begins at or before a position, or the start if there is none. */
        public long baseOf(long position) {
            int found = Collections.binarySearch(segments, position);
            return segments.get(found >= 0 ? found : Math.max(0, -found - 2));
        }
    }

    private record OpenSegment(long base, SideReader entries, OpenFile log, RecordBuffer records) {}

    private final Directory directory;
    private final WalOptions options;
    private @Nullable OpenSegment segment;
    private long index; // of the next entry in the segment
    private long start;
    private long end;
    private long millis;
    private int checksum;
    private boolean isVerified;
    private int bufferBytes = RecordBuffer.WINDOW_BYTES;
    private int dbBefore;
    private int dbAfter = -1;

    /** Creates a cursor that is positioned before the first record of the segment with the given base. */
    public WalCursor(Directory directory, WalOptions options, long base) {
        this.directory = directory;
        this.options = options;
        this.start = base;
        this.end = base;
    }

    /** Opens a cursor before the record at a boundary. Its buffers are sized for reading about that many bytes. */
    static WalCursor at(Directory directory, Lookup.Boundary boundary, long expectedBytes) throws IOException {
        WalCursor cursor = new WalCursor(directory, WalOptions.defaults(), boundary.position());
        cursor.bufferBytes = (int) Math.min(RecordBuffer.WINDOW_BYTES, Math.max(4096, expectedBytes));
        if (boundary.index() > 0) {
            if (cursor.open(boundary.base()) == null) {
                throw new WalTruncatedException(
                        boundary.position(), Extent.of(directory).start());
            }
            cursor.index = boundary.index();
            cursor.dbAfter = boundary.db();
        }
        return cursor;
    }

    /**
     * Moves to the next record, without reading its bytes. Returns false if there is none yet; the call can be repeated.
     *
     * @throws WalTruncatedException if the record has been deleted by retention
     * @throws CorruptWalException if the record is missing although the WAL continues
     */
    @Override
    public boolean next() throws IOException {
        if (advance()) {
            return true;
        }
        // Everything that this extent promises was written before the second attempt.
        Extent extent = Extent.of(directory);
        if (advance()) {
            return true;
        }
        long first = Extent.of(directory).start();
        if (first > end) {
            throw new WalTruncatedException(end, first);
        }
        OpenSegment open = segment;
        boolean isInvalid =
                open != null && open.entries.slot(index) && !open.entries.isEntry() && !open.entries.isFooter();
        if (isInvalid || Math.max(extent.durable(), extent.lastBase()) > end) {
            long base = open == null ? end : open.base;
            requireTornTail(SideFormat.sideName(base), end, "the entry of the next record is corrupt or missing");
        }
        return false;
    }

    private boolean advance() throws IOException {
        OpenSegment open = segment;
        if (open != null && nextEntry(open)) {
            return true;
        }
        OpenSegment following = open == null || open.base < end ? open(end) : null;
        return following != null && nextEntry(following);
    }

    private boolean nextEntry(OpenSegment open) throws IOException {
        SideReader entries = open.entries;
        if (!entries.slot(index) || !entries.isEntry() || entries.end() <= end) {
            entries.discardBuffer(); // a restart may replace a torn slot
            return false;
        }
        index++;
        isVerified = false;
        start = end;
        end = entries.end();
        millis = entries.millis();
        checksum = entries.checksum();
        dbBefore = dbAfter;
        dbAfter = entries.db();
        return true;
    }

    /** Switches to the segment with the given base. Returns null if it does not exist or is not completely created. */
    private @Nullable OpenSegment open(long base) throws IOException {
        OpenFile side = null;
        try {
            side = directory.openRead(SideFormat.sideName(base));
            ByteBuffer slot = ByteBuffer.allocate(SideFormat.SLOT);
            SideFormat.Header header =
                    side.readFully(slot, 0) < SideFormat.SLOT ? null : SideFormat.parseHeader(side.name(), base, slot);
            if (header == null) {
                if (side.size() > SideFormat.SLOT && slot.position() == SideFormat.SLOT) {
                    requireTornTail(side.name(), base, "side file header is corrupt");
                }
                return null;
            }
            OpenFile log = directory.openRead(SideFormat.logName(base));
            close();
            segment = new OpenSegment(
                    base, new SideReader(side, base, bufferBytes / 256), log, new RecordBuffer(log, bufferBytes));
            side = null;
            index = 0;
            dbAfter = header.db();
            return segment;
        } catch (NoSuchFileException e) {
            return null;
        } finally {
            if (side != null) {
                side.close();
            }
        }
    }

    /** Throws unless recovery would truncate the WAL at or before this position. */
    private void requireTornTail(String file, long position, String reason) throws IOException {
        if (ExaminedWal.of(directory, options, position).end() > position) {
            throw new CorruptWalException(file, position, reason);
        }
    }

    /**
     * Verifies the checksum of the current record. If it fails, the cursor moves back before the record, and the
     * result is false if the record belongs to a torn tail.
     *
     * @throws CorruptWalException if the record is corrupt
     */
    @Override
    public boolean verify() throws IOException {
        OpenSegment open = Objects.requireNonNull(segment, "no current record");
        RecordBuffer.Found found = open.records.find(start - open.base, end - start, checksum);
        if (found != RecordBuffer.Found.VALID) {
            // The buffer may hold bytes of an append that was rolled back, or of a tail that a restart truncated.
            open = new OpenSegment(open.base, open.entries, open.log, new RecordBuffer(open.log, bufferBytes));
            segment = open;
            found = open.records.find(start - open.base, end - start, checksum);
        }
        if (found == RecordBuffer.Found.VALID) {
            isVerified = true;
            return true;
        }
        String defect = found == RecordBuffer.Found.TRUNCATED ? "is truncated" : "fails its checksum";
        String reason = "record of " + (end - start) + " bytes " + defect;
        open.entries.discardBuffer();
        index--;
        end = start;
        dbAfter = dbBefore;
        requireTornTail(open.log.name(), start, reason);
        return false;
    }

    @Override
    public void read(ByteBuffer into, long position) throws IOException {
        OpenSegment open = Objects.requireNonNull(segment, "no current record");
        into.limit(into.position() + (int) Math.min(into.remaining(), end - position));
        if (!isVerified || !open.records.copy(position - open.base, into)) {
            open.log.readFully(into, position - open.base);
        }
        if (into.hasRemaining()) {
            throw new CorruptWalException(open.log.name(), start, "record is truncated");
        }
    }

    /** The position of the first byte of the current record. */
    public long start() {
        return start;
    }

    @Override
    public long end() {
        return end;
    }

    @Override
    public long millis() {
        return millis;
    }

    /** The database that is selected in the stream before the current record, or -1 if none. */
    public int db() {
        return dbBefore;
    }

    @Override
    public void close() throws IOException {
        OpenSegment open = segment;
        segment = null;
        if (open != null) {
            try {
                open.entries.close();
            } finally {
                open.log.close();
            }
        }
    }
}
