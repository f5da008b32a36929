package io.cairn.engine.budget;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * The off-heap memory that the caches share with network buffers, checkpoints and bulk loads. The pool allocates and
 * refuses nothing. It adds up what its users hold, and the row cache has the rest.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MemoryPool {
    /** A user's registration, which ends when it is closed. */
    @FunctionalInterface
    public interface Lease extends AutoCloseable {
        @Override
        void close();
    }

    private final long bytes;
    private final List<LongSupplier> users = new ArrayList<>();
    private final List<Runnable> yielders = new CopyOnWriteArrayList<>();

    /** Creates a pool of the given size. */
    public MemoryPool(long bytes) {
        this.bytes = bytes;
    }

    /** Creates a pool in which the row cache never yields. */
    public static MemoryPool unlimited() {
        return new MemoryPool(Long.MAX_VALUE);
    }

    /** The size of the pool. */
    public long bytes() {
        return bytes;
    }

    /** Whether the pool has a size. */
    public boolean isLimited() {
        return bytes < Long.MAX_VALUE;
    }

    /** The memory that no user holds; negative if the pool is overcommitted. */
    public synchronized long freeBytes() {
        long free = bytes;
        for (LongSupplier user : users) {
            free -= user.getAsLong();
        }
        return free;
    }

    /** Registers a user whose size changes gradually. It must not block, and is not called after the lease has ended. */
    public synchronized Lease count(LongSupplier usedBytes) {
        users.add(usedBytes);
        return () -> remove(usedBytes);
    }

    private synchronized void remove(LongSupplier user) {
        users.remove(user);
    }

    /** Registers memory that the caller is about to allocate, and waits until the row cache has made room for it. */
    public Lease lease(long leasedBytes) {
        Lease lease = count(() -> leasedBytes);
        makeRoom();
        return lease;
    }

    /** Waits until the row cache has made room for a user that has grown. */
    public void makeRoom() {
        yielders.forEach(Runnable::run);
    }

    /** Registers a task that releases memory if the pool is overcommitted. */
    public Lease yielding(Runnable task) {
        yielders.add(task);
        return () -> yielders.remove(task);
    }
}
