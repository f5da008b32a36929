package io.cairn.server.execution;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.Outcome;
import io.cairn.engine.rows.StorageException;
import io.cairn.server.acl.Account;
import io.cairn.server.acl.Denial;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Failures;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import io.cairn.server.session.Transaction;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements MULTI, EXEC, DISCARD, WATCH and UNWATCH.
 *
 * <p>EXEC runs its queue as one atomic unit of one batch. It holds the lock stripes of all its keys and is written to
 * the WAL as one MULTI..EXEC. If one command needs the disk, the entire transaction is rolled back and retried. That
 * is impossible once MIGRATE has sent keys, so from then on a failure affects only its own command.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Transactions {
    private static final String DISCARDED = "EXECABORT Transaction discarded because of: ";

    private final EngineContext context;
    private final CommandRunner calls;
    private final Policy policy;
    private final List<Command> commands;
    private final Handler execHandler = this::exec;

    /** Creates the commands. Queued commands are checked against {@code policy} and run by {@code calls}. */
    public Transactions(EngineContext context, CommandRunner calls, Policy policy) {
        this.policy = policy;
        this.context = context;
        this.calls = calls;
        Command exec = Command.of("exec", 1, execHandler)
                .flags(Flag.NOSCRIPT, Flag.LOADING, Flag.STALE, Flag.SKIP_SLOWLOG)
                .group("transactions")
                .build();
        commands = List.of(
                exec,
                Command.of("multi", 1, this::multi)
                        .flags(Flag.NOSCRIPT, Flag.LOADING, Flag.STALE, Flag.FAST, Flag.ALLOW_BUSY)
                        .group("transactions")
                        .build(),
                Command.of("discard", 1, this::discard)
                        .flags(Flag.NOSCRIPT, Flag.LOADING, Flag.STALE, Flag.FAST, Flag.ALLOW_BUSY)
                        .group("transactions")
                        .build(),
                Command.of("watch", -2, this::watch)
                        .flags(Flag.NOSCRIPT, Flag.LOADING, Flag.STALE, Flag.FAST, Flag.ALLOW_BUSY)
                        .flags(Flag.WHOLE_KEYSPACE) // earlier writes in the batch must not count as modifications
                        .keys(KeySpec.range(1, -1, 1, KeySpec.Access.RO))
                        .group("transactions")
                        .build(),
                Command.of("unwatch", 1, this::unwatch)
                        .flags(Flag.NOSCRIPT, Flag.LOADING, Flag.STALE, Flag.FAST, Flag.ALLOW_BUSY)
                        .group("transactions")
                        .build());
    }

    /** The command definitions. */
    public List<Command> commands() {
        return commands;
    }

    /** Whether this node is a primary. The role does not change while a batch is open. */
    boolean isPrimary() {
        return context.primary();
    }

    /** Returns the error reply if this node's data is too stale to serve, otherwise null. */
    @Nullable
    String refusesStale() {
        return policy.refusesStale();
    }

    /** Returns the error reply if the command reads keys that this replica has yet to receive or has wrong, otherwise null. */
    @Nullable
    String refusesKeys(Session session, CommandTable.Entry entry) {
        String reason = policy.refusesKeys();
        boolean readsKeys = reason != null
                && (any(session, entry, Flag.READONLY) || entry.command().name().equals("export"))
                && !entry.command().name().equals("dbsize");
        return readsKeys ? reason : null;
    }

    /** Rechecks the permissions of a command that was admitted earlier; returns the error reply or null. */
    @Nullable
    String refusesRights(Session session, CommandTable.Entry entry, byte[][] args) {
        Denial denial = policy.denies(session, entry, args);
        return denial == null
                ? null
                : "NOPERM " + denial.message(session.account().name());
    }

    /** The error for a command that adds data while the limit is reached, otherwise null. */
    @Nullable
    String refusesGrowth(Session session, CommandTable.Entry entry, boolean isExec) {
        return entry.is(Flag.DENYOOM) || (isExec && session.transaction().needsMemory())
                ? policy.refusesGrowth()
                : null;
    }

    /** The request router in cluster mode, otherwise null. */
    @Nullable
    ClusterRouting router() {
        return policy.router();
    }

    /** Returns the {@code REDIRECT} error for a write, or null. */
    @Nullable
    String redirect(Session session) {
        return policy.redirect(session);
    }

    /** Returns the reply to a redirected request. EXEC ends the transaction; any other command aborts it. */
    Reply redirected(Session session, boolean isExec, String reason) {
        if (isExec) {
            end(session);
        } else {
            session.transaction().abort();
        }
        return Reply.error(reason);
    }

    /** Ends the session's transaction and returns the error reply to its EXEC. */
    Reply refused(Session session, String reason) {
        end(session);
        return Reply.error(DISCARDED + reason);
    }

    boolean isExec(CommandTable.Entry entry) {
        return entry.command().handler() == execHandler;
    }

    /** Whether the command has the flag or, for EXEC, whether any queued command has it. */
    boolean any(Session session, CommandTable.Entry entry, Flag flag) {
        return entry.is(flag)
                || (isExec(entry)
                        && session.transaction().queue().stream()
                                .anyMatch(queued -> queued.entry().is(flag)));
    }

    /**
     * Adds the keys that EXEC must lock: those of each queued command, in the database selected at that point, and the
     * watched keys.
     */
    void collectKeys(Session session, List<DbKey> into) {
        int databases = context.keyspace().state().databases();
        int db = session.db();
        for (Transaction.Queued queued : session.transaction().queue()) {
            db = selectedAfter(queued, databases, db);
            queued.entry().collectKeys(databases, db, queued.args(), into);
        }
        session.watched().collect(into);
    }

    /** The database that is selected after a queued command. */
    static int selectedAfter(Transaction.Queued queued, int databases, int db) {
        long wanted = queued.entry().command().name().equals("select") ? Numbers.parseLongOr(queued.args()[1], -1) : -1;
        return wanted >= 0 && wanted < databases ? (int) wanted : db;
    }

    private Reply multi(Call call) {
        Transaction transaction = Session.of(call).transaction();
        if (transaction.isOpen()) {
            throw new CommandException("ERR MULTI calls can not be nested");
        }
        transaction.open();
        return Reply.OK;
    }

    private Reply discard(Call call) {
        Session session = Session.of(call);
        if (!session.transaction().isOpen()) {
            throw new CommandException("ERR DISCARD without MULTI");
        }
        end(session);
        return Reply.OK;
    }

    private Reply watch(Call call) {
        Session session = Session.of(call);
        if (session.transaction().isOpen()) {
            throw new CommandException("ERR WATCH inside MULTI is not allowed");
        }
        for (int i = 1; i < call.count(); i++) {
            session.watched().add(context.watches(), call.batch(), call.db(), call.arg(i));
        }
        return Reply.OK;
    }

    private Reply unwatch(Call call) {
        Session session = Session.of(call);
        if (!session.transaction().isRunning()) { // EXEC clears the watches when it ends, and needs them for a retry
            session.watched().clear();
        }
        return Reply.OK;
    }

    private Reply exec(Call call) {
        Session session = Session.of(call);
        Transaction transaction = session.transaction();
        if (!transaction.isOpen()) {
            throw new CommandException("ERR EXEC without MULTI");
        }
        Account account = session.account();
        session.fieldsets().beginAttempt();
        try {
            return outcome(CommittableBatch.of(call.batch()), session);
        } catch (RuntimeException e) { // the transaction is rolled back and may be retried
            session.login(account);
            session.db(call.db());
            throw e;
        } finally {
            transaction.running(false);
        }
    }

    private Reply outcome(CommittableBatch batch, Session session) {
        Transaction transaction = session.transaction();
        if (transaction.isAborted()) {
            return Reply.error("EXECABORT Transaction discarded because of previous errors.");
        }
        if (session.watched().isModified(batch)) {
            return Reply.NULL_ARRAY;
        }
        transaction.running(true);
        TransactionReplies replies =
                new TransactionReplies(batch.needs(), transaction.queue().size());
        boolean isIrrevocable = false;
        for (Transaction.Queued queued : transaction.queue()) {
            isIrrevocable |= queued.entry().is(Flag.REMOTE);
            transaction.scriptHasMigrated(false);
            if (isIrrevocable) {
                runContained(batch, session, queued, replies, () -> run(batch, session, queued));
                continue;
            }
            Reply reply = runOrAbort(batch, session, queued);
            isIrrevocable = transaction.scriptHasMigrated();
            if (isIrrevocable) {
                runContained(batch, session, queued, replies, () -> reply);
            } else {
                replies.add(reply);
            }
        }
        return replies.all();
    }

    private Reply runOrAbort(CommittableBatch batch, Session session, Transaction.Queued queued) {
        try {
            return run(batch, session, queued);
        } catch (CommandException e) {
            throw new CommandException(DISCARDED + e.reply());
        }
    }

    /** Runs a command and turns any failure into its reply, so that the earlier commands are still committed. */
    private void runContained(
            CommittableBatch batch,
            Session session,
            Transaction.Queued queued,
            TransactionReplies replies,
            Supplier<Reply> command) {
        CommittableBatch.Mark mark = batch.mark();
        try {
            Reply reply = command.get();
            if (TransactionReplies.isStatus(reply)) {
                replies.addUnreserved(reply);
            } else {
                replies.add(reply);
            }
        } catch (StorageException | CommandException e) {
            if (!session.transaction().scriptHasMigrated()) {
                batch.rollback(mark);
            }
            replies.addUnreserved(Failures.reply(e, queued.entry().command().name(), session.id()));
        }
        batch.release(mark);
    }

    private Reply run(CommittableBatch batch, Session session, Transaction.Queued queued) {
        Denial denial = policy.denies(session, queued.entry(), queued.args());
        if (denial != null) {
            return Reply.error(denial.deniedAtExec());
        }
        try {
            return calls.runWithin(batch, session, queued.entry(), queued.args());
        } catch (CommandException e) {
            if (e.abortsTransaction()) {
                throw e;
            }
            return Reply.error(e.reply());
        }
    }

    /**
     * Schedules the after-commit actions of a transaction that has completed and will not be retried.
     *
     * @param db the database that was selected before it, and is selected again if the commit fails
     */
    void succeeded(CommandBatch batch, Session session, int db) {
        List<Runnable> actions = List.copyOf(session.transaction().afterCommit());
        boolean hasSelected = session.db() != db;
        if (actions.isEmpty() && !hasSelected) {
            return;
        }
        batch.whenEnded(new Outcome() {
            @Override
            public void committed(long offset) {
                actions.forEach(Runnable::run);
            }

            @Override
            public void failed(StorageException failure) {
                if (hasSelected) { // The client gets an error, and the actions are dropped.
                    session.db(db);
                }
            }
        });
    }

    /** Ends the session's transaction, whatever the outcome of EXEC. */
    void end(Session session) {
        session.transaction().close();
        session.fieldsets().endTransaction();
        session.watched().clear();
    }
}
