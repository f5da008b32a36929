package io.cairn.server.backup;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time limit of one file's transfer: {@code archive-command-timeout}, plus a second per MiB. It starts when it is
 * created, and follows changes of the directive.
 *
 * <p><i>Thread-safe.</i>
 */
final class TransferTimeout {
    private static final long MIN_BYTES_PER_SECOND = 1 << 20;

    private final LongSupplier seconds;
    private final long extraSeconds;
    private final long startNanos = System.nanoTime();

    /** @param seconds 0 for no limit */
    TransferTimeout(LongSupplier seconds, long bytes) {
        this.seconds = seconds;
        this.extraSeconds = bytes / MIN_BYTES_PER_SECOND;
    }

    boolean hasExpired() {
        long timeout = seconds.getAsLong();
        return timeout > 0 && TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) >= timeout + extraSeconds;
    }
}
