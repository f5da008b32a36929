package io.cairn.engine.offline;

/**
 * Tells a load where to resume and receives its progress. All positions refer to the input.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public interface LoadSteps {
    /** For a load that starts from the beginning, at this wall time, and cannot be resumed. */
    static LoadSteps startingAt(long begunMillis) {
        return () -> begunMillis;
    }

    /** Returns the position up to which the input is already loaded. */
    default long position() {
        return 0;
    }

    /** Returns the database selected at {@link #position()}, or -1 for none. */
    default int db() {
        return -1;
    }

    /** Returns the position at which commands follow the complete keys, or -1 while keys are being loaded. */
    default long commandsFrom() {
        return -1;
    }

    /** Returns the start time of the load in Unix milliseconds. Keys that had expired by then may be skipped. */
    long begunMillis();

    /**
     * Reports that everything before {@code position} has been delivered. Call it after each key, and periodically
     * after commands.
     */
    default void reached(long position, int db) {}

    /** Reports that all complete keys have been delivered and that commands start at the given position. */
    default void keysEnd(long commandsFrom) {}
}
