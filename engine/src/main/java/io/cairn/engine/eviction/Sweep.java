package io.cairn.engine.eviction;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.SkippingCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds the keys to evict from a disk store, with a cursor that moves around all keys like the hand of a CLOCK. The
 * volatile policies sweep the expiry index instead.
 *
 * <p>The sweep selects the keys that are among the coldest of the whole keyspace, so it passes over a range of hot keys
 * however long that is. Their share is one in {@code maxmemory-samples}, which gives about the precision of Redis.
 *
 * <p><i>Confined to the eviction thread.</i>
 */
final class Sweep {
    private static final int MAX_SELECTED = 512;
    private static final int MAX_SCANNED = 8192;

    /** The levels of the table cannot tell smaller shares apart. */
    private static final int MAX_SAMPLES = 16;

    /** A selected key, and its level at that time. */
    record Victim(int namespace, byte[] key, int hash, int level) {}

    private final Eviction.Settings settings;
    private byte[] hand = SystemRows.EMPTY;
    private boolean hasSelected; // in this revolution
    private double widening = 1; // grows if a revolution selects nothing, because the table only gives an estimate
    private int scanned;
    private int fruitlessRevolutions;
    private long unseenKeys; // the eligible keys at the start of this revolution, less those that it has read
    private boolean hasSkipped; // in this revolution
    private long unreadableKeys;

    Sweep(Eviction.Settings settings) {
        this.settings = settings;
    }

    Eviction.Settings settings() {
        return settings;
    }

    /** The number of keys that the last call of {@link #next} has read. */
    int scanned() {
        return scanned;
    }

    /** Records that a selected key was evicted. */
    void evicted() {
        fruitlessRevolutions = 0;
    }

    /** Whether nothing was evicted although the selection has widened to all keys, as happens if they are unreadable. */
    boolean isFruitless() {
        return fruitlessRevolutions > MAX_SAMPLES;
    }

    /** The number of eligible keys that the last revolution could not reach because of corrupt blocks. */
    long unreadableKeys() {
        return unreadableKeys;
    }

    /** Forgets the {@link #unreadableKeys}, also those of this revolution, because they may be deleted from now on. */
    void pause() {
        unreadableKeys = 0;
        unseenKeys = 0;
    }

    /** Moves the hand back to the first key, which in the expiry index is the one that expires next. */
    void rewind() {
        hand = SystemRows.EMPTY;
    }

    /** Advances by a bounded number of keys, and returns those that it has selected. */
    List<Victim> next(Keyspace keyspace, AccessTable table, long eligibleKeys) {
        boolean byExpiry = settings.onlyExpiring();
        boolean byLevel = settings.order() == Eviction.Order.LAST_USED || settings.order() == Eviction.Order.LEAST_USED;
        double share = settings.order() == Eviction.Order.SOONEST_EXPIRY
                ? 1
                : widening / Math.min(MAX_SAMPLES, settings.samples());
        double threshold = byLevel ? table.quantile(share, eligibleKeys, byExpiry) : share;
        int namespaceAt = byExpiry ? Long.BYTES : 0;
        AppliedState state = keyspace.state();
        List<Victim> selected = new ArrayList<>();
        long nameBytes = 0;
        scanned = 0;
        if (hand.length == 0) {
            unseenKeys = eligibleKeys;
            hasSkipped = false;
        }
        try (SkippingCursor cursor = SkippingCursor.over(
                keyspace.store(), byExpiry ? Family.EXPIRES : Family.META, hand, SystemRows.upperBound())) {
            for (; cursor.valid(); cursor.next()) {
                byte[] entry = cursor.key();
                if (selected.size() == MAX_SELECTED
                        || scanned == MAX_SCANNED
                        || nameBytes > LargeRows.THRESHOLD_BYTES) {
                    hand = entry;
                    hasSkipped |= cursor.hasSkipped();
                    return selected;
                }
                scanned++;
                unseenKeys--;
                int namespace = ByteBuffer.wrap(entry).getInt(namespaceAt);
                byte[] key = Arrays.copyOfRange(entry, namespaceAt + MetaKey.NAMESPACE_BYTES, entry.length);
                int hash = KeyHash.of(namespace, key);
                int level = byLevel ? table.level(hash) : 0;
                if (level + ThreadLocalRandom.current().nextDouble() < threshold && isOwn(state, namespace, key)) {
                    selected.add(new Victim(namespace, key, hash, byLevel ? level : Integer.MAX_VALUE));
                    nameBytes += key.length;
                    hasSelected = true;
                }
            }
            unreadableKeys = hasSkipped || cursor.hasSkipped() ? Math.max(0, unseenKeys) : 0;
        }
        widening = hasSelected ? Math.max(1, widening / 2) : Math.min(MAX_SAMPLES, widening * 2);
        hasSelected = false;
        fruitlessRevolutions = Math.min(fruitlessRevolutions, MAX_SAMPLES) + 1;
        rewind();
        return selected;
    }

    /** Excludes the expiry times of hash fields, flushed databases and the slots of other nodes. */
    private static boolean isOwn(AppliedState state, int namespace, byte[] key) {
        return (namespace & SystemRows.OF_FIELDS) == 0 && state.database(namespace, key) >= 0 && !state.isArriving(key);
    }
}
