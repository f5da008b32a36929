package io.cairn.engine.maintenance;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.RowCursor;
import io.cairn.wal.time.Stopwatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the memory limit of the memory engine: a primary evicts keys and logs each deletion. The
 * {@link DiskEvictor} uses the same settings, deletion and statistics.
 *
 * <p>Eviction runs in write batches, and in the janitor when there are no writes or they do not free enough. Each call
 * does a bounded amount of work and evicts only keys whose lock stripes are free. A replica never evicts on its own.
 * The rows of an evicted collection are freed in the background but count as free immediately.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Evictor {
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

    private record Candidate(int db, byte[] key) {}

    private record PendingFree(long version, long bytes) {}

    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] UNLINK = "UNLINK".getBytes(StandardCharsets.US_ASCII);
    private static final int KEYS_MAX = 256;
    private static final int MISSES_MAX = 64;

    /** Random draws allowed per sample when only keys with a TTL are evicted. */
    private static final int DRAWS_PER_SAMPLE = 32;

    /** The most non-empty databases sampled for one eviction. The next eviction samples others. */
    private static final int DATABASES_DRAWN = 64;

    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int KEY_BYTES = 112;

    private final EngineContext context;
    private final LongAdder evicted = new LongAdder();
    private final List<PendingFree> pending = new ArrayList<>(); // guarded by itself
    private volatile long pendingBytes;
    private volatile Settings settings = new Settings(0, Order.NONE, false, 5, false);
    private volatile boolean failing;
    private final AtomicLong currentExceededMillis = new AtomicLong();
    private final AtomicLong totalExceededMillis = new AtomicLong();
    private long lastExceededAtMillis = -1; // confined to the thread that evicts in the background

    public Evictor(EngineContext context) {
        this.context = context;
    }

    /** Replaces the settings. */
    public void settings(Settings next) {
        failing = false;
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

    /** Returns whether memory use exceeds the limit. */
    public boolean isExceeded() {
        return settings.maxBytes() > 0 && excessBytes() > 0;
    }

    /** For how long the limit has been exceeded without interruption, as of the last {@link #runOnce}. */
    public long currentExceededMillis() {
        return currentExceededMillis.get();
    }

    /** For how long the limit was exceeded since the start, as of the last {@link #runOnce}. */
    public long totalExceededMillis() {
        return totalExceededMillis.get();
    }

    /**
     * Returns whether commands that need memory are refused, because the limit is exceeded and nothing can be evicted.
     */
    public boolean isRefusing() {
        Settings now = settings;
        return now.maxBytes() > 0
                && (now.order() == Order.NONE || failing || context.importMode())
                && context.primary()
                && excessBytes() > 0;
    }

    private long excessBytes() {
        KeyUsage usage = context.keyspace().store().usage();
        return usage == null ? 0 : usage.bytes() - pendingBytes - settings.maxBytes();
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

    /** Runs one round of eviction in the caller's private batch and returns whether more may be needed. */
    boolean runOnce(CommandBatch batch) {
        boolean isExceeded = isExceeded();
        exceeded(isExceeded);
        if (!isExceeded) {
            return false;
        }
        long before = evicted();
        batch.begin();
        try {
            relieve(batch);
            batch.commit();
        } finally {
            batch.abandon();
        }
        return evicted() > before;
    }

    /** Evicts a bounded number of keys. The batch must be begun and still empty, and the caller commits it. */
    public void relieve(CommandBatch batch) {
        Settings now = settings;
        KeyUsage usage = context.keyspace().store().usage();
        if (now.order() == Order.NONE || usage == null || !context.expiresAndEvicts() || context.failure() != null) {
            return;
        }
        settle(usage);
        long wanted = excessBytes();
        long deadline = Stopwatch.nanos() + SLICE_NANOS;
        int keys = 0;
        for (int misses = 0;
                wanted > 0
                        && keys < KEYS_MAX
                        && misses < MISSES_MAX
                        && !batch.needs().isFull(); ) {
            List<Candidate> candidates = candidates(batch, now, usage);
            long freed = 0;
            for (int i = 0; i < candidates.size() && wanted > freed; i++) {
                long bytes = free(batch, candidates.get(i), now, usage);
                freed += bytes;
                keys += bytes > 0 ? 1 : 0;
            }
            wanted -= freed;
            misses = freed > 0 ? 0 : misses + 1;
            if (candidates.isEmpty() || Stopwatch.nanos() > deadline) {
                break;
            }
        }
        evicted.add(keys);
        failing = keys == 0 && wanted > 0 && eligibleKeys(now) == 0;
    }

    /** Returns the number of keys that the policy may evict, even if they are locked now. */
    long eligibleKeys(Settings now) {
        AppliedState state = context.keyspace().state();
        return IntStream.range(0, state.databases())
                .mapToLong(db -> now.onlyExpiring() ? state.seenExpires(db) : state.seenKeys(db))
                .sum();
    }

    private static long eligible(AppliedState state, int db, Settings now) {
        return now.onlyExpiring() ? state.expires(db) : state.keys(db);
    }

    /** Stops tracking the collections that the garbage collector has freed. */
    private void settle(KeyUsage usage) {
        synchronized (pending) {
            pending.removeIf(each -> usage.bytesOf(each.version()) == 0);
            pendingBytes = pending.stream().mapToLong(PendingFree::bytes).sum();
        }
    }

    /** Evicts a key unless it is locked or not eligible. Returns its meta row or the head of that, or else null. */
    byte @Nullable [] delete(CommandBatch batch, int db, byte[] key, Settings now) {
        if (context.keyspace().state().isArriving(key) || !batch.tryLock(db, key)) {
            return null;
        }
        byte[] row = batch.writeHead(db, key); // deletes the key if it has expired
        batch.endUnit();
        if (row == null || now.onlyExpiring() && MetaRow.expireAtMillis(row) == MetaRow.NO_EXPIRY) {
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

    /** Evicts a key, and returns the memory that this frees. */
    private long free(CommandBatch batch, Candidate candidate, Settings now, KeyUsage usage) {
        byte[] key = candidate.key();
        byte[] row = delete(batch, candidate.db(), key, now);
        if (row == null) {
            return 0;
        }
        long elements = MetaRow.inRows(row) ? usage.bytesOf(MetaRow.version(row)) : 0;
        if (elements > 0) {
            synchronized (pending) {
                pending.add(new PendingFree(MetaRow.version(row), elements));
                pendingBytes += elements;
            }
        }
        return KEY_BYTES + key.length + row.length + elements;
    }

    // ---- candidates

    private List<Candidate> candidates(CommandBatch batch, Settings now, KeyUsage usage) {
        if (now.order() == Order.SOONEST_EXPIRY) {
            return expiring(batch, SystemRows.EMPTY, KEYS_MAX);
        }
        AppliedState state = context.keyspace().state();
        ThreadLocalRandom random = ThreadLocalRandom.current();
        Candidate best = null;
        long bestScore = Long.MIN_VALUE;
        int databases = state.databases();
        int first = databases > DATABASES_DRAWN ? random.nextInt(databases) : 0;
        for (int each = 0, drawn = 0; each < databases && drawn < DATABASES_DRAWN; each++) {
            int db = (first + each) % databases;
            if (eligible(state, db, now) == 0) {
                continue;
            }
            drawn++;
            int draws = now.onlyExpiring() ? now.samples() * DRAWS_PER_SAMPLE : now.samples();
            for (int samples = 0; samples < now.samples() && draws > 0; draws--) {
                KeyUsage.Sample sample = usage.random(state.someNamespace(db, random), random);
                if (sample == null || now.onlyExpiring() && !expires(sample) || batch.isGone(db, sample.key())) {
                    continue;
                }
                samples++;
                long score = score(now.order(), usage, sample, random);
                if (score > bestScore) {
                    bestScore = score;
                    best = new Candidate(db, sample.key());
                }
            }
        }
        if (best == null && now.onlyExpiring()) {
            return expiring(
                    batch,
                    ByteBuffer.allocate(8).putLong(randomExpiryTime(batch)).array(),
                    now.samples());
        }
        return best == null ? List.of() : List.of(best);
    }

    private static boolean expires(KeyUsage.Sample sample) {
        return MetaRow.expireAtMillis(sample.row()) != MetaRow.NO_EXPIRY;
    }

    private static long score(Order order, KeyUsage usage, KeyUsage.Sample sample, ThreadLocalRandom random) {
        return switch (order) {
            case LAST_USED -> -(long) sample.usage();
            case LEAST_USED -> -usage.clock().frequency(sample.usage());
            default -> random.nextInt();
        };
    }

    /** Picks a random time between the earliest and the latest expiry. Used when few keys have a TTL. */
    private static long randomExpiryTime(CommandBatch batch) {
        try (RowCursor cursor = batch.rows().cursor(Family.EXPIRES, SystemRows.EMPTY, null)) {
            cursor.seekToFirst();
            if (!cursor.valid()) {
                return 0;
            }
            long first = ByteBuffer.wrap(cursor.key()).getLong();
            cursor.seekToLast();
            long last = cursor.valid() ? ByteBuffer.wrap(cursor.key()).getLong() : first;
            return first >= last ? first : ThreadLocalRandom.current().nextLong(first, last + 1);
        }
    }

    private List<Candidate> expiring(CommandBatch batch, byte[] from, int max) {
        List<Candidate> found = new ArrayList<>();
        AppliedState state = context.keyspace().state();
        long bytes = 0;
        try (RowCursor cursor = batch.rows().cursor(Family.EXPIRES, from, null)) {
            for (cursor.seekToFirst();
                    cursor.valid() && found.size() < max && bytes < LargeRows.THRESHOLD_BYTES;
                    cursor.next()) {
                Candidate candidate = candidate(state, cursor.key());
                if (candidate != null && !batch.isGone(candidate.db(), candidate.key())) {
                    found.add(candidate);
                    bytes += candidate.key().length;
                }
            }
        }
        return found;
    }

    private static @Nullable Candidate candidate(AppliedState state, byte[] entry) {
        ByteBuffer fields = ByteBuffer.wrap(entry);
        fields.getLong();
        int namespace = fields.getInt();
        byte[] key = new byte[fields.remaining()];
        fields.get(key);
        int db = (namespace & SystemRows.OF_FIELDS) != 0 ? -1 : state.database(namespace, key);
        return db < 0 ? null : new Candidate(db, key);
    }
}
