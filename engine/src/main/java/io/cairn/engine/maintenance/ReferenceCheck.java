package io.cairn.engine.maintenance;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.inspect.Finding;
import io.cairn.engine.inspect.KeyspaceCheck;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.RowView;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a store after its replay has trusted old rows. If the node had other data for such a key, the write has left
 * that data's rows or expiry entry behind, or has made a count wrong. Nothing else would reveal it, because the key then
 * equals the primary's.
 *
 * <p>It checks the counts and references in a checkpoint, within five minutes after a replay that has trusted a short
 * string has ended, at most once per day or start, and with at most a quarter of a core. A finding counts as a contradicted hint.
 *
 * <p>It runs only if the disk has twice {@code min-free-disk-bytes} free. The hints for SETs do not cause a check.
 *
 * <p><i>Confined to the {@code reference-check} thread.</i>
 */
final class ReferenceCheck {
    static final long ROUND_MILLIS = TimeUnit.MINUTES.toMillis(5);

    private static final Logger LOG = LoggerFactory.getLogger(ReferenceCheck.class);

    /** A replica that lags again and again is checked only this often. */
    private static final long INTERVAL_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** A check that was cancelled or has failed is repeated after this time. */
    private static final long RETRY_MILLIS = TimeUnit.HOURS.toMillis(1);

    private static final long BATCHES_MILLIS = 1000;
    private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PAUSE_NANOS = 3 * WORK_NANOS;

    private final EngineContext context;
    private final DataDirectory data;
    private final BooleanSupplier mustStop;
    private long nextMillis = Long.MIN_VALUE;
    private long workBeganNanos;
    private int checks;

    /** @param mustStop whether the node is closing, or needs the disk space that a checkpoint keeps */
    ReferenceCheck(EngineContext context, DataDirectory data, BooleanSupplier mustStop) {
        this.context = context;
        this.data = data;
        this.mustStop = mustStop;
    }

    /** Runs a whole check if one is due, and returns false. */
    boolean runOnce() throws IOException {
        Keyspace keyspace = context.keyspace();
        HintLog hints = keyspace.hints();
        long writes =
                hints == null || hints.isContradicted() ? 0 : hints.unchecked().count();
        long nowMillis = context.clock().monotonicMillis();
        boolean isDue = writes > 0
                && nowMillis >= nextMillis
                && !context.phases().priorities().defersUpkeep();
        if (hints != null && isDue && !mustStop(keyspace) && context.awaitBatches(BATCHES_MILLIS)) {
            nextMillis = nowMillis + RETRY_MILLIS;
            try {
                check(keyspace, hints);
                hints.unchecked().checked(writes);
                nextMillis = nowMillis + INTERVAL_MILLIS;
            } catch (CancellationException e) {
                LOG.info(
                        "the check after the use of old rows was cancelled, and will be repeated if it is still needed");
            }
        }
        return false;
    }

    private void check(Keyspace keyspace, HintLog hints) throws IOException {
        Path path = data.checkpoint("references-" + ++checks);
        @Nullable RowView[] created = new RowView[1];
        context.shared(() -> created[0] = keyspace.store().checkpoint(path));
        try (RowView checkpoint = Objects.requireNonNull(created[0])) {
            List<Finding> findings =
                    KeyspaceCheck.ofReferences(checkpoint, () -> pace(keyspace)).findings();
            if (!findings.isEmpty()) { // the log must not name keys
                LOG.warn(
                        "the store has unused rows or wrong counts after the use of old rows; cairn check lists them, and a"
                                + " full resync corrects them reason=\"{}\"",
                        findings.get(0).problem());
                hints.contradicted(keyspace.state().offset());
            }
        }
    }

    private void pace(Keyspace keyspace) {
        if (Stopwatch.nanos() - workBeganNanos >= WORK_NANOS) {
            if (mustStop(keyspace)) {
                throw new CancellationException();
            }
            LockSupport.parkNanos(PAUSE_NANOS);
            workBeganNanos = Stopwatch.nanos();
        }
    }

    private boolean mustStop(Keyspace keyspace) {
        return mustStop.getAsBoolean() || context.keyspace() != keyspace || keyspace.failure() != null;
    }
}
