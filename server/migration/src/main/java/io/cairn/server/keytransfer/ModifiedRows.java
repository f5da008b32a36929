package io.cairn.server.keytransfer;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.spi.ValueChunks;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which rows of a value are modified, by any command, while it is migrated. Their current content is read when
 * they are resent.
 *
 * <p><i>Thread-safe.</i>
 */
final class ModifiedRows implements Watches.Listener {
    private static final int BYTES_OF_OBJECTS = 100; // The object overhead per row key.

    private final ValueType type;
    private final long version;
    private Set<ByteBuffer> rows = new HashSet<>();
    private long bytes;

    /** Tracks the value of a meta row. The value must be stored in separate rows. */
    ModifiedRows(byte[] row) {
        this.type = MetaRow.type(row);
        this.version = MetaRow.version(row);
    }

    /** Returns whether a meta row still belongs to the tracked value, which may have been modified but not replaced. */
    boolean areOf(byte[] row) {
        return MetaRow.inRows(row) && MetaRow.type(row) == type && MetaRow.version(row) == version;
    }

    @Override
    public void written(Family family, byte[] row) {
        if (ByteBuffer.wrap(row).getLong() != version) {
            return;
        }
        byte[] changed = family == Family.ROWS ? row : DataTypes.of(type).indexedRow(row);
        if (changed != null) {
            add(changed);
        }
    }

    private synchronized void add(byte[] row) {
        if (bytes <= ValueChunks.MAX_RESENT_BYTES && rows.add(ByteBuffer.wrap(row))) {
            bytes += row.length + BYTES_OF_OBJECTS;
        }
    }

    /** Returns whether any row has been modified since the last {@link #take}. */
    synchronized boolean any() {
        return !rows.isEmpty();
    }

    /** Returns the ROWS keys modified since the last call, or null if there were too many to track. */
    synchronized @Nullable Set<ByteBuffer> take() {
        Set<ByteBuffer> taken = bytes > ValueChunks.MAX_RESENT_BYTES ? null : rows;
        rows = new HashSet<>();
        bytes = 0;
        return taken;
    }
}
