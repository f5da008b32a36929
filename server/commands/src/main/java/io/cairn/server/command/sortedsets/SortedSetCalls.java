package io.cairn.server.command.sortedsets;

import io.cairn.engine.types.element.Scored;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.List;

/**
 * Helpers shared by the sorted set commands.
 *
 * <p><i>Immutable.</i>
 */
public final class SortedSetCalls {
    private SortedSetCalls() {}

    static Command.Builder declare(String name, int arity, Handler handler, Flag... flags) {
        return Command.of(name, arity, handler).flags(flags).group("sorted-set");
    }

    static Reply bulk(Scored scored) {
        return new Reply.Bulk(scored.bytes(), scored.start(), scored.end());
    }

    /**
     * Collects members for a reply, optionally with their scores, either alternating or as nested pairs.
     *
     * <p><i>Confined to the batch's thread.</i>
     */
    static final class Members {
        private final Parts parts;
        private final boolean withScores;
        private final boolean nested;

        Members(Call call, boolean withScores, boolean nested) {
            this.parts = call.parts(0);
            this.withScores = withScores;
            this.nested = nested;
        }

        void add(Scored scored) {
            if (withScores && nested) {
                parts.add(Reply.array(List.of(bulk(scored), Reply.real(scored.score()))));
                return;
            }
            parts.add(bulk(scored));
            if (withScores) {
                parts.add(Reply.real(scored.score()));
            }
        }

        Reply reply() {
            return parts.size() == 0 ? Reply.EMPTY_ARRAY : Reply.array(parts.list());
        }
    }
}
