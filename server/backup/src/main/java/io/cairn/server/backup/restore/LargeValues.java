package io.cairn.server.backup.restore;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.server.command.Call;
import io.cairn.server.command.keys.KeyCommandWriter;
import java.io.IOException;

/**
 * Exports the values that are too large for one RESTORE as many small commands, so that neither side holds one in memory.
 *
 * <p><i>Immutable.</i>
 */
final class LargeValues {
    private static final long RESTORED_BYTES_MAX = 4 << 20;

    /** Ends the measurement of a value. */
    private static final class TooLargeException extends IOException {
        private static final long serialVersionUID = 1;
    }

    private LargeValues() {}

    /** Returns whether the value with a meta row is large. It reads the start of the value, and the pending entries of a stream. */
    static boolean isLarge(byte[] key, byte[] row, RowView rows) throws IOException {
        long known = DataTypes.of(row).bytes(row);
        if (known >= 0 || !MetaRow.inRows(row)) {
            return known > RESTORED_BYTES_MAX;
        }
        long[] bytes = {0};
        try {
            write(key, row, rows, command -> {
                bytes[0] += Call.heapBytes(command);
                if (bytes[0] > RESTORED_BYTES_MAX) {
                    throw new TooLargeException();
                }
            });
            return false;
        } catch (TooLargeException e) {
            return true;
        }
    }

    /**
     * Assembles a value under a temporary name and then renames it, so that an export that fails leaves the target's key
     * as it was. The value gets its expiry time last, because it must not expire while it is incomplete.
     */
    static void export(byte[] key, byte[] row, RowView rows, ExportOutput output) throws IOException {
        byte[] name = ValueCommands.temporaryName(key);
        write(name, MetaRow.withExpiry(row, MetaRow.NO_EXPIRY), rows, output::command);
        output.confirm();
        output.command(new ValueCommands(name).of("RENAME", key));
        if (MetaRow.expireAtMillis(row) != MetaRow.NO_EXPIRY) {
            output.command(new ValueCommands(key).of("PEXPIREAT", MetaRow.expireAtMillis(row)));
        }
    }

    private static void write(byte[] name, byte[] row, RowView rows, ValueCommands.Output output) throws IOException {
        DataTypes.drain(0, name, row, rows, new KeyCommandWriter(output, true, true));
    }
}
