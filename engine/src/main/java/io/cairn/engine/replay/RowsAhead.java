package io.cairn.engine.replay;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.wal.ThreadEnd;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the rows of the keys that a replay will come to, on a thread of its own ({@code replay-ahead}), since more than half of a replay's time goes into
 * reading what was there before.
 *
 * <p>A hint: the replay finds the same without, and whatever fails here it comes to itself. Close waits for the thread.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RowsAhead implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(RowsAhead.class);

    /** Less is replayed before a thread is of use. */
    private static final long BYTES_LEAST = 1 << 20;

    /** One part in so many the replay reads itself meanwhile: else both would read the same rows all the way. */
    private static final int OWN_SHARE = 5;

    /** Of each argument: the replay has the large ones in the heap already, which may have no room for them twice. */
    private static final int KEY_BYTES_MOST = 64 << 10;

    private final Keyspace keyspace;
    private final Wal wal;
    private final CommandExecutor executor;
    private final Thread thread = new Thread(this::run, "replay-ahead");
    private volatile boolean closed;

    private RowsAhead(Keyspace keyspace, CommandExecutor executor) {
        this.keyspace = keyspace;
        this.wal = Objects.requireNonNull(keyspace.wal(), "there is a log");
        this.executor = executor;
    }

    /** Begins to read for the replay of what the log of a keyspace has behind the applied offset. */
    public static RowsAhead start(Keyspace keyspace, CommandExecutor executor) {
        RowsAhead ahead = new RowsAhead(keyspace, executor);
        if (keyspace.store().durable() && keyspace.lagBytes() >= BYTES_LEAST) {
            ahead.thread.setDaemon(true);
            ahead.thread.start();
        }
        return ahead;
    }

    private void run() {
        try {
            long from = wal.boundaryBefore(keyspace.state().offset() + keyspace.lagBytes() / OWN_SHARE);
            int db = Math.max(0, wal.streamDbAt(from));
            try (LogCommands commands = LogCommands.of(wal.reader(from), KEY_BYTES_MOST)) {
                for (byte[][] args = commands.next(); args != null && !closed; args = commands.next()) {
                    switch (ControlCommand.of(args)) {
                        case SELECT -> db = ControlCommand.database(args);
                        case OTHER -> executor.keys(db, args, this::read);
                        default -> {}
                    }
                }
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("rows are not read ahead of the replay", e);
        }
    }

    private void read(byte[] key, int db) {
        int namespace = keyspace.state().namespace(db, key);
        keyspace.store().meta(KeyHash.of(namespace, key), namespace, key, ReadOptions.DISK);
    }

    @Override
    public void close() {
        closed = true;
        ThreadEnd.await(thread);
    }
}
