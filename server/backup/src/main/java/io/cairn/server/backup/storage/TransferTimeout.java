package io.cairn.server.backup.storage;

import io.cairn.platform.time.Clock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The time limit of one file's transfer.
 *
 * <p><i>Thread-safe.</i>
 */
public interface TransferTimeout {
    /** No limit. */
    TransferTimeout NONE = bytes -> () -> false;

    /** Starts the limit for a file of the given size. The result tells whether it has expired. */
    BooleanSupplier start(long bytes);

    /**
     * A limit of some seconds, plus one per MiB.
     *
     * @param seconds the current value of {@code archive-command-timeout}; 0 for no limit
     */
    static TransferTimeout of(Clock clock, LongSupplier seconds) {
        return bytes -> {
            long startMillis = clock.monotonicMillis();
            return () -> {
                long limit = seconds.getAsLong();
                return limit > 0 && (clock.monotonicMillis() - startMillis) / 1000 >= limit + (bytes >> 20);
            };
        };
    }
}
