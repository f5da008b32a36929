package io.cairn.platform.heap;

import io.cairn.platform.heap.HeapLimit.Kind;
import io.cairn.platform.time.Stopwatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The part of the heap from which all large consumers reserve. All servers in a JVM share {@link #PROCESS}.
 *
 * <ul>
 *   <li>A reservation is granted if it fits beside all others and beside the requests that wait ahead of it.
 *   <li>A consumer is <em>blocked</em> if it releases nothing until its request is granted. One blocked consumer at a
 *       time may exceed the budget: up to 3/4 of the spare heap, or by any amount if waiting cannot help,
 *       because the other consumers are blocked too or hold little. A consumer that is alone is therefore limited only
 *       by its {@link HeapLimit}, and waiting for the budget alone cannot deadlock.
 *   <li>Stored objects, such as scripts and users, grow in small steps, and no load makes them fail. Together they are
 *       limited to a quarter of the spare heap, but each kind can always have an eighth of its own limit.
 *   <li>Work that must proceed, such as applying the WAL, waits at the front of the queue, and may overdraw the
 *       budget. The others then wait for it.
 * </ul>
 *
 * <p>The monitor of the budget is taken last, and no code of a consumer runs under it.
 *
 * <p>The budget is about 5/8 of the heap. Its consumers are clients, scripts, search, repairs and the applier of a
 * replica. The stored objects are cached scripts, function libraries, ACL users and search cursors.
 *
 * <p>When the budget is exhausted, each consumer behaves as follows:
 *
 * <ul>
 *   <li>A large request, search query or read of the change feed waits.
 *   <li>A running script is rolled back, and runs again once it has the entire budget of clients.
 *   <li>The applier, recovery and a repair are served first, and overdraw the budget after a bounded wait.
 *   <li>So does a large element of a save, an export, a full resync or a load, but not while another such element is held.
 *       It then waits, and fails after a minute without progress.
 *   <li>The chunks of a full resync, the write buffer and SPACESAMPLE do not wait, and leave less for the others.
 *   <li>A search index flushes its buffers or waits.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class HeapBudget {
    /** The budget of this JVM. */
    public static final HeapBudget PROCESS = new HeapBudget(HeapLimit.heapBytes());

    private final long heapBytes;
    private final long capacityBytes;
    private final long ceilingBytes;
    private final long littleBytes;

    // Guarded by this.
    private final List<HeapAccount> waiting = new ArrayList<>(); // in the order of service
    private final long[] bytesByConsumer = new long[HeapLimit.values().length];
    private long reservedBytes;
    private long temporaryBytes;
    private long peakBytes;

    // Written under the monitor.
    private volatile long storedBytes;
    private volatile boolean hasWaiters;

    /** Creates an unused budget for a heap of the given size. */
    public HeapBudget(long heapBytes) {
        long spareBytes = HeapLimit.spareBytes(heapBytes);
        this.heapBytes = heapBytes;
        this.capacityBytes = spareBytes / 8 * 5;
        this.ceilingBytes = spareBytes / 4 * 3;
        this.littleBytes = spareBytes / 8;
    }

    /** Opens an empty account. It takes no lock, and a consumer may have any number of accounts. */
    public HeapAccount open(HeapLimit consumer) {
        if (consumer.kind() == Kind.FIXED || consumer.kind() == Kind.THRESHOLD) {
            throw new IllegalArgumentException(consumer + " is not a consumer of the heap budget");
        }
        return new HeapAccount(this, consumer, heapBytes);
    }

    /** Returns the size of the budget. */
    public long capacityBytes() {
        return capacityBytes;
    }

    /** Returns what the other stored objects leave to an account. It takes no lock. */
    long storableBytes(HeapAccount account) {
        return Math.max(account.limitBytes() / 8, maxStoredBytes() - storedBytes + account.bytes);
    }

    /** Returns the limit for all stored objects together. */
    public long maxStoredBytes() {
        return HeapLimit.spareBytes(heapBytes) / 4;
    }

    /** Returns the sum of all reservations. */
    public synchronized long reservedBytes() {
        return reservedBytes;
    }

    /** Returns the sum of the reservations of one consumer. */
    public synchronized long reservedBytes(HeapLimit consumer) {
        return bytesByConsumer[consumer.ordinal()];
    }

    /** Returns the largest sum of all reservations since {@link #resetPeak}. Tests compare it with the heap in use. */
    public synchronized long peakBytes() {
        return peakBytes;
    }

    /** Begins a new interval for {@link #peakBytes}. */
    public synchronized void resetPeak() {
        peakBytes = reservedBytes;
    }

    /** Returns whether a consumer is waiting, so that the others should release what they can. It takes no lock. */
    public boolean hasWaiters() {
        return hasWaiters;
    }

    synchronized void set(HeapAccount account, long bytes) {
        long more = (account.isClosed ? 0 : bytes) - account.bytes;
        account.bytes = account.isClosed ? 0 : bytes;
        reservedBytes += more;
        peakBytes = Math.max(peakBytes, reservedBytes);
        bytesByConsumer[account.consumer.ordinal()] += more;
        if (account.consumer.kind() == Kind.TEMPORARY) {
            temporaryBytes += more;
        } else if (account.consumer.kind() == Kind.STORED) {
            storedBytes += more;
        }
        if (more < 0 && hasWaiters) {
            notifyAll();
        }
    }

    synchronized boolean trySet(HeapAccount account, long bytes) {
        boolean isGranted = bytes <= account.bytes || fits(account, bytes);
        if (isGranted) {
            set(account, bytes);
        }
        return isGranted;
    }

    private boolean fits(HeapAccount account, long bytes) {
        if (account.consumer.kind() == Kind.STORED) {
            // The scripts of EVAL displace nothing else. They are evicted when the next script is cached.
            long evictableBytes =
                    account.consumer == HeapLimit.EVALUATED_SCRIPTS ? 0 : reservedBytes(HeapLimit.EVALUATED_SCRIPTS);
            return storedBytes - evictableBytes - account.bytes + bytes <= maxStoredBytes()
                    || bytes <= account.limitBytes() / 8;
        }
        long otherBytes = reservedBytes - account.bytes + wantedBefore(account);
        boolean isAlone = otherBytes <= littleBytes / 8;
        return isAlone || otherBytes + bytes <= capacityBytes;
    }

    private long wantedBefore(HeapAccount account) {
        long bytes = 0;
        for (int i = 0; i < waiting.size() && waiting.get(i) != account; i++) {
            bytes += Math.max(0, waiting.get(i).wantedBytes - waiting.get(i).bytes);
        }
        return bytes;
    }

    synchronized boolean request(HeapAccount account, long bytes, boolean isBlocked) {
        if (!account.isWaiting || account.isBlocked != isBlocked) {
            notifyAll(); // the others may be waiting for this account to release something
        }
        if (!account.isWaiting) {
            waiting.add(account);
            account.isWaiting = true;
        }
        account.wantedBytes = bytes;
        account.isBlocked = isBlocked;
        if (account.isClosed || trySet(account, bytes) || mayExceed(account)) {
            set(account, bytes);
            withdraw(account);
            return true;
        }
        hasWaiters = true;
        return false;
    }

    /** The blocked consumer that holds the most goes first, because it releases the most when it has finished. */
    private boolean mayExceed(HeapAccount account) {
        HeapAccount next = null;
        long releasableBytes = temporaryBytes;
        if (account.consumer == HeapLimit.CLIENTS) {
            // These two can take minutes, and the limit of clients leaves room for them.
            releasableBytes -= reservedBytes(HeapLimit.SEARCH_GRAPH) + reservedBytes(HeapLimit.REPAIR_INDEX);
        }
        for (HeapAccount each : waiting) {
            if (each.isBlocked) {
                releasableBytes -= each.bytes;
                if (next == null || each.bytes > Math.max(next.bytes, littleBytes)) {
                    next = each;
                }
            }
        }
        // An element is a few very large arrays. They fit only into the old generation, which can be below the ceiling.
        boolean isBelowCeiling = account.consumer != HeapLimit.ELEMENT
                && reservedBytes + account.wantedBytes - account.bytes <= ceilingBytes;
        return next == account && (isBelowCeiling || releasableBytes <= littleBytes);
    }

    synchronized boolean await(HeapAccount account, long bytes, long timeoutMillis) {
        long beganNanos = Stopwatch.nanos();
        withdraw(account);
        waiting.add(0, account);
        account.isWaiting = true;
        account.isBlocked = false;
        try {
            while (!request(account, bytes, true)) {
                long leftNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis) - (Stopwatch.nanos() - beganNanos);
                if (leftNanos <= 0) {
                    return false;
                }
                TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            withdraw(account);
        }
    }

    synchronized void withdraw(HeapAccount account) {
        if (waiting.remove(account)) {
            account.isWaiting = false;
            hasWaiters = !waiting.isEmpty();
            notifyAll();
        }
    }

    synchronized void close(HeapAccount account) {
        account.isClosed = true;
        set(account, 0);
        withdraw(account);
    }
}
