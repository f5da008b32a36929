package io.cairn.server.execution;

import io.cairn.engine.keyspace.BatchNeeds;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.session.Session;
import io.cairn.server.session.Transaction;
import java.util.ArrayList;
import java.util.List;

/**
 * What a command asks of the thread and the batch that run it, as far as that can be told before; EXEC asks for what all that it runs
 * does.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Requirements {
    private final Transactions transactions;

    /** What commands and these transactions ask for. */
    public Requirements(Transactions transactions) {
        this.transactions = transactions;
    }

    /** Whether the command is EXEC. */
    public boolean isExec(CommandTable.Entry entry) {
        return transactions.isExec(entry);
    }

    /** Whether a reply to the command may tell of a change, and so must not stand if the batch cannot be committed. */
    public boolean mayChange(CommandTable.Entry entry) {
        return entry.is(Flag.WRITE) || entry.is(Flag.MAY_REPLICATE) || entry.is(Flag.RUNS_SCRIPT) || isExec(entry);
    }

    /** Whether the command changes keys; a script may do so all the same. */
    boolean writes(Session session, CommandTable.Entry entry) {
        return entry.is(Flag.WRITE) || isExec(entry) && session.transaction().writes();
    }

    boolean runsScript(Session session, CommandTable.Entry entry) {
        return entry.is(Flag.RUNS_SCRIPT)
                || isExec(entry) && session.transaction().runsScript();
    }

    /** Whether the command is not to be answered from data that may be stale. */
    boolean needsFreshData(Session session, CommandTable.Entry entry) {
        return !entry.is(Flag.STALE) || isExec(entry) && session.transaction().needsFreshData();
    }

    /**
     * Whether what precedes in the batch must be committed before: the command looks at more than the keys it names, or
     * asks what others modified, of which commits tell.
     */
    boolean needsCommit(Session session, CommandTable.Entry entry) {
        return entry.is(Flag.WHOLE_KEYSPACE)
                || isExec(entry) && !session.watched().isEmpty();
    }

    /** Whether others must not keep the command waiting for ever. */
    boolean preempts(Session session, CommandTable.Entry entry) {
        return transactions.any(session, entry, Flag.PREEMPTS);
    }

    // ---- where it runs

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

    /** Whether it is a transaction that is known to count or iterate keys, which saves it an attempt without all locks. */
    boolean needsAllKeys(Session session, CommandTable.Entry entry) {
        return isExec(entry) && session.transaction().readsKeyspace();
    }

    private static boolean leavesLoop(CommandTable.Entry entry, byte[][] args) {
        return entry.is(Flag.OFF_LOOP) || args.length > BatchNeeds.ROWS_ON_LOOP_MAX || entry.is(Flag.EXCLUSIVE);
    }

    /** Whether it is a transaction that cannot begin again: no rollback takes back subscriptions, or keys from another node. */
    boolean runsOnce(Session session, CommandTable.Entry entry) {
        return isExec(entry) && session.transaction().queue().stream().anyMatch(queued -> runsOnce(queued.entry()));
    }

    private static boolean runsOnce(CommandTable.Entry entry) {
        return entry.is(Flag.PUBSUB) && entry.is(Flag.NOSCRIPT) || entry.is(Flag.REMOTE);
    }

    /** Whether the command must run while no other batch is under way. */
    boolean isExclusive(Session session, CommandTable.Entry entry) {
        return transactions.any(session, entry, Flag.EXCLUSIVE) || runsOnce(session, entry);
    }

    // ---- keys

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
