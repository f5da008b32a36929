package io.cairn.engine.directory;

import io.cairn.engine.entry.KeyAccess;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.rows.KeyUsage;
import org.jspecify.annotations.Nullable;

/**
 * Reads the access statistics for the keys of a {@link Checkpoint}. They are those of the live keyspace, so two reads of
 * one key may differ.
 *
 * <p><i>Thread-safe.</i>
 */
@FunctionalInterface
public interface AccessSource {
    /** The source of a node whose policy uses no statistics. */
    AccessSource NONE = (namespace, key) -> null;

    /** The statistics of a key, or null if there are none. */
    @Nullable
    KeyAccess of(int namespace, byte[] key);

    /** Returns the statistics of the current keyspace. */
    static AccessSource of(EngineContext context) {
        KeyUsage usage = context.keyspace().store().usage();
        long beganMillis = context.clock().wallMillis(); // the keys that are sent last must not appear older
        return (namespace, key) -> {
            int hash = KeyHash.of(namespace, key);
            boolean isFrequency = context.settings().usageForm().frequency();
            AccessTable table = context.accessTable();
            if (table != null) {
                return new KeyAccess(
                        isFrequency, isFrequency ? table.level(hash) : table.orderedIdleSeconds(hash, beganMillis));
            }
            Integer state = usage == null ? null : usage.usage(hash, namespace, key);
            return usage == null || state == null
                    ? null
                    : new KeyAccess(
                            isFrequency,
                            isFrequency
                                    ? usage.clock().frequency(state)
                                    : usage.clock().idleSeconds(state));
        };
    }
}
