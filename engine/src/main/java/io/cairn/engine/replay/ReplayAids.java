package io.cairn.engine.replay;

import io.cairn.engine.keyspace.Mechanism;
import io.cairn.engine.keyspace.batch.BatchMode;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.hint.Hint;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.hint.KeyCounts;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.platform.Switch;
import org.jspecify.annotations.Nullable;

/**
 * The optimizations that spare a {@link CommandApplier} reads from disk: hints, old rows, the {@link KeyWindow} and the
 * {@link CommandPrefetcher}. Each is off until it is enabled, and none changes a result.
 *
 * <p><i>Confined to the owning thread.</i>
 */
final class ReplayAids {
    private final CommittableBatch batch;
    private final CommandExecutor executor;
    private final StreamState stream;
    private final Runnable commit;

    private @Nullable CommandPrefetcher prefetcher;
    private @Nullable KeyWindow window;
    private @Nullable ReplayHints hints;
    private @Nullable OldRows oldRows;

    /** @param commit commits the executed units, before a wait for the disk or a look at the committed state */
    ReplayAids(CommittableBatch batch, CommandExecutor executor, StreamState stream, Runnable commit) {
        this.batch = batch;
        this.executor = executor;
        this.stream = stream;
        this.commit = commit;
    }

    /** Enables the hints and old rows of a keyspace, from a position of its WAL. */
    void useHintsOf(Keyspace keyspace, long position) {
        HintLog log = keyspace.hints();
        hints = log == null || !Switch.REPLAY_HINTS.isOn() ? null : new ReplayHints(keyspace, log, position);
        oldRows = log == null ? null : new OldRows(batch.context(), keyspace, log, position);
    }

    /** Enables prefetching for the commands after a position. */
    void prefetch(WalCommands reader, CommandLookahead commands, long position) {
        CommandPrefetcher rows = new CommandPrefetcher(
                batch.context(),
                executor,
                commands::upcoming,
                end -> hints != null && hints.expects(end),
                oldRows == null ? null : oldRows.from(position));
        KeyWindow keys =
                new KeyWindow(batch.context(), executor, reader, oldRows == null ? null : oldRows.from(position));
        commands.beforeGroup(() -> {
            if (keys.isDue(rows.isActive())) {
                commit.run(); // clients may be waiting for the locks of the batch
                keys.load(stream.db(), hints != null && hints.areAhead());
            }
        });
        prefetcher = rows;
        window = keys;
    }

    /** Admits the blocks of hints that begin after the last executed unit. */
    void beforeCommand(long applied) {
        while (hints != null && !stream.isWithinUnit() && hints.beginsAt(applied)) {
            commit.run();
            hints.admit();
        }
    }

    /** Returns the hint for the command that ends at a position, or null. */
    @Nullable
    Hint takeHint(long end) {
        return hints == null ? null : hints.take(end);
    }

    /** Waits for the prefetched rows of the command that ends at a position. */
    void awaitRows(long end) {
        if (prefetcher != null && prefetcher.advance(end, stream.db())) {
            commit.run(); // clients may be waiting for the locks of the batch
            prefetcher.await(end);
        }
    }

    /** Compares the key counts with those that the primary had between two positions without a change. */
    void compareCounts(long unchangedFrom, long applied) {
        KeyCounts counts = oldRows == null ? null : oldRows.takeCounts(unchangedFrom, applied);
        if (oldRows != null && counts != null) {
            commit.run();
            oldRows.compare(counts, applied);
        }
    }

    /** Gives the batch the old rows of the unit that begins at {@code applied}. Returns whether there were any. */
    boolean supplyOldRows(long unchangedFrom, long applied) {
        return oldRows != null && oldRows.supply(batch, unchangedFrom, applied);
    }

    /** Gives the batch the hint of a command. Returns whether it was used. */
    boolean use(@Nullable Hint hint, int db, byte[][] args) {
        return hint != null && hints != null && hints.use(hint, batch, db, args);
    }

    /** Records which kinds of prefetching have covered the unit between two positions. */
    void trace(BatchMode mode, long applied, long end) {
        mode.uses(Mechanism.PREFETCH, prefetcher != null && prefetcher.hasPrefetchedAfter(applied));
        mode.uses(Mechanism.KEY_WINDOW, window != null && window.covers(end));
    }
}
