package io.cairn.engine;

import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.wal.ThreadEnd;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that runs a background task in rounds. PeriodicTask follow each other immediately while there is more work.
 * Otherwise the next one starts after a delay, or when the thread is woken after a write.
 *
 * <p><i>Thread-safe.</i>
 */
final class PeriodicTask {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);
    /** The work of the task. */
    @FunctionalInterface
    interface Round {
        /** Does a bounded amount of work and returns whether the next round should start immediately. */
        boolean run() throws IOException;
    }

    private final EngineContext handle;
    private final Round round;
    private final LongSupplier delayMillis;
    private final Thread thread;
    private volatile boolean closed;
    private volatile long offset = -1; // applied offset at the start of the last round
    private @Nullable String lastFailure;

    PeriodicTask(String name, long delayMillis, EngineContext handle, Round round) {
        this(name, () -> delayMillis, handle, round);
    }

    /**
     * @param delayMillis supplies the delay before the next round
     */
    PeriodicTask(String name, LongSupplier delayMillis, EngineContext handle, Round round) {
        this.delayMillis = delayMillis;
        this.handle = handle;
        this.round = round;
        this.thread = new Thread(this::run, name);
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Runs one round on the calling thread. For use when the task's thread is not started. */
    boolean runOnce() throws IOException {
        return round.run();
    }

    private void run() {
        while (!closed) {
            boolean hasMore = false;
            Keyspace keyspace = handle.keyspace();
            offset = keyspace.state().offset();
            try {
                hasMore = runOnce();
                lastFailure = null;
            } catch (StoreFullException e) {
                // The start and end of a full disk are logged elsewhere.
                LOG.debug("background task is waiting for disk space", e);
            } catch (IOException | RuntimeException | Error e) { // an out-of-memory condition may be transient
                if (handle.keyspace() == keyspace) { // otherwise the failure is due to the keyspace being replaced
                    report(e);
                }
            }
            if (!hasMore && !closed) {
                LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(delayMillis.getAsLong()));
            }
        }
    }

    /** Logs a persistent failure once rather than in every round. */
    private void report(Throwable e) {
        String failure = String.valueOf(e);
        if (!failure.equals(lastFailure)) {
            LOG.error("background task failed; will retry thread={}", thread.getName(), e);
            lastFailure = failure;
        }
    }

    /** Starts the next round if anything has been written since the last one started. */
    void wakeIfWritten() {
        if (handle.keyspace().state().offset() != offset) {
            wake();
        }
    }

    /** Starts the next round now. */
    void wake() {
        LockSupport.unpark(thread);
    }

    /** Prevents further rounds. */
    void stop() {
        closed = true;
        LockSupport.unpark(thread);
    }

    /** Waits for the current round to finish. Call it after {@link #stop}. */
    void join() {
        ThreadEnd.await(thread);
    }
}
