package io.cairn.engine.keyspace.state;

import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link DialectHistory} of a WAL.
 *
 * <ul>
 *   <li>The history stays empty until Redis sends a command that {@linkplain JsonDialect#mayAffect may depend on the
 *       dialect}, so most replicas of Redis never record one. From then on it follows every change of the
 *       stream's source.
 *   <li>A change is durable before the first command that it applies to is appended, and is visible by the time that a
 *       reader of the WAL can see that command.
 *   <li>Changes beyond the end of the WAL, as after a truncation, are replaced by the next append.
 * </ul>
 *
 * <p>Appends must be serialized by the caller.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DialectUsage {
    /** Durably replaces the history in a data directory. */
    public interface Recorder {
        void record(DialectHistory history) throws IOException;
    }

    private final LongSupplier walStart;
    private final Recorder recorder;
    private volatile DialectHistory history;
    private volatile @Nullable DialectHistory followed; // the source with which the history continues

    /** Starts with the recorded history. */
    public DialectUsage(DialectHistory recorded, LongSupplier walStart, Recorder recorder) {
        this.history = recorded;
        this.walStart = walStart;
        this.recorder = recorder;
    }

    /** Returns the usage of a keyspace that has no WAL. */
    static DialectUsage unrecorded() {
        return new DialectUsage(DialectHistory.NONE, () -> 0, history -> {});
    }

    /** Returns the history. */
    public DialectHistory history() {
        return history;
    }

    /** Must be called before this node appends its own commands. */
    public void lead(long walEnd) {
        follow(DialectHistory.NONE, false, walEnd);
    }

    /**
     * Appends a record of a primary's stream.
     *
     * @param source the history of that stream
     * @param isAmbiguous whether a command of the record may depend on the dialect
     */
    public void receive(DialectHistory source, boolean isAmbiguous, long walEnd, Runnable append) {
        follow(source, isAmbiguous, walEnd);
        append.run();
    }

    private void follow(DialectHistory source, boolean isAmbiguous, long walEnd) {
        if ((history.isEmpty() && (!isAmbiguous || source.endOfRedis() <= walEnd)) || source.equals(followed)) {
            return;
        }
        DialectHistory next = history.continuedAs(source, walEnd);
        if (!next.equals(history)) {
            next = next.within(walStart.getAsLong(), Long.MAX_VALUE);
            try {
                recorder.record(next);
            } catch (IOException e) {
                throw new StorageException("MISCONF the JSON dialect could not be recorded: " + e.getMessage(), e);
            }
            history = next;
        }
        followed = history.isEmpty() ? null : source;
    }
}
