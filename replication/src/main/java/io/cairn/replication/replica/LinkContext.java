package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.platform.time.Clock;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.peer.StreamMessages;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The dependencies of a {@link ReplicaLink}.
 *
 * <p><i>Immutable.</i>
 *
 * @param engine the engine that receives the replicated data
 * @param executor executes the stream's commands
 * @param batch the link thread's batch
 * @param connector opens connections and provides the link thread
 * @param snapshots runs tasks that receive snapshots, each on its own thread
 * @param settings supplies the current settings
 * @param random uniformly random longs, for jitter
 * @param messages receives what the primary sends outside the WAL
 */
public record LinkContext(
        Engine engine,
        CommandExecutor executor,
        CommittableBatch batch,
        Connector connector,
        Executor snapshots,
        Supplier<ReplicationSettings> settings,

        LongSupplier random,
        StreamMessages messages) {
    Clock clock() {
        return engine.clock();
    }

    /** Whether this node has a WAL, without which it can neither rewind nor spool the stream. */
    boolean hasWal() {
        return engine.options().log();
    }
}
