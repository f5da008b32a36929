package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.stats.CommandCost;
import io.cairn.server.stats.CommandCounters;
import io.cairn.server.stats.Counters;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Reports the commands that a replica applies to the command statistics and to MONITOR, like client commands.
 *
 * <p><i>Guarded by its monitor.</i>
 */
public final class AppliedCommands {
    private final Map<String, CommandTable.Entry> entries = new HashMap<>();
    private final Counters counters;
    private final CommandCounters applied;
    private final Supplier<String> primary;

    /**
     * Creates an instance that adds to the statistics of client commands.
     *
     * @param table the command table of clients
     * @param primary address of the primary
     */
    public AppliedCommands(CommandTable table, Counters counters, Supplier<String> primary) {
        this.counters = counters;
        this.applied = counters.newThread(table.all().size());
        this.primary = primary;
        for (CommandTable.Entry entry : table.all()) {
            entries.put(entry.command().name(), entry);
        }
    }

    /** Records a command applied from the replication stream. */
    synchronized void ran(CommandBatch batch, int db, CommandTable.Entry entry, byte[][] args, CommandCost cost) {
        CommandTable.Entry counted = entries.get(entry.command().name());
        if (counted != null) { // null if the command is renamed or disabled for clients
            applied.called(counted.index(), cost, false);
        }
        if (counters.isMonitored()) {
            MonitorFeed.report(batch, db, primary.get(), entry, args);
        }
    }
}
