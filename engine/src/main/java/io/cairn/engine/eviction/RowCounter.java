package io.cairn.engine.eviction;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SkippingCursor;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the sizes of rows for a {@link LiveSize} by reading them. It reads only the value rows that are sampled, and
 * omits corrupt blocks.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class RowCounter {
    private static final List<Family> ELEMENTS = List.of(Family.ROWS, Family.SCORES);
    private static final int ROWS_PER_PART = 4096;

    private final RowView view;
    private final LiveSize size;
    private final BooleanSupplier isCancelled;
    private final Consumer<RowSizes> parts;
    private RowSizes sizes;
    private int rows;

    /** @param parts receives the sum of every few thousand rows, so that a long count takes effect gradually */
    RowCounter(RowView view, LiveSize size, BooleanSupplier isCancelled, Consumer<RowSizes> parts) {
        this.view = view;
        this.size = size;
        this.sizes = size.newSizes();
        this.isCancelled = isCancelled;
        this.parts = parts;
    }

    /** Returns the sum of the rows since the last part. */
    RowSizes takeRest() {
        RowSizes rest = sizes;
        sizes = size.newSizes();
        rows = 0;
        return rest;
    }

    /** Opens a scan that bypasses the caches. */
    static SkippingCursor scan(RowView view, Family family, byte[] from, byte[] to) {
        return new SkippingCursor(
                start -> view.cursor(family, start, to, ReadMode.DISK_ONCE), from, to, (low, high) -> {
                    // The store has recorded the corruption.
                });
    }

    private boolean hasRow(SkippingCursor cursor) {
        if (++rows >= ROWS_PER_PART) {
            parts.accept(takeRest());
        }
        return cursor.valid() && !isCancelled.getAsBoolean();
    }

    /**
     * Adds all live rows of a checkpoint. The collections of a flushed database may not be marked as garbage yet. They
     * are subtracted before they are added, so that the sum never exceeds the result.
     */
    void addAll() {
        int namespace = -1;
        boolean isFlushed = false;
        try (SkippingCursor keys = scan(view, Family.META, SystemRows.EMPTY, SystemRows.upperBound())) {
            for (; hasRow(keys); keys.next()) {
                if (MetaKey.namespace(keys.key()) != namespace) {
                    namespace = MetaKey.namespace(keys.key());
                    isFlushed = isMarked(SystemRows.trashedNamespace(namespace));
                }
                byte[] row = keys.head();
                if (!isFlushed) {
                    byte[] key = keys.key();
                    sizes.addKey(namespace, MetaKey.name(key), row, () -> valueRow(key));
                } else if (MetaRow.inRows(row) && !isMarked(SystemRows.trashedVersion(MetaRow.version(row)))) {
                    subtractVersion(MetaRow.version(row));
                }
            }
        }
        ELEMENTS.forEach(this::addElements);
    }

    private byte @Nullable [] valueRow(byte[] key) {
        try {
            return view.get(Family.VALUES, key, ReadMode.DISK_ONCE);
        } catch (CorruptStoreException e) {
            return null; // the store has recorded the corruption, and the other rows give the ratio
        }
    }

    private void addElements(Family family) {
        long version = -1;
        boolean isGarbage = false;
        try (SkippingCursor elements = scan(view, family, SystemRows.EMPTY, SystemRows.upperBound())) {
            for (; hasRow(elements); elements.next()) {
                long found = ByteBuffer.wrap(elements.key()).getLong();
                if (found != version) {
                    version = found;
                    isGarbage = isMarked(SystemRows.trashedVersion(version));
                }
                if (!isGarbage) {
                    sizes.addRow(family, elements.key(), elements.valueBytes(), elements::valuePrefix);
                }
            }
        }
    }

    private boolean isMarked(byte[] mark) {
        return view.get(Family.SYSTEM, mark, ReadMode.DISK) != null;
    }

    /** Subtracts the rows of a collection. */
    void subtractVersion(long version) {
        for (Family family : ELEMENTS) {
            try (SkippingCursor elements =
                    scan(view, family, SystemRows.versionStart(version), SystemRows.versionStart(version + 1))) {
                for (; hasRow(elements); elements.next()) {
                    sizes.subtractRow(family, elements.key(), elements.valueBytes());
                }
            }
        }
    }

    /** Subtracts the keys of a flushed database with their collections, and removes them from the table. */
    void subtractNamespace(int namespace, @Nullable AccessTable table) {
        try (SkippingCursor keys = scan(
                view, Family.META, SystemRows.namespaceStart(namespace), SystemRows.namespaceStart(namespace + 1))) {
            for (; hasRow(keys); keys.next()) {
                byte[] name = MetaKey.name(keys.key());
                byte[] row = keys.head();
                sizes.changeKey(namespace, name, row, null);
                if (MetaRow.inRows(row)) {
                    subtractVersion(MetaRow.version(row));
                }
                if (table != null) {
                    table.remove(KeyHash.of(namespace, name));
                }
            }
        }
    }
}
