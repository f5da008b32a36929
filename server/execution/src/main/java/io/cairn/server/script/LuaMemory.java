package io.cairn.server.script;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * What one interpreter has of the heap that scripts may take: no script may end the server, nor may several at once.
 *
 * <p>An interpreter that has little counts nothing, and is never refused.
 *
 * <p><i>Confined to the thread that has borrowed the interpreter</i>, but for what all have.
 */
final class LuaMemory {
    /** Half of the heap is for what clients send and are sent. */
    private static final long MOST_OF_ALL_KIB = Runtime.getRuntime().maxMemory() / 4 >> 10;

    private static final long MOST_KIB = Math.min(1 << 20, MOST_OF_ALL_KIB);
    private static final long LITTLE_KIB = MOST_KIB / 64;
    private static final long SMALL_BYTES = 64 << 20;
    private static final AtomicLong ALL_KIB = new AtomicLong();

    private long counted;

    /** Why it must not have so much, or null. */
    @Nullable
    String refuses(long kibibytes) {
        if (kibibytes > MOST_KIB) {
            return "ERR a script that used more than " + (MOST_KIB >> 10) + " MiB was ended";
        }
        return count(kibibytes) > MOST_OF_ALL_KIB && counted > 0
                ? "ERR a script was ended, for all together used more than " + (MOST_OF_ALL_KIB >> 10) + " MiB"
                : null;
    }

    /** How much an interpreter may have before it is asked again that has so many bytes. */
    static long next(long bytes) {
        long most = MOST_KIB << 10;
        if (most < SMALL_BYTES) { // many scripts at once must not take all of the heap between two questions
            return bytes + Math.max(bytes / 4, most / 32);
        }
        return Math.max(Math.min(bytes * 2, most), bytes + most / 16);
    }

    /** Says what it has now; returns what all have. */
    long count(long kibibytes) {
        long now = kibibytes > LITTLE_KIB ? kibibytes : 0;
        long more = now - counted;
        counted = now;
        return more == 0 ? ALL_KIB.get() : ALL_KIB.addAndGet(more);
    }
}
