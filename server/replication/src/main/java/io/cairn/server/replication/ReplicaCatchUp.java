package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.replication.primary.AckWaiters;
import io.cairn.replication.primary.ReplicaFeeds;
import io.cairn.server.command.admin.ServerCommands;
import io.cairn.server.execution.Pause;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A primary's graceful shutdown: it pauses writes and waits until its replicas have caught up, so that whichever
 * replaces it loses no data.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplicaCatchUp implements ServerCommands.Replicas {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCatchUp.class);

    private static final long AWAIT_ONE_MILLIS = 1_000;

    private final Engine engine;
    private final ReplicaFeeds feeds;
    private final Pause pause;
    private final LongSupplier maxMillis;
    private volatile @Nullable CompletableFuture<Boolean> waiting;
    private volatile boolean isOver;

    /**
     * @param maxMillis how long to wait for replicas; 0 to not wait
     */
    ReplicaCatchUp(Engine engine, ReplicaFeeds feeds, Pause pause, LongSupplier maxMillis) {
        this.engine = engine;
        this.feeds = feeds;
        this.pause = pause;
        this.maxMillis = maxMillis;
    }

    @Override
    public void skip() {
        isOver = true;
    }

    @Override
    public boolean await() {
        int replicas = feeds.goodReplicas(Long.MAX_VALUE);
        long millis = maxMillis.getAsLong();
        if (isOver || replicas == 0 || millis == 0 || engine.isReplica()) {
            return true;
        }
        isOver = begun(replicas, millis).join();
        waiting = null;
        if (!isOver) {
            pause.end();
        }
        return isOver;
    }

    /** Returns whether the wait has completed or was skipped. */
    public boolean isOver() {
        return isOver;
    }

    /** Waits up to one second until one replica has caught up. */
    public void awaitOne() {
        CompletableFuture<AckWaiters.Reached> caughtUp = new CompletableFuture<>();
        feeds.waiters()
                .waiter(
                        new AckWaiters.Wanted(engine.offset(), false, false, 1),
                        engine.clock().monotonicMillis() + AWAIT_ONE_MILLIS,
                        caughtUp::complete)
                .begin();
        caughtUp.join();
    }

    /** Starts the wait or joins the one in progress, so that an abort cancels all shutdown requests. */
    private synchronized CompletableFuture<Boolean> begun(int replicas, long millis) {
        CompletableFuture<Boolean> known = waiting;
        if (known != null) {
            return known;
        }
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        waiting = ended;
        engine.context().exclusively(() -> pause.begin(Long.MAX_VALUE, false));
        long offset = engine.offset();
        AckWaiters.Waiter waiter = feeds.waiters()
                .waiter(
                        new AckWaiters.Wanted(offset, false, false, replicas, true, false),
                        engine.clock().monotonicMillis() + millis,
                        reached -> {
                            logOutcome(reached, replicas, offset);
                            ended.complete(true);
                        });
        waiter.begin();
        ended.thenRun(waiter::cancel);
        return ended;
    }

    private static void logOutcome(AckWaiters.Reached reached, int replicas, long offset) {
        if (reached.replicas() < replicas) {
            LOG.warn(
                    "shutting down before all replicas have caught up offset={} replicas={} in_sync={}",
                    offset,
                    replicas,
                    reached.replicas());
        }
    }

    @Override
    public boolean abort() {
        CompletableFuture<Boolean> ended = waiting;
        return ended != null && ended.complete(false);
    }
}
