package io.cairn.wal;

import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the end of a WAL after a shutdown or crash, and distinguishes a torn tail from corruption.
 *
 * <p>The examination is read-only; {@link #apply} modifies files only after it has succeeded. Let <i>E</i> be the end
 * of the longest sequence of valid records, and <i>D</i> the highest position that intact data on disk proves to have
 * been durable. Such proof is the identity file, the footer of a sealed segment, or the synced position stored in the
 * entry of a later record. When no record follows, {@link Wal#recordDurable} updates the identity file. Invalid data at E
 * is a <b>torn tail</b>, which is handed to {@link TornBytes} and truncated, if all of these hold:
 *
 * <ul>
 *   <li>The WAL was not closed cleanly.
 *   <li>D is not greater than E.
 *   <li>Either the kernel's boot id has changed, or a killed process explains the state: bytes without an entry or an
 *       incomplete slot at the very end, or a partly created segment.
 * </ul>
 *
 * <p>Recovery also repairs a torn or missing footer if all records of the segment are valid and the next segment begins
 * where it ends.
 *
 * <p>Segments that were deleted externally are skipped if they are the oldest ones and hold no needed data. The WAL
 * then starts after them. {@link #examineNeeded} also skips a corrupt segment without needed data, and all before it.
 *
 * <p>Anything else is <b>corruption</b>, and the WAL is not opened. After a reboot, complete records may follow the
 * invalid data, because the kernel writes pages back in any order. They belong to the torn tail unless one of them
 * proves that the invalid bytes were once durable. With an unchanged boot id the page cache holds every completed
 * write, so a checksum mismatch is always corruption.
 *
 * <p>The boot id vouches only for the page cache of the running kernel, and not for a cache of another machine or of a
 * disk that was reattached.
 *
 * <p><i>Confined to the thread that opens the WAL.</i>
 */
final class Recovery {
    private static final Logger logger = LoggerFactory.getLogger(Recovery.class);

    private final Directory directory;
    private final WalState state;
    private final boolean sameBoot;
    private final SortedSet<String> names;
    private final List<SegmentScan> kept = new ArrayList<>();
    private final List<SegmentScan> discarded = new ArrayList<>();
    private long start;
    private long end;
    private long proven;
    private @Nullable CorruptWalException skipped;

    private Recovery(Directory directory, WalState state, String bootId, long start) throws IOException {
        this.directory = directory;
        this.state = state;
        this.sameBoot = state.bootId().equals(bootId);
        this.names = new TreeSet<>(directory.list()); // so that deletions leave no gap
        this.start = start;
        this.end = start;
        this.proven = state.durable();
    }

    /**
     * Examines the WAL without modifying it.
     *
     * @param neededFrom position from which all data must be present
     */
    static Recovery examine(Directory directory, WalState state, String bootId, long neededFrom) throws IOException {
        Recovery recovery = new Recovery(directory, state, bootId, state.start());
        recovery.examine(neededFrom, state.start());
        return recovery;
    }

    /**
     * Like {@link #examine}, but starts the WAL after any corrupt segment that holds no needed data. The records before
     * {@code neededFrom} are left to {@link SegmentChecks}, unless a power failure may have torn them.
     */
    static Recovery examineNeeded(Directory directory, WalState state, String bootId, long neededFrom)
            throws IOException {
        Recovery recovery = new Recovery(directory, state, bootId, state.start());
        while (true) {
            try {
                recovery.examine(neededFrom, recovery.sameBoot ? neededFrom : Math.min(neededFrom, state.durable()));
                return recovery;
            } catch (CorruptWalException e) {
                long after = recovery.positionAfter(e.file());
                if (after < 0 || after > neededFrom) {
                    throw e;
                }
                recovery = new Recovery(directory, state, bootId, after);
                recovery.skipped = e;
            }
        }
    }

    private void examine(long neededFrom, long skippedTo) throws IOException {
        if (state.status() == WalState.Status.CREATING) {
            examineUnfinishedCreation();
        } else {
            examineChain(neededFrom, skippedTo);
        }
    }

    /**
     * Returns the end of a file's segment without reading it, or -1 if that is unknown. So it is for a segment that is
     * missing or truncated, which an incomplete copy may explain and the operator may be able to put back.
     */
    private long positionAfter(String file) throws IOException {
        long base = SideFormat.baseOf(file);
        if (base < start || !names.contains(file) || !names.contains(SideFormat.logName(base))) {
            return -1;
        }
        long after = base + directory.size(SideFormat.logName(base));
        boolean isComplete = bases(names).contains(after) || (closedCleanly() && state.durable() == after);
        return isComplete && after > base ? after : -1;
    }

    /** The valid segments, oldest first. All but the last are sealed when the WAL is opened after {@link #apply}. */
    List<SegmentScan> kept() {
        return kept;
    }

    /** The recovered start position. */
    long start() {
        return start;
    }

    /** The recovered end position. */
    long end() {
        return end;
    }

    /** The highest position that data on disk proves to have been durable. */
    long proven() {
        return proven;
    }

    boolean closedCleanly() {
        return state.status() == WalState.Status.CLOSED;
    }

    boolean sameBoot() {
        return sameBoot;
    }

    private void examineUnfinishedCreation() throws IOException {
        for (String name : names) {
            if (SideFormat.baseOf(name) >= 0 && name.endsWith(".log") && directory.size(name) > 0) {
                throw new CorruptWalException(
                        name, state.start(), "segment holds data, but the creation of the WAL never completed");
            }
        }
    }

    private void examineChain(long neededFrom, long skippedTo) throws IOException {
        SortedSet<Long> bases = bases(names).tailSet(start);
        SortedSet<Long> left = withoutDeletedFront(bases);
        long leftFrom = !left.isEmpty() ? left.first() : closedCleanly() ? state.durable() : Long.MAX_VALUE;
        if (leftFrom <= neededFrom) {
            bases = left;
            start = leftFrom;
            end = leftFrom;
        }
        List<SegmentScan> scans = new ArrayList<>();
        for (long base : bases) {
            SegmentScan scan = SegmentScan.of(directory, names, base, skippedTo);
            scans.add(scan);
            proven = Math.max(proven, scan.proven());
        }
        if (scans.isEmpty() ? leftFrom > neededFrom : scans.get(0).base() != start) {
            throw new CorruptWalException(
                    SideFormat.logName(start),
                    start,
                    "the first segment is missing, and the data after position " + neededFrom + " is needed");
        }
        for (int i = 0; i < scans.size(); i++) {
            chain(scans.get(i), i < scans.size() - 1 ? scans.get(i + 1).base() : -1);
        }
        if (!closedCleanly()) {
            requireNewest();
        }
        if (proven > end) {
            throw new CorruptWalException(
                    SideFormat.logName(end), end, "WAL ends at " + end + " but was durable up to " + proven);
        }
        if (closedCleanly() && end != state.durable()) {
            throw new CorruptWalException(
                    SideFormat.logName(end), end, "WAL ends at " + end + " but was closed at " + state.durable());
        }
    }

    /**
     * Fails if the newest segment is missing. Both files of a segment are durable before the previous segment is
     * sealed, so a sealed segment always has a successor.
     *
     * <p>Earlier releases deleted the remains of the newest segment after a power failure before they recreated it, and
     * a crash between those steps looks like an external deletion. Only the operator can tell the two apart, and
     * confirms the former by creating an empty file.
     */
    private void requireNewest() throws IOException {
        int last = kept.size() - 1;
        if (last > 0 && kept.get(last).isHalfMissing()) {
            last--;
        }
        if (last >= 0 && kept.get(last).sealed()) {
            throw new CorruptWalException(
                    SideFormat.logName(end),
                    end,
                    "the newest segment is missing: it existed before the previous one was sealed"
                            + (sameBoot
                                    ? ""
                                    : "; if the cause was a power failure, not a deletion, create it as an empty file"));
        }
    }

    /** Skips leading segments that lack one of their two files. */
    private SortedSet<Long> withoutDeletedFront(SortedSet<Long> bases) {
        for (long base : bases) {
            if (names.contains(SideFormat.logName(base)) && names.contains(SideFormat.sideName(base))) {
                return bases.tailSet(base);
            }
        }
        return Collections.emptySortedSet();
    }

    private void chain(SegmentScan scan, long nextBase) throws IOException {
        if (!discarded.isEmpty()) {
            discarded.add(scan);
        } else if (scan.base() > end) {
            String found = "segment is missing or ends too early: the next one starts at " + scan.base();
            requireTorn(SideFormat.logName(end), found, false);
            discarded.add(scan);
        } else if (scan.base() < end) {
            throw new CorruptWalException(
                    SideFormat.logName(scan.base()),
                    scan.base(),
                    "segment overlaps the previous one, which ends at " + end);
        } else {
            kept.add(scan);
            end = scan.end();
            SegmentScan.Corruption corruption = scan.corruption();
            if (corruption != null && !(corruption.onlyFooter(sameBoot) && nextBase == end && !closedCleanly())) {
                requireTorn(corruption.file(), corruption.reason(), corruption.leftByKill(nextBase < 0));
            }
        }
    }

    /** Throws unless the invalid data at {@link #end} is a torn tail. */
    private void requireTorn(String file, String reason, boolean leftByKill) throws IOException {
        if (closedCleanly()) {
            throw new CorruptWalException(file, end, reason + ", although the WAL was closed cleanly");
        }
        if (proven > end) {
            throw new CorruptWalException(file, end, reason + ", although the WAL was durable up to " + proven);
        }
        if (sameBoot && !leftByKill) {
            throw new CorruptWalException(file, end, reason + ", although the machine was not restarted");
        }
    }

    /** Truncates the torn tail and deletes obsolete files. Syncs only the files that it truncates. */
    void apply(TornBytes torn) throws IOException {
        for (SegmentScan scan : kept) {
            if (scan.corruption() != null) {
                handOver(scan.base(), scan.end(), torn);
            }
        }
        for (SegmentScan scan : discarded) {
            handOver(scan.base(), scan.base(), torn);
        }
        if (skipped != null) {
            logger.error(
                    "deleting the WAL up to the end of a corrupt segment: file={} reason=\"{}\" to={}; this node does"
                            + " not need it, but replicas that do will need a full resync, and an archive that lacks it a new base backup",
                    skipped.file(),
                    skipped.reason(),
                    start);
        } else if (start > state.start()) {
            logger.warn(
                    "WAL files were deleted externally: missing_from={} missing_to={}; this node does not need them,"
                            + " but replicas that do will need a full resync",
                    state.start(),
                    start);
        }
        for (String name : names) {
            long base = SideFormat.baseOf(name);
            if (base >= 0 && (base < start || state.status() == WalState.Status.CREATING)) {
                directory.delete(name);
            } else if (name.equals(WalState.TEMPORARY)) {
                directory.delete(name);
            }
        }
        for (int i = discarded.size() - 1; i >= 0; i--) {
            deleteSegment(discarded.get(i).base(), "follows the torn record");
        }
        for (int i = 0; i < kept.size(); i++) {
            SegmentScan scan = kept.get(i);
            if (scan.corruption() == null) {
                continue;
            }
            logger.warn(
                    "truncating torn WAL tail file={} reason=\"{}\" base={} end={} sameBoot={}",
                    scan.corruption().file(),
                    scan.corruption().reason(),
                    scan.base(),
                    scan.end(),
                    sameBoot);
            if (scan.header() == null) {
                // After a sealed segment, this one is overwritten instead, so that it is not missing if that fails.
                if (i > 0 && !kept.get(i - 1).sealed()) {
                    deleteSegment(scan.base(), "no valid header");
                }
                kept.remove(i--);
            } else {
                truncate(SideFormat.logName(scan.base()), scan.end() - scan.base());
                truncate(SideFormat.sideName(scan.base()), (scan.entries() + 1) * SideFormat.SLOT);
            }
        }
    }

    private void handOver(long base, long from, TornBytes torn) throws IOException {
        String name = SideFormat.logName(base);
        if (names.contains(name) && directory.size(name) > from - base) {
            try (OpenFile segment = directory.openRead(name)) {
                torn.keep(state.identity().id(), from, segment, from - base);
            }
        }
    }

    private void truncate(String name, long size) throws IOException {
        try (OpenFile file = directory.openWrite(name)) {
            file.truncate(size);
            file.sync();
        }
    }

    private void deleteSegment(long base, String why) throws IOException {
        for (String name : List.of(SideFormat.sideName(base), SideFormat.logName(base))) {
            if (names.contains(name)) {
                logger.warn("deleting a segment of the torn WAL tail file={} reason={} end={}", name, why, end);
                directory.delete(name);
            }
        }
    }

    private static SortedSet<Long> bases(SortedSet<String> names) {
        SortedSet<Long> bases = new TreeSet<>();
        for (String name : names) {
            long base = SideFormat.baseOf(name);
            if (base >= 0) {
                bases.add(base);
            }
        }
        return bases;
    }
}
