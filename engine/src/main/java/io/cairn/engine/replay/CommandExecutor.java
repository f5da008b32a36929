package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.RowToucher;
import io.cairn.engine.types.ElementToucher;
import io.cairn.platform.time.Stopwatch;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands from the WAL or a replication stream. It is the engine's interface to the command table.
 *
 * <p><i>Thread-safe.</i>
 */
public interface CommandExecutor {
    /**
     * Executes one command. The batch must be in streaming mode and hold the stripes of the command's keys.
     *
     * @throws UnexecutableException if the command is unknown or fails; the caller rolls back its changes
     */
    void execute(CommandBatch batch, int db, byte[][] args);

    /**
     * Returns the key of a command that may be part of a run, or null. Such a command has valid arguments as far as
     * they locate keys, accesses only that key, and is not exclusive.
     */
    default byte @Nullable [] simpleKey(byte[][] args) {
        return null;
    }

    /**
     * Like {@link #execute}, for a command of a run, which begins when the previous one has ended.
     *
     * @param beganNanos that time on the {@link Stopwatch}
     * @return the time at which this command has ended
     */
    default long executeInRun(CommandBatch batch, int db, byte[][] args, long beganNanos) {
        execute(batch, db, args);
        return Stopwatch.nanos();
    }

    /** Returns the command under its original name, if the server that wrote it has renamed it. */
    default byte[][] withOriginalName(byte[][] args) {
        return args;
    }

    /** Returns whether a replica skips a known command that fails instead of stopping at it. */
    default boolean skipsErrors() {
        return false;
    }

    /** Returns whether the command must run while no other batch is in progress. */
    boolean isExclusive(byte[][] args);

    /** Returns whether the command may read the values of its keys, and not only their heads. */
    default boolean readsValues(byte[][] args) {
        return true;
    }

    /** Returns whether a large argument of the command may be copied into one row, instead of being divided among many. */
    default boolean copiesArguments(byte[][] args) {
        return true;
    }

    /** Returns what loads the rows of the command without executing it, or null if there is no such thing. */
    default @Nullable DryRun dryRun(int db, byte[][] args) {
        return null;
    }

    /**
     * Adds the command's key to those that are touched, if it has exactly one. The command may be invalid.
     *
     * @return whether the command also names {@linkplain #touchElements elements}
     */
    default boolean touchKey(byte[][] args, RowToucher into) {
        return false;
    }

    /** Adds the elements that the command looks up to those that are touched. The command may be invalid. */
    default void touchElements(byte[][] args, ElementToucher into) {}

    /** Passes each key of the command and its database to {@code each}. {@code db} is the selected database. */
    void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each);

    /** Like {@link #keys}, but may leave out the keys that the command only reads. */
    default void writtenKeys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
        keys(db, args, each);
    }
}
