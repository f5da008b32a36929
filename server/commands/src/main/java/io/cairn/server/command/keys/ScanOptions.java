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
 * @param isComplete whether SCAN must fail instead of omitting keys that the user may not read
 */
record ScanOptions(
        byte[] pattern, Glob glob, long count, @Nullable String type, boolean hasFilter, boolean isComplete) {
    private static final long DEFAULT_COUNT = 10;

    /** Parses the arguments of RM after the cursor. */
    static ScanOptions of(Call call) {
        return parse(call, false);
    }

    /** Parses those of SCAN, which also has the option COMPLETE. */
    static ScanOptions ofScan(Call call) {
        return parse(call, true);
    }

    private static ScanOptions parse(Call call, boolean isScan) {
        boolean isComplete = false;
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
            } else if (isScan && call.is(at, "complete")) {
                isComplete = true;
                at--; // It has no value.
            } else {
                throw ElementScan.unknownOption(call, at);
            }
        }
        return new ScanOptions(pattern, new Glob(pattern), count, type, hasPattern || type != null, isComplete);
    }

    boolean matchesName(byte[] key) {
        return glob.matchesAll() || glob.matches(key);
    }

    boolean matchesType(byte[] row) {
        return type == null || MetaRow.type(row).typeName().equalsIgnoreCase(type);
    }
}
