package io.cairn.engine.types;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.element.CheckedRows;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Finds the rows in the version of a value that the value does not use.
 *
 * <p><i>Immutable.</i>
 */
public final class UnusedRows {
    private UnusedRows() {}

    /** Checks a value in rows, and then visits its unused rows. It throws if the value is corrupt, or if their number is in doubt. */
    public static void visit(byte[] row, RowView view, BiConsumer<Family, byte[]> visitor) {
        CheckedRows value = new CheckedRows(view, MetaRow.version(row));
        List<CheckedRows.Row> unused = value.namingOrphans();
        DataTypes.of(row).check(row, value);
        CheckedRows.requireCount("number of unused rows", value.orphans(), unused.size());
        unused.forEach(each -> visitor.accept(each.family(), each.key().array()));
    }
}
