package io.cairn.engine.budget;

import io.cairn.platform.time.Stopwatch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The off-heap memory that the caches and the summaries of the keys share with network buffers, checkpoints and bulk loads.
 * The pool allocates and refuses nothing. It has two kinds of users:
 *
 * <ul>
 *   <li>The holder of a {@link Lease} takes what it needs, and the pool only counts that.
 *   <li>A {@link PoolMember} gets a {@link Share} of the rest, which {@link Claim#divide} computes.
 * </ul>
 *
 * <p>Shares shrink before others grow, so a division never overcommits the pool. A lease can do so, because the caches keep
 * their minimum in any case, and so can a user that grows between two divisions.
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

    /** The divisor of the pool size that gives a negligible size. */
    private static final int NEGLIGIBLE_PART = 32;

    private final long bytes;

    /** Guarded by this. */
    private final List<LongSupplier> users = new ArrayList<>();

    /** Guarded by itself. A division holds this lock throughout, and takes it before the pool's monitor. */
    private final List<Share> shares = new ArrayList<>();

    /** Creates a pool of the given size. */
    public MemoryPool(long bytes) {
        this.bytes = bytes;
    }

    /** Creates a pool in which every member gets its maximum. */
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

    /** A size that is too small to be worth a scan of the keys. */
    public long negligibleBytes() {
        return bytes / NEGLIGIBLE_PART;
    }

    /** The memory that no user holds; negative if the pool is overcommitted. */
    public long freeBytes() {
        synchronized (shares) {
            return unleasedBytes()
                    - shares.stream().mapToLong(share -> share.member.bytes()).sum();
        }
    }

    private synchronized long unleasedBytes() {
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

    /** Registers memory that the caller is about to allocate, and waits until the members have made room for it. */
    public Lease lease(long leasedBytes) {
        Lease lease = count(() -> leasedBytes);
        divide();
        return lease;
    }

    /** Adds a member, and gives it its first share. */
    public Share join(PoolMember.Kind kind, PoolMember member) {
        Share share = new Share(kind, member, negligibleBytes(), this::leave);
        synchronized (shares) {
            shares.add(share);
            shares.sort(Comparator.comparing(each -> each.kind));
        }
        divide();
        return share;
    }

    private void leave(Share share) {
        synchronized (shares) {
            shares.remove(share);
        }
    }

    /** The size that a member could have if all others had only their minimum. */
    public long roomBytes(Share of) {
        synchronized (shares) {
            return unleasedBytes()
                    - shares.stream()
                            .filter(other -> other != of)
                            .mapToLong(other -> other.member.claim().minBytes())
                            .sum();
        }
    }

    /** Divides the memory by the current claims, and waits until the members have been resized. */
    public void divide() {
        synchronized (shares) {
            divide(Stopwatch.nanos());
        }
    }

    void divide(long nowNanos) {
        synchronized (shares) {
            long available = unleasedBytes();
            setTargets(available, nowNanos);
            shrink(available);
            long free = available;
            for (Share share : shares) {
                free -= share.committedBytes();
            }
            for (Share share : shares) {
                free -= share.grow(free);
            }
        }
    }

    /** The first division is the ideal one. The second divides what is left beside the steady shares. */
    private void setTargets(long available, long nowNanos) {
        List<Claim> claims = new ArrayList<>();
        shares.forEach(share -> claims.add(share.member.claim()));
        long[] ideal = Claim.divide(available, claims);
        for (int i = 0; i < ideal.length; i++) {
            if (shares.get(i).kind.isScanned()) {
                claims.set(i, Claim.exactly(shares.get(i).steadyBytes(claims.get(i), ideal[i], nowNanos)));
            }
        }
        long[] targets = Claim.divide(available, claims);
        for (int i = 0; i < targets.length; i++) {
            shares.get(i).targetBytes = targets[i];
        }
    }

    /** The row caches come last. They get the unclaimed memory, and make up for a member that cannot shrink at once. */
    private void shrink(long available) {
        List<Share> rowCaches = new ArrayList<>(); // there are two while one store replaces another
        long rest = available;
        for (Share share : shares) {
            if (share.kind == PoolMember.Kind.ROW_CACHE) {
                rowCaches.add(share);
                rest -= share.targetBytes;
            } else {
                share.shrink();
                rest -= Math.max(share.targetBytes, share.member.bytes());
            }
        }
        for (Share share : rowCaches) {
            share.targetBytes = Math.max(0, share.targetBytes + rest / rowCaches.size());
            share.shrink();
        }
    }
}
