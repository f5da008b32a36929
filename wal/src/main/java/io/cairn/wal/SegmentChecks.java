package io.cairn.wal;

import io.cairn.platform.SystemError;
import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lazily verifies the checksums of the records that recovery has not read. Each record is verified once, before it is
 * first read.
 *
 * <p>Only one segment is verified at a time, and no other lock is held meanwhile.
 *
 * <p><i>Thread-safe.</i>
 */
final class SegmentChecks {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentChecks.class);

    private final Lookup lookup;
    private volatile long intactFrom;

    SegmentChecks(Lookup lookup) {
        this.lookup = lookup;
    }

    /** Implements {@link Wal#verifySegment}. */
    void check(long position) throws IOException {
        lookup.check(position);
        Segment segment = lookup.containing(position);
        try {
            read(segment, position);
        } catch (CorruptWalException e) {
            markCorrupt(segment, e);
            throw e;
        }
    }

    /** Implements {@link Wal#verify}. */
    void checkAll(long from, long end) throws IOException {
        lookup.check(from);
        for (long position = from; position < end; ) {
            Segment segment = lookup.containing(position);
            read(segment, position);
            position = segment.end();
        }
    }

    /** Verifies the segment's records from a position onwards, unless they are already known to be valid. */
    private synchronized void read(Segment segment, long from) throws IOException {
        if (segment.isChecked(from)) {
            return;
        }
        OpenFile log = lookup.held(segment.acquire(), from);
        try (SideReader entries = lookup.held(segment.readEntries(), from)) {
            long index = entries.search(from + 1, segment.entries());
            long first = segment.base();
            if (index > 0) {
                entries.entry(index - 1);
                first = entries.end();
            }
            RecordBuffer records = new RecordBuffer(log);
            for (long position = first; !segment.isChecked(position); index++) {
                entries.entry(index);
                long length = entries.end() - position;
                switch (records.find(position - segment.base(), length, entries.checksum())) {
                    case VALID -> position = entries.end();
                    case TRUNCATED -> throw new CorruptWalException(log.name(), position, "record is truncated");
                    case DAMAGED ->
                        throw new CorruptWalException(
                                log.name(), position, "record of " + length + " bytes fails its checksum");
                }
            }
            segment.checked(first);
        } finally {
            segment.release();
        }
    }

    /** Implements {@link Wal#scrubSegment}. */
    long scrub(Segment segment, Directory files) throws IOException {
        long base = segment.base();
        boolean isSealed = segment.sealed();
        long end = segment.end();
        List<String> names = List.of(SideFormat.logName(base), SideFormat.sideName(base));
        try (WalCursor records = new WalCursor(files, WalOptions.defaults(), base)) {
            while (records.end() < end) {
                // This process has written or recovered all these records, so none of them is a torn tail.
                if (!records.next() || !records.verify()) {
                    throw new CorruptWalException(names.get(0), records.end(), "a record is corrupt or missing");
                }
            }
            if (isSealed && !SegmentScan.of(files, names, base, base).sealed()) {
                throw new CorruptWalException(names.get(1), end, "the footer is corrupt");
            }
            return end - base;
        } catch (IOException e) {
            lookup.check(base); // retention may have deleted the segment
            if (!meansCorruption(e)) {
                throw e;
            }
            CorruptWalException found = e instanceof CorruptWalException known
                    ? known
                    : new CorruptWalException(
                            names.get(0),
                            base,
                            e instanceof WalTooNewException ? "the header is corrupt" : e.toString());
            markCorrupt(segment, found);
            throw found;
        }
    }

    /** Whether an error in a file that this process has written or recovered means that it is corrupt. */
    static boolean meansCorruption(IOException e) {
        return e instanceof CorruptWalException || e instanceof WalTooNewException || SystemError.isDataLoss(e);
    }

    /** Marks a segment as corrupt, so that neither it nor any earlier segment is sent to replicas. */
    synchronized void markCorrupt(Segment segment, CorruptWalException e) {
        if (segment.end() > intactFrom) {
            intactFrom = segment.end();
            LOG.error("WAL segment is corrupt; replicas that need it will get a full resync file={}", e.file(), e);
        }
    }

    /** The position from which no corruption is known. */
    long intactFrom() {
        return intactFrom;
    }
}
