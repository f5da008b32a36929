package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.keyspace.state.PhaseTracker;
import io.cairn.engine.rows.Need;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.session.Session;
import io.cairn.server.stats.Counters;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules commands that cannot run on an event loop now. It either runs them on the {@link WorkerPool}
 * ({@link #submit}) or parks them, without a thread, until a condition holds ({@link #park}).
 *
 * <p>Commands that only lack their declared keys need no thread either while the store has a point reader. They return to
 * their event loop once it has loaded those keys.
 *
 * <p>Commands pipelined after such a command are submitted with it ({@link PooledRun}), so that they do not each wait
 * for a thread. A session is queued at most once, so the queues are bounded by the number of clients.
 *
 * <p>The client receives a reply after any failure.
 *
 * <p>A command that needs the disk takes these steps:
 *
 * <ol>
 *   <li>On the event loop, {@code ColdKeys} finds that the key is not cached, and {@code Worker} rolls the command
 *       back. It does the same for a command that reads more than 8,192 rows.
 *   <li>This class passes the declared keys to the point reader, if that runs. A command that needs nothing else
 *       continues at step 4.
 *   <li>Any other command becomes a {@code PooledRun} on a disk thread, where {@code RequestLoader} caches its declared
 *       keys. Other rows depend on those, so {@code RowPrefetcher} finds them by a dry run. A read that needs no locks
 *       finishes there.
 *   <li>The command runs again on its event loop.
 *   <li>After another miss, the command stays on the pool. It reads from disk under its locks only after repeated
 *       prefetches, or if it is long or unpredictable.
 * </ol>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Scheduler implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Scheduler.class);
    private static final long MEMORY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final WorkerPool pool;
    private final RowPrefetcher prefetcher;
    private final ConditionPoller conditions;
    private final Transactions transactions;
    private final IntPredicate busy;
    private final PhaseTracker phases;
    private volatile boolean holdsMisses;

    /**
     * Creates the pool. {@code busy} tests whether a lock owner is running a script
     * beyond the busy threshold.
     */
    public Scheduler(
            EngineContext context,
            CommandTable table,
            Counters counters,
            Transactions transactions,
            Waiters waiters,
            Pause pause,
            IntPredicate busy) {
        this.transactions = transactions;
        this.busy = busy;
        this.phases = context.phases();
        prefetcher = new RowPrefetcher(context);
        pool = new WorkerPool(
                context,
                batch -> new Worker(
                        batch, counters, counters.newThread(table.all().size()), transactions, waiters, pause));
        conditions = new ConditionPoller(() -> pool.refuseScripts(busy));
        context.changes(new ReadyKeys(waiters, pool, conditions, pause));
    }

    /** Calls {@code again} on the polling thread when the condition is over. The callback must not block. */
    public void park(Need.Until until, Runnable again) {
        conditions.await(until, again);
    }

    /**
     * Runs a session's commands sequentially and then calls {@code completion}.
     *
     * @param heapBytes heap reserved for the large values that the first command reads in full
     * @param mayReturn whether commands that take locks may instead be returned with {@link Completion#PREFETCHED}
     */
    public void submit(
            Session session, List<Request> requests, long heapBytes, boolean mayReturn, Completion completion) {
        Runnable onPool =
                () -> schedule(new PooledRun(session, requests, heapBytes, mayReturn, prefetcher, busy, completion));
        if (mayReturn && lane(session, requests.getFirst().entry()) == WorkerPool.Lane.DISK && waitsForRefill()) {
            park(() -> !waitsForRefill(), onPool);
            return;
        }
        if (!mayReturn || heapBytes > 0 || !prefetcher.hasPointReader()) {
            onPool.run();
            return;
        }
        Runnable onLoop = () -> completion.done(new ReplyBuffer(new byte[0]), 0, requests, Completion.PREFETCHED);
        new RequestLoader(prefetcher, session.db(), requests, true)
                .startKeys()
                .exceptionally(failure -> false) // the pool meets the failure again, and answers with it
                .thenAccept(isComplete -> deliver(session, isComplete ? onLoop : onPool))
                .exceptionally(failure -> {
                    LOG.error("cannot continue requests after loading their keys client={}", session.id(), failure);
                    session.wire().kill();
                    return null;
                });
    }

    /** From the moment that the disk threads are busy, all misses wait for as long as the phase defers them. */
    private boolean waitsForRefill() {
        boolean holds = phases.defersMisses() && (holdsMisses || pool.isDiskBusy());
        if (holds != holdsMisses) {
            holdsMisses = holds;
        }
        return holds;
    }

    /** Number of clients waiting for a thread. */
    public int waiting() {
        return pool.waiting();
    }

    /** Whether a client's command holds the keyspace lock exclusively, so that the event loops have to wait for it. */
    public boolean runsExclusiveCommand() {
        return pool.isExclusive();
    }

    private void schedule(PooledRun run) {
        run.queued();
        pool.add(lane(run.session(), run.next()), new WorkerPool.Task() {
            @Override
            public void run(Worker worker) {
                Scheduler.this.run(worker, run);
            }

            @Override
            public WorkerPool.Task refused() {
                return worker -> {
                    run.refuse(worker);
                    complete(run, null);
                };
            }
        });
    }

    private WorkerPool.Lane lane(Session session, CommandTable.Entry entry) {
        if (entry.is(Flag.REMOTE)) {
            return WorkerPool.Lane.REMOTE;
        }
        if ((entry.is(Flag.ADMIN) && entry.is(Flag.OFF_LOOP)) || transactions.any(session, entry, Flag.PREEMPTS)) {
            return WorkerPool.Lane.OPERATOR;
        }
        return transactions.any(session, entry, Flag.RUNS_SCRIPT) ? WorkerPool.Lane.SCRIPT : WorkerPool.Lane.DISK;
    }

    /** Runs as many requests as possible. The replies must reach the client after any failure. */
    private void run(Worker worker, PooledRun run) {
        Need missing = null;
        try {
            missing = run.run(worker, pool.isDiskBusy());
            if (missing instanceof BlockingBatch blockingBatch) {
                park(() -> blockingBatch.isOver() || busy.test(blockingBatch.owner()), () -> schedule(run));
                return;
            }
        } catch (RuntimeException | Error e) {
            run.fail(worker, e);
        }
        complete(run, missing);
    }

    /** Delivers the replies once pending invalidations are sent. */
    private static void complete(PooledRun run, @Nullable Need missing) {
        if (!run.invalidated().isDone()) {
            run.invalidated().thenRun(() -> complete(run, missing));
            return;
        }
        deliver(run.session(), () -> run.complete(missing));
    }

    /** Retries when out of memory, which may be transient. */
    private static void deliver(Session session, Runnable delivery) {
        for (boolean delivered = false; !delivered; ) {
            try {
                delivery.run();
                delivered = true;
            } catch (OutOfMemoryError e) {
                LOG.warn("out of memory while delivering replies; retrying client={}", session.id());
                LockSupport.parkNanos(MEMORY_PAUSE_NANOS);
            }
        }
    }

    /** Waits for the commands in progress and drops the queued ones. */
    @Override
    public void close() {
        conditions.close();
        pool.close();
    }
}
