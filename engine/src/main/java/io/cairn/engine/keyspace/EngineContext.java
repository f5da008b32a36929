package io.cairn.engine.keyspace;

import io.cairn.engine.rows.UsageClock;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What all batches share, and what outlives a keyspace when a full resynchronization replaces it: the current keyspace,
 * the stripes, the watches, the exclusive mode, the reason why writes are refused.
 *
 * <p>Every batch holds the {@code keyspaceLock} shared from its first command to its commit; an exclusive batch (FLUSHALL,
 * SWAPDB, the swap of the keyspace itself) holds it alone.
 *
 * <p><i>Thread-safe.</i>
 */
public final class EngineContext {
    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] UNLINK = "UNLINK".getBytes(StandardCharsets.US_ASCII);

    final KeyspaceLock keyspaceLock = new KeyspaceLock();
    final Stripes stripes = new Stripes();

    /** The threads that wait for stripes. */
    final StripeQueue sleepers = new StripeQueue();

    private final StepObserver steps;
    private final Watches watches = new Watches();
    private final AtomicLong systemChanges = new AtomicLong();
    private final LongAdder expiredKeys = new LongAdder();
    private final LongAdder changeCount = new LongAdder();
    private final boolean[] waitsForDisk = new boolean[KeyspaceLock.OWNERS_MAX + 1];
    private final Set<Thread> preempting = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Keyspace current;
    private volatile @Nullable String writeError;
    private volatile Limits limits = Limits.DEFAULT;
    private volatile long heapBytesMost = Long.MAX_VALUE;
    private volatile SharedHeap sharedHeap = SharedHeap.ENDLESS;
    private volatile boolean lazyExpire;
    private volatile boolean primary = true;
    private volatile boolean importMode;
    private volatile BooleanSupplier heldStill = () -> false;
    private volatile Announcements announcements = Announcements.NONE;
    private volatile int wantedEvents;
    private volatile boolean followed;
    private volatile long announcedTo = -1;
    private volatile UsageClock.Form usageForm = UsageClock.LAST_USED;

    private volatile ChangeListener changes = ChangeListener.NONE;
    private volatile Consumer<Keyspace> onReplacement = keyspace -> {};

    /** Owner id of the batch whose rows are being published; 0 for none. */
    volatile int publishing;

    /** Without an observer of the steps. */
    public EngineContext() {
        this(StepObserver.NONE);
    }

    /** With an observer of the steps of commits and of changes of the data directory. */
    public EngineContext(StepObserver steps) {
        this.steps = steps;
    }

    /** Is told of each step. */
    public StepObserver steps() {
        return steps;
    }

    /** The keyspace in use. */
    public Keyspace keyspace() {
        Keyspace now = current;
        if (now == null) {
            throw new IllegalStateException("no keyspace is open");
        }
        return now;
    }

    /** Sets the first keyspace, or, in an exclusive batch or before any batch began, replaces it. */
    public void keyspace(Keyspace next) {
        current = next;
        systemChanged();
        watches.modifiedAll(); // any key may have another value there
        changes.changedAll();
    }

    /** Changes whenever what stands beside all databases (libraries of functions) may have changed. */
    public long systemChanges() {
        return systemChanges.get();
    }

    void systemChanged() {
        systemChanges.incrementAndGet();
    }

    /** Optimistic transactions' watched keys. */
    public Watches watches() {
        return watches;
    }

    /** Is told of keys that change where no client is served. */
    public ChangeListener changes() {
        return changes;
    }

    /** Tells of a key that a client's batch deletes beside commands: it serves clients that wait for what commands change, not for this. */
    public void changedAside(int db, byte[] key) {
        ChangeListener listener = changes;
        if (listener.listens()) {
            listener.changed(db, key);
        }
    }

    /** Sets what is told of keys that change where no client is served. */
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

    /** Why writes are refused, or the last one was, as an error reply, or null: for figures. */
    public @Nullable String refusal() {
        String reason = writeError;
        return reason == null ? keyspace().refusal() : reason;
    }

    /**
     * Why nothing is written any more, whatever it is, or null. While writes are refused for want of space, those that only take
     * away are accepted: what is left of the disk is kept for them.
     */
    public @Nullable String failure() {
        return keyspace().failure();
    }

    /** Refuses (or, with null, accepts again) writes, for a reason that may pass, such as a full disk. */
    public void writeError(@Nullable String reason) {
        writeError = reason;
    }

    /** Thresholds of packed encodings. */
    public Limits limits() {
        return limits;
    }

    /** Changes the thresholds; values that are stored change their encoding when they are next written. */
    public void limits(Limits next) {
        limits = next;
    }

    /** Bytes of large values that there is heap for at the same time. */
    public long heapBytesMost() {
        return heapBytesMost;
    }

    /** Says for how many bytes of large values there is heap at the same time. */
    public void heapBytesMost(long bytes) {
        heapBytesMost = bytes;
    }

    /** What all batches share of the heap for their changes. */
    SharedHeap sharedHeap() {
        return sharedHeap;
    }

    /** Sets what all batches share of the heap for their changes. */
    public void sharedHeap(SharedHeap shared) {
        sharedHeap = shared;
    }

    /** How many changes commands have made since the start, of clients or out of a stream: elements that came, went or have another value. */
    public long changeCount() {
        return changeCount.sum();
    }

    void counted(long moreChanges) {
        changeCount.add(moreChanges);
    }

    /** Keys deleted because they were due. */
    public long expiredKeys() {
        return expiredKeys.sum();
    }

    void expired(int keys) {
        if (keys > 0) {
            expiredKeys.add(keys);
        }
    }

    /** Has somebody told of a keyspace in use that another one is about to replace, and whose log is deleted then. */
    public void onReplacement(Consumer<Keyspace> listener) {
        onReplacement = listener;
    }

    /** Says that another keyspace is complete and durable beside the one in use. */
    public void staged() {
        steps.at(Step.STAGED);
        onReplacement.accept(keyspace());
    }

    /** Name of the command that a deletion of an expired key is logged as: DEL, or UNLINK if so configured. */
    public byte[] expireCommand() {
        return lazyExpire ? UNLINK : DEL;
    }

    /** Whether expired keys are logged as UNLINK rather than DEL. */
    public void lazyExpire(boolean unlink) {
        lazyExpire = unlink;
    }

    /** Whether this node decides that keys expire; a replica only hides them. */
    public boolean primary() {
        return primary;
    }

    /** Sets {@link #primary()}; in an exclusive batch, or before the first. */
    public void primary(boolean isPrimary) {
        primary = isPrimary;
    }

    /** Whether this node now deletes keys that nobody asked it to: those that are due, or too many for the memory. */
    public boolean deletesByItself() {
        return primary && !isHeldStill();
    }

    /** Whether active expiry and eviction run now. */
    public boolean expiresAndEvicts() {
        return deletesByItself() && !importMode;
    }

    /** Whether a tool is importing the data of another server, which then decides when keys expire ({@code import-mode}). */
    public boolean importMode() {
        return importMode;
    }

    /** Sets {@link #importMode()}. */
    public void importMode(boolean on) {
        importMode = on;
    }

    /** Whether the data is held still; for as long as a batch is open, if it was so when that began. */
    public boolean isHeldStill() {
        return heldStill.getAsBoolean();
    }

    /** Sets what says whether the data is held still: its clients are, so that a replica can be as far. */
    public void heldStill(BooleanSupplier still) {
        heldStill = still;
    }

    /** Is told what committed batches tell. */
    public Announcements announcements() {
        return announcements;
    }

    /** Sets {@link #announcements()}. */
    public void announcements(Announcements next) {
        announcements = next;
    }

    /** Classes of key events that somebody may want, as {@link Event#bit bits}. */
    public int wantedEvents() {
        return wantedEvents;
    }

    /** Sets {@link #wantedEvents()}; counts from the next turn on. */
    public void wantedEvents(int bits) {
        wantedEvents = bits;
    }

    /** Whether a replica has followed this node since the process began: before, messages need not be logged. */
    public boolean isFollowed() {
        return followed;
    }

    /** Says that a replica follows this node. */
    public void followed() {
        followed = true;
    }

    /** Position up to which the log was told before this process began: replaying it tells nothing; -1 for none. */
    public long announcedTo() {
        return announcedTo;
    }

    /** Sets {@link #announcedTo()}. */
    public void announcedTo(long position) {
        announcedTo = position;
    }

    /** What is kept about how keys are used, where rows are in memory. */
    public UsageClock.Form usageForm() {
        return usageForm;
    }

    /** Sets {@link #usageForm()}; counts from the janitor's next round on. */
    public void usageForm(UsageClock.Form next) {
        usageForm = next;
    }

    /**
     * Runs {@code work} while no batch is under way; may be nested, also in an exclusive batch of this thread. For changes of role and
     * keyspace: it {@link #preempt preempts} what lasts.
     */
    public void alone(Runnable work) {
        preempt(keyspaceLock::lockAlone);
        try {
            work.run();
        } finally {
            keyspaceLock.unlockAlone();
        }
    }

    /**
     * Waits until all batches have ended that are under way now, so that none is left which knows only what was before. Others go on
     * meanwhile. Not from within a batch.
     *
     * @return false if one of them lasts longer than that
     */
    public boolean awaitBatches(long millis) {
        return keyspaceLock.awaitInside(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    /** Has whatever may last for ever end while {@code work} runs, which waits for other batches. */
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

    /** Whether another thread must not be kept waiting: what may last for ever is to end. */
    public boolean isPreempted() {
        return !preempting.isEmpty() && (preempting.size() > 1 || !preempting.contains(Thread.currentThread()));
    }

    /** Runs {@code work} while no batch runs alone and no role or keyspace changes; not from within a batch. */
    public <E extends Exception> void shared(SharedWork<E> work) throws E {
        keyspaceLock.enter();
        try {
            work.run();
        } finally {
            keyspaceLock.leave();
        }
    }

    /** Work that other batches may run beside. */
    @FunctionalInterface
    public interface SharedWork<E extends Exception> {
        /** Does it. */
        void run() throws E;
    }

    /** Whether the calling thread is in {@link #alone} or in an exclusive batch. */
    public boolean isAlone() {
        return keyspaceLock.isAlone();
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
