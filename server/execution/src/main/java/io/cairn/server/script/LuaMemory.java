package io.cairn.server.script;

import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Accounts one interpreter's memory against the heap limit for scripts, so that neither one script nor several together
 * can exhaust the heap, and reserves it from the {@link HeapBudget}.
 *
 * <p>An interpreter that uses little memory is not counted and never rejected.
 *
 * <p><i>Confined to the thread that has borrowed the interpreter</i>, except for the global total.
 */
final class LuaMemory {
    private static final long MAX_TOTAL_KIB = HeapLimit.RUNNING_SCRIPTS.bytes() >> 10;

    private static final long MAX_KIB = Math.min(1 << 20, MAX_TOTAL_KIB);
    private static final long LITTLE_KIB = MAX_KIB / 64;
    private static final long SMALL_BYTES = 64 << 20;
    private static final String SHORTAGE =
            "ERR script aborted because all scripts together used more than " + (MAX_TOTAL_KIB >> 10) + " MiB";
    private static final AtomicLong ALL_KIB = new AtomicLong();

    private final HeapAccount running = HeapBudget.PROCESS.open(HeapLimit.RUNNING_SCRIPTS);
    private final HeapAccount idle = HeapBudget.PROCESS.open(HeapLimit.IDLE_INTERPRETERS);
    private long counted;

    /** Returns the error reply if this usage exceeds a limit, otherwise null. */
    @Nullable
    String refuses(long kibibytes) {
        if (kibibytes > MAX_KIB) {
            return "ERR a script that used more than " + (MAX_KIB >> 10) + " MiB was aborted";
        }
        return count(kibibytes) > MAX_TOTAL_KIB && counted > 0 ? SHORTAGE : null;
    }

    /** Reserves what the interpreter may use until its {@link #next} check, and returns false if that is not free. */
    boolean tryReserve() {
        return running.tryResize(wantedBytes());
    }

    /** Like {@link #tryReserve}, for work that cannot wait. */
    void reserve() {
        running.resize(wantedBytes());
    }

    private long wantedBytes() {
        return counted == 0 ? 0 : Math.max(0, next(counted << 10) - idle.bytes());
    }

    /** Ends the reservation of a run. What the interpreter keeps of it remains recorded. */
    void settle(long kibibytes) {
        count(kibibytes);
        idle.resize(Math.min(counted << 10, idle.bytes() + running.bytes()));
        running.resize(0);
    }

    /** Returns whether an error reply was caused by other scripts, so that a later attempt may succeed. */
    static boolean isShortage(String reply) {
        return reply.contains(SHORTAGE);
    }

    /** Returns the usage at which an interpreter that now uses {@code bytes} is checked again. */
    static long next(long bytes) {
        long max = MAX_KIB << 10;
        if (max < SMALL_BYTES) { // many concurrent scripts must not exhaust the heap between two checks
            return bytes + Math.max(Math.min(bytes / 4, max - bytes), max / 32);
        }
        return Math.max(Math.min(bytes * 2, max), bytes + max / 16);
    }

    /** Sets this interpreter's usage and returns the total of all interpreters. */
    long count(long kibibytes) {
        long now = kibibytes > LITTLE_KIB ? kibibytes : 0;
        long more = now - counted;
        counted = now;
        return more == 0 ? ALL_KIB.get() : ALL_KIB.addAndGet(more);
    }
}
