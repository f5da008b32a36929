package io.cairn.engine.rows.cold;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.platform.CFunction;
import java.io.File;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.SymbolLookup;
import org.jspecify.annotations.Nullable;

/**
 * Returns the free memory of {@code malloc} to the system. When RocksDB's block cache shrinks, {@code malloc} keeps the
 * freed pages. The point reader and the row cache, which get that share of the pool, map new pages, so the share would be
 * resident twice.
 *
 * <p>Trimming blocks other allocations for some milliseconds, and the next flush or compaction must touch new pages. It
 * therefore happens only when the resident memory outside the pool has grown since the last time.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class FreedMemory {
    /** The divisor of the pool size that gives the tolerated growth. */
    private static final int TOLERATED_PART = 8;

    /** Only glibc has this function. The allocator of musl returns free pages by itself. */
    private static final String TRIM = "malloc_trim";

    private static final File STATUS = new File("/proc/self/status");
    private static final String ANONYMOUS = "RssAnon:";

    private final @Nullable CFunction trim;
    private final MemoryPool pool;
    private long trimmedBytes = Long.MIN_VALUE / 2; // outside the pool, after the last trimming

    FreedMemory(MemoryPool pool, SymbolLookup library) {
        this.trim = library.find(TRIM).isEmpty()
                ? null
                : new CFunction(library, TRIM, FunctionDescriptor.of(JAVA_INT, JAVA_LONG));
        this.pool = pool;
    }

    /** Trims the memory if that is due, and returns whether it was. */
    boolean review() {
        if (trim == null || !pool.isLimited() || bytesOutsidePool() - trimmedBytes <= pool.bytes() / TOLERATED_PART) {
            return false;
        }
        trim.call(0L);
        trimmedBytes = bytesOutsidePool();
        return true;
    }

    private long bytesOutsidePool() {
        return MachineMemory.bytesOf(MachineMemory.text(STATUS), ANONYMOUS) - (pool.bytes() - pool.freeBytes());
    }
}
