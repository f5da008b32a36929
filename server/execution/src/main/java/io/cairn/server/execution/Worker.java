package io.cairn.server.execution;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.acl.Account;
import io.cairn.server.blocking.BlockedClientServer;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Failures;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Reply;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.resp.ReplyEncoder;
import io.cairn.server.session.Committer;
import io.cairn.server.session.Session;
import io.cairn.server.session.Tracking;
import io.cairn.server.stats.CommandCounters;
import io.cairn.server.stats.Counters;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs client commands on one thread, an event loop or a pool thread, and commits its {@link CommittableBatch}.
 *
 * <p>{@link #run} locks the keys of a command, checks for a pause, and calls the {@link Handler}. It either returns a
 * reply, or rolls the command back, in which case {@link #need} returns what is missing:
 *
 * <pre>
 *   run --> reply --answer--> written --commit--> confirmed, or replaced by an error
 *       --> null --> retried where or when its needs are met
 * </pre>
 *
 * <p>Locks are held until the commit, and read-only commands share them. EXEC counts as one command: it locks its queued and watched keys, so no
 * intermediate state is visible.
 *
 * <p>A batch with changes takes effect at its commit. A read joins it only with the lock of its key, and only if the
 * batch has not written that key; otherwise the batch commits first.
 *
 * <p>Commands share a batch while it is young, so that a client waiting for a contended key does not pay for one commit
 * per command. A pool thread commits an old batch before the next command, because that command may wait for the disk
 * while other clients wait for the batch's locks. Event loops never wait, and commit at the end of each iteration. A
 * command may also commit by itself (MIGRATE, or an exclusive command), which changes the batch's cycle.
 *
 * <p>The next steps in the request path are the command's handler (for SET, in {@code StringValueCommands}) and
 * {@link CommittableBatch}, which collects the changes.
 *
 * <p><i>Confined to its thread.</i>
 */
public final class Worker implements Committer {
    /**
     * Stack size of threads that run commands. In a script, native Lua functions may nest 200 deep, some with an 8 KB
     * buffer on the stack.
     */
    public static final long STACK_BYTES = 8L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
    static final String READ_ONLY = "READONLY You can't write against a read only replica.";
    private static final String NOT_LINEARIZABLE =
            "READONLY You can't read from a replica with linearizable-reads. Send READONLY to accept stale data.";
    private static final long YOUNG_NANOS = 200_000;

    private final CommittableBatch batch;
    private final Counters counters;
    private final CommandRecorder accounts;
    private final Transactions transactions;
    private final Requirements requirements;
    private final BlockedClientServer serving;
    private final Pause pause;
    private final UncommittedReplies uncommitted;

    private Need need = Need.Place.DISK;
    private @Nullable Session author; // the tracking client that made all writes in the batch, if any
    private boolean mayReselect; // a failed commit would undo the SELECT of a transaction
    private boolean hasPublished;
    private long begunNanos; // used on pool threads
    private long position;
    private @Nullable Recipient only; // the only recipient; null if there are several

    /** Creates a worker that runs commands in {@code batch} and counts them in {@code commandCounters}. */
    public Worker(
            CommittableBatch batch,
            Counters counters,
            CommandCounters commandCounters,
            Transactions transactions,
            Waiters waiters,
            Pause pause) {
        this.batch = batch;
        this.counters = counters;
        this.accounts = new CommandRecorder(counters, commandCounters);
        this.transactions = transactions;
        this.requirements = new Requirements(transactions);
        this.serving = new BlockedClientServer(waiters, batch);
        this.pause = pause;
        this.uncommitted = new UncommittedReplies(counters);
    }

    /** Must be called on the worker's thread before any other method. */
    public void begin() {
        batch.needs().requireHeapForRows();
        CURRENT.set(this);
    }

    /** The worker's batch. */
    public CommittableBatch batch() {
        return batch;
    }

    /** Sets the only client that is answered until the next call; null means several, as on an event loop. */
    void answersOnly(@Nullable Recipient recipient) {
        only = recipient;
    }

    /** Determines what commands require of this worker. */
    public Requirements requirements() {
        return requirements;
    }

    // ---- execution

    /** Sets what the request that runs next has already waited for, which counts towards its latency. */
    public void resume(@Nullable RequestWait waited) {
        CostMeter.ofThread().serve(waited);
    }

    /**
     * Runs a command if it can run now.
     *
     * @param more keys that it needs but does not declare
     * @return the reply, or null if the command must wait
     */
    public @Nullable Reply run(Session session, CommandTable.Entry entry, byte[][] args, List<DbKey> more) {
        LockMode mode = more.isEmpty() ? requirements.lockMode(entry) : LockMode.EXCLUSIVE;
        Reply reply = runUnless(lock(session, entry, args, more, mode), session, entry, args);
        if (reply == null && need instanceof BatchNeeds.Key held && entry.onlyKey() > 0 && more.isEmpty()) {
            commit(); // A read without a lock has found that it needs one, and only an empty batch may wait.
            mode = mode == LockMode.SHARED ? held.mode() : mode;
            return runUnless(lock(session, entry, args, List.of(held.key()), mode), session, entry, args);
        }
        return reply;
    }

    /** Like {@link #run}, but with the locks of all keys. Only for pool threads. */
    @Nullable
    Reply runWithAllKeys(Session session, CommandTable.Entry entry, byte[][] args) {
        commit();
        return runUnless(batch.tryLockAllKeys(), session, entry, args);
    }

    private @Nullable Reply runUnless(
            @Nullable BlockingBatch blocker, Session session, CommandTable.Entry entry, byte[][] args) {
        Need missing = blocker == null ? hold(session, entry, args) : blocker;
        if (missing != null) {
            need = missing;
            return null;
        }
        return runLocked(session, entry, args);
    }

    /** Locks the command's keys, in the open batch if that needs no waiting. Returns the blocking batch, or null. */
    private @Nullable BlockingBatch lock(
            Session session, CommandTable.Entry entry, byte[][] args, List<DbKey> more, LockMode mode) {
        if (batch.isOpen()) {
            boolean joins = mayJoin(session, entry, args)
                    && !requirements.needsCommit(session, entry)
                    && (!batch.mayWaitForDisk() || joinsOnPool(session, entry))
                    && tryLock(session, entry, args, mode);
            if (joins) {
                batch.begin(); // Another batch may have seen one of the keys expire since the previous command.
                return null;
            }
            commit();
        }
        batch.begin();
        List<DbKey> keys = requirements.keys(batch.databases(), session, entry, args);
        keys.addAll(more);
        BlockingBatch blocker = keys.isEmpty() ? null : batch.tryLockAll(keys, mode);
        begunNanos = Stopwatch.nanos();
        batch.begin(); // it may have waited, and TTLs count from now
        return blocker;
    }

    private boolean mayJoin(Session session, CommandTable.Entry entry, byte[][] args) {
        return author == null && !mayReselect && !batch.needs().isFull() && !isAuthor(session, entry, args);
    }

    /** A script must not inherit shared stripes: their readers are anonymous, so it could not be reported as busy. */
    private boolean joinsOnPool(Session session, CommandTable.Entry entry) {
        return Stopwatch.nanos() - begunNanos < YOUNG_NANOS && !requirements.runsScript(session, entry);
    }

    /**
     * Whether the command is committed in a batch of its own, so that the client receives the invalidations for its own
     * writes directly after the reply or, with NOLOOP, not at all.
     */
    private boolean isAuthor(Session session, CommandTable.Entry entry, byte[][] args) {
        Tracking tracking = session.tracking();
        if (tracking == null || !requirements.mayChange(entry)) {
            return false;
        }
        return tracking.mode().broadcast()
                ? tracking.mode().noLoop() || batch.mayWaitForDisk() // an event loop sends them after the iteration
                : tracking.mayChangeOwn(entry, session.db(), args);
    }

    /** Whether the command only reads one key, which the batch has written. The batch would have to commit first. */
    public boolean readsUncommitted(Session session, CommandTable.Entry entry, byte[][] args) {
        int only = entry.onlyKey();
        return only > 0
                && only < args.length
                && !requirements.mayChange(entry)
                && !session.transaction().isOpen()
                && batch.isTouched(session.db(), args[only]);
    }

    /** Locks the keys if the command can run in the open batch. On failure, some may remain locked. */
    private boolean tryLock(Session session, CommandTable.Entry entry, byte[][] args, LockMode mode) {
        boolean isLateRead = !requirements.mayChange(entry) && entry.onlyKey() != 0 && batch.hasEffects();
        if (!isLateRead && !entry.locks() && !requirements.isExec(entry)) {
            return true;
        }
        int only = entry.onlyKey();
        if (only > 0) {
            return only >= args.length || tryLock(session.db(), args[only], isLateRead, mode);
        }
        for (DbKey key : requirements.keys(batch.databases(), session, entry, args)) {
            if (!tryLock(key.db(), key.key(), isLateRead, mode)) {
                return false;
            }
        }
        return !isLateRead || !entry.isExclusive(args); // SORT_RO finds the keys of its patterns only while it runs
    }

    private boolean tryLock(int db, byte[] key, boolean isLateRead, LockMode mode) {
        return (isLateRead || mode == LockMode.SHARED) ? batch.tryLockForRead(db, key, mode) : batch.tryLock(db, key);
    }

    /**
     * Returns a pause that began after the command was admitted, or null. A pause begins only while no batch is open,
     * so a check within an open batch is conclusive.
     */
    Pause.@Nullable Hold hold(Session session, CommandTable.Entry entry, byte[][] args) {
        return pause.hold(batch, session, entry, args);
    }

    /** Runs a command whose keys are locked; returns null if it needs further resources. */
    @Nullable
    Reply runLocked(Session session, CommandTable.Entry entry, byte[][] args) {
        hasPublished = false;
        Dependency outer = batch.dependencies().switchTo(session.dependency());
        try {
            Reply refusal = refusal(session, entry, args);
            return refusal == null ? runHandler(session, entry, args) : refusal;
        } catch (WouldBlockException e) {
            need = e.need();
            return null;
        } catch (StorageException e) { // the check itself failed
            return Reply.error(e);
        } finally {
            batch.dependencies().switchTo(outer);
        }
    }

    private Reply runHandler(Session session, CommandTable.Entry entry, byte[][] args) {
        author = isAuthor(session, entry, args) ? session : null;
        CostMeter meter = CostMeter.ofThread();
        CostMeter.Start start = meter.start(batch, Stopwatch.nanos());
        long cycle = batch.cycle();
        CommittableBatch.Mark mark = batch.mark();
        int eventsBefore = batch.events().size();
        int db = session.db();
        Account account = session.account();
        boolean ends = requirements.isExec(entry) && session.transaction().isOpen();
        boolean isMonitored = counters.isMonitored();
        boolean isIsolated = ends || entry.is(Flag.RUNS_SCRIPT);
        Reply reply;
        try {
            if (isIsolated) {
                batch.isolation().begin();
            }
            batch.beginUnit(requirements.writes(session, entry)
                    || (requirements.runsScript(session, entry)
                            && transactions.isPrimary()
                            && !batch.mode().lacksReplicas()));
            batch.allowSpill();
            if (isMonitored && MonitorFeed.isReportedFirst(entry)) {
                MonitorFeed.report(batch, session, entry, args);
                isMonitored = false;
            }
            Call call = new Call(batch, db, args, session);
            // This is tested first, or faster writers would starve a long script.
            boolean areIndexesBehind = batch.context().indexes().isBehind();
            reply = CommandRunner.call(entry.command(), call);
            if (areIndexesBehind && call.waiting() == null) {
                batch.requireIndexCapacity(mark);
            }
            if (batch.cycle() == cycle && requirements.repliesWithData(entry)) { // a commit cannot be rolled back
                batch.needs().requireHeapForReply(TransactionReplies.heapBytes(reply));
            }
            if (serving.endUnit(mark)) {
                author = null; // NOLOOP must not hide the writes of the clients that were served
            }
            if (ends) {
                transactions.succeeded(batch, session, db);
                mayReselect = session.db() != db;
            }
            BlockRequest waiting = call.waiting();
            if (waiting != null) {
                serving.add(session, entry.command(), waiting, call.retryAfter());
            }
            hasPublished = batch.events().size() != eventsBefore;
        } catch (WouldBlockException e) {
            batch.rollback(mark);
            batch.lookups().clear();
            meter.abort(start);
            session.db(db); // the retry starts from the beginning
            if (ends) {
                session.login(account);
            }
            ends = false;
            throw e;
        } catch (RuntimeException | Error e) {
            batch.rollback(mark);
            if (!batch.isOpen() && e instanceof StorageException failure) {
                uncommitted.failed(failure); // the command tried to commit the earlier writes
            }
            if (e instanceof OutcomeUnknownException) {
                session.wire().kill(); // no error reply: recovery may restore the write
            }
            isMonitored = batch.isOpen() && counters.isMonitored(); // the MONITOR line was rolled back too
            reply = Failures.reply(e, entry.command().name(), session.id());
        } finally {
            if (isIsolated) {
                batch.isolation().end();
            }
            if (ends) {
                transactions.end(session);
            }
            if (batch.cycle() != cycle) {
                committed(batch.context().keyspace().state().offset());
            }
        }
        if (isMonitored) {
            MonitorFeed.report(batch, session, entry, args);
        }
        accounts.ran(batch, session, entry, args, reply, meter.end(start, batch, Stopwatch.nanos()));
        return reply;
    }

    /**
     * Runs a command of a {@link SimpleRun} in the open batch, and does not record it.
     *
     * @return the reply, or null if the command needs {@link #run}; it has then had no effect
     */
    @Nullable
    Reply runSimple(Session session, CommandTable.Entry entry, byte[][] args) {
        if (counters.isMonitored()
                || !mayJoin(session, entry, args)
                || !tryLock(session, entry, args, requirements.lockMode(entry))) {
            return null;
        }
        batch.mode().followClockLazily();
        ClusterRouting router = transactions.router();
        CommittableBatch.Mark mark = batch.mark();
        try {
            if (router != null && router.refusesToRun(batch, session, entry, args, false) != null) {
                return null;
            }
            batch.beginUnit(entry.is(Flag.WRITE));
            Reply reply = CommandRunner.call(entry.command(), new Call(batch, session.db(), args, session));
            if (batch.context().indexes().isBehind()) {
                batch.requireIndexCapacity(mark);
            }
            batch.needs().requireHeapForReply(TransactionReplies.heapBytes(reply));
            serving.endUnit(mark);
            return reply;
        } catch (WouldBlockException e) {
            batch.rollback(mark);
            batch.lookups().clear();
            return null;
        } catch (RuntimeException | Error e) {
            batch.rollback(mark);
            return Failures.reply(e, entry.command().name(), session.id());
        }
    }

    /** Returns the error reply if an admitted command may no longer run, otherwise null. */
    private @Nullable Reply refusal(Session session, CommandTable.Entry entry, byte[][] args) {
        ClusterRouting router = transactions.router();
        if (router != null) {
            String elsewhere = router.refusesToRun(batch, session, entry, args, requirements.isExec(entry));
            if (elsewhere != null) {
                return redirected(session, entry, elsewhere);
            }
        }
        // Permissions, the size of the data and replicas may have changed while the command waited.
        String denial = batch.mayWaitForDisk() ? transactions.refusesRights(session, entry, args) : null;
        if (denial == null && batch.mayWaitForDisk()) {
            denial = transactions.refusesGrowth(session, entry, requirements.isExec(entry));
            if (denial != null) {
                counters.error(denial);
            }
        }
        if (denial == null && batch.mode().lacksReplicas() && requirements.writes(session, entry)) {
            counters.error(CommittedOffset.NOREPLICAS);
            denial = CommittedOffset.NOREPLICAS;
        }
        if (denial != null || transactions.isPrimary()) {
            return denial == null ? null : refuse(session, entry, denial);
        }
        String primary = requirements.writes(session, entry) ? transactions.redirect(session) : null;
        if (primary != null) {
            return redirected(session, entry, primary);
        }
        String reason = requirements.writes(session, entry)
                ? READ_ONLY // the node has become a replica since admission
                : requirements.needsFreshData(session, entry) ? transactions.refusesStale() : null;
        if (reason == null) {
            reason = transactions.refusesKeys(session, entry);
        }
        if (reason == null && needsPrimary(session, entry)) {
            reason = NOT_LINEARIZABLE;
        }
        return reason == null ? null : refuse(session, entry, reason);
    }

    private Reply redirected(Session session, CommandTable.Entry entry, String elsewhere) {
        refused(entry);
        counters.error(elsewhere);
        return transactions.redirected(session, requirements.isExec(entry), elsewhere);
    }

    /** A client does not notice that its primary has become a replica, so it must ask for the stale data of one. */
    private boolean needsPrimary(Session session, CommandTable.Entry entry) {
        CommittedOffset committed = batch.context().committed();
        return committed.probes().isEnabled()
                && committed.required() > 0
                && !session.slots().isReadOnly()
                && (transactions.any(session, entry, Flag.READONLY) || requirements.runsScript(session, entry));
    }

    /** Rejects an admitted command and returns the reply. Rejecting EXEC ends the transaction. */
    Reply refuse(Session session, CommandTable.Entry entry, String reason) {
        refused(entry);
        return requirements.isExec(entry) ? transactions.refused(session, reason) : Reply.error(reason);
    }

    CommandRecorder recorder() {
        return accounts;
    }

    /** Total execution time of commands so far. */
    public long busyNanos() {
        return accounts.busyNanos();
    }

    /** Counts a rejected command. */
    public void refused(CommandTable.Entry entry) {
        accounts.refused(entry);
    }

    /** Counts the failure of a command that had blocked. */
    public void failedLater(CommandTable.Entry entry) {
        accounts.failedLater(entry);
    }

    /**
     * What the command needs after {@link #run} returned null: the end of a pause, the end of a batch that holds its
     * keys, or an undeclared resource.
     */
    public Need need() {
        return need;
    }

    /** Whether the last command published an event. */
    public boolean hasPublished() {
        return hasPublished;
    }

    // ---- replies and commit

    /**
     * Writes a reply unless the client has turned replies off. {@code isUncommitted} means that the reply may report
     * uncommitted changes.
     */
    public void answer(Recipient client, Reply reply, boolean isUncommitted) {
        Session session = client.session();
        boolean wanted = session.replies() == Session.Replies.ON || session.wantsReply();
        if (wanted || reply instanceof Reply.Push || reply instanceof Reply.Several) {
            ReplyBuffer out = client.out();
            long start = out.position();
            ReplyEncoder.write(out, reply, session.protocol());
            if (isUncommitted) {
                uncommitted.add(client, start);
            }
        }
        Tracking tracking = session.tracking();
        if (tracking != null) {
            tracking.answered(reply);
        }
    }

    /** Commits the batch. On failure, replaces the dependent replies with the error and returns it. */
    public @Nullable StorageException commit() {
        StorageException failure = null;
        long end = 0;
        try {
            end = batch.commit();
        } catch (StorageException e) {
            failure = e;
        } catch (RuntimeException | Error e) {
            LOG.error("commit failed", e);
            failure = new StorageException("ERR internal error", e);
        }
        author = null;
        mayReselect = false;
        if (failure == null) {
            committed(end);
        } else {
            uncommitted.failed(failure);
        }
        return failure;
    }

    private void committed(long upTo) {
        position = Math.max(position, upTo);
        uncommitted.committed();
    }

    /** Discards the batch after an unexpected failure. */
    void abandon(Throwable reason) {
        batch.abandon();
        uncommitted.failed(new StorageException("ERR internal error", reason));
    }

    /** Returns the WAL position that the replies since the last call depend on, or 0 if there is none. */
    public long takePosition() {
        long upTo = position;
        position = 0; // the next batch may use a new WAL with lower positions
        return upTo;
    }

    @Override
    public @Nullable Session author() {
        return author;
    }

    @Override
    public void answerAfter(CompletableFuture<?> invalidated) {
        if (only == null) {
            uncommitted.sendAfter(invalidated);
        } else {
            only.sendAfter(invalidated); // also if the command commits before it returns (MIGRATE)
        }
    }

    /** Serves the clients blocked on a key that was changed outside a worker. Returns the blocking batch, or null. */
    @Nullable
    BlockingBatch serve(int db, byte[] key) {
        return serving.serveInOwnBatch(db, key);
    }
}
