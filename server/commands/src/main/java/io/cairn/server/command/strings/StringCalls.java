package io.cairn.server.command.strings;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Helpers shared by the string commands.
 *
 * <p><i>Immutable.</i>
 */
final class StringCalls {
    private StringCalls() {}

    /** The value of a row as a reply; an inline one is not copied. */
    static Reply reply(Call call, byte @Nullable [] row) {
        if (row == null) {
            return Reply.NULL;
        }
        return MetaRow.inRows(row)
                ? Reply.bulk(Strings.value(call.batch(), row))
                : new Reply.Bulk(row, MetaRow.payloadStart(row), row.length);
    }
}
