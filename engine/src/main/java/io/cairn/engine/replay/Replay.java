package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestTooLargeException;
import io.cairn.platform.time.Stopwatch;
import io.cairn.wal.RecordClock;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;

/**
 * Executes the WAL after the applied offset against the rows, one chunk at a time. It is used during recovery, on a
 * replica, and before a replica is promoted.
 *
 * <p>Each command runs with the timestamp of its WAL record, so it has the same effect whenever it is replayed. This
 * matters for relative expiry times (which Redis before 7.0 propagates) and for the activity times of stream consumers.
 *
 * <p>The keyspace's applied offset is the only progress state, so a replay can be abandoned after any chunk and
 * continued by another instance.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Replay implements Closeable {
    private static final long CHUNK_BYTES = 2 << 20;

    /** Slow commands are committed at this interval, so that the applied offset shows the apply rate. */
    private static final long COMMIT_NANOS = 50_000_000;

    private final Keyspace keyspace;
    private final RecordClock clock;
    private final WalCommands reader;
    private final CommandLookahead commands;
    private final CommandApplier applier;

    /**
     * @param batch executes the commands; must belong to the context that holds {@code keyspace}
     */
    public Replay(Keyspace keyspace, CommittableBatch batch, CommandExecutor executor, CommandApplier.Control control)
            throws IOException {
        this.keyspace = keyspace;
        long from = keyspace.state().offset();
        this.applier = new CommandApplier(
                batch, executor, control, from, keyspace.state().streamDb());
        applier.useHintsOf(keyspace);
        Wal wal = Wal.require(keyspace.wal());
        this.clock = wal.clock();
        this.reader = WalCommands.of(wal.reader(from));
        this.commands = applier.lookAhead(reader);
    }

    /** Applies the whole WAL of a keyspace that is not yet in use. */
    public static void all(EngineContext detached, CommandExecutor executor) throws IOException {
        Keyspace keyspace = detached.keyspace();
        if (keyspace.lagBytes() > 0) {
            CommittableBatch batch = new CommittableBatch(detached, true);
            try (Replay replay = new Replay(keyspace, batch, executor, (offset, isSynced) -> {})) {
                while (replay.applyChunk(CHUNK_BYTES)) {
                    // Each call applies one chunk.
                }
            }
        }
    }

    /** Returns whether this replay belongs to the given keyspace and is at its applied offset. */
    boolean isOf(Keyspace other) {
        return keyspace == other && applier.committed() == other.state().offset();
    }

    /**
     * Applies and commits about {@code maxBytes} of complete atomic units, and returns whether the WAL has more.
     *
     * @throws io.cairn.engine.replay.ReplayStoppedException if the stream is no longer current
     * @throws io.cairn.engine.replay.UnitFailedException if a unit cannot be executed; all earlier units are applied
     * @throws ProtocolException if the WAL contains something that is not a command
     */
    public boolean applyChunk(long maxBytes) throws IOException {
        long now = 0;
        long committedNanos = Stopwatch.nanos();
        long until = applier.committed() + maxBytes;
        try {
            while (commands.position() < until || applier.isWithinUnit()) {
                byte[][] args = commands.next(applier.db(), applier.spareBytes());
                if (args == null) {
                    if (applier.isWithinUnit()) {
                        throw new ProtocolException("the WAL ends within a transaction");
                    }
                    break;
                }
                now = clock.millisAt(commands.position());
                applier.take(args, commands.position(), now);
                if (!applier.isWithinUnit() && applier.recentNanos() - committedNanos > COMMIT_NANOS) {
                    applier.commit(now);
                    committedNanos = Stopwatch.nanos();
                }
            }
            applier.commit(now);
        } catch (RequestTooLargeException e) {
            applier.commit(now);
            throw applier.tooLarge(new byte[0]);
        } finally {
            applier.abandon();
        }
        return keyspace.lagBytes() > 0;
    }

    @Override
    public void close() throws IOException {
        try (clock) {
            reader.close();
        }
    }
}
