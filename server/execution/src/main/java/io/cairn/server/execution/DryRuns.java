package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.Need;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.session.Transaction;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Derives the {@link DryRun} of a command, for clients and for streams alike. It calls the handler without a session,
 * as WAL replay does.
 *
 * <p><i>Immutable.</i>
 */
final class DryRuns {
    /** A command with up to this many arguments has too few independent reads to repay a pass that collects them. */
    private static final int FEW_ARGUMENTS = 4;

    /** A dry run may copy the arguments, for which no heap is reserved. */
    private static final int MAX_ARGUMENT_BYTES = LargeRows.THRESHOLD_BYTES / 2;

    /** The rows of a transaction's later commands would evict those of its first ones. */
    private static final int MAX_QUEUED = 4096;

    /** A command of a transaction or script, with its dry run. */
    record Nested(CommandTable.Entry entry, int db, byte[][] args, DryRun run) {}

    /** A command of a script needs rows that are not in memory. */
    record ScriptMiss(Nested command) implements Need {}

    private DryRuns() {}

    /** Returns the dry run of a command, or null if it is large, has no keys or may have effects outside its batch. */
    static @Nullable DryRun of(CommandTable.Entry entry, int db, byte[][] args) {
        Handler handler = entry.command().handler();
        if (handler == null || !accessesOnlyKeys(entry) || Call.heapBytes(args) > MAX_ARGUMENT_BYTES) {
            return null;
        }
        // The arguments of a read of one stream are a range and options, and name no further rows.
        boolean readsStream = entry.is(Flag.READONLY)
                && entry.onlyKey() > 0
                && entry.command().group().equals("stream");
        int serialReads = args.length <= FEW_ARGUMENTS || readsStream ? DryRun.ALL : entry.onlyKey() > 0 ? 1 : 0;
        return new DryRun(serialReads, batch -> handler.run(new Call(batch, db, args, null)));
    }

    /** Returns the dry runs of the queued commands, each in the database that is selected at that point. */
    static List<Nested> of(int firstDb, Transaction transaction, int databases) {
        List<Nested> runs = new ArrayList<>();
        int db = firstDb;
        for (Transaction.Queued queued : transaction.queue()) {
            db = Transactions.selectedAfter(queued, databases, db);
            DryRun run = of(queued.entry(), db, queued.args());
            if (run != null && runs.size() < MAX_QUEUED) {
                runs.add(new Nested(queued.entry(), db, queued.args(), run));
            }
        }
        return runs;
    }

    /** Whether a command other than a script is known to lock keys. Reads of a collection that is stored in rows do. */
    static boolean needsLocks(RowPrefetcher prefetcher, int db, Request request) {
        return accessesOnlyKeys(request.entry())
                && (request.entry().locks() || isOnCollectionInRows(prefetcher, db, request));
    }

    /** Whether a command has only one key, which is known to hold a collection that is stored in rows. */
    static boolean isOnCollectionInRows(RowPrefetcher prefetcher, int db, Request request) {
        byte[] key = onlyKey(request);
        return key != null && prefetcher.isKnownInRows(db, key);
    }

    private static byte @Nullable [] onlyKey(Request request) {
        int only = request.entry().onlyKey();
        return only > 0 && only < request.args().length ? request.args()[only] : null;
    }

    static boolean accessesOnlyKeys(CommandTable.Entry entry) {
        return (entry.usesOnlyDeclaredKeys() || (entry.is(Flag.BLOCKING) && entry.onlyKey() != 0))
                && !entry.is(Flag.REMOTE)
                && !entry.is(Flag.RUNS_SCRIPT);
    }
}
