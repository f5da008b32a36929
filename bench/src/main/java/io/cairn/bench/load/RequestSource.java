package io.cairn.bench.load;

import java.nio.ByteBuffer;

/**
 * Generates the requests that a {@link Load} sends.
 *
 * <p><i>Confined to one thread.</i>
 */
public interface RequestSource {
    /** Returns the maximum size of one request. */
    int maxBytes();

    /**
     * Appends a request.
     *
     * @return a number to pass to {@link #followUp} once the reply has arrived, or -1
     */
    long next(ByteBuffer out);

    /** Appends the second request of an operation that has two, such as a read-modify-write. */
    default void followUp(ByteBuffer out, long number) {
        throw new UnsupportedOperationException("this source has no follow-up requests");
    }
}
