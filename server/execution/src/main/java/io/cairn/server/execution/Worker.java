package io.cairn.server.execution;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.Obstacle;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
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
 * A thread that runs clients' commands, with the {@link CommandBatch} that it commits: event loops and threads of the pool alike.
 *
 * <p>{@link #run} takes the keys that a command needs, looks whether a pause holds it up, and calls its {@link Handler}. Either there is
 * a reply then, or nothing of the command is left, and {@link #need} says what it lacks:
 *
 * <pre>
 *   run --> a reply --answer--> written --commit--> it stands, or an error takes its place
 *       --> null --> run again, where or when it has what it needs
 * </pre>
 *
 * <p>Keys are held until the commit. EXEC is one command here: it holds what its queue and its session's watches name, so
 * nothing of it is seen in between.
 *
 * <p>Commands share a batch while it is young: a client that waits for a key that many want must not pay for a commit with each command. On
 * a thread of the pool an old batch is committed before the next command, which may have to wait for the disk: what the batch holds, others
 * wait for. Event loops wait for nothing, and commit when their turn ends. A command may also commit itself (MIGRATE, or one that runs
 * alone), which the batch's cycle tells.
 *
 * <p>On the way of a request the command's handler is next (for SET in {@code command.strings.Values}), and {@link CommandBatch}, which has what it
 * changes.
 *
 * <p><i>Confined to its thread.</i>
 */
public final class Worker implements Committer {
    /**
     * Stack of a thread that runs commands: functions of Lua in C may call each other two hundred deep through a script, some
     * with a buffer of 8 KB on the stack each.
     */
    public static final long STACK_BYTES = 8L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
    static final String READ_ONLY = "READONLY You can't write against a read only replica.";
    private static final long YOUNG_NANOS = 200_000;

    private final CommandBatch batch;
    private final Counters counters;
    private final CommandAccounts accounts;
    private final Transactions transactions;
    private final Requirements requirements;
    private final BlockedClientServer serving;
    private final Pause pause;
    private final UncommittedReplies uncommitted;

    private Need need = Need.Place.DISK;
    private @Nullable Session author; // whose writes are all that the batch has, if it has a cache
    private boolean hasPublished;
    private long begunNanos; // on threads of the pool
    private long position;
    private @Nullable Recipient only; // that is answered; null if there are several

    /** Runs commands of the table that {@code commandCounters} counts, in {@code batch}. */
    public Worker(
            CommandBatch batch,
            Counters counters,
            CommandCounters commandCounters,
            Transactions transactions,
            Waiters waiters,
            Pause pause) {
        this.batch = batch;
        this.counters = counters;
        this.accounts = new CommandAccounts(counters, commandCounters);
        this.transactions = transactions;
        this.requirements = new Requirements(transactions);
        this.serving = new BlockedClientServer(waiters, batch);
        this.pause = pause;
        this.uncommitted = new UncommittedReplies(counters);
    }

    /** To be called on the worker's thread before anything else. */
    public void begin() {
        batch.wants().requireHeapForRows();
        CURRENT.set(this);
    }

    /** The batch. */
    public CommandBatch batch() {
        return batch;
    }

    /** Says who the only client is that is answered until this is called again; null for several, as on an event loop. */
    void answersOnly(@Nullable Recipient recipient) {
        only = recipient;
    }

    /** What commands ask of workers. */
    public Requirements requirements() {
        return requirements;
    }

    // ---- from a command to its reply

    /**
     * Runs a command if it can run now.
     *
     * @param more keys that it needs and does not name
     * @return null if it must wait
     */
    public @Nullable Reply run(Session session, CommandTable.Entry entry, byte[][] args, List<DbKey> more) {
        return runUnless(lock(session, entry, args, more), session, entry, args);
    }

    /** As {@link #run}, with the locks of all keys; only on a thread of the pool. */
    @Nullable
    Reply runWithAllKeys(Session session, CommandTable.Entry entry, byte[][] args) {
        commit();
        return runUnless(batch.tryLockAllKeys(System.currentTimeMillis()), session, entry, args);
    }

    private @Nullable Reply runUnless(
            @Nullable Obstacle inTheWay, Session session, CommandTable.Entry entry, byte[][] args) {
        Need missing = inTheWay == null ? hold(session, entry, args) : inTheWay;
        if (missing != null) {
            need = missing;
            return null;
        }
        return runLocked(session, entry, args);
    }

    /** Takes what the command needs, in the open batch if it need not wait for that; returns what is in the way. */
    private @Nullable Obstacle lock(Session session, CommandTable.Entry entry, byte[][] args, List<DbKey> more) {
        if (batch.isOpen()) {
            boolean joins = author == null
                    && !batch.wants().isFull()
                    && !isApart(session, entry, args)
                    && !requirements.needsCommit(session, entry)
                    && (!batch.mayWaitForDisk() || System.nanoTime() - begunNanos < YOUNG_NANOS)
                    && tryLock(session, entry, args);
            if (joins) {
                return null;
            }
            commit();
        }
        batch.begin(System.currentTimeMillis());
        List<DbKey> keys = requirements.keys(batch.databases(), session, entry, args);
        keys.addAll(more);
        Obstacle inTheWay = keys.isEmpty() ? null : batch.tryLockAll(keys);
        begunNanos = System.nanoTime();
        batch.begin(System.currentTimeMillis()); // waiting took its time, and times to live count from now
        return inTheWay;
    }

    /** Whether a command must find nothing in the batch that its client, who has a cache, is yet to be told of. */
    private boolean isApart(Session session, CommandTable.Entry entry, byte[][] args) {
        Tracking tracking = session.tracking();
        return tracking != null
                && (isAuthor(tracking, session, entry, args) || tracking.readsUntold(entry, batch, session.db(), args));
    }

    /** Whether a command is committed alone, so that its client is told right behind the reply what it has changed itself, or not at all. */
    private boolean isAuthor(Tracking tracking, Session session, CommandTable.Entry entry, byte[][] args) {
        if (!requirements.mayChange(entry)) {
            return false;
        }
        return tracking.mode().broadcast()
                ? tracking.mode().noLoop() || batch.mayWaitForDisk() // on an event loop it is told when the turn ends
                : tracking.mayChangeOwn(entry, session.db(), args);
    }

    /** Takes the keys if no other batch has one of them; else false (some may be held then). */
    private boolean tryLock(Session session, CommandTable.Entry entry, byte[][] args) {
        if (!entry.locks() && !requirements.isExec(entry)) {
            return true;
        }
        int only = entry.onlyKey();
        if (only > 0) {
            return only >= args.length || batch.tryLock(session.db(), args[only]);
        }
        for (DbKey key : requirements.keys(batch.databases(), session, entry, args)) {
            if (!batch.tryLock(key.db(), key.key())) {
                return false;
            }
        }
        return true;
    }

    /** A pause that has begun since the command was admitted, or null; it begins while no batch is open, so asked in one that counts. */
    Pause.@Nullable Hold hold(Session session, CommandTable.Entry entry, byte[][] args) {
        return pause.hold(batch, session, entry, args);
    }

    /** Runs a command whose keys are held; null if it needs more than it has. */
    @Nullable
    Reply runLocked(Session session, CommandTable.Entry entry, byte[][] args) {
        hasPublished = false;
        try {
            Reply refusal = refusal(session, entry, args);
            return refusal == null ? runHandler(session, entry, args) : refusal;
        } catch (WouldBlockException e) {
            need = e.need();
            return null;
        } catch (StorageException e) { // the refusal could not be found out
            return Reply.error(e);
        }
    }

    private Reply runHandler(Session session, CommandTable.Entry entry, byte[][] args) {
        Tracking tracking = session.tracking();
        author = tracking != null && isAuthor(tracking, session, entry, args) ? session : null;
        long start = System.nanoTime();
        long cycle = batch.cycle();
        CommandBatch.Mark mark = batch.mark();
        int told = batch.events().size();
        int db = session.db();
        boolean ends = requirements.isExec(entry) && session.transaction().isOpen();
        boolean isMonitored = counters.isMonitored();
        boolean isIsolated = ends || entry.is(Flag.RUNS_SCRIPT);
        Reply reply;
        try {
            if (isIsolated) {
                batch.isolation().begin();
            }
            batch.beginUnit(requirements.writes(session, entry)
                    || requirements.runsScript(session, entry) && transactions.isPrimary());
            if (isMonitored && MonitorFeed.isToldFirst(entry)) {
                MonitorFeed.tell(batch, session, entry, args);
                isMonitored = false;
            }
            Call call = new Call(batch, db, args, session);
            if (tracking != null) {
                tracking.reads(entry, db, args);
            }
            reply = CommandRunner.call(entry.command(), call);
            serving.endUnit(mark);
            if (ends) {
                transactions.succeeded(batch, session);
            }
            BlockRequest waiting = call.waiting();
            if (waiting != null) {
                serving.add(session, entry.command(), waiting, call.again());
            }
            hasPublished = batch.events().size() != told;
        } catch (WouldBlockException e) {
            batch.rollback(mark);
            batch.lookups().clear();
            session.db(db); // it runs again from the start
            ends = false;
            throw e;
        } catch (RuntimeException | Error e) {
            batch.rollback(mark);
            if (!batch.isOpen() && e instanceof StorageException failure) {
                uncommitted.failed(failure); // the command made the batch commit what came before
            }
            if (e instanceof OutcomeUnknownException) {
                session.wire().kill(); // neither is it told an error for what the next start may bring back
            }
            isMonitored = batch.isOpen() && counters.isMonitored(); // what was told is taken back, too
            reply = Failures.reply(e, entry.command().name(), session.id());
        } finally {
            if (isIsolated) {
                batch.isolation().end();
            }
            if (ends) {
                transactions.end(session);
            }
            if (batch.cycle() != cycle) {
                committed(batch.handle().keyspace().state().offset());
            }
        }
        if (isMonitored) {
            MonitorFeed.tell(batch, session, entry, args);
        }
        if (tracking != null) {
            tracking.ran(entry);
        }
        accounts.ran(batch, session, entry, args, reply, start);
        return reply;
    }

    /** Why a command that was admitted does not run here any more, or null if it does. */
    private @Nullable Reply refusal(Session session, CommandTable.Entry entry, byte[][] args) {
        ClusterRouting router = transactions.router();
        if (router != null) {
            boolean isExec = requirements.isExec(entry);
            String elsewhere = router.refusesToRun(batch, session, entry, args, isExec);
            if (elsewhere != null) {
                refused(entry);
                counters.error(elsewhere);
                return transactions.redirected(session, isExec, elsewhere);
            }
        }
        // It may have waited since it was admitted.
        String denial = batch.mayWaitForDisk() ? transactions.refusesRights(session, entry, args) : null;
        if (denial != null || transactions.isPrimary()) {
            return denial == null ? null : refuse(session, entry, denial);
        }
        String reason = requirements.writes(session, entry)
                ? READ_ONLY // the node has become a replica, and the log is not its own to write any more
                : requirements.needsFreshData(session, entry) ? transactions.refusesStale() : null;
        return reason == null ? null : refuse(session, entry, reason);
    }

    /** The answer to a command that was admitted, and must not run now; a transaction ends with it. */
    Reply refuse(Session session, CommandTable.Entry entry, String reason) {
        refused(entry);
        return requirements.isExec(entry) ? transactions.refused(session, reason) : Reply.error(reason);
    }

    /** Nanoseconds that the commands have taken which have run so far. */
    public long busyNanos() {
        return accounts.busyNanos();
    }

    /** Counts a command that was refused. */
    public void refused(CommandTable.Entry entry) {
        accounts.refused(entry);
    }

    /** Counts a command as failed that had only begun to wait when it ran. */
    public void failedLater(CommandTable.Entry entry) {
        accounts.failedLater(entry);
    }

    /** What the command lacks that {@link #run} did not run: a pause to end, another batch that has its keys, or what it came to. */
    public Need need() {
        return need;
    }

    /** Whether the command that ran has something told to subscribers. */
    public boolean hasPublished() {
        return hasPublished;
    }

    // ---- from the reply to the commit

    /** Writes a reply for the client, if it wants any; {@code isUncommitted}: it may tell of what the batch has yet to commit. */
    public void answer(Recipient client, Reply reply, boolean isUncommitted) {
        Session session = client.session();
        boolean wanted = session.replies() == Session.Replies.ON || session.wantsReply();
        if (!wanted && !(reply instanceof Reply.Push) && !(reply instanceof Reply.Several)) {
            return;
        }
        ReplyBuffer out = client.out();
        long start = out.position();
        ReplyEncoder.write(out, reply, session.protocol());
        if (isUncommitted) {
            uncommitted.add(client, start);
        }
    }

    /** Commits what the batch has; a failure is returned when it has taken the place of the replies that told of this. */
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

    /** Drops what the batch has, for a reason that nobody expected. */
    void abandon(Throwable reason) {
        batch.abandon();
        uncommitted.failed(new StorageException("ERR internal error", reason));
    }

    /** The log's position that what was answered since this was called last depends on; 0 if on none. */
    public long takePosition() {
        long upTo = position;
        position = 0; // the next batch may have another log, with lower positions
        return upTo;
    }

    @Override
    public @Nullable Session author() {
        return author;
    }

    @Override
    public void answerAfter(CompletableFuture<?> told) {
        if (only == null) {
            uncommitted.sendAfter(told);
        } else {
            only.sendAfter(told); // also if its command commits before it returns (MIGRATE)
        }
    }

    /** Serves clients that wait for a key that was changed where nobody serves them; returns what is in the way, or null. */
    @Nullable
    Obstacle serve(int db, byte[] key) {
        return serving.serveAlone(db, key);
    }
}
