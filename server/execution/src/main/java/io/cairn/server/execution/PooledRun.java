package io.cairn.server.execution;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.rows.DiskWait;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Failures;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.session.Session;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of one session sequentially on the worker pool and collects their replies.
 *
 * <p>A command that needs something it did not declare (more keys, all keys, or exclusive mode) is retried with it. If
 * a long-running batch holds what the command needs, the thread is released, and another thread resumes the run when
 * that batch has ended.
 *
 * <p>Rows are read from disk before keys are locked, so that a cold row delays no other client. A command that still
 * misses under its locks releases them, loads the rows and is retried. After a few misses it keeps the locks and waits.
 *
 * <p>A keyless command flagged both {@code ADMIN} and {@code OFF_LOOP} (SAVE, DEBUG) runs without an open batch,
 * because it may wait for threads that need exclusive mode. It begins the batch itself if it needs one.
 *
 * <p><i>Confined to the thread that runs it.</i>
 */
final class PooledRun implements Recipient {
    private static final long FEW_BYTES = 32 << 20;
    private static final int FIRST_BYTES = 512; // initial size of the reply buffer

    /** Retries with additional keys before a command gets the locks of all keys. */
    private static final int MAX_RETRIES = 16;

    /** Prefetches for one command before it may read from disk under its locks. */
    private static final int MAX_PREFETCHES = 2;

    /** A script reveals its commands one at a time, and each attempt repeats the earlier ones. */
    private static final int MAX_SCRIPT_PREFETCHES = 4;

    private static final String BUSY =
            "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";

    private final Session session;
    private final List<Request> requests;
    private final long heapBytes;
    private final boolean mayReturn;
    private final RowPrefetcher prefetcher;
    private final IntPredicate busy;
    private final Completion completion;
    private final ReplyBuffer replies = new ReplyBuffer(new byte[FIRST_BYTES]);
    private int answered; // number of requests
    private boolean hasStarted;
    private long queuedNanos; // when the run last began to wait for a thread

    private long durablePosition;
    private CompletableFuture<?> invalidated =
            CompletableFuture.completedFuture(null); // invalidations that precede the replies

    // Retry state of the next request.
    private final List<DbKey> wanted = new ArrayList<>(0); // keys that it accessed but did not declare
    private int rounds;
    private int prefetches;
    private boolean needsAllKeys;
    private boolean needsExclusive;

    /**
     * Creates a run.
     *
     * @param heapBytes heap reserved for large values that the first request reads; later requests have no reservation
     * @param mayReturn whether {@link #run} may return {@link Completion#PREFETCHED}
     * @param busy tests whether a lock owner is running a script beyond the busy threshold
     */
    PooledRun(
            Session session,
            List<Request> requests,
            long heapBytes,
            boolean mayReturn,
            RowPrefetcher prefetcher,
            IntPredicate busy,
            Completion completion) {
        this.session = session;
        this.requests = requests;
        this.heapBytes = heapBytes;
        this.mayReturn = mayReturn;
        this.prefetcher = prefetcher;
        this.busy = busy;
        this.completion = completion;
    }

    @Override
    public Session session() {
        return session;
    }

    @Override
    public ReplyBuffer out() {
        return replies;
    }

    @Override
    public void sendAfter(CompletableFuture<?> more) {
        invalidated = CompletableFuture.allOf(invalidated, more);
    }

    /** The requests that have not run. */
    List<Request> left() {
        return requests.subList(answered, requests.size());
    }

    CommandTable.Entry next() {
        return requests.get(answered).entry();
    }

    /** Notes that the run begins to wait for a thread. */
    void queued() {
        queuedNanos = Stopwatch.nanos();
    }

    /**
     * Runs requests until one needs something that no thread should wait for; that request is rolled back.
     *
     * @param isDiskBusy whether other connections keep enough reads in flight
     * @return what the request needs: the end of another batch (after which this method is called again), the end of a
     *     pause, more heap, or its event loop; null if all requests have run
     */
    @Nullable
    Need run(Worker worker, boolean isDiskBusy) {
        CommittableBatch batch = worker.batch();
        worker.answersOnly(this);
        worker.recorder().busy(true);
        requests.get(answered).waited().queued(Stopwatch.nanos() - queuedNanos);
        try {
            batch.needs().grantHeap(answered == 0 ? heapBytes : 0);
            if (!hasStarted) {
                hasStarted = true;
                if (prefetchAll(worker, isDiskBusy) && mayReturn) {
                    return Completion.PREFETCHED;
                }
            }
            while (answered < requests.size()) {
                Need missing = tryNext(worker);
                if (missing != null) {
                    return missing;
                }
                batch.needs().grantHeap(0);
                wanted.clear();
                rounds = 0;
                prefetches = 0;
                needsAllKeys = false;
                needsExclusive = false;
            }
            return null;
        } finally {
            finish(worker);
        }
    }

    /**
     * Loads the rows of a pipeline, or of a single command that would otherwise miss under its locks. Returns whether
     * the event loop should now run the commands.
     */
    private boolean prefetchAll(Worker worker, boolean isDiskBusy) {
        if (!prefetcher.hasDisk()) {
            return false;
        }
        Request first = requests.get(0);
        if (requests.size() > 1) {
            return prefetchPipeline(worker.requirements(), isDiskBusy);
        }
        if (worker.requirements().isExec(first.entry()) || DryRuns.needsLocks(prefetcher, session.db(), first)) {
            prefetch(worker, first, null);
        }
        return prefetches == 1;
    }

    /**
     * A pipeline with writes is loaded first and returns to its event loop, where it shares a commit with other clients.
     * Here each cold write would miss, commit the earlier ones and be retried.
     *
     * <p>So does a pipeline on a large collection. Here it would hold the collection's lock for longer than an event loop
     * waits, so that the other clients of that key would follow it to the pool, and delay further ones in turn.
     *
     * <p>Other pipelines are loaded only for the sake of parallel reads.
     */
    private boolean prefetchPipeline(Requirements requirements, boolean isDiskBusy) {
        boolean loadsFirst = requests.stream().anyMatch(request -> requirements.mayChange(request.entry()))
                || (mayReturn && DryRuns.isOnCollectionInRows(prefetcher, session.db(), requests.get(0)));
        RequestLoader loader = new RequestLoader(prefetcher, session.db(), requests, isDiskBusy);
        loader.loadKeys();
        return (loadsFirst || !isDiskBusy) && loader.loadRest() && loadsFirst;
    }

    /** Loads the rows of a request, or of the command at which its script has missed. No keys may be locked. */
    private void prefetch(Worker worker, Request request, DryRuns.@Nullable Nested ofScript) {
        boolean isComplete;
        if (ofScript != null) {
            DiskWait own = new DiskWait();
            isComplete = prefetcher.load(ofScript.run(), own);
            request.waited().addNested(ofScript.args(), own);
        } else if (worker.requirements().isExec(request.entry())) {
            int databases = worker.batch().context().keyspace().state().databases();
            RequestLoader.loadTransaction(
                    prefetcher,
                    DryRuns.of(session.db(), session.transaction(), databases),
                    request,
                    worker.requirements().isExclusive(session, request.entry()));
            isComplete = true;
        } else {
            DryRun run = DryRuns.of(request.entry(), session.db(), request.args());
            DiskWait own = request.waited().disk();
            isComplete = run != null && (prefetches == 0 ? load(request) : prefetcher.load(run, own));
        }
        prefetches = isComplete ? prefetches + 1 : Integer.MAX_VALUE;
    }

    private boolean load(Request request) {
        RequestLoader loader = new RequestLoader(prefetcher, session.db(), List.of(request), true);
        loader.loadKeys();
        return loader.loadRest();
    }

    /** Whether the request may be rolled back once more because of a cache miss. */
    private boolean avoidsDisk(Worker worker, Request request) {
        Requirements requirements = worker.requirements();
        return prefetches < (requirements.runsScript(session, request.entry()) ? MAX_SCRIPT_PREFETCHES : MAX_PREFETCHES)
                && prefetcher.hasDisk()
                && !needsAllKeys
                && !requirements.leavesLoop(session, request.entry(), request.args());
    }

    /** Commits the remaining changes and restores the batch to its initial state. */
    private void finish(Worker worker) {
        worker.recorder().busy(false);
        worker.commit();
        durablePosition = Math.max(durablePosition, worker.takePosition());
        worker.answersOnly(null);
        worker.resume(null);
        worker.batch().abandon();
        worker.batch().needs().grantHeap(Long.MAX_VALUE);
    }

    /** Runs the next request and returns what it needs, or null if it was answered. */
    private @Nullable Need tryNext(Worker worker) {
        try {
            return tryNext(worker, requests.get(answered));
        } catch (RuntimeException | Error e) {
            worker.abandon(e); // the state of the batch is unknown
            if (e instanceof OutcomeUnknownException) {
                session.wire().kill(); // no error reply: recovery may restore the write
            }
            answer(worker, Failures.reply(e, next().command().name(), session.id()));
            return null;
        }
    }

    private @Nullable Need tryNext(Worker worker, Request request) {
        CommandTable.Entry entry = request.entry();
        CommittableBatch batch = worker.batch();
        worker.resume(request.waited());
        long maxBytes = batch.settings().maxHeapBytes();
        if (worker.requirements().runsOnce(session, entry) && batch.needs().givenBytes() < maxBytes) {
            return new BatchNeeds.Heap(maxBytes); // it cannot be retried
        }
        needsAllKeys |= worker.requirements().needsAllKeys(session, entry);
        needsExclusive |= worker.requirements().isExclusive(session, entry);
        if (!needsExclusive && entry.is(Flag.OFF_LOOP) && entry.is(Flag.ADMIN) && entry.onlyKey() == 0) {
            worker.commit();
            batch.needs().grantHeap(Long.MAX_VALUE); // SAVE reads all rows, one at a time, and cannot be retried
            Reply reply = worker.runLocked(session, entry, request.args());
            if (reply != null || !(worker.need() instanceof BatchNeeds.Key)) { // DEBUG OBJECT may need a lock
                return answered(worker, reply);
            }
        }
        while (!needsExclusive) {
            boolean avoidsDisk = avoidsDisk(worker, request);
            Reply reply;
            batch.avoidDiskUnderLock(avoidsDisk);
            try {
                reply = needsAllKeys
                        ? worker.runWithAllKeys(session, entry, request.args())
                        : worker.run(session, entry, request.args(), wanted);
            } finally {
                batch.avoidDiskUnderLock(false);
            }
            Need need = worker.need();
            if (reply != null || need instanceof Need.Until) {
                return reply == null ? parked(worker, need) : answered(worker, reply);
            }
            worker.commit();
            if (need instanceof BatchNeeds.Heap heap) {
                return more(heap, maxBytes);
            }
            if (avoidsDisk && (need == Need.Place.DISK || need instanceof DryRuns.ScriptMiss)) {
                prefetch(worker, request, need instanceof DryRuns.ScriptMiss miss ? miss.command() : null);
                continue;
            }
            if (need instanceof BatchNeeds.Key more) {
                wanted.add(more.key());
            }
            needsExclusive = need == Need.Place.EXCLUSIVE || needsAllKeys;
            needsAllKeys = need == Need.Place.ALL_KEYS || ++rounds == MAX_RETRIES;
        }
        return tryExclusive(worker, request);
    }

    private @Nullable Need tryExclusive(Worker worker, Request request) {
        CommittableBatch batch = worker.batch();
        worker.commit();
        @Nullable Reply[] reply = new Reply[1];
        @Nullable Need[] pause = new Need[1];
        Runnable work = () -> {
            batch.begin(); // it may have waited, and TTLs count from now
            pause[0] = worker.hold(session, request.entry(), request.args());
            if (pause[0] == null) {
                reply[0] = worker.runLocked(session, request.entry(), request.args());
            }
        };
        if (worker.requirements().preempts(session, request.entry())) {
            batch.context().preempt(() -> batch.exclusively(work));
        } else {
            BlockingBatch blocker = batch.tryExclusively(work);
            if (blocker != null) {
                return parked(worker, blocker);
            }
        }
        Need missing = pause[0];
        if (missing == null && reply[0] == null) {
            if (worker.need() instanceof BatchNeeds.Heap heap) {
                missing = more(heap, batch.settings().maxHeapBytes());
            } else if (worker.need() instanceof Need.Until later) {
                missing = later;
            }
        }
        if (missing == null) {
            missing = answered(worker, reply[0]);
        }
        worker.commit(); // already committed; this records the WAL position
        return missing;
    }

    /** Grows the reservation geometrically, because a command discovers its large values one at a time. */
    private Need more(BatchNeeds.Heap wants, long maxBytes) {
        long more = heapBytes < FEW_BYTES ? 4 * heapBytes : 2 * heapBytes;
        return new BatchNeeds.Heap(Math.max(wants.bytes(), Math.min(more, maxBytes)));
    }

    /** Replies BUSY if a long-running script blocks the request; otherwise returns the condition to park on. */
    private @Nullable Need parked(Worker worker, Need until) {
        if (until instanceof BlockingBatch blocker && busy.test(blocker.owner())) {
            refuse(worker);
            return null;
        }
        return until;
    }

    /** Answers the next request with BUSY. The requests after it do not run. */
    void refuse(Worker worker) {
        answer(worker, worker.refuse(session, next(), BUSY));
    }

    private @Nullable Need answered(Worker worker, @Nullable Reply reply) {
        if (reply == null) {
            throw new IllegalStateException("a command in exclusive mode still needs " + worker.need());
        }
        answer(worker, reply);
        return null;
    }

    private void answer(Worker worker, Reply reply) {
        if (!session.isDeferred()) { // a deferred reply is sent later
            boolean mayChange = worker.requirements().mayChange(next());
            try {
                worker.answer(this, reply, mayChange && worker.batch().isOpen());
            } catch (RuntimeException | Error e) {
                session.wire().kill(); // the buffer may hold a partial reply
                throw e;
            }
        }
        answered++;
    }

    /** Answers all remaining requests with an error after an unexpected failure. */
    void fail(Worker worker, Throwable failure) {
        while (answered < requests.size()) {
            answer(worker, Failures.reply(failure, next().command().name(), session.id()));
        }
    }

    /** The pending invalidations, which must be sent before {@link #complete} is called. */
    CompletableFuture<?> invalidated() {
        return invalidated;
    }

    /** Delivers the replies and the requests that have not run; {@code missing} is what the first of those needs. */
    void complete(@Nullable Need missing) {
        completion.done(replies, durablePosition, left(), missing);
    }
}
