package io.cairn.engine.rows;

import io.cairn.platform.heap.HeapLimit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A per-thread hook that is called before a large row is read from disk into the heap. The default hook does nothing.
 *
 * <p>A row's size is known only where it is read, many layers below the code that knows the thread's heap budget.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LargeRows {
    /** Values above this size count as large, because a small heap cannot hold many of them at once. */
    public static final int THRESHOLD_BYTES = (int) HeapLimit.LARGE_VALUE.bytes();

    private static final ThreadLocal<LongConsumer> HOOK = ThreadLocal.withInitial(() -> bytes -> {});

    private LargeRows() {}

    /**
     * Installs the calling thread's hook. It receives the size of each large read, and can prevent the read by
     * throwing. Returns the previous hook.
     */
    public static LongConsumer ask(LongConsumer hook) {
        LongConsumer previous = HOOK.get();
        HOOK.set(hook);
        return previous;
    }

    public static void reading(int bytes) {
        if (bytes > THRESHOLD_BYTES) {
            HOOK.get().accept(bytes);
        }
    }

    /** Returns a row of the write buffer. A large one counts like one from disk, because its reader copies it and outlasts a flush. */
    public static byte[] found(byte[] row) {
        reading(row.length);
        return row;
    }

    /**
     * Returns the length of the one row that {@code read} looks up, or -1 if it does not exist. A small row is read and
     * cached as usual. The read of a large one is abandoned before the copy into the heap.
     */
    public static int length(Supplier<byte @Nullable []> read) {
        LongConsumer outer = ask(bytes -> {
            throw new MeasuredException((int) bytes);
        });
        try {
            byte[] row = read.get();
            return row == null ? -1 : row.length;
        } catch (MeasuredException e) {
            return e.bytes;
        } finally {
            ask(outer);
        }
    }

    private static final class MeasuredException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final int bytes;

        MeasuredException(int bytes) {
            super("large row", null, false, false);
            this.bytes = bytes;
        }
    }
}
