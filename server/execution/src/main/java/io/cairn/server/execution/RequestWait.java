package io.cairn.server.execution;

import io.cairn.engine.rows.DiskWait;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * What a request has waited for before its last attempt. It stays with the request between its event loop and the pool.
 *
 * <p><i>Confined to the thread that owns the request's session.</i>
 */
public final class RequestWait {
    /** A script has only this many prefetches, and those of a transaction are consumed in order. */
    private static final int MAX_SKIPPED = 4;

    private record Nested(byte[][] args, DiskWait disk) {}

    private final DiskWait disk = new DiskWait();
    private final Queue<Nested> nested = new ArrayDeque<>(0);
    private long queuedNanos;

    /** The prefetches, and the reads of attempts that were rolled back. */
    DiskWait disk() {
        return disk;
    }

    /** Adds a wait for a pool thread. */
    void queued(long nanos) {
        queuedNanos += nanos;
    }

    /** The wait for pool threads, which is a wait for the disk if the request turns out to read from it. */
    long queuedNanos() {
        return queuedNanos;
    }

    /** Adds the prefetch for a command of a transaction or script. They must be added in the order in which they run. */
    void addNested(byte[][] args, DiskWait own) {
        if (own.reads() > 0) {
            if (disk.reads() == 0) { // the request has left its event loop because of this command
                own.add(0, queuedNanos);
                queuedNanos = 0;
            }
            disk.add(own.reads(), own.nanos());
            nested.add(new Nested(args, own));
        }
    }

    /**
     * Returns the prefetch for a nested command that has run, but only once, because a retry runs it again. The retry of
     * a script may pass other values or omit a command, so only the name and the first argument must match.
     */
    @Nullable
    DiskWait takeNested(byte[][] args) {
        Iterator<Nested> candidates = nested.iterator();
        for (int i = 0; i < MAX_SKIPPED && candidates.hasNext(); i++) {
            Nested next = candidates.next();
            if (args.length > 1
                    && next.args.length > 1
                    && Arrays.equals(args[0], next.args[0])
                    && Arrays.equals(args[1], next.args[1])) {
                candidates.remove();
                return next.disk;
            }
        }
        return null;
    }
}
