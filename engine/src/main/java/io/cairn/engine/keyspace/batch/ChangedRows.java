package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.event.KeyChange;
import io.cairn.engine.rows.Family;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The element rows of a batch at one moment, for the search indexes. */
final class ChangedRows implements KeyChange.Rows {
    private final RowOverlay rows;
    private final boolean isSpilled;
    private @Nullable Map<Long, Long> bytesByVersion;

    ChangedRows(RowOverlays overlays) {
        rows = overlays.of(Family.ROWS);
        isSpilled = overlays.isSpilled();
    }

    boolean isSpilled() {
        return isSpilled;
    }

    @Override
    public int changedBytes(byte[] rowKey) {
        byte[] row = rows.find(rowKey);
        return row == null ? -1 : row.length;
    }

    @Override
    public long changedBytes(long version) {
        if (bytesByVersion == null) {
            bytesByVersion = rows.bytesByVersion();
        }
        return bytesByVersion.getOrDefault(version, 0L);
    }
}
