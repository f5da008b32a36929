package io.cairn.replication;

import io.cairn.engine.Engine;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.replica.ReplicaLink;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Requests a full resync for a replica that has skipped a command. The same command may fail again and again, so it does that at
 * most once an hour, which bounds the load on the primary.
 *
 * <p><i>Confined to the link thread</i>, except for {@link #isNeeded}.
 */
final class DivergenceRepair {
    private static final long INTERVAL_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final Engine engine;
    private final Supplier<ReplicationSettings> settings;
    private long notBeforeMillis = Long.MIN_VALUE; // monotonic

    DivergenceRepair(Engine engine, Supplier<ReplicationSettings> settings) {
        this.engine = engine;
        this.settings = settings;
    }

    boolean isNeeded() {
        return settings.get().hasWrongData(engine.keyspace().divergence());
    }

    void tick(ReplicaLink link) {
        long now = engine.clock().monotonicMillis();
        if (now >= notBeforeMillis && isNeeded() && link.tryFullResync("this replica has skipped a command")) {
            notBeforeMillis = now + INTERVAL_MILLIS;
        }
    }
}
