package io.cairn.engine.eviction;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.ReceivedAccesses;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.BlockModel;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.task.SortedPrefetch;
import io.cairn.engine.task.Task;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Enforces {@code maxdisk}: a primary evicts the keys that the {@link Sweep} selects while the {@link LiveSize} exceeds
 * the {@link EffectiveLimit}. The policy and the deletion of a key are those of {@link Eviction}.
 *
 * <p>Eviction reads from disk, so it has its own thread, and writers do not help. They are throttled instead: from 2 %
 * above the limit, they may add only half of what eviction frees.
 *
 * <p>Data that is already deleted never causes an eviction or a refusal. Dropped collections are measured first, and the
 * keys of slots that were handed over are deleted first, while writers that would exceed the limit wait.
 *
 * <p>The threads {@code eviction} and {@code disk-accounting} start when a limit is first set.
 *
 * <p>A command whose compressed arguments exceed 98 % of the limit is refused. After a start, the last saved size
 * applies until the data has been counted again ({@code used_disk_counting}).
 *
 * <p><i>Thread-safe.</i>
 */
public final class DiskEvictor {
    /** The divisor of the limit that gives the excess from which writers are throttled. */
    private static final int SLACK_SHARE = 50;

    /** Eviction continues this far below the limit, so that it works in batches. */
    private static final int MARGIN_SHARE = 400;

    /** While the sweep passes over hot keys, writers may add one key for this many. */
    private static final int SCANNED_PER_WRITE = 32;

    /** The estimate is refreshed when this share of the data has changed, and otherwise once per second. */
    private static final double REFRESHED_SHARE = 1.0 / 64;

    /** Keys of lost slots count like others if none of them has been deleted for this long. */
    private static final long DELETION_STALLED_MILLIS = 30_000;

    private static final int KEYS_PER_BATCH = 256;
    private static final long TICK_MILLIS = 100;
    private static final long IDLE_MILLIS = 1000;
    private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final EngineContext context;
    private final Eviction eviction;
    private final DroppedRows dropped;
    private final EffectiveLimit effective;
    private final DiskAccounting accounting;
    private final Task evicting;
    private final Task counting;

    private volatile long maxBytes;
    private volatile boolean isNothingLeft;
    private volatile boolean isDeletionStalled;
    private volatile boolean isRestUnreadable; // the limit cannot be met without the keys in corrupt blocks
    private long maxTableBytes; // this and the next two are guarded by this
    private boolean isStarted;
    private boolean hasThreads;

    // ---- confined to the eviction thread
    private final SortedPrefetch prefetch;
    private final Deque<Sweep.Victim> victims = new ArrayDeque<>();
    private @Nullable CommittableBatch batch;
    private @Nullable Sweep sweep;
    private boolean isEvicting;
    private long roundLimit; // the limit with which the current round began
    private long refreshedMillis;
    private long lostKeys;
    private long lostKeysChangedMillis;
    private long lastFreedBytes; // since the last victims were selected

    public DiskEvictor(
            EngineContext context, Eviction eviction, DroppedRows dropped, DataDirectory data, MemoryPool pool) {
        this.context = context;
        this.eviction = eviction;
        this.dropped = dropped;
        this.prefetch = new SortedPrefetch(new RowPrefetcher(context));
        this.evicting = new Task("eviction", this::delayMillis, context, this::runOnce);
        this.effective = new EffectiveLimit(data);
        this.refreshedMillis = context.clock().monotonicMillis();
        this.accounting = new DiskAccounting(context, data, pool, effective, evicting.thread::wake);
        this.counting = new Task("disk-accounting", this::delayMillis, context, accounting::runOnce);
    }

    private long delayMillis() {
        return maxBytes > 0 ? TICK_MILLIS : IDLE_MILLIS;
    }

    /**
     * Sets the limit, and applies the current policy. The engine must use the disk store.
     *
     * @param bytes the limit on the stored size of the live data, or 0 for none
     * @param tableBytes the most memory that the access statistics may take
     */
    public synchronized void limit(long bytes, long tableBytes) {
        maxBytes = bytes;
        maxTableBytes = tableBytes;
        isNothingLeft = false;
        if (isStarted && (bytes > 0 || hasThreads)) {
            accounting.limit(bytes, tableBytes, !hasThreads);
            for (Task task : List.of(evicting, counting)) {
                if (hasThreads) {
                    task.thread.wake();
                } else {
                    task.thread.start();
                }
            }
            hasThreads = true;
        }
        if (isStarted && bytes == 0 && tableBytes > 0) {
            accounting.saveLimit(); // a limit at the next start is then known to be a lowered one
        }
    }

    /** Records that an operator has set the limit, perhaps to the same value, so that no excess is tolerated any more. */
    public synchronized void limitSetAgain() {
        effective.reset(maxBytes);
        limit(maxBytes, maxTableBytes);
    }

    public synchronized void start() {
        isStarted = true;
        limit(maxBytes, maxTableBytes);
    }

    /**
     * Builds the access table for the keyspace of a full resync.
     *
     * @return the step that puts it into use, which must run when that keyspace has become current
     */
    public Runnable prepareAccesses(ReceivedAccesses received, long keys) {
        return accounting.prepareTable(received, keys);
    }

    /** The limit, or 0 if there is none. */
    public long maxBytes() {
        return maxBytes;
    }

    /** The limit that applies, which exceeds {@link #maxBytes} while an excess is tolerated, or 0 if there is none. */
    public long effectiveMaxBytes() {
        LiveSize size = context.keyspace().liveSize();
        return effective.reportedBytes(size == null ? 0 : size.bytes());
    }

    /** Returns whether the size is still being counted, or awaits the measuring of dropped rows. */
    public boolean isCounting() {
        LiveSize size = context.keyspace().liveSize();
        return maxBytes > 0
                && (size == null
                        || !size.isComplete()
                        || size.droppedCount() > 0
                        || (context.primary() && effective.isPending()));
    }

    /** Returns whether commands that add data are refused, because the limit is exceeded and nothing can be evicted. */
    public boolean isRefusing() {
        long limit = effective.bytes();
        LiveSize size = limit == 0 ? null : context.keyspace().liveSize();
        if (size == null || size.bytes() <= limit || isDeletingSlots() || !refusesAtLimit()) {
            return false;
        }
        size.refuseAbove(limit); // the eviction thread may not have seen this state yet
        return size.exceeds(limit);
    }

    /** Returns whether the arguments of a command could not be stored even if all other keys were evicted. */
    public boolean canNeverFit(byte[][] args) {
        long limit = effective.bytes();
        return limit > 0 && BlockModel.exceeds(args, limit - limit / SLACK_SHARE);
    }

    private boolean refusesAtLimit() {
        return context.primary() && (context.settings().importMode() || isNothingEvictable(eviction.settings()));
    }

    private boolean isDeletingSlots() {
        return !isDeletionStalled
                && !context.keyspace().state().imports().lost().isEmpty();
    }

    /** Counting visits every database, so it only confirms what the eviction thread has seen. */
    private boolean isNothingEvictable(Eviction.Settings settings) {
        return settings.order() == Eviction.Order.NONE
                || isRestUnreadable
                || (isNothingLeft && eviction.eligibleKeys(settings) == 0);
    }

    /** Does a bounded amount of work and returns whether there is more. */
    private boolean runOnce() {
        Keyspace keyspace = context.keyspace();
        LiveSize size = keyspace.liveSize();
        AccessTable table = context.accessTable();
        if (table != null) {
            table.age(context.clock().monotonicMillis(), context.clock().wallMillis());
        }
        refresh(size);
        watchDeletion(keyspace.state());
        boolean isCounted = size != null && size.isComplete();
        long mark = size == null ? 0 : size.mark();
        dropped.measure(keyspace);
        boolean isPrimary = context.primary();
        if (size != null && isCounted && keyspace.liveSize() == size) {
            effective.settle(size.bytesAt(mark), size.countedBytes(), isPrimary);
        }
        if (!isPrimary) {
            effective.follow();
        }
        long limit = effective.bytes();
        roundLimit = limit;
        eviction.exceeded(size != null && limit > 0 && size.bytes() > effectiveMaxBytes());
        if (size == null || table == null || limit == 0) {
            return false;
        }
        if (isPrimary && effective.isPending()) {
            size.refuseAbove(Long.MAX_VALUE);
            size.pace(Long.MAX_VALUE, effective.maxPendingGrowth());
            return false;
        }
        boolean throttles = false;
        try {
            Eviction.Settings settings = eviction.settings();
            long eligibleKeys = eviction.eligibleKeys(settings);
            isNothingLeft = eligibleKeys == 0;
            size.refuseAbove(refusesAtLimit() ? limit : Long.MAX_VALUE);
            long slack = limit / SLACK_SHARE;
            if (isDeletingSlots() && context.deletesByItself() && keyspace.failure() == null) {
                isEvicting = false;
                throttles = true;
                long atLimit = size.growth() + room(size, limit);
                size.pace(atLimit, atLimit + (refusesAtLimit() ? 0 : slack));
                return false;
            }
            if (settings.order() == Eviction.Order.NONE || !context.expiresAndEvicts() || keyspace.failure() != null) {
                isEvicting = false;
                return false;
            }
            long growth = size.growth();
            long excess = size.bytesAt(mark) - (isEvicting ? limit - limit / MARGIN_SHARE : limit);
            isEvicting = excess > 0 && eligibleKeys > 0;
            long maxGrowth = Math.min(size.maxGrowth(), growth);
            if (isEvicting) {
                maxGrowth += step(keyspace, size, table, sweep(settings), excess, eligibleKeys);
            } else if (settings.order() == Eviction.Order.SOONEST_EXPIRY) {
                victims.clear(); // new keys may expire sooner
            }
            if (!isEvicting) {
                sweep(settings).pause();
            }
            boolean isStalled = isEvicting
                    && sweep(settings).isFruitless()
                    && !keyspace.corruption().files().isEmpty();
            // Otherwise writers would be admitted for as long as their own keys can be evicted.
            double unreadableShare = (double) Math.min(sweep(settings).unreadableKeys(), eligibleKeys)
                    / Math.max(1, keyspace.state().allKeys());
            isRestUnreadable = isStalled || unreadableShare * size.bytes() > limit;
            throttles = excess <= 0 || (eligibleKeys > 0 && !isRestUnreadable);
            long room = room(size, limit);
            size.pace(size.growth() + room, room + slack >= 0 ? size.growth() + room + slack : maxGrowth);
            return isEvicting && !isStalled;
        } finally {
            if (!throttles) {
                size.pace(Long.MAX_VALUE, Long.MAX_VALUE);
            }
        }
    }

    /** A limit near the largest number must not overflow. */
    private static long room(LiveSize size, long limit) {
        return Math.min(limit - size.bytes(), Long.MAX_VALUE / 4);
    }

    private void refresh(@Nullable LiveSize size) {
        long nowMillis = context.clock().monotonicMillis();
        if (size != null
                && size.unrefreshedShare() > (nowMillis - refreshedMillis < IDLE_MILLIS ? REFRESHED_SHARE : 0)) {
            refreshedMillis = nowMillis;
            size.refresh();
        }
    }

    /** Writers must not wait forever for a deletion that fails, for example at a corrupt block. */
    private void watchDeletion(AppliedState state) {
        long keys = state.imports().lost().stream().mapToLong(state::keysOf).sum();
        long nowMillis = context.clock().monotonicMillis();
        if (keys != lostKeys || state.imports().lost().isEmpty()) {
            lostKeys = keys;
            lostKeysChangedMillis = nowMillis;
        }
        isDeletionStalled = nowMillis - lostKeysChangedMillis > DELETION_STALLED_MILLIS;
    }

    private Sweep sweep(Eviction.Settings settings) {
        Sweep current = sweep;
        if (current == null || !current.settings().equals(settings)) {
            current = new Sweep(settings);
            sweep = current;
            victims.clear();
        }
        return current;
    }

    /** Selects or evicts some keys. Returns the change of the growth at which throttled writers wait. */
    private long step(Keyspace keyspace, LiveSize size, AccessTable table, Sweep hand, long excess, long eligibleKeys) {
        if (!context.admission().mayWrite(Writer.MAINTENANCE)) {
            context.admission().backOff();
            return 0;
        }
        if (victims.isEmpty()) {
            if (hand.settings().order() == Eviction.Order.SOONEST_EXPIRY && lastFreedBytes > 0) {
                hand.rewind();
            }
            lastFreedBytes = 0;
            List<Sweep.Victim> selected = hand.next(keyspace, table, eligibleKeys);
            if (selected.isEmpty()) {
                LockSupport.parkNanos(this, hand.scanned() == 0 ? WAIT_NANOS : 0);
                return size.bytes() / Math.max(1, keyspace.state().allKeys()) * (hand.scanned() / SCANNED_PER_WRITE);
            }
            prefetch.run(() -> selected, victim -> load(keyspace.store(), victim));
            victims.addAll(selected);
        }
        long freed = evict(keyspace, size, table, hand.settings(), excess) + dropped.measure(keyspace);
        if (freed == 0) {
            LockSupport.parkNanos(this, WAIT_NANOS); // the keys are locked
        } else {
            hand.evicted();
        }
        lastFreedBytes += freed;
        effective.evicted(freed);
        return -freed / 2;
    }

    private static void load(RowStore store, Sweep.Victim victim) {
        byte[] row = store.head(victim.hash(), victim.namespace(), victim.key(), ReadMode.PREFETCH);
        if (row != null && MetaRow.inRows(row)) {
            DroppedRows.loadFirstRows(store, MetaRow.version(row));
        }
    }

    /**
     * Commits the eviction of some victims, and returns their size without the rows of a collection. A collection ends
     * the batch, because it may be larger than the excess. The other victims count uncompressed against the excess, because
     * they may compress less than the average.
     */
    private long evict(Keyspace keyspace, LiveSize size, AccessTable table, Eviction.Settings settings, long excess) {
        CommittableBatch deleting = batch == null ? new CommittableBatch(context, true) : batch;
        batch = deleting;
        RowSizes freed = new RowSizes();
        int keys = 0;
        deleting.begin();
        try {
            deleting.mode().quiet(true);
            // Reading the victims takes time, in which the limit may have been lifted or the policy changed.
            boolean continues = context.keyspace() == keyspace
                    && context.expiresAndEvicts()
                    && effective.bytes() == roundLimit
                    && !isDeletingSlots()
                    && eviction.settings().equals(settings);
            for (int i = 0; continues && i < KEYS_PER_BATCH && !victims.isEmpty(); i++) {
                Sweep.Victim victim = victims.remove();
                byte[] row = table.level(victim.hash()) > victim.level() ? null : delete(deleting, victim, settings);
                if (row != null) {
                    keys++;
                    freed.changeKey(victim.namespace(), victim.key(), null, row);
                    continues = freed.storedBytes(CompressionRatios.NONE) < excess
                            && !MetaRow.inRows(row)
                            && !deleting.needs().isFull();
                }
            }
            deleting.commit();
        } finally {
            deleting.abandon();
        }
        eviction.evicted(keys);
        return size.bytesOf(freed);
    }

    private byte @Nullable [] delete(CommittableBatch deleting, Sweep.Victim victim, Eviction.Settings settings) {
        int db = context.keyspace().state().database(victim.namespace(), victim.key());
        try {
            return db < 0 ? null : eviction.delete(deleting, db, victim.key(), settings);
        } catch (CorruptStoreException e) {
            return null; // the store has recorded the corruption, and other keys can be evicted
        }
    }

    /** Makes the threads end soon. */
    public synchronized void stop() {
        isStarted = false;
        accounting.cancel();
        evicting.thread.stop();
        counting.thread.stop();
    }

    /** Waits for the threads after {@link #stop}, and saves the access statistics. */
    public void close() {
        evicting.thread.join();
        counting.thread.join();
        accounting.close();
    }
}
