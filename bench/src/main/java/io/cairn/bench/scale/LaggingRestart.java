package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Poll;
import io.cairn.bench.report.FigureFile;
import java.io.IOException;
import java.util.Map;

/**
 * The time to the first reply of a replica of Cairn that was killed with unapplied WAL, and of one that was idle.
 *
 * <p><i>Immutable.</i>
 *
 * @param lagBytes the unapplied WAL just before the kill
 */
record LaggingRestart(long lagBytes, long millis, long idleMillis) implements Rate {
    private static final long POLL_MILLIS = 20;

    /** No update is much longer than this. */
    private static final long UPDATE_BYTES = 1000;

    /** Measures a replica that is in sync, and leaves it lagging. One that applies fast may not reach the given lag. */
    static LaggingRestart measure(Node primary, Node replica, MissedUpdates updates, long lagBytes, int limitSeconds)
            throws IOException, InterruptedException {
        replica.server().kill();
        long idleMillis = replica.startAsReplicaOf(primary);
        replica.server().kill();
        // The replica applies a part of the backlog while it receives the rest.
        long to = primary.server().offset() + lagBytes + lagBytes / 10;
        while (primary.server().offset() < to) {
            updates.write(1 + lagBytes / UPDATE_BYTES / 10);
        }
        primary.product().awaitCompactions(primary.server());

        replica.startAsReplicaOf(primary);
        Poll.Condition lags = () -> replica.replication("apply_lag_bytes") >= lagBytes
                || replica.replication("slave_read_repl_offset") >= to;
        new Poll(limitSeconds, POLL_MILLIS).await("the replica to receive its backlog", lags);
        long unapplied = replica.replication("apply_lag_bytes");
        replica.server().kill();
        return new LaggingRestart(unapplied, replica.startAsReplicaOf(primary), idleMillis);
    }

    /** Returns the restarts per second, so that a ratio above 1 is better, as for all other rates. */
    @Override
    public double perSecond() {
        return 1e3 / millis;
    }

    @Override
    public Map<String, Double> figures() {
        return Map.of(
                FigureFile.SECONDS,
                millis / 1e3,
                FigureFile.RATIO_TO_IDLE,
                (double) millis / idleMillis,
                FigureFile.UNAPPLIED,
                lagBytes / 1e6);
    }

    @Override
    public String brief() {
        return text("%,d ms", millis);
    }

    @Override
    public String toString() {
        return text(
                "first reply after %s with %.1f MB unapplied, %.2f times the idle restart of %,d ms",
                brief(), lagBytes / 1e6, (double) millis / idleMillis, idleMillis);
    }
}
