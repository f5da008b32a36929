package io.cairn.server.execution;

import io.cairn.engine.keyspace.BatchNeeds;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.Obstacle;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.OutcomeUnknownException;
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
 * One session's commands on the threads of the pool, one after another, and their replies.
 *
 * <p>A command that comes to what it has not named is run again with that: more keys, all keys, or exclusive mode. Where it wants
 * what a batch has that lasts, the thread is given back: another one runs on from there when that batch is gone.
 *
 * <p>A command that is both {@code ADMIN} and {@code OFF_LOOP} and names no keys (SAVE, DEBUG) runs without
 * an open batch: it may wait for other threads, which may want to run alone. It begins the batch itself if it needs one.
 *
 * <p><i>Confined to the thread that runs it.</i>
 */
final class PooledRun implements Recipient {
    private static final long FEW_BYTES = 32 << 20;
    private static final int FIRST_BYTES = 512; // of the replies

    /** How often a command that comes to ever more keys is run again before it gets all of them. */
    private static final int MOST_ROUNDS = 16;

    private static final String BUSY =
            "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";

    private final Session session;
    private final List<Request> requests;
    private final long heapBytes;
    private final IntPredicate busy;
    private final Completion completion;
    private final ReplyBuffer replies = new ReplyBuffer(new byte[FIRST_BYTES]);
    private int answered; // requests
    private long durablePosition;
    private CompletableFuture<?> told =
            CompletableFuture.completedFuture(null); // whoever is to know before the replies are sent

    // What is known of the next request.
    private final List<DbKey> wanted = new ArrayList<>(0); // it has come to them, and does not name them
    private int rounds;
    private boolean needsAllKeys;
    private boolean needsExclusive;

    /**
     * Commands that have not run.
     *
     * @param heapBytes what the first may read of large values; those behind it have not asked
     * @param busy says of an owner of keys whether it runs a script for too long
     */
    PooledRun(Session session, List<Request> requests, long heapBytes, IntPredicate busy, Completion completion) {
        this.session = session;
        this.requests = requests;
        this.heapBytes = heapBytes;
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
        told = CompletableFuture.allOf(told, more);
    }

    /** What has not run. */
    List<Request> left() {
        return requests.subList(answered, requests.size());
    }

    /** Whether these may name so many rows that they are better read side by side. */
    boolean namesSeveral() {
        return requests.size() - answered >= SideBySide.FEW
                || requests.get(answered).args().length > SideBySide.FEW;
    }

    /** The command that is next. */
    CommandTable.Entry next() {
        return requests.get(answered).entry();
    }

    /**
     * Runs requests up to the first that needs something for which no thread should wait; of that one nothing is left.
     *
     * @return what it needs: another batch to end, and this is called again then; a pause to end, or more heap; null if all have run
     */
    @Nullable
    Need run(Worker worker) {
        CommandBatch batch = worker.batch();
        worker.answersOnly(this);
        try {
            batch.wants().giveHeap(answered == 0 ? heapBytes : 0);
            while (answered < requests.size()) {
                Need missing = tryNext(worker);
                if (missing != null) {
                    return missing;
                }
                batch.wants().giveHeap(0);
                wanted.clear();
                rounds = 0;
                needsAllKeys = false;
                needsExclusive = false;
            }
            return null;
        } finally {
            finish(worker);
        }
    }

    /** Commits the rest, and leaves the batch as it was found. */
    private void finish(Worker worker) {
        worker.commit();
        durablePosition = Math.max(durablePosition, worker.takePosition());
        worker.answersOnly(null);
        worker.batch().abandon();
        worker.batch().wants().giveHeap(Long.MAX_VALUE);
    }

    /** Runs the next request; returns what it lacks, or null if it is answered. */
    private @Nullable Need tryNext(Worker worker) {
        try {
            return tryNext(worker, requests.get(answered));
        } catch (RuntimeException | Error e) {
            worker.abandon(e); // who knows what the command has left in the batch
            if (e instanceof OutcomeUnknownException) {
                session.wire().kill(); // it is not told an error for what the next start may bring back
            }
            answer(worker, Failures.reply(e, next().command().name(), session.id()));
            return null;
        }
    }

    private @Nullable Need tryNext(Worker worker, Request request) {
        CommandTable.Entry entry = request.entry();
        CommandBatch batch = worker.batch();
        long mostBytes = batch.handle().heapBytesMost();
        if (worker.requirements().runsOnce(session, entry) && batch.wants().givenBytes() < mostBytes) {
            return new BatchNeeds.Heap(mostBytes); // it has to run through
        }
        needsAllKeys |= worker.requirements().needsAllKeys(session, entry);
        needsExclusive |= worker.requirements().isExclusive(session, entry);
        if (!needsExclusive && entry.is(Flag.OFF_LOOP) && entry.is(Flag.ADMIN) && entry.onlyKey() == 0) {
            worker.commit();
            batch.wants()
                    .giveHeap(Long.MAX_VALUE); // SAVE reads all there is, a row at a time, and cannot be begun again
            return answered(worker, worker.runLocked(session, entry, request.args()));
        }
        while (!needsExclusive) {
            Reply reply = needsAllKeys
                    ? worker.runWithAllKeys(session, entry, request.args())
                    : worker.run(session, entry, request.args(), wanted);
            Need need = worker.need();
            if (reply != null || need instanceof Need.Until) {
                return reply == null ? parked(worker, need) : answered(worker, reply);
            }
            worker.commit();
            if (need instanceof BatchNeeds.Heap heap) {
                return more(heap, mostBytes);
            }
            if (need instanceof BatchNeeds.Key more) {
                wanted.add(more.key());
            }
            needsExclusive = need == Need.Place.ALONE || needsAllKeys;
            needsAllKeys = need == Need.Place.ALL_KEYS || ++rounds == MOST_ROUNDS;
        }
        return tryAlone(worker, request);
    }

    private @Nullable Need tryAlone(Worker worker, Request request) {
        CommandBatch batch = worker.batch();
        worker.commit();
        @Nullable Reply[] reply = new Reply[1];
        @Nullable Need[] pause = new Need[1];
        Runnable work = () -> {
            batch.begin(
                    System.currentTimeMillis()); // others may have kept it waiting, and times to live count from now
            pause[0] = worker.hold(session, request.entry(), request.args());
            if (pause[0] == null) {
                reply[0] = worker.runLocked(session, request.entry(), request.args());
            }
        };
        if (worker.requirements().preempts(session, request.entry())) {
            batch.handle().preempt(() -> batch.exclusively(System.currentTimeMillis(), work));
        } else {
            Obstacle inTheWay = batch.tryExclusively(System.currentTimeMillis(), work);
            if (inTheWay != null) {
                return parked(worker, inTheWay);
            }
        }
        Need missing = pause[0];
        if (missing == null && reply[0] == null) {
            if (worker.need() instanceof BatchNeeds.Heap heap) {
                missing = more(heap, batch.handle().heapBytesMost());
            } else if (worker.need() instanceof Need.Until later) {
                missing = later;
            }
        }
        if (missing == null) {
            missing = answered(worker, reply[0]);
        }
        worker.commit(); // it is committed; this tells the log's position
        return missing;
    }

    /** Much more heap than before: a command with many values finds out one by one. */
    private Need more(BatchNeeds.Heap wants, long mostBytes) {
        long more = heapBytes < FEW_BYTES ? 4 * heapBytes : 2 * heapBytes;
        return new BatchNeeds.Heap(Math.max(wants.bytes(), Math.min(more, mostBytes)));
    }

    /** Nobody should wait for a script that has run for long; whoever waits for something else does so without a thread. */
    private @Nullable Need parked(Worker worker, Need until) {
        if (until instanceof Obstacle inTheWay && busy.test(inTheWay.owner())) {
            refuse(worker);
            return null;
        }
        return until;
    }

    /** Answers the next request that a script has what it wants; the rest has not run. */
    void refuse(Worker worker) {
        answer(worker, worker.refuse(session, next(), BUSY));
    }

    private @Nullable Need answered(Worker worker, @Nullable Reply reply) {
        if (reply == null) {
            throw new IllegalStateException("a command that has everything needs " + worker.need());
        }
        answer(worker, reply);
        return null;
    }

    private void answer(Worker worker, Reply reply) {
        if (!session.isDeferred()) { // else it comes later
            boolean mayChange = worker.requirements().mayChange(next());
            try {
                worker.answer(this, reply, mayChange && worker.batch().isOpen());
            } catch (RuntimeException | Error e) {
                session.wire().kill(); // half a reply may be there
                throw e;
            }
        }
        answered++;
    }

    /** Answers everything that has no reply yet, after a failure that nobody expected. */
    void fail(Worker worker, Throwable failure) {
        while (answered < requests.size()) {
            answer(worker, Failures.reply(failure, next().command().name(), session.id()));
        }
    }

    /** What must be complete before {@link #complete}. */
    CompletableFuture<?> told() {
        return told;
    }

    /** Hands over the replies, and what has not run: the first of that is {@code missing} something. */
    void complete(@Nullable Need missing) {
        completion.done(replies, durablePosition, left(), missing);
    }
}
