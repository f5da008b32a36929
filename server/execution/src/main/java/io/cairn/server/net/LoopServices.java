package io.cairn.server.net;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.command.CommandTable;
import io.cairn.server.execution.Admission;
import io.cairn.server.execution.Pause;
import io.cairn.server.execution.Scheduler;
import io.cairn.server.execution.Transactions;
import io.cairn.server.execution.Worker;
import io.cairn.server.heap.ClientBudget;
import io.cairn.server.session.Sessions;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.Rates;

/**
 * The services that all event loops share.
 *
 * <p><i>Immutable.</i>
 */
public record LoopServices(
        EngineContext context,
        CommandTable table,
        Admission admission,
        Transactions transactions,
        Waiters waiters,
        Counters counters,
        Rates rates,
        Pause pause,
        Scheduler scheduler,
        Durability durability,
        ReplicationOrder replicationOrder,
        Sessions sessions,
        Clients clients,
        ClientBudget heapBudget) {
    Worker worker(CommittableBatch batch) {
        return new Worker(batch, counters, counters.newThread(table.all().size()), transactions, waiters, pause);
    }
}
