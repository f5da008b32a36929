package io.cairn.server.backup.restore;

import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.keyspace.state.DialectHistory;
import io.cairn.engine.replay.ReplayLog;
import io.cairn.engine.replay.WalCommands;
import io.cairn.server.backup.archive.LogPart;
import java.io.IOException;

/**
 * The archived WAL up to the recovery target of a plan, as the log that a restore replays.
 *
 * <p><i>Immutable.</i>
 */
final class PlannedLog implements ReplayLog {
    private record Parts(ArchivedLog input, WalCommands commands) implements Reader {
        @Override
        public long millisAt(long position) throws IOException {
            return input.millisAt(position);
        }

        @Override
        public void close() throws IOException {
            commands.close();
        }
    }

    private final RestorePlan plan;
    private final DialectHistory dialects;

    PlannedLog(RestorePlan plan) throws IOException {
        DialectHistory history = DialectHistory.NONE;
        for (LogPart part : plan.parts()) {
            history = history.continuedAs(part.dialects(), part.from());
        }
        this.plan = plan;
        this.dialects = history;
    }

    @Override
    public Reader open(long position) {
        ArchivedLog input = new ArchivedLog(plan.parts(), position, plan.position());
        return new Parts(input, new WalCommands(input));
    }

    @Override
    public long end() {
        return plan.position();
    }

    @Override
    public JsonDialect dialectAt(long position) {
        return dialects.at(position);
    }
}
