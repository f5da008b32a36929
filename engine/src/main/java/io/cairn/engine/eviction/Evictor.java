package io.cairn.engine.eviction;

import io.cairn.engine.eviction.Eviction.Order;
import io.cairn.engine.eviction.Eviction.Settings;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.RowCursor;
import io.cairn.platform.time.Stopwatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the memory limit of the memory engine: a primary evicts keys and logs each deletion.
 *
 * <p>Eviction runs in write batches, and in the janitor when there are no writes or they do not free enough. Each call
 * does a bounded amount of work and evicts only keys whose lock stripes are free. A replica never evicts on its own.
 * The rows of an evicted collection are freed in the background but count as free immediately.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Evictor {
    private record Candidate(int db, byte[] key) {}

    private record PendingFree(long version, long bytes) {}

    private static final int KEYS_MAX = 256;
    private static final int MISSES_MAX = 64;

    /** Random draws allowed per sample when only keys with a TTL are evicted. */
    private static final int DRAWS_PER_SAMPLE = 32;

    /** The most non-empty databases sampled for one eviction. The next eviction samples others. */
    private static final int DATABASES_DRAWN = 64;

    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int KEY_BYTES = 112;

    private final EngineContext context;
    private final Eviction eviction;
    private final List<PendingFree> pending = new ArrayList<>(); // guarded by itself
    private volatile long pendingBytes;
    private volatile @Nullable Settings exhausted; // the settings under which the last round found no eligible key

    public Evictor(EngineContext context, Eviction eviction) {
        this.context = context;
        this.eviction = eviction;
    }

    /** Returns whether memory use exceeds the limit. */
    public boolean isExceeded() {
        return eviction.settings().maxBytes() > 0 && excessBytes() > 0;
    }

    /**
     * Returns whether commands that need memory are refused, because the limit is exceeded and nothing can be evicted.
     */
    @SuppressWarnings("ReferenceEquality") // setting the same values again also ends the refusal
    public boolean isRefusing() {
        Settings now = eviction.settings();
        return now.maxBytes() > 0
                && (now.order() == Order.NONE
                        || now == exhausted
                        || context.settings().importMode())
                && context.primary()
                && excessBytes() > 0;
    }

    private long excessBytes() {
        KeyUsage usage = context.keyspace().store().usage();
        return usage == null
                ? 0
                : usage.bytes() - pendingBytes - eviction.settings().maxBytes();
    }

    /** Runs one round of eviction in the caller's private batch and returns whether more may be needed. */
    public boolean runOnce(CommittableBatch batch) {
        boolean isExceeded = isExceeded();
        eviction.exceeded(isExceeded);
        if (!isExceeded) {
            return false;
        }
        long before = eviction.evicted();
        batch.begin();
        try {
            relieve(batch);
            batch.commit();
        } finally {
            batch.abandon();
        }
        return eviction.evicted() > before;
    }

    /** Evicts a bounded number of keys. The batch must be begun and still empty, and the caller commits it. */
    public void relieve(CommittableBatch batch) {
        Settings now = eviction.settings();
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
        eviction.evicted(keys);
        exhausted = keys == 0 && wanted > 0 && eviction.eligibleKeys(now) == 0 ? now : null;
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

    /** Evicts a key, and returns the memory that this frees. */
    private long free(CommittableBatch batch, Candidate candidate, Settings now, KeyUsage usage) {
        byte[] key = candidate.key();
        byte[] row = eviction.delete(batch, candidate.db(), key, now);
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

    private List<Candidate> candidates(CommittableBatch batch, Settings now, KeyUsage usage) {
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
                if (sample == null || (now.onlyExpiring() && !expires(sample)) || batch.isGone(db, sample.key())) {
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
    private static long randomExpiryTime(CommittableBatch batch) {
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

    private List<Candidate> expiring(CommittableBatch batch, byte[] from, int max) {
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
