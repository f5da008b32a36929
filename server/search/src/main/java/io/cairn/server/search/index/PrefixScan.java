package io.cairn.server.search.index;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.KeyWalk;
import io.cairn.server.search.lucene.CommitPoint;
import io.cairn.server.search.schema.Schema;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Scans the keys that have the prefixes and the type of an index. Each step may use another batch.
 *
 * <p><i>Confined to the scanning thread.</i>
 */
public final class PrefixScan {
    private static final int STEP_KEYS = 1024;
    private static final int STEP_BYTES = 1 << 20;

    private final Schema schema;
    private int prefix;
    private byte @Nullable [] lastKey;
    private long scanned;
    private volatile double progress;

    /** Starts before the first key. */
    public PrefixScan(Schema schema) {
        this.schema = schema;
    }

    /** Continues a build after its last key. */
    PrefixScan(Schema schema, CommitPoint.Build position) {
        this(schema);
        lastKey = ByteText.bytes(position.lastKey());
        scanned = position.keys();
        while (!position.lastKey().startsWith(ByteText.of(schema.prefixes().get(prefix)))) {
            prefix++;
        }
    }

    /** Returns some more keys, possibly none, or null at the end. The batch must be open. */
    public @Nullable List<String> next(CommandBatch batch) {
        if (prefix == schema.prefixes().size()) {
            return null;
        }
        List<String> keys = new ArrayList<>();
        byte[] last = lastKey; // a step that is retried must start at the same key
        try (KeyWalk walk = KeyWalk.ofDatabase(batch, 0, schema.prefixes().get(prefix))) {
            if (lastKey == null) {
                walk.seekToFirst();
            } else {
                walk.seekAfter(lastKey);
            }
            for (long count = 0, bytes = 0;
                    walk.valid() && count < STEP_KEYS && bytes < STEP_BYTES;
                    count++, walk.next()) {
                last = walk.key();
                bytes += last.length;
                scanned++;
                if (MetaRow.type(walk.value()) == schema.keyType()) {
                    keys.add(ByteText.of(last));
                }
            }
            if (!walk.valid()) {
                prefix++;
                last = null;
            }
        }
        lastKey = last;
        // Only the number of all keys is known, so the scan may end early.
        progress = Math.min(0.99, scanned / (batch.whole().keys(0) + 1.0));
        return keys;
    }

    /** Returns the number of keys of any type that the scan has passed. */
    public long scanned() {
        return scanned;
    }

    /** Returns the completed part, between 0 and 1. Any thread may call this. */
    double progress() {
        return progress;
    }
}
