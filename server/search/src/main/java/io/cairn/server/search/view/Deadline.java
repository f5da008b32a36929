package io.cairn.server.search.view;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandException;
import java.util.concurrent.TimeUnit;

/**
 * Ends a query that takes too long, or that a role change or a shutdown is waiting for.
 *
 * <p><i>Confined to the searching thread.</i>
 */
public final class Deadline {
    private static final int STEPS_PER_CHECK = 256;

    private final EngineContext context;
    private final long limitNanos;
    private long startNanos = Stopwatch.nanos();
    private int steps;
    private Runnable onCheck = () -> {};

    /** Starts now. A limit of 0 is none. */
    public Deadline(EngineContext context, long limitMillis) {
        this.context = context;
        this.limitNanos = limitMillis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(limitMillis);
    }

    /** Starts again, for the next read of a cursor. */
    public void restart() {
        startNanos = Stopwatch.nanos();
    }

    /** Sets a task that runs regularly while the query does. */
    void onCheck(Runnable task) {
        onCheck = task;
    }

    /** Counts a small step, and checks now and then. */
    public void step() {
        if (++steps % STEPS_PER_CHECK == 0) {
            check();
        }
    }

    /** Throws the error reply if the query must end. */
    public void check() {
        onCheck.run();
        if (Stopwatch.nanos() - startNanos > limitNanos) {
            throw new CommandException("Timeout limit was reached");
        }
        if (context.isPreempted() && !context.isExclusive()) {
            throw new CommandException("TRYAGAIN The query was aborted by a role change, a resync or a shutdown");
        }
    }
}
