package io.cairn.wal;

import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The result of scanning the two files of a segment during recovery.
 *
 * <p>For a sealed segment only the file lengths and the footer are checked, so opening a long WAL costs a few reads per
 * segment. For other segments the checksum of every record is verified, except for those that the caller asks to skip.
 *
 * <p><i>Immutable.</i>
 *
 * @param header the side file's header; null if it is invalid, in which case there are no entries
 * @param sealed whether the side file ends with a footer
 * @param checkedFrom position from which the records have been verified
 * @param end position after the last valid record
 * @param entries number of valid records
 * @param lastDb database selected in the stream after the last valid record
 * @param lastMillis timestamp of the last valid record
 * @param proven highest durable position recorded in any intact slot, including slots after the damage; -1 if none
 * @param corruption the defect found after {@code end}; null if there is none
 */
record SegmentScan(
        long base,
        SideFormat.@Nullable Header header,
        boolean sealed,
        long checkedFrom,
        long end,
        long entries,
        int lastDb,
        long lastMillis,
        long proven,
        @Nullable Corruption corruption) {

    /** The kinds of defect that a scan can find. */
    enum Kind {
        /** The last slot is incomplete. A killed process can leave this. */
        TORN_SLOT,
        /**
         * The last slot is complete but invalid, and every byte has an entry. If a segment follows, it was the footer.
         */
        DAMAGED_LAST_SLOT,
        /** Bytes without an entry follow the last record. A killed process can leave this in the last segment. */
        EXTRA_BYTES,
        /** The segment is only partly created. A killed process can leave this as the last segment. */
        UNFINISHED,
        /** One of the two files is missing, and the other holds data. */
        HALF_MISSING,
        /** Data that was once written is missing or has changed. */
        DIFFERENT
    }

    /** A defect and the file in which it was found. */
    record Corruption(Kind kind, String file, String reason) {
        boolean leftByKill(boolean lastSegment) {
            return switch (kind) {
                case TORN_SLOT -> true;
                case EXTRA_BYTES, UNFINISHED -> lastSegment;
                case DAMAGED_LAST_SLOT, HALF_MISSING, DIFFERENT -> false;
            };
        }

        /** Whether the defect may affect only the footer. A killed process cannot leave a complete but invalid slot. */
        boolean onlyFooter(boolean sameBoot) {
            return kind == Kind.TORN_SLOT || (kind == Kind.DAMAGED_LAST_SLOT && !sameBoot);
        }
    }

    boolean isHalfMissing() {
        return corruption != null && corruption.kind() == Kind.HALF_MISSING;
    }

    /** @param skippedTo the records of an unsealed segment that end before this position are not read */
    static SegmentScan of(Directory directory, Collection<String> names, long base, long skippedTo) throws IOException {
        String log = SideFormat.logName(base);
        String side = SideFormat.sideName(base);
        if (!names.contains(side)) {
            Kind kind = directory.size(log) == 0 ? Kind.DIFFERENT : Kind.HALF_MISSING;
            return withoutHeader(base, kind, side, "side file is missing", -1);
        }
        long sideSize = directory.size(side);
        if (sideSize < SideFormat.SLOT) {
            Kind kind = names.contains(log) ? Kind.DIFFERENT : Kind.UNFINISHED;
            return withoutHeader(base, kind, side, "side file has " + sideSize + " bytes, less than a header", -1);
        }
        try (OpenFile sideFile = directory.openRead(side)) {
            ByteBuffer slot = ByteBuffer.allocate(SideFormat.SLOT);
            sideFile.readFully(slot, 0);
            SideFormat.Header header = SideFormat.parseHeader(side, base, slot);
            if (header == null) {
                return withoutHeader(
                        base, Kind.DIFFERENT, side, "side file header is corrupt", provenDurable(sideFile, base, 0));
            }
            if (!names.contains(log)) {
                Kind kind = sideSize == SideFormat.SLOT ? Kind.UNFINISHED : Kind.HALF_MISSING;
                return withoutHeader(base, kind, log, "segment file is missing", provenDurable(sideFile, base, 0));
            }
            try (OpenFile logFile = directory.openRead(log)) {
                SideReader tail = new SideReader(sideFile, base, 2);
                long last = sideSize / SideFormat.SLOT - 2;
                if (last > 0 && tail.slot(last) && tail.isFooter()) {
                    return sealed(header, tail, sideSize, logFile);
                }
                Unsealed unsealed = new Unsealed(header, sideFile, logFile);
                unsealed.skipTo(skippedTo, last + 1);
                return unsealed.scan(sideSize);
            }
        }
    }

    private static SegmentScan withoutHeader(long base, Kind kind, String file, String reason, long proven) {
        return new SegmentScan(base, null, false, base, base, 0, -1, 0, proven, new Corruption(kind, file, reason));
    }

    /**
     * The highest durable position recorded in an intact slot from entry {@code from} onwards, or -1 if there is none.
     */
    private static long provenDurable(OpenFile sideFile, long base, long from) throws IOException {
        SideReader side = new SideReader(sideFile, base, 1024);
        long proven = -1;
        for (long i = from; side.slot(i); i++) {
            if (side.isFooter()) {
                proven = Math.max(proven, side.footerEnd());
            } else if (side.isEntry()) {
                proven = Math.max(proven, side.durable());
            }
        }
        return proven;
    }

    private static SegmentScan sealed(SideFormat.Header header, SideReader tail, long sideSize, OpenFile log)
            throws IOException {
        long base = header.base();
        long end = tail.footerEnd();
        long entries = tail.footerEntries();
        String side = SideFormat.sideName(base);
        if (sideSize != (entries + 2) * SideFormat.SLOT) {
            throw new CorruptWalException(
                    side, base, "sealed with " + entries + " entries but is " + sideSize + " bytes long");
        }
        if (log.size() != end - base) {
            throw new CorruptWalException(
                    log.name(), base, "sealed with " + (end - base) + " bytes but is " + log.size() + " bytes long");
        }
        tail.entry(entries - 1);
        if (tail.end() != end) {
            throw new CorruptWalException(side, base, "footer has end " + end + ", last entry " + tail.end());
        }
        return new SegmentScan(base, header, true, end, end, entries, tail.db(), tail.millis(), end, null);
    }

    /** Scans a segment without a footer, record by record. */
    private static final class Unsealed {
        private final SideFormat.Header header;
        private final SideReader side;
        private final OpenFile sideFile;
        private final OpenFile log;
        private final RecordBuffer records;
        private long end;
        private long entries;
        private int db;
        private long millis;
        private long proven = -1;

        Unsealed(SideFormat.Header header, OpenFile sideFile, OpenFile log) {
            this.header = header;
            this.sideFile = sideFile;
            this.side = new SideReader(sideFile, header.base(), 1024);
            this.log = log;
            this.records = new RecordBuffer(log);
            this.end = header.base();
            this.db = header.db();
            this.millis = header.millis();
        }

        /**
         * Skips the records that end before a position. The last record is never skipped, and nothing is if the entries
         * or the length of the file are inconsistent, so that the scan finds and describes the defect.
         */
        void skipTo(long position, long slots) throws IOException {
            if (position <= header.base() || slots < 2) {
                return;
            }
            SideReader search = new SideReader(sideFile, header.base(), 1);
            long skipped;
            try {
                skipped = search.search(position, slots - 1);
                if (skipped == 0) {
                    return;
                }
                search.entry(skipped - 1);
            } catch (CorruptWalException e) {
                return;
            }
            if (search.end() > header.base() && search.end() - header.base() <= log.size()) {
                entries = skipped;
                end = search.end();
                db = search.db();
                millis = search.millis();
                proven = search.durable();
            }
        }

        SegmentScan scan(long sideSize) throws IOException {
            long checkedFrom = end;
            Corruption corruption = null;
            while (corruption == null && side.slot(entries)) {
                corruption = next();
            }
            if (corruption != null) {
                proven = Math.max(proven, provenDurable(sideFile, header.base(), entries));
            } else if (sideSize % SideFormat.SLOT != 0) {
                corruption = new Corruption(Kind.TORN_SLOT, sideFile.name(), "last slot is incomplete");
            } else if (log.size() > end - header.base()) {
                corruption = new Corruption(Kind.EXTRA_BYTES, log.name(), "bytes follow the last record");
            }
            return new SegmentScan(
                    header.base(), header, false, checkedFrom, end, entries, db, millis, proven, corruption);
        }

        private @Nullable Corruption next() throws IOException {
            if (side.isFooter()) {
                throw new CorruptWalException(sideFile.name(), end, "bytes follow the footer of a sealed segment");
            }
            if (!side.isEntry()) {
                boolean last = sideFile.size() < (entries + 3) * SideFormat.SLOT && log.size() == end - header.base();
                Kind kind = last ? Kind.DAMAGED_LAST_SLOT : Kind.DIFFERENT;
                return new Corruption(kind, sideFile.name(), "slot of entry " + entries + " is corrupt");
            }
            long length = side.end() - end;
            if (length <= 0 || length > Integer.MAX_VALUE - 8) {
                return new Corruption(
                        Kind.DIFFERENT,
                        sideFile.name(),
                        "entry " + entries + " ends at " + side.end() + ", the previous one at " + end);
            }
            RecordBuffer.Found found = records.find(end - header.base(), length, side.checksum());
            if (found == RecordBuffer.Found.TRUNCATED) {
                return new Corruption(
                        Kind.DIFFERENT,
                        log.name(),
                        "record of " + length + " bytes is truncated: the file has " + log.size() + " bytes");
            }
            if (found == RecordBuffer.Found.DAMAGED) {
                return new Corruption(Kind.DIFFERENT, log.name(), "record of " + length + " bytes fails its checksum");
            }
            end = side.end();
            db = side.db();
            millis = side.millis();
            proven = Math.max(proven, side.durable());
            entries++;
            return null;
        }
    }
}
