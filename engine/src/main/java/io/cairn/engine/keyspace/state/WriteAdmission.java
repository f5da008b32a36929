package io.cairn.engine.keyspace.state;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Decides whether a writer may write now, or must wait for the disk, the replicas or eviction.
 *
 * <p>A commit never stalls, because it holds locks. A writer therefore asks before it takes any, and waits without them:
 * a client's command without a thread, by polling {@link #mayWrite}, and a background writer on its own thread.
 *
 * <p>Only a slot import asks about a pause here. Paused clients wait for the particular pause that stopped them, and
 * expiry and eviction skip their work instead of waiting.
 *
 * <p><i>Thread-safe.</i>
 */
public final class WriteAdmission {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The kinds of writers, which differ in what they wait for. */
    public enum Writer {
        /** A client's command waits for the disk, the replicas and eviction. */
        CLIENT,
        /**
         * A command that has moved from an event loop to a pool waits only for the disk. It has been admitted once, and
         * the other checks would starve it behind the faster writers.
         */
        POOLED_CLIENT,
        /**
         * A pub/sub message waits only for the disk. It adds no key and gives a replica nothing to apply, and Sentinel
         * publishes on the connection that it pings.
         */
        PUBLISHER,
        /** Expiry and eviction wait for the disk and the replicas, as the clients do with which they must keep up. */
        MAINTENANCE,
        /** At the end of its time slice, the janitor waits only for the replicas, so that a busy disk cannot starve it. */
        OVERDUE_MAINTENANCE,
        /**
         * Each step of expiry and of garbage collection waits while the memtable is overfull, so that it cannot fill the
         * heap. That does not starve them, because clients stop earlier.
         */
        CLEANUP,
        /**
         * A slot import leaves the store's headroom to clients, and also waits for the WAL, the replicas and the end of a
         * pause. It must ask within a batch, because a pause begins between batches.
         */
        SLOT_IMPORT,
        /**
         * Replaying the WAL and deleting the keys of a lost slot only leave the store's headroom to clients. The first
         * appends nothing to the WAL, and the second only the names of the keys.
         */
        BACKGROUND
    }

    private final Supplier<Keyspace> current;
    private final Predicate<Writer> areIndexesBehind;
    private volatile BooleanSupplier pauseCheck = () -> false;
    private volatile BooleanSupplier throttleCheck = () -> false;
    private volatile long reservedDiskBytes;
    private volatile LongSupplier capacity = () -> Long.MAX_VALUE;
    private final List<Object> defaultChecks = List.of(pauseCheck, throttleCheck);
    private volatile boolean isBeingWired;

    /** Creates the admission for whichever keyspace is the current one. */
    public WriteAdmission(Supplier<Keyspace> current) {
        this(current, writer -> false);
    }

    /** Creates an admission under which some writers also wait for the search indexes, as they do for the disk. */
    public WriteAdmission(Supplier<Keyspace> current, Predicate<Writer> areIndexesBehind) {
        this.areIndexesBehind = areIndexesBehind;
        this.current = current;
    }

    /** Admits no writer until {@link #endWiring}. An engine without a server has no checks, and needs neither call. */
    public void beginWiring() {
        isBeingWired = true;
    }

    /**
     * Begins to admit writers.
     *
     * @throws IllegalStateException if a check has not been set
     */
    public void endWiring() {
        if (!Collections.disjoint(defaultChecks, List.of(pauseCheck, throttleCheck))) {
            throw new IllegalStateException("writes cannot be admitted before the pause and throttle checks are set");
        }
        isBeingWired = false;
    }

    /** Returns whether the writer may write now. It does not block. */
    public boolean mayWrite(Writer writer) {
        if (isBeingWired) {
            return false;
        }
        if (areIndexesBehind.test(writer)) {
            return false;
        }
        Keyspace keyspace = current.get();
        return switch (writer) {
            case CLIENT -> !isDiskBehind(keyspace) && !isThrottled() && !isEvictionBehind(keyspace);
            case POOLED_CLIENT, PUBLISHER -> !isDiskBehind(keyspace);
            case MAINTENANCE -> !isDiskBehind(keyspace) && !isThrottled();
            case OVERDUE_MAINTENANCE -> !isThrottled();
            case CLEANUP -> !keyspace.store().isOverfull();
            case SLOT_IMPORT -> hasHeadroom(keyspace) && !isDiskBehind(keyspace) && !isThrottled() && !isPaused();
            case BACKGROUND -> hasHeadroom(keyspace);
        };
    }

    /** Waits until the writer may write. The caller must hold no locks. */
    public void await(Writer writer) {
        while (!mayWrite(writer)) {
            backOff();
        }
    }

    /** Waits briefly, for a refused writer that has more to check before it asks again. It must hold no locks. */
    public void backOff() {
        LockSupport.parkNanos(this, POLL_NANOS);
    }

    /** Returns whether writes are paused. A pause that was in effect when a batch began lasts until it ends. */
    public boolean isPaused() {
        return isBeingWired || pauseCheck.getAsBoolean();
    }

    /** Sets the check for a write pause, during which clients are paused so that a replica can catch up. */
    public void pauseCheck(BooleanSupplier check) {
        pauseCheck = check;
    }

    /** Sets the check whether the replicas apply the WAL too slowly. It must not block. */
    public void throttleCheck(BooleanSupplier check) {
        throttleCheck = check;
    }

    /** Returns the free disk space that temporary files must leave, so that other writes stay admitted. */
    public long reservedDiskBytes() {
        return reservedDiskBytes;
    }

    /** Sets {@link #reservedDiskBytes()}. */
    public void reservedDiskBytes(long bytes) {
        reservedDiskBytes = bytes;
    }

    /** Returns the size that no value could exceed, even if the node held nothing else. */
    public long capacityBytes() {
        return capacity.getAsLong();
    }

    /** Sets the source of {@link #capacityBytes}. */
    public void capacity(LongSupplier bytes) {
        capacity = bytes;
    }

    private boolean isThrottled() {
        return throttleCheck.getAsBoolean();
    }

    /**
     * The store has too much unflushed data, the WAL has too much unsynced data or a stalled append, or too many dropped
     * values are unmeasured.
     */
    private static boolean isDiskBehind(Keyspace keyspace) {
        return keyspace.store().isBehind()
                || keyspace.wal().isBehind()
                || keyspace.appender().isStalled()
                || isMeasuringBehind(keyspace);
    }

    private static boolean hasHeadroom(Keyspace keyspace) {
        return !keyspace.store().isNearlyBehind() && !isMeasuringBehind(keyspace);
    }

    private static boolean isMeasuringBehind(Keyspace keyspace) {
        LiveSize size = keyspace.liveSize();
        return size != null && size.isMeasuringBehind();
    }

    /** Clients write faster than keys are evicted. */
    private static boolean isEvictionBehind(Keyspace keyspace) {
        LiveSize size = keyspace.liveSize();
        return size != null && size.isEvictionBehind();
    }
}
