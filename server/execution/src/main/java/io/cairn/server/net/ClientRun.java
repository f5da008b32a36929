package io.cairn.server.net;

import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.resp.RequestTooLargeException;
import io.cairn.engine.rows.Need;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Reply;
import io.cairn.server.execution.Completion;
import io.cairn.server.execution.Pause;
import io.cairn.server.execution.Request;
import io.cairn.server.execution.RequestWait;
import io.cairn.server.execution.Requirements;
import io.cairn.server.execution.Scheduler;
import io.cairn.server.execution.SimpleRun;
import io.cairn.server.execution.Worker;
import io.cairn.server.heap.HeapShare;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.session.Deferral;
import io.cairn.server.session.Session;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the requests of one client. It takes them from the {@link RequestQueue}, runs them in order on the loop's
 * {@link Worker}, and writes the replies to the {@link ReplyQueue}, until a request has to wait. Simple commands that
 * follow one of their kind skip most steps of that path ({@link SimpleRun}).
 *
 * <pre>
 *   IDLE --request decoded--> READY --all sockets read--> RUNNING --no request left--> IDLE
 *   RUNNING --yields to other clients--> READY
 *   RUNNING --must wait--> (waiting) --{@link Connection#endWaiting}--> IDLE --{@link Connection#resume}--> RUNNING
 *   SUBMITTING --end of the loop iteration--> SUBMITTED
 * </pre>
 *
 * <p>In any state, nothing runs while the client is not reading its replies, while too many of them wait for replicas,
 * or once the connection is closing. Input that arrives meanwhile stays in the request queue.
 *
 * <p>The next steps in the request path are {@link Worker} and then {@link Loop}, which commits and sends the replies.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class ClientRun {
    private static final Logger LOG = LoggerFactory.getLogger(ClientRun.class);
    private static final int MAX_FOLLOWERS = 64;
    private static final int MAX_UNCONFIRMED_BYTES = 64 << 10;

    /** Number of commands after which a client yields to the next one. */
    private static final int RUN_AT_ONCE = 128;

    /** The state of the next request, or of the one in progress. */
    enum State {
        /** No request is pending. */
        IDLE,
        /** Decoded; it runs after all ready sockets have been read and earlier clients have run. */
        READY,
        RUNNING,

        /** Large, and waiting for a heap reservation for the rest of its arguments. */
        TOO_LARGE,
        /** Suspended by CLIENT PAUSE. */
        PAUSED,
        /** Throttled by pub/sub or disk back-pressure. */
        THROTTLED,
        /** To be submitted to the worker pool at the end of the loop iteration. */
        SUBMITTING,
        /**
         * Owned by a pool thread together with the session, or waiting for a heap reservation before it is submitted.
         */
        SUBMITTED,
        /** Blocked (BLPOP, WAIT). */
        DEFERRED;

        /** Whether nothing else runs until {@link Connection#endWaiting}. */
        boolean isWaiting() {
            return compareTo(RUNNING) > 0;
        }

        /** Whether the request still runs after the client has disconnected. */
        boolean outlivesClient() {
            return this == READY || this == TOO_LARGE || this == THROTTLED || isOffloaded();
        }

        boolean isOffloaded() {
            return this == SUBMITTING || this == SUBMITTED;
        }
    }

    private final Connection connection;
    private final Loop loop;
    private final Worker worker;
    private final SimpleRun simpleRun;
    private final Requirements requirements;
    private final RequestQueue requestQueue;
    private final RequestReservation reservation;
    private State state = State.IDLE;
    private long readyBytes;

    private List<Request> offloaded = List.of();
    private boolean wasThrottled; // exempts the next command from throttling
    private boolean mayReturn; // the offloaded commands can run on this loop once their rows are cached, but only once
    private int offloadedBefore; // how many of them have been on the pool, and are counted
    private @Nullable Runnable early; // a deferred reply that arrived before the command returned from the pool
    private final Queue<Runnable> between = new ArrayDeque<>(0); // run when the session returns from the pool

    ClientRun(Connection connection, Loop loop, RequestQueue requestQueue, HeapShare share) {
        this.connection = connection;
        this.loop = loop;
        this.worker = loop.worker();
        this.simpleRun = new SimpleRun(worker, loop.services().admission(), connection);
        this.requirements = worker.requirements();
        this.requestQueue = requestQueue;
        this.reservation = new RequestReservation(connection::inLoop, requestQueue, share);
    }

    State state() {
        return state;
    }

    RequestReservation reservation() {
        return reservation;
    }

    /** Whether the next request must wait. */
    boolean mustWait() {
        return state.isWaiting()
                || connection.replyQueue().isBlocked()
                || holdsTooMuch()
                || connection.session().isClosing();
    }

    /** Whether replicas must confirm earlier replies before more are produced. */
    private boolean holdsTooMuch() {
        ReplyQueue replies = connection.replyQueue();
        return !replies.unconfirmed().isEmpty()
                && (replies.heldBytes() > MAX_UNCONFIRMED_BYTES
                        || loop.heapBudget().isTight());
    }

    /** Whether new input must be buffered without decoding. */
    boolean keepsInput() {
        return state == State.READY || state == State.RUNNING || mustWait();
    }

    /** Schedules a decoded request for the end of the loop iteration. */
    void ready() {
        beReady();
        loop.ready(connection);
    }

    private void beReady() {
        state = State.READY;
        readyBytes = connection.requestBytes();
    }

    /** Size of the requests when the client became ready. The loop adds this amount and later subtracts it. */
    long readyBytes() {
        return readyBytes;
    }

    /** Leaves the waiting state; {@link Connection#resume} continues execution. */
    void endWaiting() {
        state = State.IDLE;
    }

    // ---- running

    /** Runs the client's requests until one has to wait. The client must not be waiting already. */
    void run() {
        state = State.RUNNING;
        requestQueue.open();
        try {
            do {
                runDecoded();
            } while (canResumeDecoding());
        } catch (RuntimeException | Error e) {
            connection.failed(e);
        } finally {
            requestQueue.close();
            if (state == State.RUNNING) {
                state = State.IDLE;
            }
            if (connection.session().isClosing()) {
                requestQueue.clear();
            }
            connection.account();
        }
        loop.ran(connection);
    }

    /** Whether decoding can continue with a request that the decoder suspended for lack of a heap reservation. */
    private boolean canResumeDecoding() {
        if (state != State.RUNNING || requestQueue.decoder().excessBytes() == 0 || mustWait()) {
            return false;
        }
        if (!connection.isOpen()) {
            return requestQueue.allowBuffered();
        }
        if (reservation.grant(loop.heapBudget().isTight(), this::resumeDecoding)) {
            return true;
        }
        state = State.TOO_LARGE;
        return false;
    }

    private void resumeDecoding() {
        connection.endWaiting();
        connection.resume();
    }

    private void runDecoded() {
        if (connection.session().subscriptions().any()) {
            loop.messages().handFirst();
        }
        simpleRun.reset();
        try {
            for (int ran = 0; !mustWait(); ran++) {
                // Run at least one command: this client's input may be what keeps the iteration from ending.
                if (((ran >= RUN_AT_ONCE || (ran > 0 && loop.isIterationOver())) && isMoreDecoded())
                        || (loop.isRunningReads() && isWriteNext())) {
                    beReady();
                    loop.readyLater(connection);
                    return;
                }
                if (loop.maySaveCommit() && isReadOfUncommittedNext()) {
                    beReady();
                    loop.readyAfterCommit(connection);
                    return;
                }
                ParsedRequest next = next();
                if (next == null) {
                    return;
                }
                admit(next.entry(), next.args(), next.waited());
                loop.flushIfLarge(connection);
                ran += runSimple(RUN_AT_ONCE - ran - 1);
            }
        } catch (ProtocolException e) {
            if (e instanceof RequestTooLargeException) {
                loop.counters().queryLimitDisconnections.increment();
            }
            loop.counters().error(e.reply());
            reply(Reply.error(e.reply()), false);
            connection.session().closeAfterReply();
        }
    }

    /** Executes up to {@code max} decoded requests as a run, and returns their number. */
    private int runSimple(int max) {
        ParsedRequest next = requestQueue.peek();
        CommandTable.Entry entry = next == null ? null : next.entry();
        if (entry == null || mustWait() || reservation.isLarge() || !loop.mayBeginRun() || !simpleRun.begin(entry)) {
            return 0;
        }
        int ran = 0;
        CommandTable.Entry last = null;
        try {
            while (ran < max
                    && next != null
                    && entry != null
                    && simpleRun.tryExecute(entry, next.args(), next.waited())) {
                requestQueue.take();
                ran++;
                last = entry;
                next = loop.answeredInRun(connection) ? requestQueue.peek() : null;
                entry = next == null ? null : next.entry();
            }
        } finally {
            simpleRun.end();
        }
        if (last != null) {
            connection.session().active(loop.batchMillis(), last.command().name());
            loop.endedRun(connection);
        }
        return ran;
    }

    private boolean isWriteNext() {
        ParsedRequest next = requestQueue.peek();
        CommandTable.Entry entry = next == null ? null : next.entry();
        return entry != null && requirements.mayChange(entry);
    }

    private boolean isReadOfUncommittedNext() {
        ParsedRequest next = requestQueue.peek();
        CommandTable.Entry entry = next == null ? null : next.entry();
        return next != null && entry != null && worker.readsUncommitted(connection.session(), entry, next.args());
    }

    private boolean isMoreDecoded() {
        peek();
        return requestQueue.isDecoded();
    }

    /** Releases the heap reservation that is no longer needed. No request may be in progress. */
    void releaseReservation() {
        if (!reservation.isEmpty() && !connection.replyQueue().holds(RequestDecoder.FREE_BYTES)) {
            reservation.settle(connection.session().transaction().heapBytes());
        }
    }

    /** Takes the next request; returns null if it is incomplete, or if the client is evicted instead. */
    private @Nullable ParsedRequest next() {
        releaseReservation();
        if (connection.session().transaction().isOpen()) {
            connection.account();
            if (loop.heapBudget()
                    .isTooMuchQueued(connection.session().transaction().heapBytes())) {
                connection.end(
                        "transaction exceeds the client heap limit (maxmemory-clients)",
                        loop.counters().evictedClients);
                return null;
            }
        }
        ParsedRequest request = peek();
        reservation.taken();
        requestQueue.take();
        return request;
    }

    /** Returns the next request without taking it, or null if it is incomplete or malformed. */
    private @Nullable ParsedRequest peek() {
        if (!requestQueue.isDecoded()) {
            boolean isLarge = requestQueue.decoder().allowedBytes() > 0;
            requestQueue.lookAhead(connection.session().isAuthenticated());
            reservation.noteShare(isLarge);
            if (requestQueue.aheadCount() > 1) {
                loop.touch(connection);
            }
        }
        return requestQueue.peek();
    }

    private void admit(CommandTable.@Nullable Entry entry, byte[][] args, @Nullable RequestWait waited) {
        Session session = connection.session();
        if (loop.services().admission().needsCommit(worker.batch(), entry)) {
            loop.commit();
        }
        loop.markDirty(connection);
        loop.beginBatch();
        session.active(
                loop.batchMillis(),
                entry == null ? Session.NO_COMMAND : entry.command().name());
        simpleRun.admitting();
        Pause pause = loop.services().pause();
        if (pause.changesRole() && entry != null && loop.services().admission().redirect(session, entry) != null) {
            // The successor would redirect the client back until it has taken over, which may never happen.
            park(new Pause.Hold(() -> !pause.changesRole()), Request.of(entry, args, waited));
            return;
        }
        Reply answer = loop.services().admission().answer(worker.batch(), session, entry, args);
        if (entry == null && ParsedRequest.isHttp(args)) {
            LOG.warn(
                    "possible attack: received an HTTP request, perhaps from a web page; connection closed client={}"
                            + " address={}",
                    session.id(),
                    session.address());
            connection.kill();
        } else if (answer != null || entry == null) {
            refuse(entry, answer == null ? Reply.SILENT : answer);
        } else {
            run(entry, args, waited);
        }
    }

    private void refuse(CommandTable.@Nullable Entry entry, Reply answer) {
        simpleRun.reset();
        if (answer instanceof Reply.Error error) {
            loop.counters().error(error.text());
            if (entry != null) {
                worker.refused(entry);
            }
        }
        if (worker.author() != null) {
            loop.commit(); // invalidations for the client's own writes directly follow their reply
        }
        reply(answer, false);
    }

    private void run(CommandTable.Entry entry, byte[][] args, @Nullable RequestWait waited) {
        Session session = connection.session();
        Need missing = loop.services().pause().hold(worker.batch(), session, entry, args);
        if (missing == null && !wasThrottled && requestQueue.returned() == 0) {
            missing = loop.throttle(entry);
        }
        wasThrottled = false;
        if (missing == null && requirements.mayChange(entry)) {
            session.wrote();
        }
        if (missing == null && (reservation.isLarge() || requirements.leavesLoop(session, entry, args))) {
            missing = Need.Place.DISK;
        }
        Reply reply = null;
        mayReturn = false;
        if (missing == null) {
            worker.resume(waited);
            reply = worker.run(session, entry, args, List.of());
            missing = worker.need();
            mayReturn =
                    requestQueue.returned() == 0 && (missing == Need.Place.DISK || missing instanceof BlockingBatch);
        }
        if (reply != null) {
            simpleRun.executed(entry, reply);
            answer(entry, reply);
        } else {
            await(missing, Request.of(entry, args, waited));
        }
    }

    // ---- replies

    /** Answers an executed command. Messages that it published to its own client follow the reply. */
    private void answer(CommandTable.Entry entry, Reply reply) {
        if (connection.session().isDeferred()) {
            defer();
        } else {
            reply(reply, requirements.mayChange(entry));
        }
        loop.answered(connection.session().subscriptions().any() && worker.hasPublished());
    }

    /** Writes a reply unless the client has turned replies off. */
    private void reply(Reply reply, boolean isUncommitted) {
        loop.markDirty(connection); // a commit during the command may have flushed the queue
        worker.answer(connection, reply, isUncommitted);
    }

    /** Suspends execution until the blocked command is answered. */
    private void defer() {
        state = State.DEFERRED;
        releaseReservation(); // it may block forever and must not keep its reservation
        connection.resumeReading();
    }

    /** Implements {@link Connection#reserveForReply}, unless the command has been answered or abandoned meanwhile. */
    void reserveForDeferred(Deferral deferral, long bytes, Runnable granted) {
        if (!connection.session().isDeferredBy(deferral)) {
            return;
        }
        if (bytes == 0) {
            releaseReservation();
        }
        reservation.request(new BatchNeeds.Heap(bytes));
        reservation.whenGranted(false, _ -> granted.run());
    }

    /** Answers a blocked command. */
    void answerDeferred(Deferral deferral, Reply reply, long durablePosition, boolean andClose) {
        Session session = connection.session();
        if (state.isOffloaded()) {
            early = () -> answerDeferred(deferral, reply, durablePosition, andClose);
        } else if (session.settle(deferral)) {
            reservation.withdraw();
            if (andClose) {
                session.closeAfterReply();
            }
            if (reply instanceof Reply.Error error) {
                loop.endedWithError(session, error);
            }
            answerAndResume(durablePosition, () -> reply(reply, false));
        }
    }

    /** Writes the reply that the client was waiting for and runs the requests after it. */
    private void answerAndResume(long durablePosition, Runnable answer) {
        connection.endWaiting();
        if (connection.isGone()) {
            return;
        }
        loop.reach(durablePosition);
        loop.markDirty(connection);
        answer.run();
        loop.messages().handKept(connection);
        runBetween();
        loop.flushIfLarge(connection);
        connection.resume();
    }

    // ---- tasks between commands

    /** Runs a task when no command is in progress. If the task has to wait, runs {@code meanwhile} immediately. */
    void between(Runnable task, Runnable meanwhile) {
        if (state.isOffloaded()) {
            meanwhile.run();
            between.add(task);
        } else {
            task.run();
        }
    }

    /** Runs the tasks that waited for a command, after its reply has been written. */
    private void runBetween() {
        for (Runnable task = between.poll(); task != null; task = between.poll()) {
            task.run();
        }
    }

    // ---- waiting

    /** Makes a request that has had no effect yet wait for what it needs. */
    private void await(Need missing, Request request) {
        if (missing instanceof Need.Until until && !(missing instanceof BlockingBatch)) {
            park(until, request);
        } else {
            offload(missing, request);
        }
    }

    /** Parks the request and retries it on this event loop when the condition is over. */
    private void park(Need.Until until, Request request) {
        Pause pause = loop.services().pause();
        State waiting = until instanceof Pause.Hold && (pause.isOn() || pause.holdsConsumers())
                ? State.PAUSED
                : State.THROTTLED;
        sameRequest();
        putBack(request);
        reservation.putBack();
        state = waiting;
        loop.services()
                .scheduler()
                .park(
                        until,
                        () -> connection.inLoop(() -> {
                            if (state == waiting) { // otherwise the client has disconnected
                                wasThrottled = waiting == State.THROTTLED;
                                connection.endWaiting();
                                connection.resume();
                                wasThrottled = false;
                            }
                        }));
    }

    /** Marks the request for the worker pool, with the commands pipelined after it that use only declared keys. */
    private void offload(Need missing, Request request) {
        reservation.request(missing);
        state = State.SUBMITTING;
        offloaded = new ArrayList<>();
        offloaded.add(request);
        offloadedBefore = requestQueue.returned();
        loop.offload(this);
        if (request.entry().usesOnlyDeclaredKeys()) {
            follow();
        }
    }

    /**
     * Adds the pipelined commands that follow, as long as they are plain: they neither change session state nor depend
     * on session state that earlier commands might change.
     */
    private void follow() {
        Session session = connection.session();
        while (offloaded.size() < MAX_FOLLOWERS
                && !session.transaction().isOpen()
                && !session.slots().isAsking()) {
            ParsedRequest next = peek();
            if (next == null) {
                return;
            }
            CommandTable.Entry entry = next.entry();
            byte[][] args = next.args();
            if (entry == null
                    || !entry.usesOnlyDeclaredKeys()
                    || loop.services().pause().hold(worker.batch(), session, entry, args) != null
                    || session.denies(entry, args) != null // it is rejected and counted later, in order
                    || loop.services().admission().answer(worker.batch(), session, entry, args) != null) {
                return;
            }
            if (requirements.mayChange(entry)) {
                session.wrote();
            }
            offloaded.add(Request.of(entry, args, next.waited()));
            requestQueue.take();
        }
    }

    /** Submits the marked requests to the pool. The preceding commands have been committed. */
    void submit() {
        state = State.SUBMITTED;
        List<Request> requests = offloaded;
        offloaded = List.of();
        loop.counters().commandsOffLoop.add(requests.size() - Math.min(requests.size(), offloadedBefore));
        boolean writes = requests.stream().anyMatch(each -> requirements.mayChange(each.entry()));
        Scheduler scheduler = loop.services().scheduler();
        Completion completion = (replies, upTo, left, missing) ->
                connection.inLoop(() -> completedOnPool(requests, replies, upTo, left, missing));
        reservation.whenGranted(
                writes, bytes -> scheduler.submit(connection.session(), requests, bytes, mayReturn, completion));
    }

    /**
     * Receives the replies and the unexecuted requests from the pool. Messages that arrived for the client meanwhile
     * follow the replies.
     */
    private void completedOnPool(
            List<Request> requests,
            ReplyBuffer replies,
            long durablePosition,
            List<Request> left,
            @Nullable Need missing) {
        boolean isRetry = left.size() == requests.size();
        if (isRetry) {
            sameRequest();
        }
        for (int i = left.size() - 1; i >= 0; i--) {
            putBack(left.get(i));
        }
        if (missing == Completion.PREFETCHED) {
            requestQueue.markReturned(left.size());
        }
        reservation.returnedFromPool(!left.isEmpty(), isRetry, missing);
        loop.messages().handFirst();
        state = State.IDLE;
        answerAndResume(durablePosition, () -> {
            connection.out().append(replies);
            if (connection.session().isDeferred()) {
                defer();
            }
        });
        Runnable settlement = early;
        if (settlement != null) {
            early = null;
            settlement.run();
        }
    }

    private void putBack(Request request) {
        byte[][] args = request.args();
        requestQueue.putBack(new ParsedRequest(request.entry(), args, Call.heapBytes(args), request.waited()));
    }

    /** Marks the next request as a retry, so that per-request state (ASKING) still applies. */
    private void sameRequest() {
        Session session = connection.session();
        session.slots().sameRequest(session.transaction().isOpen());
    }
}
