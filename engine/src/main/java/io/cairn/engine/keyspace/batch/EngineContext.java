package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.event.Announcements;
import io.cairn.engine.keyspace.event.ChangeListener;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.keyspace.event.IndexHooks;
import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.keyspace.lock.KeyspaceLock;
import io.cairn.engine.keyspace.lock.StripeQueue;
import io.cairn.engine.keyspace.lock.Stripes;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.PhaseTracker;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.keyspace.state.WriteAdmission;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.ReadPool;
import io.cairn.platform.threads.TaskScheduler;
import io.cairn.platform.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state that all batches share and that survives when a full resync replaces the keyspace: the current keyspace,
 * the settings, the lock stripes, the watches, the keyspace lock and the reason why writes are refused.
 *
 * <p>Every batch holds {@code keyspaceLock} in shared mode from its first command to its commit. An exclusive batch
 * (FLUSHALL, SWAPDB, replacing the keyspace) holds it exclusively.
 *
 * <p><i>Thread-safe.</i>
 */
public final class EngineContext {
    final KeyspaceLock keyspaceLock = new KeyspaceLock();
    final Stripes stripes = new Stripes();
    final UpdateRates updateRates = new UpdateRates();
    final LongAdder spilledWrites = new LongAdder();

    /** The threads that wait for stripes. */
    final StripeQueue sleepers = new StripeQueue();

    /** The latest time that a finished script or transaction has read; see {@link Isolation}. */
    final AtomicLong latestReadMicros = new AtomicLong();

    private final StepObserver steps;
    private final Clock clock;
    private final TaskScheduler scheduler;
    private final PhaseTracker phases;
    private final Watches watches = new Watches();
    private final CommittedOffset committed = new CommittedOffset();
    private final IndexHooks indexes = new IndexHooks();
    private final WriteAdmission admission = new WriteAdmission(this::keyspace, this::areIndexesBehind);

    private final AtomicLong systemChanges = new AtomicLong();
    private final LongAdder expiredKeys = new LongAdder();
    private final LongAdder changeCount = new LongAdder();
    private final boolean[] waitsForDisk = new boolean[KeyspaceLock.OWNERS_MAX + 1];
    private final Set<Thread> preempting = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Keyspace current;
    private volatile @Nullable String writeError;
    private volatile KeyspaceSettings settings = KeyspaceSettings.DEFAULT;
    private volatile SharedHeap sharedHeap = SharedHeap.ENDLESS;
    private volatile boolean primary = true;
    private volatile Announcements announcements = Announcements.NONE;
    private volatile boolean followed;
    private volatile boolean exportsIndexes;
    private volatile long announcedTo = -1;
    private volatile @Nullable AccessTable accessTable;
    private volatile @Nullable BiConsumer<byte[], byte[]> onRelocation;

    private volatile ChangeListener changes = ChangeListener.NONE;
    private volatile Consumer<Keyspace> onReplacement = keyspace -> {};

    final Publications publications = new Publications();

    /** Creates a context without a step observer. */
    public EngineContext(Clock clock) {
        this(clock, StepObserver.NONE);
    }

    /** Creates a context with an observer of the steps of commits and data directory changes. */
    public EngineContext(Clock clock, StepObserver steps) {
        this.clock = clock;
        this.scheduler = new TaskScheduler(clock);
        this.steps = steps;
        this.phases = new PhaseTracker(clock, this::keyspace);
    }

    /** Returns the clock of the node. */
    public Clock clock() {
        return clock;
    }

    /** Returns the scheduler of the node's periodic tasks. */
    public TaskScheduler scheduler() {
        return scheduler;
    }

    /** Returns the source of the phase, which all optional background work obeys. */
    public PhaseTracker phases() {
        return phases;
    }

    /** Returns the step observer. */
    public StepObserver steps() {
        return steps;
    }

    /** Returns the current settings. */
    public KeyspaceSettings settings() {
        return settings;
    }

    /** Replaces the settings atomically. */
    public synchronized void configure(UnaryOperator<KeyspaceSettings> change) {
        settings = change.apply(settings);
    }

    /** The keyspace in use. */
    public Keyspace keyspace() {
        Keyspace now = current;
        if (now == null) {
            throw new IllegalStateException("no keyspace is open");
        }
        return now;
    }

    /**
     * Sets the first keyspace or replaces the current one. Replacing requires an exclusive batch, unless no batch has
     * begun yet.
     */
    public void keyspace(Keyspace next) {
        current = next;
        committed.restart(primary, next);
        systemChanged();
        watches.modifiedAll(); // any key may have a different value now
        changes.changedAll();
    }

    /** Returns a counter that changes whenever data outside the databases (function libraries) may have changed. */
    public long systemChanges() {
        return systemChanges.get();
    }

    void systemChanged() {
        systemChanges.incrementAndGet();
        indexes.definitionsChanged();
    }

    /** Returns the hooks for search indexes. */
    public IndexHooks indexes() {
        return indexes;
    }

    /**
     * Clients are checked by their keys instead. A replica waits only if it has no WAL from which an index could catch up.
     * The indexer cannot run during exclusive work, which therefore must not wait for it.
     */
    private boolean areIndexesBehind(WriteAdmission.Writer writer) {
        boolean isBehind = writer == WriteAdmission.Writer.MAINTENANCE
                ? indexes.isBehindOnDeletions()
                : writer == WriteAdmission.Writer.BACKGROUND
                        && indexes.isBehind()
                        && !keyspace().wal().isEnabled();
        return isBehind && !isExclusive();
    }

    /** Returns whether the snapshots for servers other than Cairn contain the definitions of search indexes. */
    public boolean exportsIndexes() {
        return exportsIndexes;
    }

    /** Sets {@link #exportsIndexes()}. */
    public void exportsIndexes(boolean on) {
        exportsIndexes = on;
    }

    /** The number of threads that a pool may use for disk reads now. */
    public int diskThreads() {
        int fixed = settings.fixedDiskThreads();
        if (fixed > 0) {
            return fixed;
        }
        ReadPool pool = keyspace().readPool();
        return pool == null ? DiskReads.MIN_CONCURRENCY : pool.reads().concurrency();
    }

    /** Optimistic transactions' watched keys. */
    public Watches watches() {
        return watches;
    }

    /** Returns the listener for key changes made outside client commands. */
    public ChangeListener changes() {
        return changes;
    }

    /**
     * Reports a key that a client's batch deletes by expiry or eviction. The batch serves blocked clients only for
     * changes made by its commands.
     */
    public void changedAside(int db, byte[] key) {
        ChangeListener listener = changes;
        if (listener.listens()) {
            listener.changed(db, key);
        }
    }

    /** Sets the listener for key changes made outside client commands. */
    public void changes(ChangeListener listener) {
        changes = listener;
    }

    /** The error reply for write commands, without the leading dash, or null while writes are accepted. */
    public @Nullable String writeError() {
        String reason = writeError;
        if (reason != null) {
            return reason;
        }
        return failure();
    }

    /** Returns why writes are refused, or why the last one was, as an error reply or null. For metrics. */
    public @Nullable String refusal() {
        String reason = writeError;
        return reason == null ? keyspace().status().refusal() : reason;
    }

    /**
     * Returns the storage failure that prevents all writes, or null. A nearly full disk is not such a failure:
     * deletions are still accepted, and the remaining space is reserved for them.
     */
    public @Nullable String failure() {
        return keyspace().failure();
    }

    /** Refuses writes for a temporary reason such as a full disk, or accepts them again if {@code reason} is null. */
    public void writeError(@Nullable String reason) {
        writeError = reason;
    }

    /** Returns the heap budget that all batches share for uncommitted changes. */
    SharedHeap sharedHeap() {
        return sharedHeap;
    }

    /** Sets the heap budget that all batches share for uncommitted changes. */
    public void sharedHeap(SharedHeap shared) {
        sharedHeap = shared;
    }

    /** Returns the number of elements added, removed or modified since the start, by clients or by a stream. */
    public long changeCount() {
        return changeCount.sum();
    }

    void counted(long moreChanges) {
        changeCount.add(moreChanges);
    }

    /** Returns the number of commits whose rows went through temporary files. */
    public long spilledWrites() {
        return spilledWrites.sum();
    }

    /** Returns the number of keys deleted by expiry. */
    public long expiredKeys() {
        return expiredKeys.sum();
    }

    void expired(int keys) {
        if (keys > 0) {
            expiredKeys.add(keys);
        }
    }

    /** Registers a listener that is called with the current keyspace before it is replaced and its WAL is deleted. */
    public void onReplacement(Consumer<Keyspace> listener) {
        onReplacement = listener;
    }

    /** Sets or removes the listener of {@link CommandBatch#relocated}, which receives the key in META and the meta row. */
    public void onRelocation(@Nullable BiConsumer<byte[], byte[]> listener) {
        onRelocation = listener;
    }

    @Nullable
    BiConsumer<byte[], byte[]> onRelocation() {
        return onRelocation;
    }

    /** Signals that a replacement keyspace is complete and durable. */
    public void staged() {
        steps.at(Step.STAGED);
        onReplacement.accept(keyspace());
    }

    /** Returns whether this node is a primary and so deletes expired keys. A replica only hides them. */
    public boolean primary() {
        return primary;
    }

    /** Sets {@link #primary()}; in an exclusive batch, or before the first. */
    public void primary(boolean isPrimary) {
        primary = isPrimary;
        committed.restart(isPrimary, current);
    }

    /** Returns the offset that enough replicas have confirmed, and the writes that still wait for them. */
    public CommittedOffset committed() {
        return committed;
    }

    /** Returns whether this node currently deletes keys on its own, by expiry or eviction. */
    public boolean deletesByItself() {
        return primary && !admission.isPaused() && !committed.lacksReplicas();
    }

    /** Whether active expiry and eviction run now. */
    public boolean expiresAndEvicts() {
        return deletesByItself() && !settings.importMode();
    }

    /** Returns the write admission, which decides when writers must wait. */
    public WriteAdmission admission() {
        return admission;
    }

    /** Returns the receiver of committed batches' announcements. */
    Announcements announcements() {
        return announcements;
    }

    /** Sets {@link #announcements()}. */
    public void announcements(Announcements next) {
        announcements = next;
    }

    /**
     * Returns whether a replica has connected since the process started. Until then, pub/sub messages need not be
     * logged.
     */
    public boolean isFollowed() {
        return followed;
    }

    /** Records that a replica has connected. */
    public void followed() {
        followed = true;
    }

    /**
     * Returns the WAL offset up to which announcements were published before this process started, or -1. Replaying
     * that part publishes nothing.
     */
    long announcedTo() {
        return announcedTo;
    }

    /** Sets {@link #announcedTo()}. */
    public void announcedTo(long position) {
        announcedTo = position;
    }

    /** Returns the access statistics of the disk store, or null if it has no size limit. */
    public @Nullable AccessTable accessTable() {
        return accessTable;
    }

    /** Sets {@link #accessTable()}. */
    public void accessTable(@Nullable AccessTable table) {
        accessTable = table;
    }

    /**
     * Runs {@code work} while no batch is in progress. Calls may be nested, also within this thread's exclusive batch.
     * Intended for role and keyspace changes, it {@link #preempt preempts} long-running work.
     */
    public void exclusively(Runnable work) {
        preempt(keyspaceLock::lockExclusively);
        try {
            work.run();
        } finally {
            keyspaceLock.unlockExclusively();
        }
    }

    /**
     * Returns whether an overwrite may take the old state of its key from the head table. Replicas keep up only with hints,
     * {@code maxdisk} counts the old value, and some events tell what the key has held.
     */
    public boolean allowsUnreadOverwrites(Keyspace of) {
        int aboutOldValue = Event.NEW.bit() | Event.OVERWRITTEN.bit() | Event.TYPE_CHANGED.bit();
        return of.recordsHints() && of.liveSize() == null && (settings().wantedEvents() & aboutOldValue) == 0;
    }

    /**
     * Waits for all batches now in progress to end, so that none is left with an outdated view. New batches may run
     * meanwhile. Must not be called from within a batch.
     *
     * @return false if a batch is still running after {@code millis}
     */
    public boolean awaitBatches(long millis) {
        return keyspaceLock.awaitInside(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    /** Asks potentially endless work to stop while {@code work}, which waits for other batches, is running. */
    public void preempt(Runnable work) {
        boolean outermost = preempting.add(Thread.currentThread());
        try {
            work.run();
        } finally {
            if (outermost) {
                preempting.remove(Thread.currentThread());
            }
        }
    }

    /** Returns whether another thread is waiting in {@link #preempt}, so that potentially endless work must stop. */
    public boolean isPreempted() {
        return !preempting.isEmpty() && (preempting.size() > 1 || !preempting.contains(Thread.currentThread()));
    }

    /**
     * Runs {@code work} under the shared keyspace lock, which excludes exclusive batches and role or keyspace changes.
     * Must not be called from within a batch.
     */
    public <E extends Exception> void shared(SharedWork<E> work) throws E {
        keyspaceLock.enter();
        try {
            work.run();
        } finally {
            keyspaceLock.leave();
        }
    }

    /** Work that may run concurrently with batches. */
    @FunctionalInterface
    public interface SharedWork<E extends Exception> {
        /** Runs the work. */
        void run() throws E;
    }

    /** Whether the calling thread is in {@link #exclusively} or in an exclusive batch. */
    public boolean isExclusive() {
        return keyspaceLock.isExclusive();
    }

    /** Returns the thread that keeps all other batches from beginning, or null. */
    public @Nullable Thread exclusiveThread() {
        return keyspaceLock.exclusiveThread();
    }

    /**
     * Returns the threads on whose progress some stalled threads depend, for a {@link io.cairn.platform.threads.WorkWatch}.
     * During a long commit that is only the committing thread, because the readers of its keys poll while they wait.
     */
    public List<Thread> awaitedBy(List<Thread> stalled) {
        if (stalled.isEmpty()) {
            return stalled;
        }
        List<Thread> committing = publications.lasting();
        return committing.isEmpty()
                ? Stream.concat(stalled.stream(), Stream.ofNullable(exclusiveThread()))
                        .toList()
                : committing;
    }

    int newOwner(boolean mayWaitForDisk) {
        int owner = keyspaceLock.newOwner();
        waitsForDisk[owner] = mayWaitForDisk;
        return owner;
    }

    boolean waitsForDisk(int owner) {
        return waitsForDisk[owner];
    }
}
