package io.cairn.server.stats;

/**
 * What one call of a command has cost.
 *
 * <p><i>Immutable.</i>
 *
 * @param runNanos the time for which it ran, without its waits for the disk
 * @param diskNanos the time for which it waited for its rows, on any thread
 * @param diskReads its lookups that the caches could not answer
 * @param writtenBytes the size of the rows that it has set or deleted, before compression
 */
public record CommandCost(long runNanos, long diskNanos, long diskReads, long writtenBytes) {
    /** The latency. */
    public long nanos() {
        return runNanos + diskNanos;
    }
}
