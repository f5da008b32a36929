package io.cairn.engine.task;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.threads.PeriodicTask;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A periodic task that is retried after any failure, and that can be woken after a write.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Task {
    // Operators know these messages under the name of the janitor.
    private static final Logger LOG = LoggerFactory.getLogger("io.cairn.engine.maintenance.Janitor");

    /** Does a bounded amount of work and returns whether there is more. */
    @FunctionalInterface
    public interface Round {
        boolean run() throws IOException;
    }

    public final PeriodicTask thread;
    private final String name;
    private final EngineContext context;
    public final Round round;
    private volatile long offset = -1; // applied offset at the start of the last round
    private @Nullable String lastFailure; // a persistent failure is logged only once

    public Task(String name, LongSupplier delayMillis, EngineContext context, Round round) {
        this.name = name;
        this.context = context;
        this.round = round;
        thread = context.scheduler().task(name, delayMillis, this::run);
    }

    private boolean run() {
        Keyspace keyspace = context.keyspace();
        offset = keyspace.state().offset();
        try {
            boolean hasMore = round.run();
            lastFailure = null;
            return hasMore;
        } catch (StoreFullException e) {
            // The start and end of a full disk are logged elsewhere.
            LOG.debug("background task is waiting for disk space", e);
        } catch (IOException | RuntimeException | Error e) { // an out-of-memory condition may be transient
            // A failure is expected if the keyspace has been replaced.
            if (context.keyspace() == keyspace && !e.toString().equals(lastFailure)) {
                LOG.error("background task failed; will retry thread={}", name, e);
                lastFailure = e.toString();
            }
        }
        return false;
    }

    /** Starts the next round if anything has been written since the last one started. */
    public void wakeIfWritten() {
        if (context.keyspace().state().offset() != offset) {
            thread.wake();
        }
    }
}
