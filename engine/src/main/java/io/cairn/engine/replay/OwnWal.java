package io.cairn.engine.replay;

import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.wal.RecordClock;
import io.cairn.wal.Wal;
import java.io.IOException;

/**
 * The WAL of a keyspace, as the log that is replayed into it.
 *
 * <p><i>Immutable.</i>
 */
record OwnWal(Keyspace keyspace) implements ReplayLog {
    private record WalRecords(WalCommands commands, RecordClock clock) implements Reader {
        @Override
        public long millisAt(long position) throws IOException {
            return clock.millisAt(position);
        }

        @Override
        public void close() throws IOException {
            try (clock) {
                commands.close();
            }
        }
    }

    @Override
    public Reader open(long position) throws IOException {
        Wal wal = Wal.require(keyspace.wal());
        return new WalRecords(WalCommands.of(wal.reader(position)), wal.clock());
    }

    @Override
    public long end() {
        return keyspace.end();
    }

    @Override
    public JsonDialect dialectAt(long position) {
        return keyspace.dialects().history().at(position);
    }
}
