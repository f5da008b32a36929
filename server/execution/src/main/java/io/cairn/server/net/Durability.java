package io.cairn.server.net;

/**
 * Decides which replies wait for fsync: with {@code appendfsync always}, those whose WAL position is not yet durable.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Durability {
    /** Whether replies that wait for the position may be sent. */
    boolean isReached(long durablePosition);

    /** Whether the WAL has failed, so that no further position will be reached. */
    boolean hasFailed();

    /** Requests a sync up to the position; {@link Loop#durable()} is called when it is durable. */
    void request(long durablePosition);
}
