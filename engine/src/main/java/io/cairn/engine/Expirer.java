package io.cairn.engine;

import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.Event;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.types.Hashes;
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
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Deletes keys when they are due, about in the order of their time, and logs each as a deletion; on a primary only.
 *
 * <p>The janitor looks up what is due, many thousands of keys at a time, and puts them in the order of their names: where millions are due at
 * once, those whose rows share a block on disk then go together. It deletes them in turns that are short, because others want these keys or their
 * neighbours. Where keys are written faster than one thread deletes them it falls behind; from then
 * on a batch that adds keys that expire deletes twice as many first ({@link #help}), so there are never many more than are alive.
 *
 * <p>What was looked up is only a hint: a key is looked at again under its stripe, and one that is in use is left for the
 * next pass. The index may name keys that are gone or due later (a flushed database, a row of an older state): such entries
 * are dropped.
 *
 * <p><i>Thread-safe.</i> Only the janitor calls {@link #runOnce()}.
 */
final class Expirer {
    private static final int LOOKED_UP_PER_TURN = 1 << 14;

    /** Of the heap they take a thirtieth at most. */
    private static final int LOOKED_UP_MAX =
            (int) Math.min(1 << 18, Runtime.getRuntime().maxMemory() >> 12);

    private static final int KEYS_PER_TURN = 256;
    private static final long BEHIND_MILLIS = 500;

    private static final byte[] HDEL = "HDEL".getBytes(StandardCharsets.US_ASCII);

    /** Fields that are deleted in one batch, of one hash in one command: as many as take about that long. */
    private static final int FIELDS_LEAST = 256;

    private static final int FIELDS_MOST = 16_384;
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(8);

    private record Due(long atMillis, int namespace, boolean ofFields, byte[] key) {}

    private static final Comparator<Due> BY_NAME =
            Comparator.comparingInt(Due::namespace).thenComparing(Due::key, Arrays::compareUnsigned);

    private final EngineContext handle;
    private final CommandBatch batch;
    private final LongSupplier wallMillis;
    private final Queue<Due> keys = new ConcurrentLinkedQueue<>();
    private final AtomicInteger keysLeft = new AtomicInteger();
    private volatile boolean behind;
    private volatile long nextMillis;
    private final LongAdder expiredKeys = new LongAdder();
    private final LongAdder expiredFields = new LongAdder();

    // ---- of the janitor

    private final List<Due> found = new ArrayList<>(); // keys that are still to be put in order
    private long dueSinceMillis; // the first that was put in order since none was left
    private final Deque<Due> hashes = new ArrayDeque<>();
    private byte[] from = SystemRows.EMPTY; // where the pass goes on
    private boolean isAllLookedUp = true;
    private int fieldsPerBatch = 2048;
    private int fieldsLeft;
    private long version; // of the hash that the batch before was at work on
    private byte @Nullable [] upTo; // and how far it came

    Expirer(EngineContext handle, LongSupplier wallMillis) {
        this.handle = handle;
        this.batch = new CommandBatch(handle, true);
        this.wallMillis = wallMillis;
    }

    /** Keys deleted by active expiry, that is, before a command accessed them. */
    long expiredKeys() {
        return expiredKeys.sum();
    }

    /** Fields of hashes deleted because they were due. */
    long expiredFields() {
        return expiredFields.sum();
    }

    /** Whether keys are due for so long that a batch that adds some has to help. */
    boolean isBehind() {
        return behind;
    }

    /** When {@link #runOnce} has something to do next, if nothing is written by then. */
    long nextMillis() {
        return nextMillis;
    }

    /** Deletes keys that are due in a batch that has begun and done nothing: twice as many as it added the last time. */
    void help(CommandBatch helping) {
        int most = 2 * helping.events().takeAddedExpires();
        if (handle.expiresAndEvicts() && handle.failure() == null) {
            deleteKeys(helping, most, null);
        }
    }

    /** Deletes some keys, and fields, that are due; returns whether there may be more. */
    boolean runOnce() {
        if (!handle.expiresAndEvicts() || handle.failure() != null) {
            behind = false;
            nextMillis = Long.MAX_VALUE;
            return false;
        }
        nextMillis = 0;
        long now = wallMillis.getAsLong();
        try {
            if (keysLeft.get() <= LOOKED_UP_MAX / 2 && hashes.size() <= LOOKED_UP_PER_TURN) {
                batch.begin(now);
                lookUp(now);
                batch.commit();
                if (isAllLookedUp || found.size() >= LOOKED_UP_MAX / 2) {
                    release();
                }
            }
            batch.begin(now);
            if (!handle.expiresAndEvicts()) {
                return false; // the node became a replica, or is held still, since the batch before
            }
            List<Due> stale = new ArrayList<>();
            deleteKeys(batch, KEYS_PER_TURN, stale);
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

    /** Looks up what is due behind what was looked up before. When all of that is done, a new pass begins: some was left. */
    private void lookUp(long now) {
        byte[] end = ByteBuffer.allocate(8).putLong(now + 1).array();
        if (isAllLookedUp && keysLeft.get() == 0 && hashes.isEmpty()) {
            from = SystemRows.EMPTY;
        }
        if (Arrays.compareUnsigned(from, end) >= 0) {
            return;
        }
        int seen = 0;
        try (RowCursor cursor = batch.cursor(Family.EXPIRES, from, end)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] row = cursor.key();
                if (seen++ == LOOKED_UP_PER_TURN) {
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
            nextMillis = firstBehind(end);
        }
    }

    private long firstBehind(byte[] end) {
        try (RowCursor cursor = batch.cursor(Family.EXPIRES, end, null)) {
            cursor.seekToFirst();
            return cursor.valid() ? ByteBuffer.wrap(cursor.key()).getLong() : Long.MAX_VALUE;
        }
    }

    private void add(ByteBuffer entry) {
        long atMillis = entry.getLong();
        int namespace = entry.getInt();
        byte[] key = new byte[entry.remaining()];
        entry.get(key);
        if (handle.keyspace().state().isArriving(key)) {
            return; // its owner decides, and may still write to it
        }
        boolean ofFields = (namespace & SystemRows.OF_FIELDS) != 0;
        Due due = new Due(atMillis, namespace & ~SystemRows.OF_FIELDS, ofFields, key);
        (ofFields ? hashes : found).add(due);
    }

    /** Has the keys that were found go. */
    private void release() {
        if (found.isEmpty()) {
            return;
        }
        if (keysLeft.get() == 0) {
            dueSinceMillis = found.get(0).atMillis();
        }
        if (handle.keyspace().store().durable()) {
            found.sort(BY_NAME);
        }
        keysLeft.addAndGet(found.size());
        keys.addAll(found);
        found.clear();
    }

    // ---- keys

    /** Deletes at most so many of the keys that were looked up; {@code stale} takes entries of others, if anybody cares. */
    private void deleteKeys(CommandBatch deleting, int most, @Nullable List<Due> stale) {
        AppliedState state = handle.keyspace().state();
        for (int i = 0; i < most; i++) {
            Due entry = keys.poll();
            if (entry == null) {
                return;
            }
            keysLeft.decrementAndGet();
            int db = state.database(entry.namespace(), entry.key());
            if (db >= 0 && !deleting.tryLock(db, entry.key())) {
                continue;
            }
            try {
                if (db >= 0 && deleting.expire(db, entry.key(), entry.atMillis())) {
                    deleting.endUnit();
                    expiredKeys.increment();
                    if (deleting != batch) {
                        handle.changedAside(db, entry.key());
                    }
                } else if (stale != null) {
                    stale.add(entry);
                }
            } catch (WouldBlockException e) {
                keysLeft.incrementAndGet();
                keys.add(entry); // for the janitor's thread, which may read from disk
                return;
            }
        }
    }

    // ---- fields of hashes

    private void deleteFields(long now, List<Due> stale) {
        fieldsLeft = fieldsPerBatch;
        long startNanos = System.nanoTime();
        AppliedState state = handle.keyspace().state();
        for (int i = 0; i < KEYS_PER_TURN && fieldsLeft > 0 && !hashes.isEmpty(); i++) {
            Due entry = hashes.remove();
            int db = state.database(entry.namespace(), entry.key());
            if (db >= 0 && !batch.tryLock(db, entry.key())) {
                continue;
            }
            byte[] row = db < 0 ? null : batch.write(db, entry.key()); // deletes it if it is due as a whole
            batch.endUnit();
            if (row == null || MetaRow.fieldsExpireAtMillis(row) != entry.atMillis()) {
                stale.add(entry);
            }
            if (row != null && areFieldsDue(row, now)) {
                deleteFields(new DbKey(db, entry.key()), row, now);
                goOnLater(entry, batch.readStored(db, entry.key()), now);
            }
        }
        if (fieldsLeft <= 0) {
            adapt(System.nanoTime() - startNanos);
        } else {
            upTo = null;
        }
    }

    /** If more fields are due than could be deleted, the hash comes first the next time. */
    private void goOnLater(Due entry, byte @Nullable [] left, long now) {
        if (left != null && areFieldsDue(left, now)) {
            hashes.addFirst(new Due(MetaRow.fieldsExpireAtMillis(left), entry.namespace(), true, entry.key()));
        }
    }

    /** Has the next batch take about as long as one should. */
    private void adapt(long nanos) {
        long fitting = fieldsPerBatch * TURN_NANOS / Math.max(1, nanos);
        fieldsPerBatch = (int) Math.max(FIELDS_LEAST, Math.min(FIELDS_MOST, fitting));
    }

    private void deleteFields(DbKey key, byte[] row, long now) {
        boolean inRows = MetaRow.inRows(row);
        boolean goesOn = inRows && upTo != null && MetaRow.version(row) == version;
        long count = Hashes.count(row);
        if (inRows && !goesOn && count > fieldsLeft && Hashes.areAllDue(batch, row, now)) {
            batch.set(key.db(), key.key(), null); // its rows go all at once, in the background
            batch.effect(key.db(), handle.expireCommand(), key.key());
            told(key, count);
            return;
        }
        Hashes.Removed removed =
                Hashes.removeDue(batch, key.db(), key.key(), row, now, fieldsLeft, goesOn ? upTo : null);
        version = inRows ? MetaRow.version(row) : 0;
        upTo = removed.upTo();
        List<byte[]> effect = new ArrayList<>(List.of(HDEL, key.key()));
        effect.addAll(removed.fields());
        batch.effect(key.db(), effect.toArray(new byte[0][]));
        fieldsLeft -= removed.fields().size();
        told(key, removed.fields().size());
    }

    private void told(DbKey key, long fields) {
        batch.events().notify(Event.HASH, "hexpired", key.db(), key.key());
        if (batch.readStored(key.db(), key.key()) == null) {
            batch.events().notify(Event.GENERIC, "del", key.db(), key.key());
        }
        batch.endUnit();
        expiredFields.add(fields);
    }

    private static boolean areFieldsDue(byte[] row, long now) {
        long at = MetaRow.fieldsExpireAtMillis(row);
        return at != MetaRow.NO_EXPIRY && at <= now;
    }

    /**
     * Removes index entries whose key is gone or has another expiry. The batch holds the keys' stripes, so nobody adds them again
     * meanwhile.
     */
    private void drop(List<Due> stale) {
        handle.keyspace().maintain(rowBatch -> {
            for (Due entry : stale) {
                byte[] key = entry.ofFields()
                        ? SystemRows.fieldsExpiry(entry.atMillis(), entry.namespace(), entry.key())
                        : SystemRows.expiry(entry.atMillis(), entry.namespace(), entry.key());
                rowBatch.delete(Family.EXPIRES, key);
            }
        });
    }
}
