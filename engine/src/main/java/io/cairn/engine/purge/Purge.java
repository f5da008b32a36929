package io.cairn.engine.purge;

import io.cairn.engine.directory.PastTime;
import io.cairn.engine.directory.PurgeRecord;
import io.cairn.engine.purge.PurgeStatus.State;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.task.Task;
import io.cairn.platform.SystemError;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes deleted data from all files of the data directory on request, and knows the time before which none remains. A
 * {@link PurgeRun} does the work for one request.
 *
 * <pre>
 *   any state but IN_PROGRESS --start-------------------------------> IN_PROGRESS
 *   IN_PROGRESS               --an obstacle lasts-------------------> HELD, and back when it has gone
 *   IN_PROGRESS, HELD         --complete, cancel, or a step fails---> OK, CANCELLED, NO_SPACE or ERR
 * </pre>
 *
 * <p>Only OK advances the time, which is durable by then. A request does not survive a restart.
 *
 * <p>Deleted data can be in these places, and the other files of a data directory have no keys or values:
 *
 * <ul>
 *   <li>Live rows can have popped items in the end blocks of a list, and removed members in the bounds and the rank index
 *       of a sorted set. {@code RemnantSweep} rewrites those rows.
 *   <li>For dropped values and flushed databases, a purge waits for the garbage collector. {@code OrphanSweep} removes the rows
 *       that have lost their garbage marker.
 *   <li>It waits for the {@code TemporaryKeys} of transfers.
 *   <li>SST and blob files are compacted until none has an earlier tombstone or a replaced row ({@code PurgePasses}). The
 *       memory engine writes a new image.
 *   <li>{@code MetadataPurge} starts a new manifest and copy of it, a new {@code LOG} of RocksDB, and a new journal.
 *   <li>{@code KEY_FILTER}, {@code HOT_ROWS} and {@code hints/} are deleted.
 *   <li>{@code rollback/} and the WAL are deleted once they are not needed for a rollback, a restart or a pin.
 *   <li>In {@code search/}, {@code SegmentPurge} rewrites the segments that have deleted documents, and keeps one commit.
 *   <li>A purge waits for checkpoints, other generations, temporary files, {@code archive/part}, {@code archive/rest/},
 *       and deleted files that are still open.
 *   <li>It names RDB and AOF files, {@code replaced/}, {@code cut-off/} and repair reports, and waits for the operator to
 *       remove them.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Purge {
    private static final Logger LOG = LoggerFactory.getLogger(Purge.class);
    private static final long POLL_MILLIS = 100;
    private static final long IDLE_MILLIS = 1000;

    private final PurgeRun.Node node;
    private final PurgeRecord record;
    private volatile PurgeSurroundings surroundings = PurgeSurroundings.NONE;
    private volatile PurgeStatus status = PurgeStatus.of(State.NONE); // written under this
    private volatile @Nullable PurgeRun run; // written under this
    public final Task task;

    public Purge(PurgeRun.Node node) {
        this.node = node;
        this.record = node.data().purgeRecord();
        this.task = new Task("purge", this::delayMillis, node.context(), this::runOnce);
    }

    /** Connects the rest of the server. */
    public void surroundings(PurgeSurroundings ofServer) {
        surroundings = ofServer;
    }

    public PurgeStatus status() {
        return status;
    }

    /** Returns the time in Unix milliseconds before which no deleted data remains on this node, or 0 if none is known. */
    public long purgedBeforeMillis() {
        return record.millis();
    }

    /** Starts a purge, which replaces one that is held. Returns false if one is in progress. */
    public synchronized boolean start() {
        if (status.state() == State.IN_PROGRESS) {
            return false;
        }
        cancel();
        run = new PurgeRun(node, surroundings, new PastTime(node.context().clock()));
        status = PurgeStatus.of(State.IN_PROGRESS);
        LOG.info("purge started");
        task.thread.wake();
        return true;
    }

    /** Cancels the purge. Returns false if none is in progress or held. */
    public synchronized boolean cancel() {
        PurgeRun current = run;
        if (current != null) {
            current.cancel();
            report(current, PurgeStatus.of(State.CANCELLED));
        }
        return current != null;
    }

    private long delayMillis() {
        return status.state() == State.IN_PROGRESS ? POLL_MILLIS : IDLE_MILLIS;
    }

    private boolean runOnce() throws IOException {
        PurgeRun current = run;
        if (current != null) {
            report(current, advance(current));
        }
        if (run == null) {
            node.context().onRelocation(null); // a sweep may have been abandoned
        }
        record.followClock();
        return false;
    }

    private PurgeStatus advance(PurgeRun current) {
        try {
            return current.advance();
        } catch (IOException | RuntimeException | Error e) {
            if (current.isKeyspaceReplaced()) {
                return PurgeStatus.of(State.IN_PROGRESS); // the next round starts over
            }
            current.cancel();
            if (e instanceof CancellationException) {
                return PurgeStatus.of(State.CANCELLED);
            }
            LOG.error("purge failed", e);
            boolean isFull = e instanceof StoreFullException || SystemError.NO_SPACE.isReportedBy(e);
            return PurgeStatus.of(isFull ? State.NO_SPACE : State.ERR);
        }
    }

    private synchronized void report(PurgeRun of, PurgeStatus next) {
        if (of != run || next.equals(status)) {
            return;
        }
        if (next.state() == State.HELD && status.state() != State.HELD) {
            LOG.warn(
                    "purge is waiting, because deleted data is held back held_by=\"{}\"",
                    String.join(",", next.obstacles()));
        } else if (next.state() != State.HELD && next.state() != State.IN_PROGRESS) {
            run = null;
            LOG.info("purge ended status={} purged_before_time={}", next.state().code(), record.millis() / 1000);
        }
        status = next;
    }
}
