package io.cairn.server.changes;

import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.threads.Threads;
import io.cairn.wal.RecordCursor;
import io.cairn.wal.Subscription;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reads that wait for changes. One thread watches the WAL for all of them, and resumes a read when it may have a result.
 *
 * <p>That thread decodes new commands once for all filters, and advances the reads that select none of them. It then rests,
 * and writers do not wake it meanwhile. Consumers whose keys are not written therefore cost little, however many there are.
 *
 * <p><i>Thread-safe.</i>
 */
final class BlockedReads implements AutoCloseable {
    /** A read that has nothing to return yet. Its methods must not block. */
    interface Read {
        ChangeFilter filter();

        /** Runs the read again, from a later position if one is given. */
        void resume(@Nullable Position later);
    }

    private static final Logger LOG = LoggerFactory.getLogger(BlockedReads.class);
    private static final long REST_NANOS = 3_000_000;

    /** Nothing signals the progress of a replica's applier, or a change of the role. */
    private static final long APPLIER_POLL_NANOS = 1_000_000;

    private static final long ROLE_POLL_NANOS = 100_000_000;
    private static final long SCAN_BYTES = 4 << 20;

    /** A larger command is not loaded here. The reads examine it themselves, with a reservation. */
    private static final long MAX_COMMAND_BYTES = HeapLimit.THREAD_BUFFER.bytes();

    private static final class Blocked {
        final Read read;
        final CommittedWal seen;

        /** The position up to which the filter selects nothing, or null if any progress resumes the read. */
        volatile @Nullable Position position;

        Blocked(Read read, CommittedWal seen, @Nullable Position position) {
            this.read = read;
            this.seen = seen;
            this.position = position;
        }
    }

    private final Supplier<CommittedWal> node;
    private final Map<Read, Blocked> blocked = new ConcurrentHashMap<>();
    private final Thread thread = Threads.daemon("changes-watch", this::watch);
    private final List<Subscription> subscriptions = new ArrayList<>(); // confined to that thread
    private @Nullable Wal watched; // likewise
    private boolean isStarted; // guarded by this
    private volatile boolean wantsSignal;
    private volatile boolean isClosed;

    BlockedReads(Supplier<CommittedWal> node) {
        this.node = node;
    }

    /**
     * Blocks a read that has found nothing in a sample.
     *
     * @param position where it continues, or null if the sample does not admit that
     */
    void add(Read read, CommittedWal seen, @Nullable Position position) {
        boolean isScanned = position != null
                && !position.isInTransaction()
                && !read.filter().acceptsAll();
        blocked.put(read, new Blocked(read, seen, isScanned ? position : null));
        synchronized (this) {
            if (!isStarted && !isClosed) {
                thread.start();
                isStarted = true;
            }
        }
        LockSupport.unpark(thread);
    }

    /** Resumes a read, if it is blocked. */
    void resume(Read read) {
        Blocked removed = blocked.remove(read);
        if (removed != null) {
            read.resume(removed.position);
        }
    }

    /** Signals that the committed WAL may have grown. It is cheap, because writers call it. */
    void signal() {
        if (wantsSignal) {
            wantsSignal = false;
            LockSupport.unpark(thread);
        }
    }

    private void watch() {
        while (!isClosed) {
            wantsSignal = !blocked.isEmpty(); // before the sample, so that no later commit is missed
            if (blocked.isEmpty()) {
                LockSupport.park(this);
                continue;
            }
            try {
                LockSupport.parkNanos(this, round());
            } catch (IOException | RuntimeException | Error e) {
                LOG.debug("cannot read the WAL for blocked consumers; each read reports that itself", e);
                blocked.keySet().forEach(this::resume);
            }
        }
        subscriptions.forEach(Subscription::close);
    }

    /** Returns the time until the next round, unless a signal comes first. */
    private long round() throws IOException {
        List<Blocked> all = List.copyOf(blocked.values()); // before the sample, which is then newer than theirs
        CommittedWal now = node.get();
        if (subscribe(now.wal())) {
            return 0;
        }
        List<Blocked> scanned = new ArrayList<>();
        Position from = null;
        for (Blocked each : all) {
            Position position = each.position;
            if (!now.isLike(each.seen) || (position == null && now.end() != each.seen.end())) {
                resume(each);
            } else if (position != null && position.offset() < now.end()) {
                scanned.add(each);
                from = from == null || position.offset() < from.offset() ? position : from;
            }
        }
        if (from == null) {
            return now.isCatchingUp() ? APPLIER_POLL_NANOS : ROLE_POLL_NANOS;
        }
        wantsSignal = false;
        return scan(now, from, scanned) ? REST_NANOS : 0;
    }

    /** The read may have timed out, and is then no longer this thread's. */
    private void resume(Blocked each) {
        if (blocked.remove(each.read, each)) {
            each.read.resume(each.position);
        }
    }

    private boolean subscribe(Wal wal) {
        if (wal == watched) {
            return false;
        }
        subscriptions.forEach(Subscription::close);
        subscriptions.clear();
        subscriptions.add(wal.onRelease(this::signal));
        subscriptions.add(wal.onDurable(position -> signal()));
        watched = wal;
        return true;
    }

    /** Resumes the reads that select a change, and advances the others. Returns whether it has reached the end. */
    private boolean scan(CommittedWal now, Position from, List<Blocked> reads) throws IOException {
        History history = new History(now.identity());
        try (RecordCursor records = now.wal().cursor(from.offset())) {
            ChangeCursor cursor = new ChangeCursor(records, from, now.end());
            long reached = from.offset();
            int db = from.db();
            while (!reads.isEmpty() && reached < now.end() && reached - from.offset() < SCAN_BYTES) {
                if (cursor.next() != ChangeCursor.Step.CHANGE) {
                    reached = cursor.offset();
                    db = cursor.db();
                    continue;
                }
                boolean hasKeys = findKeys(cursor);
                for (int i = reads.size() - 1; i >= 0; i--) {
                    Blocked each = reads.get(i);
                    if ((!hasKeys || cursor.passes(each.read.filter())) && advance(each, history.at(reached, db))) {
                        resume(reads.remove(i));
                    }
                }
            }
            Position last = history.at(reached, db);
            reads.forEach(each -> advance(each, last));
            return reached == now.end();
        }
    }

    private static boolean findKeys(ChangeCursor cursor) throws IOException {
        if (cursor.readKey()) {
            return true;
        }
        if (cursor.heapBytes() > MAX_COMMAND_BYTES) {
            return false;
        }
        cursor.load();
        return true;
    }

    /** Returns false if the read is beyond that position already. */
    private static boolean advance(Blocked each, Position to) {
        if (Objects.requireNonNull(each.position).offset() > to.offset()) {
            return false;
        }
        each.position = to;
        return true;
    }

    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        LockSupport.unpark(thread);
        Threads.join(thread);
    }
}
