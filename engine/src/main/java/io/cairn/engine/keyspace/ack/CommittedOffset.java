package io.cairn.engine.keyspace.ack;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.state.Keyspace;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The offset up to which enough replicas have logged a primary's WAL ({@code min-replicas-to-ack}), and the writes
 * after it, which a failover can still lose. Replication reports {@link #advance} and {@link #available}. Batches
 * record their writes here and look up what their reads depend on.
 *
 * <p>Offsets are reused after a role change, so writes are identified by <em>tickets</em>. A ticket is an offset plus a
 * constant that is chosen for each history so that tickets never decrease. Ticket 0 stands for no dependency.
 *
 * <pre>
 *   pending --advance, or no replicas are required any more--> committed
 *           --demotion, or the keyspace is replaced----------> abandoned
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
public final class CommittedOffset {
    /** The error reply to a write while too few replicas are available. */
    public static final String NOREPLICAS = "NOREPLICAS Not enough good replicas to write.";

    /** The {@link #upstream} offset of a replica whose primary has not reported one yet. */
    public static final long UNREPORTED = Long.MIN_VALUE;

    /** The {@link #upstream} offset of a replica whose primary never reports one. */
    public static final long UNSUPPORTED = Long.MIN_VALUE + 1;

    private static final Logger LOG = LoggerFactory.getLogger(CommittedOffset.class);

    /**
     * The tickets that were pending when the history last changed. Only the end of the range before that is kept, and
     * everything up to it counts as abandoned.
     */
    private record Abandoned(long after, long upTo, long earlierUpTo) {
        boolean contains(long ticket) {
            return ticket <= upTo && (ticket > after || (ticket > 0 && ticket <= earlierUpTo));
        }
    }

    /** Finds the keys in the part of the WAL that is not known to be committed. */
    public interface Tail {
        /** Returns the {@link KeyHash} of each such key, or null if any key may have been written. */
        int @Nullable [] keyHashes(Keyspace keyspace);
    }

    private final PendingKeys keys;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> offsetListeners = new CopyOnWriteArrayList<>();
    private final ReadProbes probes = new ReadProbes(this::isActive, this::notifyListeners);
    private boolean primary = true; // guarded by this
    private Tail tail = keyspace -> null; // guarded by this
    private long recorded; // the last ticket that the stream records as committed; guarded by this
    private long reserved; // the highest result of ticketAt; guarded by this
    private long base; // a ticket minus its offset; guarded by this
    private volatile int required;
    private volatile boolean active;
    private volatile boolean available;
    private volatile long offset;
    private volatile long upstream = UNREPORTED;
    private volatile long committed; // the highest ticket that is not pending
    private volatile long latest; // the ticket of the last write
    private volatile long everything; // the ticket that all reads depend on
    private volatile Abandoned abandoned = new Abandoned(0, 0, 0);

    public CommittedOffset() {
        this(new PendingKeys());
    }

    CommittedOffset(PendingKeys keys) {
        this.keys = keys;
    }

    // ---- configuration and replication

    /** Returns the number of replicas that must have logged a write before it is acknowledged. */
    public int required() {
        return required;
    }

    /**
     * Sets {@link #required()}. Zero releases everything that is pending. Writes that were made while it was zero have
     * been acknowledged already, so nothing waits for them.
     */
    public void require(int replicas) {
        synchronized (this) {
            if (replicas < required) {
                LOG.warn(
                        "min-replicas-to-ack was lowered; a failover can lose writes that fewer replicas have"
                                + " from={} to={} committed_offset={} pending_writes={}",
                        required,
                        replicas,
                        offset,
                        hasPending());
            }
            required = replicas;
            active = primary && replicas > 0;
            if (replicas == 0) {
                committed = Math.max(committed, Math.max(latest, reserved));
            }
        }
        notifyListeners();
    }

    /** Reports whether enough replicas are connected to commit a new write. It is false until the first call. */
    public void available(boolean enough) {
        available = enough;
    }

    /**
     * Reports that the WAL is committed up to an offset of the current history. Lower offsets than before are ignored,
     * and so is every offset on a replica. The call is cheap, and the listeners run on the calling thread.
     */
    public void advance(long upTo) {
        boolean isHigher;
        boolean releases;
        synchronized (this) {
            if (!primary || upTo < offset) {
                return;
            }
            isHigher = upTo > offset;
            offset = upTo;
            releases = hasPending() || isPending(reserved);
            committed = Math.max(committed, base + upTo);
        }
        if (releases) {
            notifyListeners();
        }
        if (isHigher) {
            offsetListeners.forEach(Runnable::run);
        }
    }

    /** On a replica, records what its primary has reported about its committed offset. */
    public void upstream(long reported) {
        if (upstream != reported) {
            upstream = reported;
            offsetListeners.forEach(Runnable::run);
        }
    }

    /** Returns the last report of this replica's primary. A change of the role or the keyspace resets it. */
    public long upstream() {
        return upstream;
    }

    /** Registers a listener that is called after {@link #offset} has risen or {@link #upstream} has changed. */
    public void onOffset(Runnable listener) {
        offsetListeners.add(listener);
    }

    /** Returns the committed offset, which is 0 after a start or a role change until the first {@link #advance}. */
    public long offset() {
        return offset;
    }

    /**
     * Returns the committed offset if writes have been committed since the last call, and otherwise -1. The caller
     * records it in the stream, where the {@link Tail} of a later primary finds it.
     */
    public synchronized long takeUnrecorded() {
        long confirmed = Math.min(committed, latest);
        if (!active || confirmed <= recorded || offset == 0) {
            return -1;
        }
        recorded = confirmed;
        return offset;
    }

    /** Sets the reader of the WAL's tail. Without one, all reads wait after a restart or a promotion. */
    public synchronized void tail(Tail reader) {
        tail = reader;
    }

    /**
     * Makes every read wait until the next {@link #advance} that confirms all of the WAL, even if the WAL is empty. It
     * is for a primary that may lack committed writes.
     */
    public synchronized void holdAll() {
        if (!active) {
            return;
        }
        if (!hasPending()) {
            if (base + offset == committed) {
                base++; // so that the same offset can be confirmed again
            }
            latest = committed + 1;
        }
        everything = latest;
    }

    /** Returns whether every read has to wait. */
    public boolean holdsAllReads() {
        return isPending(everything);
    }

    /** Returns whether this node is a primary whose writes wait for replicas. */
    public boolean isActive() {
        return active;
    }

    /** Returns whether new writes must be refused with {@link #NOREPLICAS}. */
    public boolean lacksReplicas() {
        return active && !available;
    }

    /** Returns the probes of {@code linearizable-reads}. */
    public ReadProbes probes() {
        return probes;
    }

    /** Registers a listener that is called when pending tickets or probes may have been committed or abandoned. */
    public void listen(Runnable listener) {
        listeners.add(listener);
    }

    private void notifyListeners() {
        listeners.forEach(Runnable::run);
    }

    /**
     * Abandons the pending writes and probes after a change of the role or the keyspace. On a primary, the tail of the WAL
     * is pending until replicas confirm it. No batch may be in progress.
     */
    public void restart(boolean isPrimary, @Nullable Keyspace keyspace) {
        restart(
                isPrimary,
                keyspace == null ? 0 : keyspace.end(),
                () -> keyspace == null ? null : tail.keyHashes(keyspace));
    }

    void restart(boolean isPrimary, long end, Supplier<int @Nullable []> tailHashes) {
        synchronized (this) {
            probes.abandon();
            latest = Math.max(latest, reserved);
            if (hasPending()) {
                abandoned = new Abandoned(committed, latest, abandoned.upTo());
                committed = latest;
            }
            primary = isPrimary;
            active = isPrimary && required > 0;
            offset = 0;
            upstream = UNREPORTED;
            base = committed + 1 - end;
            if (active && end > 0) {
                int[] hashes = tailHashes.get();
                if (hashes == null) {
                    holdAll();
                } else if (hashes.length > 0) {
                    written(end, into -> Arrays.stream(hashes).forEach(into));
                }
            }
        }
        notifyListeners();
    }

    // ---- tickets

    /** Returns whether there are writes that replicas have yet to confirm. */
    public boolean hasPending() {
        return latest > committed;
    }

    /** Returns the ticket of the last write if it is pending, and otherwise 0. */
    public long latest() {
        long ticket = latest;
        return isPending(ticket) ? ticket : 0;
    }

    /** Returns whether the ticket is neither committed nor abandoned. Ask this before {@link #isAbandoned}. */
    public boolean isPending(long ticket) {
        return ticket > committed;
    }

    /** Returns whether the ticket's write may be missing from the current history. */
    public boolean isAbandoned(long ticket) {
        return abandoned.contains(ticket);
    }

    /**
     * Records a write that ends at an offset, before any reader can see it. Returns its ticket, or 0 if it need not
     * wait.
     *
     * @param hashes supplies the hashes of everything that the write changes
     */
    public synchronized long written(long end, Consumer<IntConsumer> hashes) {
        long ticket = base + end;
        if (!active || !isPending(ticket)) {
            return 0;
        }
        latest = ticket;
        hashes.accept(hash -> {
            if (everything < ticket && !keys.put(hash, ticket, committed)) {
                everything = ticket;
            }
        });
        return ticket;
    }

    /**
     * Returns the ticket of an offset that the WAL is about to reach, or 0 if nothing need wait for it. It is no write, so
     * a handover, during which the WAL does not grow, abandons it instead of waiting for it.
     */
    public synchronized long ticketAt(long end) {
        long ticket = base + end;
        if (!active || !isPending(ticket)) {
            return 0;
        }
        reserved = Math.max(reserved, ticket);
        return ticket;
    }

    /** Returns the pending ticket that a read depends on, or 0. Call it after the read. */
    public long ticketOf(int hash) {
        long ticket = Math.max(keys.get(hash), everything);
        return isPending(ticket) ? ticket : 0;
    }
}
