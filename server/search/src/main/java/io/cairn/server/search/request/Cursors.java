package io.cairn.server.search.request;

import io.cairn.engine.entry.IndexDefinition;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.CommandException;
import io.cairn.server.search.aggregate.Aggregation;
import io.cairn.server.search.index.Index;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The open cursors of FT.AGGREGATE. Any connection can continue one, but only one command at a time. */
final class Cursors {
    static final int MAX_PER_INDEX = 128;

    /** What a cursor holds besides its rows: the iterators of Lucene and their buffers. */
    private static final int OVERHEAD_BYTES = 32 << 10;

    /** One cursor. Its mutable fields are guarded by the monitor of {@link Cursors}. */
    static final class Cursor {
        final long id;
        final Aggregation aggregation;
        private final IndexDefinition definition;
        private final @Nullable Index index;
        private final long fixedBytes;
        private long heapBytes;
        private long usedNanos;
        private boolean isBusy;
        private boolean isOutdated;

        private Cursor(
                long id, IndexDefinition definition, @Nullable Index index, Aggregation aggregation, long fixedBytes) {
            this.id = id;
            this.fixedBytes = fixedBytes;
            this.definition = definition.withoutAliases();
            this.index = index;
            this.aggregation = aggregation;
        }
    }

    private final Map<Long, Cursor> byId = new HashMap<>();
    private final SecureRandom random = new SecureRandom();
    private final Clock clock;
    private final HeapAccount heap;
    private long purgedOffset = -1;

    Cursors(Clock clock, HeapAccount heap) {
        this.clock = clock;
        this.heap = heap;
    }

    /**
     * Registers a cursor and returns its ID, or throws the error reply if that exceeds a limit.
     *
     * @param planBytes the heap of the parsed command
     */
    synchronized long open(IndexDefinition definition, @Nullable Index index, Aggregation aggregation, long planBytes) {
        if (count(definition) >= MAX_PER_INDEX) {
            throw new CommandException("Too many cursors allocated for index");
        }
        long bytes = aggregation.heapBytes() + planBytes + OVERHEAD_BYTES;
        if (bytes + heapBytes() > heap.limitBytes()) {
            throw new CommandException(
                    "OOM heap budget exceeded: all cursors together are limited to " + heap.limitBytes() + " bytes");
        }
        if (!heap.tryResize(bytes + heapBytes())) {
            throw new CommandException("OOM " + heap.storedLimitText());
        }
        long id;
        do {
            id = 1L + random.nextInt(Integer.MAX_VALUE); // some clients parse it as a 32-bit integer
        } while (byId.containsKey(id));
        Cursor cursor = new Cursor(id, definition, index, aggregation, planBytes + OVERHEAD_BYTES);
        byId.put(id, cursor);
        putBack(cursor);
        return id;
    }

    /** Returns a cursor for the caller alone, who must {@link #putBack} or {@link #close} it. Returns null if there is none. */
    synchronized @Nullable Cursor take(IndexDefinition definition, long id) {
        Cursor cursor = byId.get(id);
        if (cursor == null
                || cursor.isBusy
                || hasExpired(cursor)
                || !definition.withoutAliases().history().contains(cursor.definition)) {
            return null;
        }
        cursor.isBusy = true;
        return cursor;
    }

    synchronized void putBack(Cursor cursor) {
        cursor.isBusy = false;
        cursor.usedNanos = clock.monotonicNanos();
        cursor.heapBytes = cursor.aggregation.heapBytes() + cursor.fixedBytes;
        heap.resize(heapBytes());
    }

    private long heapBytes() {
        return byId.values().stream().mapToLong(cursor -> cursor.heapBytes).sum();
    }

    void close(Cursor cursor) {
        synchronized (this) {
            byId.remove(cursor.id);
            heap.resize(heapBytes());
        }
        cursor.aggregation.close();
    }

    /** Closes the cursors that have been idle for too long, or whose index is gone. */
    void expire() {
        closeIdle(this::hasExpired);
    }

    /**
     * Closes the cursors that were open at the first call for a purge, because they can have deleted values. Returns false while
     * a command uses one of them.
     */
    boolean purge(long offset) {
        synchronized (this) {
            if (offset != purgedOffset) {
                purgedOffset = offset;
                byId.values().forEach(cursor -> cursor.isOutdated = true);
            }
        }
        expire();
        synchronized (this) {
            return byId.values().stream().noneMatch(cursor -> cursor.isOutdated);
        }
    }

    private boolean hasExpired(Cursor cursor) {
        long idleMillis = TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - cursor.usedNanos);
        return cursor.isOutdated
                || idleMillis > cursor.aggregation.plan().maxIdleMillis()
                || (cursor.index != null && cursor.index.isRemoved());
    }

    void closeIdle(Predicate<Cursor> isSelected) {
        List<Cursor> closing;
        synchronized (this) {
            closing = byId.values().stream()
                    .filter(cursor -> !cursor.isBusy && isSelected.test(cursor))
                    .toList();
            closing.forEach(cursor -> cursor.isBusy = true);
        }
        closing.forEach(this::close);
    }

    synchronized int count() {
        return byId.size();
    }

    synchronized int count(IndexDefinition definition) {
        return (int) byId.values().stream()
                .filter(cursor -> cursor.definition.name().equals(definition.name()))
                .count();
    }
}
