package io.cairn.wal;

import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that appends and syncs share: the end, the durable position, and whether the WAL is closed or has failed.
 * After the first storage failure the WAL permanently rejects writes.
 *
 * <p><i>Thread-safe.</i>
 */
final class WalStatus {
    private static final Logger logger = LoggerFactory.getLogger(WalStatus.class);

    private final Listeners<Consumer<IOException>> listeners = new Listeners<>();
    private volatile @Nullable IOException first;
    private volatile long end;
    private volatile long durable;
    private volatile boolean closed;

    WalStatus(long recoveredEnd) {
        end = recoveredEnd;
        durable = recoveredEnd;
    }

    long end() {
        return end;
    }

    void end(long position) {
        end = position;
    }

    long durable() {
        return durable;
    }

    void durable(long position) {
        durable = position;
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
    }

    /** Latches a failure, notifies the listeners if it is the first, and returns the exception to throw. */
    WalFailedException fail(Throwable thrown) {
        IOException cause = thrown instanceof IOException failed ? failed : new IOException(thrown.toString(), thrown);
        WalFailedException latched = new WalFailedException(cause);
        boolean isFirst;
        synchronized (this) {
            isFirst = first == null;
            if (isFirst) {
                first = cause;
            }
        }
        if (isFirst) {
            logger.error("WAL stopped after a storage failure end={} durable={}", end, durable, cause);
            listeners.each(listener -> listener.accept(latched));
        }
        return latched;
    }

    @Nullable
    IOException failure() {
        return first;
    }

    void requireUsable() throws IOException {
        IOException cause = first;
        if (cause != null) {
            throw new WalFailedException(cause);
        }
        if (closed) {
            throw new IOException("The WAL is closed");
        }
    }

    Subscription onFailure(Consumer<IOException> listener) {
        return listeners.add(listener);
    }
}
