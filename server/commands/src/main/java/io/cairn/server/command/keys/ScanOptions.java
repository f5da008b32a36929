package io.cairn.server.command.keys;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.ElementScan;
import io.cairn.server.command.Glob;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The options MATCH, COUNT and TYPE of SCAN and RM.
 *
 * <p><i>Immutable.</i>
 *
 * @param hasFilter whether MATCH or TYPE was given
 */
record ScanOptions(Glob glob, long count, @Nullable String type, boolean hasFilter) {
    private static final long DEFAULT_COUNT = 10;

    /** Parses the arguments after the cursor. */
    static ScanOptions of(Call call) {
        byte[] pattern = {'*'};
        long count = DEFAULT_COUNT;
        String type = null;
        boolean hasPattern = false;
        for (int at = 2; at < call.count(); at += 2) {
            boolean hasValue = at + 1 < call.count();
            if (call.is(at, "count") && hasValue) {
                count = call.integer(at + 1);
                if (count < 1) {
                    throw CommandException.syntax();
                }
            } else if (call.is(at, "match") && hasValue) {
                pattern = call.arg(at + 1);
                hasPattern = true;
            } else if (call.is(at, "type") && hasValue) {
                type = call.text(at + 1).toLowerCase(Locale.ROOT);
            } else {
                throw ElementScan.unknownOption(call, at);
            }
        }
        return new ScanOptions(new Glob(pattern), count, type, hasPattern || type != null);
    }

    boolean matchesName(byte[] key) {
        return glob.matchesAll() || glob.matches(key);
    }

    boolean matchesType(byte[] row) {
        return type == null || MetaRow.type(row).typeName().equalsIgnoreCase(type);
    }
}
