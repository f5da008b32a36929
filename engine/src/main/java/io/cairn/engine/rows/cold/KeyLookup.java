package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.platform.Switch;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that loads one key into the row cache. It does no I/O: its driver asks for the column
 * {@link #family} to search next, and passes the row that it has {@link #found}.
 *
 * <pre>
 *   state         searches   next state
 *   value first   VALUES     ended if the key has a value row; otherwise head
 *   head          META       value if the row is only the head of a wanted value; otherwise ended
 *   value         VALUES     ended
 * </pre>
 *
 * <p>It begins with the value if the row cache or the write buffer has the head. Otherwise {@link ValueFirstReads}
 * chooses between the first two states.
 *
 * <p>It takes no lock, so a write can intervene between two reads. A value row from the SST files belongs to the head
 * that was read before it, unless the value has been written since the lookup began. Such a write is either still in the
 * write buffer, or a flush has ended meanwhile. In the first case, the buffered row is the result. In the second case, or if
 * that write is a deletion, the lookup has a <i>conflict</i> and ends without a result.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class KeyLookup {
    /**
     * What all lookups of a store use.
     *
     * @param metas null if the store has no row cache
     * @param valueReads the keys whose values were read from the SST files
     * @param headReads the strings whose heads were read from them, which the head table could have saved
     * @param declined the keys that the point reader has declined, whose next lookups go straight to RocksDB
     */
    record Store(
            WriteBuffer buffer,
            @Nullable RowCache metas,
            RecentKeys valueReads,
            RecentKeys headReads,
            ValueFirstReads valueFirst,
            RecentKeys declined,
            AnswerCheck check) {
        /** Returns the start of the cached row, which is {@link RowChanges#DELETED} if the key is cached as absent. */
        byte @Nullable [] cachedHead(WantedKey key, int hash) {
            return metas == null ? null : metas.peek(hash, key.namespace(), key.name(), SplitRow.HEAD_MAX_BYTES);
        }

        private int stamp(int hash) {
            return metas == null ? 0 : metas.stamp(hash);
        }
    }

    private final Store store;
    private final WantedKey key;
    private final int hash;
    private final byte[] fullKey;
    private final boolean isPrefetch;

    // The state of the write buffer and the row cache before any row of the key was read.
    private final long flushedFrame;
    private final int stamp;

    private @Nullable Family family;
    private byte @Nullable [] head;
    private byte @Nullable [] result;
    private @Nullable CorruptStoreException corruption;
    private boolean isDeclined;
    private int bytes;
    private int reads;
    private long readNanos;

    private KeyLookup(Store store, WantedKey key, int hash, long flushedFrame, int stamp, boolean isPrefetch) {
        this.store = store;
        this.key = key;
        this.hash = hash;
        this.fullKey = MetaKey.of(key.namespace(), key.name());
        this.flushedFrame = flushedFrame;
        this.stamp = stamp;
        this.isPrefetch = isPrefetch;
    }

    /** Begins a lookup that only fills the row cache. Returns null if that cache or the write buffer may already suffice. */
    static @Nullable KeyLookup forPrefetch(Store store, WantedKey key, int hash) {
        long flushedFrame = store.buffer.flushedFrame();
        int stamp = store.stamp(hash);
        byte[] cached = store.cachedHead(key, hash);
        return store.metas != null && (cached == null || lacksValue(key, cached)) && !store.buffer.mayContainKey(hash)
                ? new KeyLookup(store, key, hash, flushedFrame, stamp, true).begin(cached)
                : null;
    }

    /** Begins a lookup whose {@link #result} a command needs. */
    static KeyLookup forCommand(Store store, WantedKey key, int hash) {
        KeyLookup lookup = new KeyLookup(store, key, hash, store.buffer.flushedFrame(), store.stamp(hash), false);
        byte[] cached = key.needsValue() ? store.cachedHead(key, hash) : null;
        return lookup.begin(cached != null && SplitRow.isHead(cached) ? cached : null);
    }

    /** The write buffer is read before the files, because it releases a memtable only after RocksDB has its rows. */
    private KeyLookup begin(byte @Nullable [] cachedHead) {
        boolean isFlushed = isPrefetch || !store.buffer.mayContainKey(hash);
        byte[] known = cachedHead == null && !isFlushed
                ? store.buffer.find(Family.META, hash, key.namespace(), key.name())
                : cachedHead;
        if (known != null) {
            continueAfterHead(known == RowChanges.DELETED ? null : known);
        } else if (isFlushed && key.needsValue() && store.valueFirst.appliesTo(hash, key.namespace(), key.name())) {
            family = Family.VALUES;
        } else {
            family = Family.META;
        }
        return this;
    }

    /** Whether a row is only the head of a value that is wanted, and that the row cache can take. */
    static boolean lacksValue(WantedKey key, byte[] row) {
        return key.needsValue() && SplitRow.isHead(row) && SplitRow.payloadBytes(row) < RowCache.TOO_LONG;
    }

    byte[] fullKey() {
        return fullKey;
    }

    /** The column family to search next, or null if the lookup has ended. */
    @Nullable
    Family family() {
        return family;
    }

    /** Whether it is about to search VALUES without having read the head. */
    boolean isValueFirst() {
        return family == Family.VALUES && head == null;
    }

    /** Like {@link #found}, for a row that the point reader has found. */
    void answered(byte @Nullable [] row) {
        if (Switch.POINT_VERIFY.isOn()) {
            store.check.compare(Objects.requireNonNull(family), fullKey, row, this::isUnchanged);
        }
        found(row);
    }

    /** Receives the row of the {@link #family}, or null if the key has none there. */
    void found(byte @Nullable [] row) {
        bytes += row == null ? 0 : fullKey.length + row.length;
        if (family == Family.META) {
            foundHead(row);
        } else if (head != null) {
            foundValue(head, row);
        } else if (row == null) {
            family = Family.META;
        } else if (isUnchanged()) {
            store.valueFirst.foundValue(key.name());
            foundValue(SplitRow.head(row), row);
        } else {
            family = null; // a conflict: the write may have changed only the head
        }
    }

    private void foundHead(byte @Nullable [] row) {
        store.buffer.foundInMeta(row);
        if (!store.buffer.mayContainKey(hash)) {
            if (row != null && !SplitRow.isHead(row)) {
                store.valueReads.add(hash);
            }
            if (key.needsValue()) {
                store.valueFirst.lookedUpHead(key.name(), row != null && SplitRow.isHead(row));
            } else if (row != null && HeadAttributes.of(row) != HeadAttributes.NONE) {
                store.headReads.add(hash);
            }
        }
        continueAfterHead(row);
    }

    /** A prefetch skips a value that the row cache cannot take. */
    private void continueAfterHead(byte @Nullable [] row) {
        if (row != null && (isPrefetch ? lacksValue(key, row) : key.needsValue() && SplitRow.isHead(row))) {
            head = row;
            family = Family.VALUES;
            return;
        }
        end(row == null ? RowChanges.DELETED : row);
        if (store.metas != null) {
            store.metas.fill(hash, key.namespace(), key.name(), row, fillStamp());
        }
    }

    private void foundValue(byte[] ofHead, byte @Nullable [] value) {
        family = null;
        if (isPrefetch && store.buffer.mayContainKey(hash)) {
            return; // the write buffer may have to read a spill from disk, for which a prefetch must not wait
        }
        byte[] newer = isPrefetch ? null : bufferedValue();
        if (newer != null) {
            result = newer == RowChanges.DELETED ? null : newer;
        } else if (store.buffer.flushedFrame() == flushedFrame) {
            join(ofHead, value);
        }
    }

    private void join(byte[] ofHead, byte @Nullable [] value) {
        byte[] row;
        try {
            row = SplitRow.join(ofHead, value);
        } catch (CorruptStoreException e) {
            corruption = e; // a prefetch reports nothing, and the command that follows it finds the same
            return;
        }
        end(row);
        store.valueReads.add(hash);
        if (store.metas != null) {
            store.metas.fillJoined(hash, key.namespace(), key.name(), ofHead, row, fillStamp());
        }
    }

    private void end(byte[] row) {
        family = null;
        result = row;
        if (isPrefetch && store.metas != null) {
            store.metas.countPrefetch();
        }
    }

    /** Writes of other keys also advance the stamp. The latest one is valid for as long as this key is unchanged. */
    private int fillStamp() {
        int latest = store.stamp(hash);
        return isUnchanged() ? latest : stamp;
    }

    /** Whether the key has certainly not been written since the lookup began. */
    private boolean isUnchanged() {
        return !store.buffer.mayContainKey(hash) && store.buffer.flushedFrame() == flushedFrame;
    }

    /** Returns the key's value row in the write buffer, which can be {@link RowChanges#DELETED}, or null if it has none. */
    byte @Nullable [] bufferedValue() {
        return store.buffer.find(Family.VALUES, hash, key.namespace(), key.name());
    }

    /**
     * Returns the meta row, {@link RowChanges#DELETED} if the key does not exist, or null if the lookup must be repeated.
     *
     * @throws CorruptStoreException if the value row is missing or does not match its head
     */
    byte @Nullable [] result() {
        if (corruption != null) {
            throw corruption;
        }
        return result;
    }

    /** Reports that the {@link #family} could not be searched. A value-first lookup continues with the head, and others end. */
    void unanswered() {
        family = isValueFirst() ? Family.META : null;
    }

    /** Like {@link #unanswered}. If the lookup ends, the point reader does not get this key again for about a second. */
    void declined() {
        unanswered();
        if (family == null) {
            isDeclined = true;
            store.declined.add(hash);
        }
    }

    boolean isDeclined() {
        return isDeclined;
    }

    /** The size of the rows that it has found. */
    int bytes() {
        return bytes;
    }

    void waitedForRead(long endedNanos) {
        reads++;
        readNanos = endedNanos;
    }

    /** The number of the point reader's disk reads for which it has waited. */
    int reads() {
        return reads;
    }

    /** The time at which the last of those reads has ended. */
    long readNanos() {
        return readNanos;
    }
}
