package io.cairn.wal;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lazily verifies the checksums of segments that were written before this process started. Each segment is verified
 * once, before it is first read.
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
        } catch (CorruptLogException e) {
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
        LogFile log = lookup.held(segment.acquire(), from);
        try (SideReader entries = lookup.held(segment.readEntries(), from)) {
            long index = entries.search(from + 1, segment.entries());
            long first = segment.base();
            if (index > 0) {
                entries.entry(index - 1);
                first = entries.end();
            }
            RecordBuffer records = new RecordBuffer(log);
            for (long position = first; index < segment.entries(); index++) {
                entries.entry(index);
                long length = entries.end() - position;
                switch (records.find(position - segment.base(), length, entries.checksum())) {
                    case VALID -> position = entries.end();
                    case TRUNCATED -> throw new CorruptLogException(log.name(), position, "record is truncated");
                    case DAMAGED ->
                        throw new CorruptLogException(
                                log.name(), position, "record of " + length + " bytes fails its checksum");
                }
            }
            segment.checked(first);
        } finally {
            segment.release();
        }
    }

    /** Marks a segment as corrupt, so that neither it nor any earlier segment is sent to replicas. */
    synchronized void markCorrupt(Segment segment, CorruptLogException e) {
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
