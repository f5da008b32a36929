package io.cairn.server.changes.tool;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.StreamId;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.changes.Change;
import io.cairn.server.changes.ChangeFilter;
import io.cairn.server.changes.History;
import io.cairn.server.changes.Position;
import io.cairn.server.command.keys.KeyCommandWriter;
import io.cairn.server.tool.ServerSession;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbInput;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prints the selected keys of a server's snapshot as the commands that create them, and finds its position in the feed.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class FeedSnapshot implements RdbEvents {
    /** The server sends keepalives while it prepares, but may pause a snapshot for its clients. */
    private static final int TIMEOUT_MILLIS = 60_000;

    /** Well below the shortest repl-timeout. */
    private static final long KEEPALIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final Logger LOG = LoggerFactory.getLogger(FeedSnapshot.class);

    private final Map<String, String> fields = new HashMap<>();
    private long keepaliveNanos = Stopwatch.nanos();
    private int db;
    private List<byte[]> key = List.of();

    private FeedSnapshot() {}

    /** Prints a snapshot, and returns its position. The session has no further use. */
    static Position print(ServerSession session, ChangeFilter filter, ChangePrinter printer) throws IOException {
        return new FeedSnapshot().read(session, filter, printer);
    }

    private Position read(ServerSession session, ChangeFilter filter, ChangePrinter printer) throws IOException {
        KeyCommandWriter commands =
                new KeyCommandWriter(args -> printer.snapshot(new Change(db, key, List.of(args))), true, false);
        EntrySink selected = new FilteringSink(commands) {
            @Override
            protected boolean accepts(int ofDb, byte[] name, long expireAtMillis) {
                db = ofDb;
                key = List.of(name);
                return filter.accepts(ofDb, name);
            }

            @Override
            public void missingEntry(int ofDb, byte[] name, StreamId id) {
                if (filter.accepts(ofDb, name)) {
                    commands.missingEntry(ofDb, name, id);
                }
            }
        };
        session.timeout(TIMEOUT_MILLIS);
        RdbInput input = session.committedSnapshot();
        printer.beginSnapshot();
        printer.onProgress(() -> keepAlive(session));
        try {
            new RdbReader(input, RdbReadOptions.DEFAULT.withDatabases(Integer.MAX_VALUE)).read(selected, this);
        } finally {
            printer.onProgress(null);
        }
        Position position = new History(WalIdentity.of(field("repl-id")))
                .at(Long.parseLong(field("repl-offset")), Integer.parseInt(field("repl-stream-db")));
        printer.endSnapshot(position);
        return position;
    }

    /** The socket buffers hold megabytes, so the server would take a slow reader for one that has stopped. */
    private void keepAlive(ServerSession session) {
        if (Stopwatch.nanos() - keepaliveNanos < KEEPALIVE_NANOS) {
            return;
        }
        keepaliveNanos = Stopwatch.nanos();
        try {
            session.keepAlive();
        } catch (IOException e) {
            LOG.debug("cannot send a keepalive; a read reports that if the snapshot is incomplete", e);
        }
    }

    private String field(String name) {
        return Objects.requireNonNull(fields.get(name), () -> "the snapshot lacks the field " + name);
    }

    @Override
    public void aux(String name, byte[] value) {
        if (name.startsWith("repl-")) {
            fields.put(name, new String(value, StandardCharsets.US_ASCII));
        }
    }
}
