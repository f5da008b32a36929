package io.cairn.engine.types;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.ScanLimit;
import io.cairn.engine.types.element.LongMemberKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies into the heap the rows that {@link DataTypes#drain} will read. The values must have ascending versions, and
 * share one cursor per column family, so adjacent values need no seek. A cursor reads the row after a value too, so it ends
 * before the next value that the {@link ScanLimit} excludes.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ValueLoader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ValueLoader.class);

    private final RowView view;
    private final ScanLimit limit;
    private final long lastVersion;
    private final ReadMode mode;
    private final Map<Family, RowCursor> cursors = new EnumMap<>(Family.class);
    private long previousVersion = -1;
    private long endVersion; // of the cursors

    ValueLoader(RowView view, ScanLimit limit, long lastVersion) {
        this(view, limit, lastVersion, ReadMode.PREFETCH);
    }

    ValueLoader(RowView view, ScanLimit limit, long lastVersion, ReadMode mode) {
        this.mode = mode;
        this.view = view;
        this.limit = limit;
        this.lastVersion = lastVersion;
    }

    /**
     * Returns a view with the same contents, in which the leading rows of a value need no further reads.
     *
     * @param admits receives the length of each row before it is copied, and returns false to stop
     */
    RowView load(byte[] row, LongPredicate admits) {
        long version = MetaRow.version(row);
        if (version == previousVersion) {
            close(); // two keys of an inconsistent store share rows, which the cursors have passed
        }
        previousVersion = version;
        if (version >= endVersion) {
            close();
            endVersion = Math.min(lastVersion + 1, limit.nextExcluded(version));
            if (version == endVersion) {
                return view;
            }
        }
        try {
            if (DataTypes.count(row) == 0) {
                return view; // for an empty stream, a seek would skip the tombstones of all the empty ones after it
            }
            Family family = DataTypes.of(row).drainedFamily();
            LoadedRows rows = load(view, family, version, admits);
            if (MetaRow.fieldsExpireAtMillis(row) != MetaRow.NO_EXPIRY) {
                return load(rows, Family.SCORES, version, admits);
            }
            boolean hasLongMembers =
                    family == Family.SCORES && rows.keys().stream().anyMatch(key -> LongMemberKey.isIn(key, 0));
            return hasLongMembers ? load(rows, Family.ROWS, version, admits) : rows;
        } catch (RuntimeException e) {
            // The failure may concern a neighbouring value, because the cursors reach beyond this one.
            LOG.debug("cannot read a value ahead; reading it again reports any error version={}", version, e);
            close();
            return view;
        }
    }

    private LoadedRows load(RowView source, Family family, long version, LongPredicate admits) {
        byte[] from = SystemRows.versionStart(version);
        byte[] to = SystemRows.versionStart(version + 1);
        List<byte[]> keys = new ArrayList<>();
        List<byte[]> values = new ArrayList<>();
        for (RowCursor cursor = cursorAt(family, from); isBefore(cursor, to); cursor.next()) {
            if (!admits.test((long) cursor.key().length + cursor.valueBytes())) {
                to = cursor.key();
                break;
            }
            keys.add(cursor.key());
            values.add(cursor.value());
        }
        return new LoadedRows(source, new RowRange(family, from, to), keys, values);
    }

    private RowCursor cursorAt(Family family, byte[] from) {
        RowCursor cursor = cursors.get(family);
        if (cursor == null) {
            cursor = view.cursor(family, from, SystemRows.versionStart(endVersion), mode);
            cursors.put(family, cursor);
            cursor.seekToFirst();
        } else if (isBefore(cursor, from)) {
            cursor.seek(from);
        }
        return cursor;
    }

    private static boolean isBefore(RowCursor cursor, byte[] key) {
        return cursor.valid() && Arrays.compareUnsigned(cursor.key(), key) < 0;
    }

    @Override
    public void close() {
        cursors.values().forEach(RowCursor::close);
        cursors.clear();
    }
}
