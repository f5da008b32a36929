package io.cairn.server.search.index;

import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.SegmentReader;

/**
 * Commits the indexes and verifies their checksums, so that the indexer never waits for a sync or a long read. Lucene
 * checks only small files when it opens them, so every segment is verified after a start, once a day, and when a search
 * has failed unexpectedly.
 *
 * <p><i>Confined to the upkeep thread.</i>
 */
final class Upkeep {
    private static final long VERIFY_NANOS = TimeUnit.DAYS.toNanos(1);

    /** The segments that remain to be verified, and when the pass began. */
    private record Pass(Deque<String> segments, long nanos) {}

    private final Map<OpenIndex, Pass> passes = new WeakHashMap<>();

    /** Commits what is due and verifies a segment of each index. Returns whether there is more to verify. */
    boolean run(Collection<Index> indexes) {
        boolean hasMore = false;
        for (Index index : indexes) {
            OpenIndex open = index.open;
            if (open == null || !open.isReady()) {
                continue;
            }
            try {
                if (open.isCommitDue()) {
                    open.commit();
                }
                hasMore |= verify(index, open);
            } catch (IOException | RuntimeException | VirtualMachineError | AssertionError e) {
                if (!open.pending().isOutdated()) { // otherwise it has been closed meanwhile
                    index.reported = e;
                    open.pending().outdate();
                }
            }
        }
        return hasMore;
    }

    private boolean verify(Index index, OpenIndex open) throws IOException {
        Pass pass = passes.get(open);
        boolean begins = pass == null
                || (pass.segments().isEmpty() && (index.isSuspect || Stopwatch.nanos() - pass.nanos() >= VERIFY_NANOS));
        PendingWrites.Snapshot snapshot =
                begins || !Objects.requireNonNull(pass).segments().isEmpty()
                        ? open.pending().snapshot()
                        : null;
        if (snapshot == null) {
            return false;
        }
        try {
            Map<String, LeafReader> segments = new LinkedHashMap<>();
            snapshot.reader()
                    .leaves()
                    .forEach(leaf -> segments.put(((SegmentReader) leaf.reader()).getSegmentName(), leaf.reader()));
            if (begins || pass == null) {
                boolean isJustWritten = pass == null && open.isNew();
                pass = new Pass(new ArrayDeque<>(isJustWritten ? Set.of() : segments.keySet()), Stopwatch.nanos());
                passes.put(open, pass);
                index.isSuspect &= isJustWritten;
            }
            LeafReader segment = segments.get(pass.segments().poll()); // a merge has verified one that is gone
            if (segment != null) {
                checkIntegrity(segment, index);
            }
            return !pass.segments().isEmpty();
        } finally {
            snapshot.reader().decRef();
        }
    }

    /** A file that cannot be read is as useless as a corrupt one. */
    private static void checkIntegrity(LeafReader segment, Index index) throws CorruptIndexException {
        try {
            segment.checkIntegrity();
        } catch (IOException e) {
            throw new CorruptIndexException(String.valueOf(e.getMessage()), index.name(), e);
        }
    }
}
