package io.cairn.wal;

import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a WAL, creating or recovering it as necessary.
 *
 * <ol>
 *   <li>Read the identity file. If there is neither an identity file nor a segment, write one with status
 *       <i>creating</i>.
 *   <li>Examine the segments ({@link Recovery}). Fail without changing anything if a crash cannot explain their state.
 *   <li>Sync the directory, truncate the torn tail, delete obsolete files, sync the directory again, and seal all
 *       segments but the last.
 *   <li>Rewrite all data that is not proven durable, then sync the files and the directory, so that everything
 *       recovered is durable. A sync alone is not enough: after a failed sync the kernel marks pages as clean that
 *       never reached the disk.
 *   <li>Write the identity file with status <i>open</i> and the current boot id.
 * </ol>
 *
 * <p>The procedure is idempotent: after a crash at any step, running it again gives the same result.
 *
 * <p><i>Confined to the thread that opens the WAL.</i>
 */
final class WalOpener {
    private static final Logger logger = LoggerFactory.getLogger(WalOpener.class);

    private final Directory directory;
    private final Closeable lock;
    private final WalOptions options;
    private final Supplier<String> newId;
    private final String bootId;

    WalOpener(Directory directory, Closeable lock, WalOptions options, Supplier<String> newId) {
        this.directory = directory;
        this.lock = lock;
        this.options = options;
        this.newId = newId;
        this.bootId = options.bootId().get();
    }

    Wal open(long basePosition, int baseDb, long nowMillis, TornBytes torn) throws IOException {
        WalState state = WalState.read(directory);
        boolean created = state == null || state.status() == WalState.Status.CREATING;
        if (state == null || created) {
            state = begin(state, basePosition);
        }
        Recovery recovery = Recovery.examineNeeded(directory, state, bootId, basePosition);
        // Deletions are based on the identity file, which may be only in the page cache if the process was killed.
        directory.sync();
        recovery.apply(torn);
        List<Segment> segments = segments(recovery, baseDb, created ? nowMillis : 0);
        WalIdentity identity = state.identity().reachingTo(recovery.start());
        new WalState(WalState.Status.OPEN, options.policy(), recovery.start(), recovery.end(), identity, bootId)
                .write(directory);
        RecoveryReport report =
                new RecoveryReport(created, recovery.closedCleanly(), recovery.sameBoot(), recovery.end(), identity);
        logger.info(
                "WAL opened id={} previous={} previousEnd={} start={} end={} segments={} created={} closedCleanly={}"
                        + " sameBoot={}",
                identity.id(),
                identity.previousId(),
                identity.previousEnd(),
                recovery.start(),
                recovery.end(),
                segments.size(),
                created,
                report.closedCleanly(),
                report.sameBoot());
        return new Wal(directory, lock, options, bootId, report, segments);
    }

    private WalState begin(@Nullable WalState unfinished, long basePosition) throws IOException {
        if (unfinished == null) {
            for (String name : directory.list()) {
                if (SideFormat.baseOf(name) >= 0) {
                    throw new CorruptWalException(WalState.FILE, -1, "segments exist but the identity file is missing");
                }
            }
        }
        WalIdentity identity = WalIdentity.of(newId.get());
        WalState state =
                new WalState(WalState.Status.CREATING, options.policy(), basePosition, basePosition, identity, bootId);
        state.write(directory);
        return state;
    }

    private List<Segment> segments(Recovery recovery, int baseDb, long createdMillis) throws IOException {
        // A footer implies that the next segment exists, and a killed process may not have made its creation durable.
        directory.sync();
        List<Segment> segments = new ArrayList<>();
        SegmentScan lastSealed = null;
        for (SegmentScan scan : recovery.kept()) {
            Segment segment = Segment.recovered(directory, scan);
            segments.add(segment);
            if (scan.sealed()) {
                lastSealed = scan;
            } else if (!recovery.closedCleanly()) {
                segment.rewrite(recovery.proven());
            }
        }
        if (lastSealed != null && !recovery.closedCleanly()) {
            rewriteFooter(lastSealed);
        }
        for (int i = 0; i < segments.size() - 1; i++) {
            Segment segment = segments.get(i);
            if (!segment.sealed()) {
                segment.sync();
                segment.writeFooter();
                segment.seal();
            }
        }
        Segment last = segments.isEmpty() ? null : segments.get(segments.size() - 1);
        if (last == null || last.sealed()) {
            long millis = last == null ? createdMillis : last.millis();
            int db = last == null ? baseDb : last.db();
            last = Segment.create(directory, new SideFormat.Header(recovery.end(), millis, db));
            segments.add(last);
        }
        last.sync();
        directory.sync();
        return segments;
    }

    /**
     * Rewrites and syncs the newest footer, which is only in the page cache if the process died right after writing it.
     * Earlier footers are durable, because each was synced before the next was written.
     */
    private void rewriteFooter(SegmentScan scan) throws IOException {
        try (OpenFile side = directory.openWrite(SideFormat.sideName(scan.base()))) {
            side.write(
                    SideFormat.footer(scan.base(), scan.end(), scan.entries()), SideFormat.SLOT * (scan.entries() + 1));
            side.sync();
        }
    }
}
