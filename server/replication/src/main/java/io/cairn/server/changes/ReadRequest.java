package io.cairn.server.changes;

import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Timeouts;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of CHANGES READ.
 *
 * <p><i>Immutable.</i>
 *
 * @param position where to start, or null for the oldest position or the present
 * @param isFromOldest which of these two
 * @param blockMillis how long to wait for a change; 0 for no limit, and -1 for not at all
 */
record ReadRequest(
        @Nullable Position position, boolean isFromOldest, int count, long blockMillis, ChangeFilter filter) {
    private static final int DEFAULT_COUNT = 1000;

    static ReadRequest of(Call call) {
        Position position = Position.parse(call.arg(2));
        if (position == null && !call.is(2, "-") && !call.is(2, "$")) {
            throw new CommandException("ERR invalid position: give $, - or a position that CHANGES READ has returned");
        }
        long count = DEFAULT_COUNT;
        long blockMillis = -1;
        List<byte[]> patterns = new ArrayList<>();
        long db = ChangeFilter.ANY_DB;
        for (int i = 3; i < call.count(); i += 2) {
            if (i + 1 == call.count()) {
                throw CommandException.syntax();
            } else if (call.is(i, "count")) {
                count = call.atLeast(i + 1, 1, "COUNT must be a positive integer");
            } else if (call.is(i, "block")) {
                blockMillis = Timeouts.millis(call, i + 1);
            } else if (call.is(i, "match")) {
                patterns.add(call.arg(i + 1));
            } else if (call.is(i, "db") && db == ChangeFilter.ANY_DB) { // A second one must not replace the first.
                db = call.integer(i + 1);
                if (db < 0 || db >= call.batch().databases()) {
                    throw new CommandException("ERR DB index is out of range");
                }
            } else {
                throw CommandException.syntax();
            }
        }
        return new ReadRequest(
                position,
                call.is(2, "-"),
                (int) Math.min(count, Integer.MAX_VALUE),
                blockMillis,
                ChangeFilter.of(patterns, (int) db));
    }
}
