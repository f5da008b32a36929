package io.cairn.server.backup.storage;

import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.exception.SdkServiceException;

/**
 * Repeats a read of a bucket during an outage that outlasts the retries of the client. A large restore makes so many requests
 * that it would otherwise rarely complete.
 *
 * <p>A service that has never answered is taken for a wrong address, which fails at once.
 *
 * <p><i>Thread-safe.</i>
 */
final class ReadRetries {
    /** How long a tool bears an outage. The server repeats its failed work by itself, and must not be delayed. */
    static final long TOOL_MILLIS = 60_000;

    private static final long FIRST_PAUSE_MILLIS = 250;
    private static final long MAX_PAUSE_MILLIS = 4_000;
    private static final int REQUEST_TIMEOUT = 408;
    private static final int SERVER_ERROR = 500;
    private static final int NOT_IMPLEMENTED = 501;

    /** Lets time pass. */
    interface Pause {
        void sleep(long millis) throws InterruptedException;
    }

    private final long maxMillis;
    private final LongSupplier monotonicMillis;
    private final Pause pause;
    private volatile boolean hasAnswered;

    /** @param maxMillis how long after its first failure a read is still repeated; 0 for never */
    ReadRetries(long maxMillis, LongSupplier monotonicMillis, Pause pause) {
        this.maxMillis = maxMillis;
        this.monotonicMillis = monotonicMillis;
        this.pause = pause;
    }

    ReadRetries(long maxMillis) {
        this(maxMillis, () -> TimeUnit.NANOSECONDS.toMillis(Stopwatch.nanos()), Thread::sleep);
    }

    /** Returns the result of a request, or throws its last {@link SdkException}. */
    <T> T call(Supplier<T> request) throws InterruptedIOException {
        long failedMillis = 0;
        for (long pauseMillis = 0; ; ) {
            try {
                T result = request.get();
                hasAnswered = true;
                return result;
            } catch (SdkException e) {
                failedMillis = pauseMillis == 0 ? monotonicMillis.getAsLong() : failedMillis;
                if (!mayPass(e) || monotonicMillis.getAsLong() - failedMillis >= maxMillis) {
                    throw e;
                }
            }
            pauseMillis = Math.clamp(2 * pauseMillis, FIRST_PAUSE_MILLIS, MAX_PAUSE_MILLIS);
            try {
                pause.sleep(pauseMillis);
            } catch (InterruptedException e) {
                throw new InterruptedIOException("cancelled");
            }
        }
    }

    private boolean mayPass(SdkException e) {
        if (e instanceof SdkServiceException refused) {
            hasAnswered = true;
            int status = refused.statusCode();
            return (status >= SERVER_ERROR && status != NOT_IMPLEMENTED)
                    || status == REQUEST_TIMEOUT
                    || refused.isThrottlingException();
        }
        return hasAnswered
                && Stream.<Throwable>iterate(e, cause -> cause != null, Throwable::getCause)
                        .anyMatch(IOException.class::isInstance);
    }
}
