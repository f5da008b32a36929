package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.DiskWait;
import io.cairn.platform.time.Stopwatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Runs the reads of consecutive commands in parallel, and divides the wait among those commands.
 *
 * <p>The commands run in order, so each is charged from the time at which the rows of the earlier ones had arrived until
 * its own had. The parts add up to the wait of the client, and a command without a disk read gets none.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SharedWait {
    private static final class Part implements Runnable {
        final DiskWait owner;
        final Runnable reads;
        final DiskWait measured = new DiskWait();
        long endedNanos;

        Part(DiskWait owner, Runnable reads) {
            this.owner = owner;
            this.reads = reads;
        }

        @Override
        public void run() {
            try {
                measured.measure(reads);
            } finally {
                endedNanos = Stopwatch.nanos();
            }
        }
    }

    private final List<Part> parts = new ArrayList<>();

    /** Adds reads, in the order of their commands. */
    void add(DiskWait owner, Runnable reads) {
        parts.add(new Part(owner, reads));
    }

    /** The number of added parts. */
    int size() {
        return parts.size();
    }

    /** Performs the reads with {@code inParallel}, which must wait for them, and charges their owners. */
    void run(Consumer<List<Runnable>> inParallel) {
        long chargedNanos = Stopwatch.nanos();
        inParallel.accept(List.copyOf(parts));
        for (Part part : parts) {
            chargedNanos = charge(part.owner, part.measured.reads(), part.endedNanos, chargedNanos);
        }
    }

    /** Charges the next command for reads that have ended at a time, and returns up to when commands have been charged. */
    static long charge(DiskWait owner, long reads, long endedNanos, long chargedNanos) {
        long nanos = reads == 0 ? 0 : Math.max(0, endedNanos - chargedNanos);
        owner.add(reads, nanos);
        return chargedNanos + nanos;
    }
}
