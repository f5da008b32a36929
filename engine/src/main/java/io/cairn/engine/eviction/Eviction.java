package io.cairn.engine.eviction;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.keyspace.state.AppliedState;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The settings and statistics of eviction, and the deletion of an evicted key, for both engines.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Eviction {
    /** The order in which keys are evicted. */
    public enum Order {
        NONE,
        LAST_USED,
        LEAST_USED,
        RANDOM,
        SOONEST_EXPIRY
    }

    /**
     * The eviction settings.
     *
     * @param maxBytes the memory limit, or 0 for none
     * @param onlyExpiring whether only keys with a TTL are evicted
     * @param unlink whether deletions are logged as UNLINK rather than DEL
     */
    public record Settings(long maxBytes, Order order, boolean onlyExpiring, int samples, boolean unlink) {}

    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] UNLINK = "UNLINK".getBytes(StandardCharsets.US_ASCII);

    private final EngineContext context;
    private final LongAdder evicted = new LongAdder();
    private volatile Settings settings = new Settings(0, Order.NONE, false, 5, false);
    private final AtomicLong currentExceededMillis = new AtomicLong();
    private final AtomicLong totalExceededMillis = new AtomicLong();
    private long lastExceededAtMillis = -1; // confined to the thread that evicts in the background

    public Eviction(EngineContext context) {
        this.context = context;
    }

    /** Replaces the settings. */
    public void settings(Settings next) {
        settings = next;
    }

    /** Returns the current settings. */
    public Settings settings() {
        return settings;
    }

    /** Returns the number of evicted keys. */
    public long evicted() {
        return evicted.sum();
    }

    /** For how long the limit has been exceeded without interruption, as of the last round of eviction. */
    public long currentExceededMillis() {
        return currentExceededMillis.get();
    }

    /** For how long the limit was exceeded since the start, as of the last round of eviction. */
    public long totalExceededMillis() {
        return totalExceededMillis.get();
    }

    /** Records whether the limit is exceeded now. */
    void exceeded(boolean isExceeded) {
        long nowMillis = context.clock().monotonicMillis();
        long elapsed = lastExceededAtMillis < 0 ? 0 : nowMillis - lastExceededAtMillis;
        lastExceededAtMillis = isExceeded ? nowMillis : -1;
        if (isExceeded) {
            currentExceededMillis.addAndGet(elapsed);
            totalExceededMillis.addAndGet(elapsed);
        } else {
            currentExceededMillis.set(0);
        }
    }

    /** Counts keys whose eviction is committed. */
    void evicted(int keys) {
        evicted.add(keys);
    }

    /** Returns the number of keys that the policy may evict, even if they are locked now. */
    long eligibleKeys(Settings now) {
        AppliedState state = context.keyspace().state();
        return IntStream.range(0, state.databases())
                .mapToLong(db -> now.onlyExpiring() ? state.seenExpires(db) : state.seenKeys(db))
                .sum();
    }

    /** Evicts a key unless it is locked or not eligible. Returns its meta row or the head of that, or else null. */
    byte @Nullable [] delete(CommittableBatch batch, int db, byte[] key, Settings now) {
        if (context.keyspace().state().isArriving(key) || !batch.tryLock(db, key)) {
            return null;
        }
        byte[] row = batch.writeHead(db, key); // deletes the key if it has expired
        batch.endUnit();
        if (row == null || (now.onlyExpiring() && MetaRow.expireAtMillis(row) == MetaRow.NO_EXPIRY)) {
            return null;
        }
        batch.beginUnit(true);
        batch.set(db, key, null);
        batch.effect(db, now.unlink() ? UNLINK : DEL, key);
        batch.events().notify(Event.EVICTED, "evicted", db, key);
        batch.endUnit();
        context.changedAside(db, key);
        return row;
    }
}
