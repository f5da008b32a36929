package io.cairn.engine.budget;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Zeroed off-heap memory that can be freed while other threads read it without a lock.
 *
 * <ul>
 *   <li>After {@link #close}, every access to its buffers throws an {@link IllegalStateException}, even one that is in
 *       progress. A lock-free reader must then call {@link #readFailed}, and treats the read as a miss.
 *   <li>Never pass its buffers to JNI or to asynchronous I/O, which bypass that check.
 *   <li>It does not count against {@code -XX:MaxDirectMemorySize}, so its owner must limit it.
 *   <li>The owner must keep this object for as long as it uses the buffers. The garbage collector closes an unreachable one.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class NativeMemory implements AutoCloseable {
    /** Two CPU cache lines, which is the size of the largest hash bucket in such memory. */
    private static final int ALIGNMENT = 128;

    private static final AtomicLong ALLOCATED = new AtomicLong();

    private final MemorySegment memory;
    private final Runnable free;

    @SuppressWarnings("UnusedVariable") // frees the memory once it is unreachable, without a cleaner thread of our own
    private final MemorySegment guard;

    /** @throws OutOfMemoryError if the system refuses the memory */
    @SuppressWarnings({"restricted", "MustBeClosedChecker"}) // the arena lives as long as this object
    public NativeMemory(long bytes) {
        Arena arena = Arena.ofShared();
        this.memory = arena.allocate(bytes, ALIGNMENT);
        ALLOCATED.addAndGet(bytes);
        AtomicBoolean isFreed = new AtomicBoolean();
        Runnable freeOnce = () -> {
            if (!isFreed.getAndSet(true)) {
                arena.close();
                ALLOCATED.addAndGet(-bytes);
            }
        };
        this.free = freeOnce;
        this.guard = MemorySegment.NULL.reinterpret(Arena.ofAuto(), _ -> freeOnce.run());
    }

    /** The size of all instances in this process that have not been freed. */
    public static long allocatedBytes() {
        return ALLOCATED.get();
    }

    /**
     * Must be called by a thread whose read has found the memory freed. To abort an access in progress, the JVM also interrupts
     * the thread, which would close the next file channel that it uses. The server itself never interrupts such a reader.
     */
    public static void readFailed() {
        Thread.interrupted();
    }

    /** Returns a view of a part, in the native byte order. */
    public ByteBuffer slice(long offset, int bytes) {
        return memory.asSlice(offset, bytes).asByteBuffer().order(ByteOrder.nativeOrder());
    }

    /** Frees the memory, unless that has been done. It briefly stops each thread of the process, one at a time. */
    @Override
    public void close() {
        free.run();
    }
}
