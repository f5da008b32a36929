package io.cairn.snapshot;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.KeyRange;
import io.cairn.engine.directory.KeyScan;
import io.cairn.engine.directory.SortQuota;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.IOException;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Writes the keys of a checkpoint to a plain RDB stream, in version order. A database can therefore be selected many
 * times, but its size precedes only its first key.
 *
 * <p><i>Confined to the writing thread.</i>
 */
public final class CheckpointKeys {
    private static final int RANGE_BYTES = 64 << 10;

    private final Checkpoint checkpoint;
    private final boolean hasAccesses;
    private final BitSet sizedDatabases = new BitSet();
    private @Nullable KeyRange range; // being written, after earlierRows
    private long earlierRows;

    /** @param hasAccesses whether each key is preceded by its access statistics */
    public CheckpointKeys(Checkpoint checkpoint, boolean hasAccesses) {
        this.checkpoint = checkpoint;
        this.hasAccesses = hasAccesses;
    }

    /** Writes all keys. The listener runs only between keys, so it may use the writer. */
    public void write(RdbWriter writer, SortQuota quota, Checkpoint.SortListener listener) throws IOException {
        try (KeyScan scan = checkpoint.scan(0, new byte[0], quota, listener)) {
            for (KeyRange next = scan.next(RANGE_BYTES); next != null; next = scan.next(RANGE_BYTES)) {
                earlierRows = rowsDone();
                range = next;
                for (KeyRange.Key key : next.keys()) {
                    select(writer, key.db());
                    writer.nextKeyAccess(hasAccesses ? checkpoint.access(key) : null);
                    next.drain(key, writer);
                }
            }
        }
    }

    private void select(RdbWriter writer, int db) throws IOException {
        if (sizedDatabases.get(db)) {
            writer.ensureSelected(db);
        } else {
            sizedDatabases.set(db);
            AppliedState state = checkpoint.state();
            writer.database(db, state.keys(db), state.expires(db));
        }
    }

    /** The work that is done, in the unit of {@link Checkpoint#estimatedRows}. */
    public long rowsDone() {
        return earlierRows + (range == null ? 0 : range.rowsRead());
    }
}
