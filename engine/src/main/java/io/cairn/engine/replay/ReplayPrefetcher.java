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
 * Prefetches the meta rows of keys that a replay will reach, on its own thread ({@code replay-ahead}). More than half
 * of a replay's time is otherwise spent reading the previous values.
 *
 * <p>This is only an optimization: the replay has the same result without it, and will run into any error that occurs
 * here by itself. {@link #close} waits for the thread.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplayPrefetcher implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplayPrefetcher.class);

    /** A shorter replay would finish before the thread could help. */
    private static final long MIN_BYTES = 1 << 20;

    /** The prefetch skips the first 1/N of the WAL. Otherwise both threads would read the same rows in lockstep. */
    private static final int HEAD_START_DIVISOR = 5;

    /** Longer arguments are skipped, because the heap may not hold a second copy beside the replay's. */
    private static final int MAX_KEY_BYTES = 64 << 10;

    private final Keyspace keyspace;
    private final Wal wal;
    private final CommandExecutor executor;
    private final Thread thread = new Thread(this::run, "replay-ahead");
    private volatile boolean closed;

    private ReplayPrefetcher(Keyspace keyspace, CommandExecutor executor) {
        this.keyspace = keyspace;
        this.wal = Objects.requireNonNull(keyspace.wal(), "WAL is required");
        this.executor = executor;
    }

    /** Starts prefetching for a replay of the keyspace's WAL after the applied offset. */
    public static ReplayPrefetcher start(Keyspace keyspace, CommandExecutor executor) {
        ReplayPrefetcher ahead = new ReplayPrefetcher(keyspace, executor);
        if (keyspace.store().durable() && keyspace.lagBytes() >= MIN_BYTES) {
            ahead.thread.setDaemon(true);
            ahead.thread.start();
        }
        return ahead;
    }

    private void run() {
        try {
            long from = wal.boundaryBefore(keyspace.state().offset() + keyspace.lagBytes() / HEAD_START_DIVISOR);
            int db = Math.max(0, wal.streamDbAt(from));
            try (LogCommands commands = LogCommands.of(wal.reader(from), MAX_KEY_BYTES)) {
                for (byte[][] args = commands.next(); args != null && !closed; args = commands.next()) {
                    switch (ControlCommand.of(args)) {
                        case SELECT -> db = ControlCommand.database(args);
                        case OTHER -> executor.keys(db, args, executor.skipsValues(args) ? this::readHead : this::read);
                        default -> {}
                    }
                }
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("replay prefetch failed", e);
        }
    }

    private void read(byte[] key, int db) {
        int namespace = keyspace.state().namespace(db, key);
        keyspace.store().prefetch(KeyHash.of(namespace, key), namespace, key);
    }

    private void readHead(byte[] key, int db) {
        int namespace = keyspace.state().namespace(db, key);
        keyspace.store().head(KeyHash.of(namespace, key), namespace, key, ReadOptions.DISK);
    }

    @Override
    public void close() {
        closed = true;
        ThreadEnd.await(thread);
    }
}
