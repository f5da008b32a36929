package io.cairn.engine.maintenance;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.SkippingCursor;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.task.SortedPrefetch;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.time.Stopwatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Active expiry: on a primary, deletes expired keys in roughly the order of their expiry times and logs each deletion.
 *
 * <p>The janitor reads expired entries from the expiry index, many thousands at a time, and sorts them by key. When
 * millions expire at once, keys that share a disk block are therefore deleted together. Deletion runs in short batches
 * because clients need these keys or their lock stripes. If keys are written faster than one thread can delete them,
 * expiry falls behind. A batch that adds keys with a TTL then first deletes twice as many expired keys ({@link #help}),
 * so expired keys never greatly outnumber live ones.
 *
 * <p>An index entry is only a hint. The key is checked again under its stripe, and a locked key is left for the next
 * pass. Entries for keys that no longer exist or expire later (after a flush, or from an older row) are dropped. Keys and entries
 * in corrupt blocks are skipped.
 *
 * <p><i>Thread-safe.</i> Only the janitor calls {@link #runOnce()}.
 */
final class Expirer {
    private static final int LOOKUPS_PER_ITERATION = 1 << 14;

    /** Limits the queued entries, each of which takes about 128 bytes. */
    private static final int MAX_LOOKUPS = (int) (HeapLimit.EXPIRY_QUEUE.bytes() / 128);

    /** Limits the names of the queued entries, each of which can be as long as thousands of ordinary ones. */
    private static final long MAX_NAME_BYTES = 64L * MAX_LOOKUPS;

    /** The entries of unreadable keys stay in the index, so this many passes do not return to its beginning. */
    private static final int PASSES_AFTER_CORRUPTION = 50;

    /** Expiry times are not negative. */
    private static final byte[] INDEX_END = {(byte) 0x80};

    private static final long NO_VERSION = -1;
    private static final int KEYS_PER_BATCH = 256;
    private static final int PREFETCHED_FIELDS = 16;
    private static final long BEHIND_MILLIS = 500;

    private static final byte[] HDEL = "HDEL".getBytes(StandardCharsets.US_ASCII);

    /**
     * Bounds on the hash fields deleted per batch. The actual number adapts so that a batch takes about
     * {@code BATCH_NANOS}.
     */
    private static final int MIN_FIELDS = 256;

    private static final int MAX_FIELDS = 16_384;
    private static final long BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(8);

    private record ExpiredKey(long atMillis, int namespace, boolean ofFields, byte[] key) {}

    private static final Comparator<ExpiredKey> BY_NAME =
            Comparator.comparingInt(ExpiredKey::namespace).thenComparing(ExpiredKey::key, Arrays::compareUnsigned);

    private final EngineContext context;
    private final CommittableBatch batch;

    private final Queue<ExpiredKey> keys = new ConcurrentLinkedQueue<>();
    private final AtomicInteger keysLeft = new AtomicInteger();
    private final AtomicLong nameBytes = new AtomicLong(); // of the entries in keys, found and hashes
    private volatile boolean behind;
    private volatile long nextMillis;
    private final LongAdder expiredKeys = new LongAdder();
    private final LongAdder expiredFields = new LongAdder();

    // ---- confined to the janitor thread

    private final List<ExpiredKey> found = new ArrayList<>(); // expired keys that are not yet sorted and queued
    private long dueSinceMillis; // expiry time of the first key queued since the queue was last empty
    private final RowPrefetcher prefetcher;
    private final SortedPrefetch prefetch;
    private final Deque<ExpiredKey> hashes = new ArrayDeque<>();
    private byte[] from = SystemRows.EMPTY; // where the index scan resumes
    private boolean isAllLookedUp = true;
    private int fieldsPerBatch = 2048;
    private int fieldsLeft;
    private int passesToResume;
    private long version = NO_VERSION; // of the hash that the previous batch worked on

    Expirer(EngineContext context) {
        this.context = context;
        this.batch = new CommittableBatch(context, true);
        this.prefetcher = new RowPrefetcher(context);
        this.prefetch = new SortedPrefetch(prefetcher);
    }

    /** Keys deleted by active expiry, that is, before a command accessed them. */
    long expiredKeys() {
        return expiredKeys.sum();
    }

    /** Returns the number of hash fields deleted by expiry. */
    long expiredFields() {
        return expiredFields.sum();
    }

    /** Returns whether expiry lags so far that batches which add keys with a TTL must help. */
    boolean isBehind() {
        return behind;
    }

    /** Returns the time at which {@link #runOnce} next has work, assuming no further writes. */
    long nextMillis() {
        return nextMillis;
    }

    /**
     * Deletes up to twice as many expired keys as the batch's previous run added keys with a TTL. The batch must be
     * begun and still empty.
     */
    void help(CommittableBatch helping) {
        int max = 2 * helping.events().takeAddedExpires();
        if (context.expiresAndEvicts() && context.failure() == null) {
            deleteKeys(helping, max, null);
        }
    }

    /** Deletes some expired keys and hash fields, and returns whether there may be more. */
    boolean runOnce() {
        boolean[] hasMore = {false};
        DiskReads.inBackground(() -> hasMore[0] = runOnce(context.clock().wallMillis()));
        return hasMore[0];
    }

    /** See {@code ActiveExpiry.deleteExpired}. It uses an instance of its own, so that any thread can call it. */
    boolean deleteAll(long timeoutMillis) {
        Expirer own = new Expirer(context);
        long now = context.clock().wallMillis();
        long deadline = Stopwatch.nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        try {
            while (context.primary() && Stopwatch.nanos() - deadline < 0) {
                if (!own.runOnce(now)) {
                    if (own.nextMillis > now && context.expiresAndEvicts() && context.failure() == null) {
                        return true; // a pass has found nothing
                    }
                    LockSupport.parkNanos(BATCH_NANOS); // keys may be locked, or clients paused
                }
            }
            return !context.primary();
        } finally {
            own.batch.close();
            expiredKeys.add(own.expiredKeys());
            expiredFields.add(own.expiredFields());
        }
    }

    private boolean runOnce(long now) {
        if (!context.expiresAndEvicts() || context.failure() != null) {
            behind = false;
            nextMillis = Long.MAX_VALUE;
            return false;
        }
        nextMillis = 0;
        if (!context.admission().mayWrite(Writer.CLEANUP)) {
            context.admission().backOff();
            return true;
        }
        try {
            if (keysLeft.get() <= MAX_LOOKUPS / 2
                    && hashes.size() <= LOOKUPS_PER_ITERATION
                    && nameBytes.get() <= MAX_NAME_BYTES / 2) {
                batch.begin(now);
                lookUp(now);
                batch.commit();
                if (isAllLookedUp || found.size() >= MAX_LOOKUPS / 2 || nameBytes.get() > MAX_NAME_BYTES / 2) {
                    enqueueFound();
                }
            }
            prefetch.run(this::nextEntries, entry -> DiskReads.inBackground(() -> load(entry)));
            batch.begin(now);
            if (!context.expiresAndEvicts()) {
                return false; // the node became a replica or was paused after the previous batch
            }
            List<ExpiredKey> stale = new ArrayList<>();
            deleteKeys(batch, KEYS_PER_BATCH, stale);
            behind = keysLeft.get() > 0 && now - dueSinceMillis > BEHIND_MILLIS;
            deleteFields(now, stale);
            if (!stale.isEmpty()) {
                drop(stale);
            }
            batch.commit();
            return !isAllLookedUp || keysLeft.get() > 0 || !hashes.isEmpty();
        } finally {
            batch.abandon();
        }
    }

    /**
     * Continues the scan for expired index entries. Once everything found has been processed, a new pass starts from
     * the beginning to pick up skipped keys.
     */
    private void lookUp(long now) {
        byte[] end = ByteBuffer.allocate(8).putLong(now + 1).array();
        if (isAllLookedUp && keysLeft.get() == 0 && hashes.isEmpty()) {
            if (passesToResume > 0) {
                passesToResume--;
            } else {
                from = SystemRows.EMPTY;
            }
        }
        if (Arrays.compareUnsigned(from, end) >= 0) {
            isAllLookedUp = true; // also ends a pass that began before the wall clock was set back
            return;
        }
        int seen = 0;
        try (SkippingCursor cursor = scan(from, end)) {
            for (; cursor.valid(); cursor.next()) {
                byte[] row = cursor.key();
                if (seen++ == LOOKUPS_PER_ITERATION || nameBytes.get() > MAX_NAME_BYTES) {
                    from = row;
                    isAllLookedUp = false;
                    return;
                }
                add(ByteBuffer.wrap(row));
            }
        }
        from = end;
        isAllLookedUp = true;
        if (seen == 0) {
            nextMillis = firstExpiryFrom(end);
        }
    }

    private long firstExpiryFrom(byte[] end) {
        try (SkippingCursor cursor = scan(end, INDEX_END)) {
            return cursor.valid() ? ByteBuffer.wrap(cursor.key()).getLong() : Long.MAX_VALUE;
        }
    }

    private SkippingCursor scan(byte[] start, byte[] end) {
        return new SkippingCursor(
                first -> batch.rows().cursor(Family.EXPIRES, first, end), start, end, (low, high) -> metCorruption());
    }

    private void metCorruption() {
        passesToResume = PASSES_AFTER_CORRUPTION;
    }

    private void add(ByteBuffer entry) {
        long atMillis = entry.getLong();
        int namespace = entry.getInt();
        byte[] key = new byte[entry.remaining()];
        entry.get(key);
        if (context.keyspace().state().isArriving(key)) {
            return; // the slot's current owner decides on expiry and may still write the key
        }
        boolean ofFields = (namespace & SystemRows.OF_FIELDS) != 0;
        ExpiredKey due = new ExpiredKey(atMillis, namespace & ~SystemRows.OF_FIELDS, ofFields, key);
        (ofFields ? hashes : found).add(due);
        nameBytes.addAndGet(key.length);
    }

    /** Queues the keys found so far for deletion. */
    private void enqueueFound() {
        if (found.isEmpty()) {
            return;
        }
        if (keysLeft.get() == 0) {
            dueSinceMillis = found.get(0).atMillis();
        }
        if (context.keyspace().store() instanceof DiskStore) {
            found.sort(BY_NAME);
        }
        keysLeft.addAndGet(found.size());
        keys.addAll(found);
        found.clear();
    }

    /** The entries that the next batch will process. */
    private List<ExpiredKey> nextEntries() {
        return Stream.concat(
                        keys.stream().limit(KEYS_PER_BATCH), hashes.stream().limit(KEYS_PER_BATCH))
                .toList();
    }

    /** Loads the rows that an entry needs. Deleting a key does not need its value. */
    private void load(ExpiredKey entry) {
        if (entry.ofFields()) {
            prefetcher.load(new DryRun(DryRun.ALL, dry -> removeFirstFields(dry, entry)));
        } else {
            int hash = KeyHash.of(entry.namespace(), entry.key());
            context.keyspace().store().head(hash, entry.namespace(), entry.key(), ReadMode.PREFETCH);
        }
    }

    private void removeFirstFields(CommandBatch dry, ExpiredKey entry) {
        int db = context.keyspace().state().database(entry.namespace(), entry.key());
        dry.mode().quiet(true);
        byte[] row = db < 0 ? null : dry.write(db, entry.key());
        if (row != null && MetaRow.inRows(row) && hasExpiredFields(row, dry.nowMillis())) {
            Hashes.removeExpired(dry, db, entry.key(), row, dry.nowMillis(), PREFETCHED_FIELDS);
        }
    }

    // ---- keys

    /** Deletes up to {@code max} queued keys. Outdated index entries are added to {@code stale} if it is not null. */
    private void deleteKeys(CommittableBatch deleting, int max, @Nullable List<ExpiredKey> stale) {
        AppliedState state = context.keyspace().state();
        for (int i = 0; i < max && !deleting.needs().isFull(); i++) {
            ExpiredKey entry = keys.poll();
            if (entry == null) {
                return;
            }
            keysLeft.decrementAndGet();
            nameBytes.addAndGet(-entry.key().length);
            if (entry.atMillis() > deleting.nowMillis()) {
                continue; // the wall clock was set back, and a later pass finds the key again
            }
            int db = state.database(entry.namespace(), entry.key());
            if (db >= 0 && !deleting.tryLock(db, entry.key())) {
                continue;
            }
            try {
                if (db >= 0 && deleting.expire(db, entry.key(), entry.atMillis())) {
                    deleting.endUnit();
                    expiredKeys.increment();
                    if (deleting != batch) {
                        context.changedAside(db, entry.key());
                    }
                } else if (stale != null) {
                    stale.add(entry);
                }
            } catch (WouldBlockException e) {
                keysLeft.incrementAndGet();
                nameBytes.addAndGet(entry.key().length);
                keys.add(entry); // leave it to the janitor thread, which may read from disk
                return;
            } catch (CorruptStoreException e) {
                if (deleting == batch) { // the store has recorded the corruption
                    metCorruption();
                }
            }
        }
    }

    // ---- hash fields

    private void deleteFields(long now, List<ExpiredKey> stale) {
        fieldsLeft = fieldsPerBatch;
        long startNanos = Stopwatch.nanos();
        AppliedState state = context.keyspace().state();
        for (int i = 0; i < KEYS_PER_BATCH && fieldsLeft > 0 && !hashes.isEmpty(); i++) {
            if (i > 0 && batch.needs().isFull()) {
                break;
            }
            ExpiredKey entry = hashes.remove();
            nameBytes.addAndGet(-entry.key().length);
            int db = state.database(entry.namespace(), entry.key());
            if (db >= 0 && !batch.tryLock(db, entry.key())) {
                continue;
            }
            CommittableBatch.Mark mark = batch.mark();
            try {
                deleteFields(entry, db, now, stale);
            } catch (CorruptStoreException e) {
                batch.rollback(mark);
                metCorruption();
            }
        }
        if (fieldsLeft <= 0) {
            adapt(Stopwatch.nanos() - startNanos);
        } else if (!batch.needs().isFull()) {
            version = NO_VERSION;
        }
    }

    private void deleteFields(ExpiredKey entry, int db, long now, List<ExpiredKey> stale) {
        byte[] row = db < 0 ? null : batch.write(db, entry.key()); // deletes the key if it has expired itself
        batch.endUnit();
        if (row == null || MetaRow.fieldsExpireAtMillis(row) != entry.atMillis()) {
            stale.add(entry);
        }
        if (row != null && hasExpiredFields(row, now)) {
            deleteFields(new DbKey(db, entry.key()), row, now);
            requeue(entry, batch.readStored(db, entry.key()), now);
        }
    }

    /** Puts the hash at the head of the queue if it still has expired fields. */
    private void requeue(ExpiredKey entry, byte @Nullable [] left, long now) {
        if (left != null && hasExpiredFields(left, now)) {
            hashes.addFirst(new ExpiredKey(MetaRow.fieldsExpireAtMillis(left), entry.namespace(), true, entry.key()));
            nameBytes.addAndGet(entry.key().length);
        }
    }

    /** Sizes the next batch so that it takes about the target time. */
    private void adapt(long nanos) {
        long fitting = fieldsPerBatch * BATCH_NANOS / Math.max(1, nanos);
        fieldsPerBatch = (int) Math.max(MIN_FIELDS, Math.min(MAX_FIELDS, fitting));
    }

    private void deleteFields(DbKey key, byte[] row, long now) {
        boolean inRows = MetaRow.inRows(row);
        boolean resumes = inRows && MetaRow.version(row) == version; // its expired fields were already counted
        long count = Hashes.count(row);
        if (inRows && !resumes && count > fieldsLeft && Hashes.areAllExpired(batch, row, now)) {
            batch.set(key.db(), key.key(), null); // its rows are garbage-collected in the background
            batch.effect(key.db(), context.settings().expireCommand(), key.key());
            notifyExpired(key, count);
            return;
        }
        List<byte[]> removed = Hashes.removeExpired(batch, key.db(), key.key(), row, now, fieldsLeft);
        version = inRows ? MetaRow.version(row) : NO_VERSION;
        List<byte[]> effect = new ArrayList<>(List.of(HDEL, key.key()));
        effect.addAll(removed);
        byte[][] command = effect.toArray(new byte[0][]);
        batch.needs().countBrought(command);
        batch.effect(key.db(), command);
        fieldsLeft -= removed.size();
        notifyExpired(key, removed.size());
    }

    private void notifyExpired(DbKey key, long fields) {
        batch.events().notify(Event.HASH, "hexpired", key.db(), key.key());
        if (batch.readStored(key.db(), key.key()) == null) {
            batch.events().notify(Event.GENERIC, "del", key.db(), key.key());
        }
        batch.endUnit();
        expiredFields.add(fields);
    }

    private static boolean hasExpiredFields(byte[] row, long now) {
        long at = MetaRow.fieldsExpireAtMillis(row);
        return at != MetaRow.NO_EXPIRY && at <= now;
    }

    /**
     * Removes index entries whose key no longer exists or has a different expiry time. The batch holds the keys'
     * stripes, so the entries cannot be added again concurrently.
     */
    private void drop(List<ExpiredKey> stale) {
        context.keyspace().maintain(rowBatch -> {
            for (ExpiredKey entry : stale) {
                byte[] key = entry.ofFields()
                        ? SystemRows.fieldsExpiry(entry.atMillis(), entry.namespace(), entry.key())
                        : SystemRows.expiry(entry.atMillis(), entry.namespace(), entry.key());
                rowBatch.delete(Family.EXPIRES, key);
            }
        });
    }
}
