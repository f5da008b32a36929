package io.cairn.server.persistence;

import io.cairn.platform.threads.PeriodicTask;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the dump file according to the {@code save} directive: after the given number of seconds and changes, and at
 * shutdown. The {@code save-points} thread checks once per second, and retries a failed save after a few seconds.
 *
 * <p>A save that would leave too little disk space for writes is aborted, and retried when more space is free or after
 * ten minutes.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SavePoints implements AutoCloseable {
    private static final long POLL_MILLIS = 1000;
    private static final long RETRY_SECONDS = 5;
    private static final long SPACE_RETRY_SECONDS = 600;
    private static final String MISCONF =
            "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that"
                    + " may modify the data set are disabled, because this instance is configured to report errors during"
                    + " writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs"
                    + " for details about the RDB error.";

    private final Configuration configuration;
    private final SaveCommands saves;
    private final PeriodicTask task;
    // The free bytes above min-free-disk-bytes when the last save started; confined to the thread.
    private long spaceBefore;

    /** Creates an instance that is inactive until {@link #start}. */
    public SavePoints(Configuration configuration, SaveCommands saves) {
        this.configuration = configuration;
        this.saves = saves;
        this.task = saves.scheduler().task("save-points", POLL_MILLIS, this::check);
    }

    /** Starts the periodic check. */
    public void start() {
        saves.beginWithData();
        task.startDelayed();
    }

    private void check() {
        long space = saves.usableBytes() - configuration.number(Directives.MIN_FREE);
        boolean begins = !saves.isInProgress() && isDue(space);
        if (begins) {
            spaceBefore = space;
        }
        if (space < 0 && (begins || saves.isInProgress())) {
            saves.yieldDiskSpace();
        } else if (begins) {
            saves.saveAsDue();
        }
    }

    private boolean isDue(long space) {
        long rested = saves.secondsSinceAttempt();
        boolean mayTry = saves.lacksSpace()
                ? space > spaceBefore || rested > SPACE_RETRY_SECONDS
                : !saves.lastFailed() || rested > RETRY_SECONDS;
        long seconds = saves.secondsSinceSave();
        long changes = saves.isReplaced() ? Long.MAX_VALUE : saves.changes();
        List<Configuration.SavePoint> points = configuration.savePoints();
        return mayTry && points.stream().anyMatch(point -> changes >= point.changes() && seconds > point.seconds());
    }

    /** Returns the error reply for a write, or null if writes are allowed. */
    public @Nullable String refusesWrite() {
        boolean isTold = saves.lastFailed() && !saves.lacksSpace();
        return isTold
                        && configuration.isYes(Directives.STOP_WRITES)
                        && !configuration.savePoints().isEmpty()
                ? MISCONF
                : null;
    }

    /** Returns whether a shutdown without SAVE or NOSAVE must write the dump file. */
    public boolean savesAtEnd() {
        return !configuration.savePoints().isEmpty() && !saves.isUpToDate();
    }

    /** Stops starting new saves. */
    @Override
    public void close() {
        task.stop();
    }
}
