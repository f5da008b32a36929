package io.cairn.engine.keyspace.state;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Tracks the module types that a keyspace has used, so that their values and commands never reach a release that lacks
 * them.
 *
 * <ul>
 *   <li>A type is recorded in the data directory before its first command is appended to the WAL.
 *   <li>By the time that a reader of the WAL can see such a command, {@link #newestAfter} reports its type.
 * </ul>
 *
 * <p>Appends must be serialized by the caller.
 *
 * <p><i>Thread-safe.</i>
 */
public final class TypeUsage {
    /** Durably records that a data directory uses a type. */
    public interface Recorder {
        void record(ValueType type) throws IOException;
    }

    private final Recorder recorder;
    /** By type code, the WAL offset after the type's last command. */
    private final AtomicLongArray ends = new AtomicLongArray(ValueType.NEWEST.code() + 1);

    private volatile ValueType newest;

    /** Starts with the newest type that is recorded, whose commands may be anywhere in the WAL up to its end. */
    public TypeUsage(ValueType recorded, long walEnd, Recorder recorder) {
        this.newest = recorded;
        this.recorder = recorder;
        ends.set(recorded.code(), walEnd);
    }

    /** Returns the usage of a keyspace that has no WAL. */
    static TypeUsage unrecorded() {
        return new TypeUsage(ValueType.BASELINE, 0, type -> {});
    }

    /** Returns the newest type that has ever been used. */
    public ValueType newest() {
        return newest;
    }

    /** Returns the newest type that the WAL may use after an offset. */
    public ValueType newestAfter(long offset) {
        for (int code = newest.code(); code > ValueType.BASELINE.code(); code--) {
            if (ends.get(code) > offset) {
                return ValueType.of(code);
            }
        }
        return ValueType.BASELINE;
    }

    /** Must be called before commands whose newest type is {@code type} are appended, and followed by {@link #end}. */
    void begin(ValueType type) {
        if (type.isNewerThan(newest)) {
            try {
                recorder.record(type);
            } catch (IOException e) {
                throw new StorageException(
                        "MISCONF the first use of type " + type.typeName() + " could not be recorded: "
                                + e.getMessage(),
                        e);
            }
            newest = type;
        }
        if (type != ValueType.BASELINE) {
            ends.set(type.code(), Long.MAX_VALUE);
        }
    }

    /** Completes an append, whether or not it has succeeded. */
    void end(ValueType type, long walEnd) {
        if (type != ValueType.BASELINE) {
            ends.set(type.code(), walEnd);
        }
    }

    /** Returns the usage for a truncated or copied WAL. */
    TypeUsage restartedAt(long walEnd) {
        return new TypeUsage(newest, walEnd, recorder);
    }
}
