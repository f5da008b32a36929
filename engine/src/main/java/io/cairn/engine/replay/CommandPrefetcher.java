package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.Prefetch;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.hint.OldRow;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.rows.DiskReads;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Looks ahead in a command stream and loads the rows of the next commands in parallel, while the earlier ones execute.
 *
 * <p>The <em>window</em> is the commands whose prefetch has started and that have not been reached. It lies within the
 * bytes that the stream's reader has already buffered, which are decoded a second time and not consumed. Invalid bytes
 * only end the window, and the reader reports them when it gets there.
 *
 * <p>The window follows the disk. Time that the stream or a prefetch has waited for reads is credited, and each dry run
 * is charged to that credit. A stream whose rows are cached therefore costs nothing extra.
 *
 * <p><i>Confined to the thread that executes the stream.</i>
 */
public final class CommandPrefetcher {
    /** Enough to keep all threads busy, and few enough that their blocks stay in a small cache until they are used. */
    static final int MAX_COMMANDS = 256;

    /** The window is extended in steps of at least this many commands. */
    private static final int STEP_COMMANDS = 16;

    /** The approximate CPU time of a dry run on cached rows, including the handover to another thread. */
    private static final long DRY_RUN_NANOS = 10_000;

    /** The approximate CPU time of decoding a command and finding its hint. */
    private static final long HINTED_NANOS = 1000;

    private static final long MAX_CREDIT_NANOS = MAX_COMMANDS * DRY_RUN_NANOS;
    private static final long MAX_COMMAND_BYTES = 512 << 10;

    /** A command in the window. It has no prefetch if its value is cached or a hint replaces its read. */
    private record Started(long end, @Nullable Prefetch prefetch) {}

    private final RowPrefetcher prefetcher;
    private final CommandExecutor executor;
    private final Supplier<ByteBuffer> upcoming;
    private final LongPredicate hasHint;
    private final @Nullable OldRows oldRows;
    private final Deque<Started> window = new ArrayDeque<>();
    private final AtomicLong creditNanos = new AtomicLong();
    private long creditedNanos = -1; // the part of this thread's read time that has been credited; -1 before first use
    private long windowEnd;
    private long prefetchedEnd; // of the last command that has been reached and had a prefetch
    private StreamState windowState = new StreamState(0); // at windowEnd
    private long exhaustedEnd; // the end of the last buffer in which no further command could be decoded

    /**
     * Creates a prefetcher with an empty window.
     *
     * @param upcoming returns the reader's buffer, positioned after the last decoded command; it is not modified
     */
    public CommandPrefetcher(EngineContext context, CommandExecutor executor, Supplier<ByteBuffer> upcoming) {
        this(context, executor, upcoming, end -> false, null);
    }

    /** Creates a prefetcher that leaves out the commands whose end positions {@code hasHint} accepts, and the values of old rows. */
    CommandPrefetcher(
            EngineContext context,
            CommandExecutor executor,
            Supplier<ByteBuffer> upcoming,
            LongPredicate hasHint,
            @Nullable OldRows oldRows) {
        this.oldRows = oldRows;
        this.hasHint = hasHint;
        this.prefetcher = new RowPrefetcher(context);
        this.executor = executor;
        this.upcoming = upcoming;
    }

    /**
     * Advances to the command that has just been decoded, and extends the window.
     *
     * @param end the position after the command
     * @param db the database that is selected there
     * @return whether the command's rows are still being read, so that the caller should release its locks and
     *     {@link #await} them
     */
    public boolean advance(long end, int db) {
        long waitedNanos = DiskReads.ofThread().nanos();
        if (waitedNanos != creditedNanos) {
            credit(creditedNanos < 0 ? 0 : Math.max(0, waitedNanos - creditedNanos));
            creditedNanos = waitedNanos;
        }
        if (creditNanos.get() >= DRY_RUN_NANOS && window.size() <= MAX_COMMANDS - STEP_COMMANDS) {
            extend(end, db);
        }
        for (Started next = window.peek(); next != null && next.end() <= end; next = window.peek()) {
            Prefetch prefetch = next.prefetch();
            prefetchedEnd = prefetch == null ? prefetchedEnd : next.end();
            if (prefetch != null && !prefetch.isDone()) {
                return true;
            }
            window.remove();
        }
        return false;
    }

    /** Waits for the rows of the commands up to a position. */
    public void await(long end) {
        for (Started next = window.peek(); next != null && next.end() <= end; next = window.peek()) {
            Prefetch prefetch = window.remove().prefetch();
            if (prefetch != null) {
                prefetch.await();
            }
        }
    }

    /** Returns whether a command after a position has been reached, and had a prefetch. */
    boolean hasPrefetchedAfter(long position) {
        return prefetchedEnd > position;
    }

    /** Returns whether the stream has recently waited for the disk. */
    boolean isActive() {
        return !window.isEmpty();
    }

    private void credit(long nanos) {
        creditNanos.accumulateAndGet(nanos, (credit, more) -> Math.min(MAX_CREDIT_NANOS, credit + more));
    }

    private void extend(long position, int db) {
        ByteBuffer buffered = upcoming.get();
        long bufferEnd = position + buffered.remaining();
        if (windowEnd <= position) {
            windowEnd = position;
            windowState = new StreamState(db);
        }
        if (bufferEnd == exhaustedEnd || bufferEnd <= windowEnd) {
            return;
        }
        ByteBuffer bytes = buffered.duplicate().position(buffered.position() + (int) (windowEnd - position));
        RequestDecoder decoder = RequestDecoder.ofStream();
        decoder.failAbove(MAX_COMMAND_BYTES);
        try {
            while (window.size() < MAX_COMMANDS && creditNanos.get() >= DRY_RUN_NANOS) {
                byte[][] args = decoder.next(bytes);
                if (args == null) {
                    exhaustedEnd = bufferEnd;
                    return;
                }
                add(args, bufferEnd - bytes.remaining());
            }
        } catch (ProtocolException e) {
            exhaustedEnd = bufferEnd;
        }
    }

    private void add(byte[][] args, long end) {
        boolean isData = windowState.advance(args) == ControlCommand.OTHER;
        int db = windowState.db();
        byte[] key = isData ? executor.simpleKey(args) : null;
        OldRow old = key == null || oldRows == null ? null : oldRows.expected(end, db, key);
        byte[] head = old == null ? null : old.head();
        if (isData
                && ((oldRows != null && oldRows.replaceAllReads(executor, end, db, args))
                        || hasHint.test(end)
                        || (key != null && prefetcher.isCached(db, key, head)))) {
            creditNanos.addAndGet(-HINTED_NANOS);
            window.add(new Started(end, null));
        } else if (isData) {
            creditNanos.addAndGet(-DRY_RUN_NANOS);
            DryRun run = executor.dryRun(db, args);
            if (run != null) {
                Runnable reads = () -> {
                    if (key == null || head == null || !Arrays.equals(head, prefetcher.readHead(db, key))) {
                        prefetcher.load(run);
                    }
                };
                window.add(new Started(end, prefetcher.start(() -> credited(reads))));
            }
        }
        windowEnd = end;
    }

    private void credited(Runnable work) {
        DiskReads.OfThread reads = DiskReads.ofThread();
        long before = reads.nanos();
        work.run();
        credit(reads.nanos() - before);
    }
}
