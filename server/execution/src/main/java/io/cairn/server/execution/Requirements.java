package io.cairn.server.execution;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.session.Session;
import io.cairn.server.session.Transaction;
import java.util.ArrayList;
import java.util.List;

/**
 * Determines what a command requires of its thread and batch, as far as that is known before execution. EXEC requires
 * everything that its queued commands require.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Requirements {
    private final Transactions transactions;

    public Requirements(Transactions transactions) {
        this.transactions = transactions;
    }

    /** Whether the command is EXEC. */
    public boolean isExec(CommandTable.Entry entry) {
        return transactions.isExec(entry);
    }

    /** Whether the reply may report a change, and must therefore be replaced if the commit fails. */
    public boolean mayChange(CommandTable.Entry entry) {
        return entry.is(Flag.WRITE) || entry.is(Flag.MAY_REPLICATE) || entry.is(Flag.RUNS_SCRIPT) || isExec(entry);
    }

    /** Whether the command can return stored values. EXEC is excluded, because it reserves heap for its replies itself. */
    boolean repliesWithData(CommandTable.Entry entry) {
        return entry.is(Flag.READONLY) || entry.is(Flag.WRITE) || entry.is(Flag.RUNS_SCRIPT);
    }

    /** Whether the command is declared to write. A script may write even if this is false. */
    boolean writes(Session session, CommandTable.Entry entry) {
        return entry.is(Flag.WRITE) || (isExec(entry) && session.transaction().writes());
    }

    boolean runsScript(Session session, CommandTable.Entry entry) {
        return entry.is(Flag.RUNS_SCRIPT)
                || (isExec(entry) && session.transaction().runsScript());
    }

    /** Whether the command must not be served from stale data. */
    boolean needsFreshData(Session session, CommandTable.Entry entry) {
        return !entry.is(Flag.STALE) || (isExec(entry) && session.transaction().needsFreshData());
    }

    /**
     * Whether the batch must be committed before the command runs. This is the case if it reads beyond its declared
     * keys, or checks watched keys, whose modifications are reported at commit.
     */
    boolean needsCommit(Session session, CommandTable.Entry entry) {
        return entry.is(Flag.WHOLE_KEYSPACE)
                || (isExec(entry) && !session.watched().isEmpty());
    }

    /** Whether the command preempts other batches instead of waiting for them indefinitely. */
    boolean preempts(Session session, CommandTable.Entry entry) {
        return transactions.any(session, entry, Flag.PREEMPTS);
    }

    // ---- choice of thread

    /** Whether the command must not run on an event loop. */
    public boolean leavesLoop(Session session, CommandTable.Entry entry, byte[][] args) {
        if (!isExec(entry)) {
            return leavesLoop(entry, args);
        }
        List<Transaction.Queued> queue = session.transaction().queue();
        for (Transaction.Queued queued : queue) {
            if (leavesLoop(queued.entry(), queued.args())) {
                return true;
            }
        }
        return queue.size() > BatchNeeds.ROWS_ON_LOOP_MAX || runsOnce(session, entry) || needsAllKeys(session, entry);
    }

    /** Whether this is a transaction known to count or iterate keys. Knowing it saves an attempt without all locks. */
    boolean needsAllKeys(Session session, CommandTable.Entry entry) {
        return isExec(entry) && session.transaction().readsKeyspace();
    }

    private static boolean leavesLoop(CommandTable.Entry entry, byte[][] args) {
        return entry.is(Flag.OFF_LOOP) || args.length > BatchNeeds.ROWS_ON_LOOP_MAX || entry.is(Flag.EXCLUSIVE);
    }

    /** Whether this is a transaction that cannot be retried: subscriptions and key transfers cannot be rolled back. */
    boolean runsOnce(Session session, CommandTable.Entry entry) {
        return isExec(entry) && session.transaction().queue().stream().anyMatch(queued -> runsOnce(queued.entry()));
    }

    private static boolean runsOnce(CommandTable.Entry entry) {
        return (entry.is(Flag.PUBSUB) && entry.is(Flag.NOSCRIPT)) || entry.is(Flag.REMOTE);
    }

    /** Whether the command must run while no other batch is in progress. */
    boolean isExclusive(Session session, CommandTable.Entry entry) {
        return transactions.any(session, entry, Flag.EXCLUSIVE) || runsOnce(session, entry);
    }

    // ---- keys

    /** The mode in which the command's keys are locked. Blocking commands need the stripes to order their arrivals. */
    LockMode lockMode(CommandTable.Entry entry) {
        return entry.is(Flag.READONLY) && !entry.is(Flag.BLOCKING) && !mayChange(entry)
                ? LockMode.SHARED
                : LockMode.EXCLUSIVE;
    }

    /** The keys that are locked from before the command runs until the batch is committed. */
    List<DbKey> keys(int databases, Session session, CommandTable.Entry entry, byte[][] args) {
        List<DbKey> keys = new ArrayList<>();
        if (isExec(entry)) {
            transactions.collectKeys(session, keys);
        } else if (entry.locks()) {
            entry.collectKeys(databases, session.db(), args, keys);
        }
        return keys;
    }
}
