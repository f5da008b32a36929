package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WouldBlockException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link DryRun} in a batch that takes no locks and is always discarded.
 *
 * <p>The batch has the row and heap limits of an event loop. Since other batches may change a collection while it is
 * read, the command may see any mix of states and fail in any way. Its outcome is therefore ignored.
 *
 * <p>To find independent reads, a <em>pass</em> treats the rows that are not in memory as absent and collects them. They
 * are then loaded in parallel, and another pass follows if they can lead to further rows.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class DryRunner implements DryRunReads {
    private static final Logger LOG = LoggerFactory.getLogger(DryRunner.class);

    /** One pass for the keys and one for their elements. */
    private static final int COLLECTING_PASSES = 2;

    private static final int MAX_COLLECTED = 4096;

    /** Longer rows are in blob files, which are not cached, so a command would read them again. */
    private static final int MAX_ROW_BYTES = 256 << 10;

    private final Consumer<List<Runnable>> inParallel;
    private final CommittableBatch batch;
    private ReadMode readMode = ReadMode.PREFETCH;
    private int serialReads;
    private List<Runnable> collected = new ArrayList<>(0);
    private volatile boolean needsAnotherPass; // set by the threads that load the collected rows

    @SuppressWarnings("NullAway") // the batch only stores the reference
    DryRunner(EngineContext context, Consumer<List<Runnable>> inParallel) {
        this.inParallel = inParallel;
        this.batch = new CommittableBatch(context, this);
        batch.mode().importing(true); // a stream accesses keys that have expired by now
    }

    /** Returns whether the command finds all its rows in memory. */
    boolean isCached(DryRun run) {
        return pass(run, ReadMode.MEMORY, DryRun.ALL);
    }

    /** Loads the command's rows. Returns false if they are too many, too large or unpredictable. */
    boolean load(DryRun run) {
        for (int pass = 0; ; pass++) {
            boolean isComplete =
                    pass(run, ReadMode.PREFETCH, pass < COLLECTING_PASSES ? run.serialReads() : DryRun.ALL);
            if (collected.isEmpty()) {
                return isComplete;
            }
            List<Runnable> reads = collected;
            collected = new ArrayList<>(0);
            needsAnotherPass = false;
            inParallel.accept(reads);
            if (!isComplete || !needsAnotherPass) {
                return isComplete;
            }
        }
    }

    private boolean pass(DryRun run, ReadMode mode, int serial) {
        readMode = mode;
        serialReads = serial;
        try {
            batch.begin();
            batch.beginUnit(true);
            run.command().accept(batch);
            return true;
        } catch (WouldBlockException e) {
            return false;
        } catch (RuntimeException e) {
            LOG.trace("dry run failed; the command itself reports any real error", e);
            return true;
        } finally {
            batch.abandon();
        }
    }

    @Override
    public ReadMode readMode() {
        return readMode;
    }

    @Override
    public byte @Nullable [] read(Family family, Function<ReadMode, byte @Nullable []> read) {
        // Each node of a rank index names the next one, and a value row is never absent.
        if (family == Family.SCORES || family == Family.VALUES || serialReads-- > 0) {
            byte[] row = read.apply(readMode);
            if (row != null && row.length >= MAX_ROW_BYTES) {
                throw WouldBlockException.INSTANCE;
            }
            return row;
        }
        try {
            return read.apply(ReadMode.MEMORY);
        } catch (WouldBlockException e) {
            if (collected.size() == MAX_COLLECTED) {
                throw e;
            }
            collected.add(() -> loaded(family, read.apply(ReadMode.PREFETCH)));
            return null;
        }
    }

    private void loaded(Family family, byte @Nullable [] row) {
        if (family != Family.META || (row != null && (SplitRow.isHead(row) || MetaRow.inRows(row)))) {
            needsAnotherPass = true;
        }
    }
}
