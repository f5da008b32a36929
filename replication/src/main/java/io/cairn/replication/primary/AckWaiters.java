package io.cairn.replication.primary;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The clients that are blocked in WAIT or WAITAOF until their writes are acknowledged. No thread is blocked for them.
 *
 * <p><i>Thread-safe.</i>
 */
public final class AckWaiters {
    /**
     * The acknowledgements that a client waits for.
     *
     * @param offset WAL position that covers the client's writes
     * @param synced whether a replica counts only once it has synced the writes to disk, rather than just applied them
     * @param local whether this node must also have synced them
     * @param replicas required number of replicas
     * @param skipsWithheld whether a replica that is sent only committed bytes needs no others while this node cannot
     *     commit. That suits a shutdown, but not a client that waits for its own writes.
     * @param needsAllWrites whether a replica that has skipped one of the {@link UnsupportedCommands} does not count. That
     *     suits a client, but not a wait that only gives the replicas time to catch up.
     */
    public record Wanted(
            long offset, boolean synced, boolean local, int replicas, boolean skipsWithheld, boolean needsAllWrites) {
        /** Requires every replica to have received the whole offset. */
        public Wanted(long offset, boolean synced, boolean local, int replicas) {
            this(offset, synced, local, replicas, false, false);
        }

        /** Returns the same requirement for a client, to which the replicas confirm its writes. */
        public Wanted byClient() {
            return new Wanted(offset, synced, local, replicas, skipsWithheld, true);
        }
    }

    /**
     * The acknowledgements received so far.
     *
     * @param local whether this node has synced the writes
     * @param replicas number of replicas that have acknowledged them
     */
    public record Reached(boolean local, int replicas) {
        /** The result when this node is no longer a primary, so that the counts are unknown. */
        public static final Reached NO_PRIMARY = new Reached(false, -1);
    }

    /** One waiting client. */
    public final class Waiter {
        private final Wanted wanted;
        private final long deadlineMillis;
        private final Consumer<Reached> done;
        private final AtomicBoolean ended = new AtomicBoolean();

        private Waiter(Wanted wanted, long deadlineMillis, Consumer<Reached> done) {
            this.wanted = wanted;
            this.deadlineMillis = deadlineMillis;
            this.done = done;
        }

        /** Starts waiting. The callback may run immediately on the calling thread. */
        public void begin() {
            if (!check()) {
                waiting.add(this);
                feeds.request(wanted);
                check();
            }
            if (ended.get()) {
                waiting.remove(this);
            }
        }

        /**
         * Stops waiting without calling back, because the client disconnected or got another reply. Returns false if
         * the wait had already ended.
         */
        public boolean cancel() {
            boolean first = ended.compareAndSet(false, true);
            waiting.remove(this);
            return first;
        }

        private boolean check() {
            Reached now = feeds.reached(wanted);
            boolean enough = suffices(now, wanted);
            if (enough) {
                end(now);
            }
            return enough;
        }

        private void end(Reached reached) {
            if (ended.compareAndSet(false, true)) {
                waiting.remove(this);
                done.accept(reached);
            }
        }
    }

    private final ReplicaFeeds feeds;
    private final Set<Waiter> waiting = ConcurrentHashMap.newKeySet(); // may hold thousands, with frequent changes

    AckWaiters(ReplicaFeeds feeds) {
        this.feeds = feeds;
    }

    /**
     * Creates a waiter. {@code done} is called once, on an arbitrary thread: when {@code wanted} is reached, at
     * {@code deadlineMillis} (monotonic; Long.MAX_VALUE for no deadline), or with {@link Reached#NO_PRIMARY}.
     */
    public Waiter waiter(Wanted wanted, long deadlineMillis, Consumer<Reached> done) {
        return new Waiter(wanted, deadlineMillis, done);
    }

    /** Whether waiting can stop. A local sync is not waited for if the WAL has failed, because it can never happen. */
    public boolean suffices(Reached reached, Wanted wanted) {
        boolean synced = !wanted.local || reached.local || feeds.hasLogFailed();
        return synced && reached.replicas >= wanted.replicas;
    }

    boolean hasWaiters() {
        return !waiting.isEmpty();
    }

    /** Completes all waiters with {@link Reached#NO_PRIMARY}. */
    public void abandon() {
        waiting.forEach(waiter -> waiter.end(Reached.NO_PRIMARY));
    }

    void check() {
        waiting.forEach(Waiter::check);
    }

    void tick(long nowMillis) {
        for (Waiter waiter : waiting) {
            if (!waiter.check() && nowMillis >= waiter.deadlineMillis) { // not all progress triggers a notification
                waiter.end(feeds.reached(waiter.wanted));
            }
        }
    }
}
