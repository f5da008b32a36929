package io.cairn.engine.purge;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.spi.ValueCommands;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/**
 * The keys in which an export, a load or MIGRATE was assembling a large value when a purge began. One that an interruption has
 * left keeps a part of the value after the deletion of its key. The purge waits for them instead of deleting them, because a
 * sender that is still at work would complete a value that lacks its start.
 *
 * <p><i>Confined to the purge thread.</i>
 */
final class TemporaryKeys {
    private static final int MAX_KEPT = 64;
    private static final byte[] OF_LOAD = ValueCommands.LOAD_NAME_START.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] TAGGED = {'{'};

    private final Keyspace keyspace;
    private final Runnable step;
    private final List<byte[]> metaKeys = new ArrayList<>();
    private boolean hasAll;

    /** @param step runs before each key of a search, and may throw */
    TemporaryKeys(Keyspace keyspace, Runnable step) {
        this.keyspace = keyspace;
        this.step = step;
    }

    /** Returns whether any of them still exists. The first call searches for them. */
    boolean remain() {
        metaKeys.removeIf(metaKey -> !exists(MetaKey.namespace(metaKey), MetaKey.name(metaKey)));
        if (metaKeys.isEmpty() && !hasAll) {
            try (RowCursor keys = keyspace.store()
                    .cursor(Family.META, SystemRows.EMPTY, SystemRows.upperBound(), ReadMode.DISK_ONCE)) {
                for (keys.seekToFirst(); keys.valid(); ) {
                    int namespace = MetaKey.namespace(keys.key());
                    search(keys, namespace, OF_LOAD, name -> true);
                    search(keys, namespace, TAGGED, ValueCommands::isTemporaryName);
                    keys.seek(SystemRows.namespaceStart(namespace + 1));
                }
            }
            hasAll = metaKeys.size() < MAX_KEPT;
        }
        return !metaKeys.isEmpty();
    }

    private void search(RowCursor keys, int namespace, byte[] prefix, Predicate<byte[]> isTemporary) {
        byte[] start = MetaKey.of(namespace, prefix);
        byte[] end = start.clone();
        end[end.length - 1]++;
        for (keys.seek(start);
                keys.valid() && Arrays.compareUnsigned(keys.key(), end) < 0 && metaKeys.size() < MAX_KEPT;
                keys.next()) {
            step.run();
            byte[] name = MetaKey.name(keys.key());
            if (isTemporary.test(name) && exists(namespace, name)) {
                metaKeys.add(keys.key());
            }
        }
    }

    private boolean exists(int namespace, byte[] name) {
        return keyspace.state().database(namespace, name) >= 0
                && keyspace.store().meta(KeyHash.of(namespace, name), namespace, name, ReadMode.DISK) != null;
    }
}
