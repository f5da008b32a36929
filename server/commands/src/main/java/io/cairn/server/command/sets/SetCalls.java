package io.cairn.server.command.sets;

import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.set.SetEdit;
import io.cairn.engine.types.set.Sets;
import io.cairn.server.command.Call;
import io.cairn.server.command.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Helpers shared by the set commands.
 *
 * <p><i>Immutable.</i>
 */
final class SetCalls {
    private SetCalls() {}

    /** Opens the set at an argument for editing. Its meta row must have been read for writing. */
    static SetEdit edit(Call call, int index, byte @Nullable [] row) {
        return Sets.edit(call.batch(), call.db(), call.arg(index), row);
    }

    static Reply reply(Element element) {
        return new Reply.Bulk(element.bytes(), element.start(), element.end());
    }
}
