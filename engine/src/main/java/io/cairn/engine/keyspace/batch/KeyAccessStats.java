package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.UsageClock;
import org.jspecify.annotations.Nullable;

/**
 * The LRU and LFU statistics of keys. The disk store has them only while it has a size limit.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class KeyAccessStats {
    private final EngineContext context;
    private final CommandBatch batch;
    private final @Nullable KeyUsage usage;
    private final @Nullable AccessTable table;

    /** Creates a view of the statistics of a batch's keyspace. */
    public KeyAccessStats(CommandBatch batch) {
        this.context = batch.context;
        this.batch = batch;
        this.usage = context.keyspace().store().usage();
        this.table = context.accessTable();
    }

    /** Returns whether statistics are available. */
    public boolean isKnown() {
        return usage != null || table != null;
    }

    /** Returns whether the statistics are access frequencies (LFU) rather than last access times (LRU). */
    public boolean isFrequency() {
        return context.settings().usageForm().frequency();
    }

    /** Seconds since the key was used. */
    public long idleSeconds(int db, byte[] key) {
        if (table != null) {
            return table.idleSeconds(hash(db, key), batch.nowMillis());
        }
        KeyUsage known = usage;
        Integer found = find(db, key);
        return known == null || found == null ? 0 : known.clock().idleSeconds(found);
    }

    /** Returns the key's access frequency counter, 0 to 255. */
    public int frequency(int db, byte[] key) {
        if (table != null) {
            return table.level(hash(db, key));
        }
        KeyUsage known = usage;
        Integer found = find(db, key);
        return known == null
                ? 0
                : known.clock().frequency(found == null ? known.clock().ofFrequency(0) : found);
    }

    private int hash(int db, byte[] key) {
        return KeyHash.of(batch.namespace(db, key), key);
    }

    private @Nullable Integer find(int db, byte[] key) {
        int namespace = batch.namespace(db, key);
        return usage == null ? null : usage.usage(KeyHash.of(namespace, key), namespace, key);
    }

    /**
     * Sets the statistics of a key that the batch is restoring: its idle time or, if that is negative, its frequency.
     */
    public void restored(int db, byte[] key, long idleSeconds, int frequency) {
        if (!isKnown() || isFrequency() == (idleSeconds >= 0)) {
            return;
        }
        int namespace = batch.namespace(db, key);
        int hash = hash(db, key);
        batch.whenEnded(new Outcome() {
            @Override
            public void committed(long offset) {
                if (usage != null) {
                    UsageClock clock = usage.clock();
                    usage.usage(
                            hash,
                            namespace,
                            key,
                            idleSeconds >= 0 ? clock.ofIdleSeconds(idleSeconds) : clock.ofFrequency(frequency));
                } else if (table != null && idleSeconds >= 0) {
                    table.idleSeconds(hash, idleSeconds, batch.nowMillis());
                } else if (table != null) {
                    table.level(hash, frequency);
                }
            }

            @Override
            public void failed(StorageException failure) {
                // The key was not created.
            }
        });
    }
}
