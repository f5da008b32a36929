package io.cairn.server.net;

import io.cairn.engine.keyspace.Obstacle;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.resp.RequestTooLargeException;
import io.cairn.engine.rows.Need;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Reply;
import io.cairn.server.execution.Pause;
import io.cairn.server.execution.Request;
import io.cairn.server.execution.Requirements;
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
 * One client's requests under way: it takes them from the {@link RequestQueue}, has the loop's {@link Worker} run one after another, and
 * writes the replies into the {@link ReplyQueue}, until one has to wait.
 *
 * <pre>
 *   IDLE --a request is decoded--> READY --all sockets have been read--> RUNNING --no request is left--> IDLE
 *   RUNNING --others are to have their turn--> READY
 *   RUNNING --one has to wait--> a state that says for what --{@link Connection#endWaiting}--> IDLE --{@link Connection#resume}--> RUNNING
 *   LEAVING --the loop's turn ends--> ELSEWHERE
 * </pre>
 *
 * <p>In any state nothing is run while the client does not take its replies, nor once the connection is closing. What comes
 * meanwhile stays in the request queue.
 *
 * <p>On the way of a request {@link Worker} is next, and then {@link Loop}, which commits and has the replies sent.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class ClientRun {
    private static final Logger LOG = LoggerFactory.getLogger(ClientRun.class);
    private static final int MAX_FOLLOWERS = 64;

    /** When so many have run, it is the next client's turn. */
    private static final int RUN_AT_ONCE = 128;

    /** What becomes of the next request, or of the one that was begun. */
    enum State {
        /** None is known. */
        IDLE,
        /** It is decoded, and run when all sockets that are ready have been read, and those before it have had their turn. */
        READY,
        RUNNING,

        /** It is large, and there is no room for the rest of it in the heap yet. */
        TOO_LARGE,
        /** A pause holds it up (CLIENT PAUSE). */
        PAUSED,
        /** It would publish, and subscribers have enough to do; or write, and the disk has. */
        SLOWED,
        /** It goes to a thread of the pool at the end of the loop's turn. */
        LEAVING,
        /** A thread of the pool has it, and with it the session; or it waits for room in the heap to go there. */
        ELSEWHERE,
        /** It waits for what other clients do (BLPOP, WAIT). */
        DEFERRED;

        /** Whether nothing else is run until {@link Connection#endWaiting}. */
        boolean isWaiting() {
            return compareTo(RUNNING) > 0;
        }

        /** Whether it is run although the client has left. */
        boolean outlivesClient() {
            return this == READY || this == SLOWED || isElsewhere();
        }

        boolean isElsewhere() {
            return this == LEAVING || this == ELSEWHERE;
        }
    }

    private final Connection connection;
    private final Loop loop;
    private final Worker worker;
    private final Requirements requirements;
    private final RequestQueue requestQueue;
    private final RequestRoom room;
    private State state = State.IDLE;
    private long readyBytes;

    private List<Request> leaving = List.of();
    private boolean wasSlowed; // and the next command is not slowed down again
    private @Nullable Runnable early; // the answer to a command that has not come back from the pool yet
    private final Queue<Runnable> between = new ArrayDeque<>(0); // for when the session is back from the pool

    ClientRun(Connection connection, Loop loop, RequestQueue requestQueue, HeapShare share) {
        this.connection = connection;
        this.loop = loop;
        this.worker = loop.worker();
        this.requirements = worker.requirements();
        this.requestQueue = requestQueue;
        this.room = new RequestRoom(connection::inLoop, requestQueue, share);
    }

    State state() {
        return state;
    }

    RequestRoom room() {
        return room;
    }

    /** Whether the next request must wait. */
    boolean isHeldUp() {
        return state.isWaiting()
                || connection.replyQueue().isBlocked()
                || connection.session().isClosing();
    }

    /** Whether what comes is to be kept as it is. */
    boolean keepsInput() {
        return state == State.READY || state == State.RUNNING || isHeldUp();
    }

    /** Says that a request is decoded, and is run at the end of the loop's turn. */
    void ready() {
        beReady();
        loop.ready(connection);
    }

    private void beReady() {
        state = State.READY;
        readyBytes = connection.requestBytes();
    }

    /** What its requests took when it became ready: the loop adds it then, and takes it off again. */
    long readyBytes() {
        return readyBytes;
    }

    /** Nothing is waited for any more; {@link Connection#resume} runs on. */
    void endWaiting() {
        state = State.IDLE;
    }

    // ---- running

    /** Runs what the client has sent, until a request has to wait; nothing must hold it up. */
    void run() {
        state = State.RUNNING;
        requestQueue.open();
        try {
            do {
                runDecoded();
            } while (readsOn());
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

    /** Whether the next request goes on, of which the decoder has left the rest until there is room for it in the heap. */
    private boolean readsOn() {
        if (state != State.RUNNING || requestQueue.decoder().excessBytes() == 0 || !connection.isOpen() || isHeldUp()) {
            return false;
        }
        if (room.letIn(loop.heapBudget().isTight(), this::runOn)) {
            return true;
        }
        state = State.TOO_LARGE;
        return false;
    }

    private void runOn() {
        if (!connection.isGone()) {
            connection.endWaiting();
            connection.resume();
        }
    }

    private void runDecoded() {
        if (connection.session().subscriptions().any()) {
            loop.messages().handFirst();
        }
        try {
            for (int ran = 0; !isHeldUp(); ran++) {
                // One at least: what this client has sent may be the very reason why the turn goes on.
                if ((ran >= RUN_AT_ONCE || ran > 0 && loop.isTurnOver()) && isMoreDecoded()) {
                    beReady();
                    loop.readyLater(connection);
                    return;
                }
                ParsedRequest next = next();
                if (next == null) {
                    return;
                }
                admit(next.entry(), next.args());
                loop.sendIfMuch(connection);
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

    private boolean isMoreDecoded() {
        peek();
        return requestQueue.isDecoded();
    }

    /** Gives back the room that nothing takes any more; no request must be under way. */
    void giveBackRoom() {
        if (!room.isEmpty()
                && !connection.session().transaction().isOpen()
                && connection.replyQueue().heapBytes() < RequestDecoder.FREE_BYTES) {
            room.settle();
        }
    }

    /** The next request, or null if it is not there in full. */
    private @Nullable ParsedRequest next() {
        giveBackRoom();
        if (connection.session().transaction().isOpen()) {
            connection.account();
        }
        ParsedRequest request = peek();
        room.taken();
        requestQueue.take();
        return request;
    }

    /** The next request, which stays the next; null if it is not there in full, or if it is none. */
    private @Nullable ParsedRequest peek() {
        if (!requestQueue.isDecoded()) {
            boolean isLarge = requestQueue.decoder().allowedBytes() > 0;
            requestQueue.lookAhead(connection.session().isAuthenticated());
            room.noteShare(isLarge);
            if (requestQueue.aheadCount() > 1) {
                loop.fetch(connection);
            }
        }
        return requestQueue.peek();
    }

    private void admit(CommandTable.@Nullable Entry entry, byte[][] args) {
        Session session = connection.session();
        loop.markDirty(connection);
        loop.beginBatch();
        session.active(
                worker.batch().nowMillis(),
                entry == null ? Session.NO_COMMAND : entry.command().name());
        Reply answer = loop.services().admission().answer(worker.batch(), session, entry, args);
        if (entry == null && ParsedRequest.isHttp(args)) {
            LOG.warn(
                    "possible attack: a web page or another HTTP client sent a request, connection closed client={}"
                            + " address={}",
                    session.id(),
                    session.address());
            connection.kill();
        } else if (answer != null || entry == null) {
            refuse(entry, answer == null ? Reply.SILENT : answer);
        } else {
            run(entry, args);
        }
    }

    private void refuse(CommandTable.@Nullable Entry entry, Reply answer) {
        if (answer instanceof Reply.Error error) {
            loop.counters().error(error.text());
            if (entry != null) {
                worker.refused(entry);
            }
        }
        if (worker.author() != null) {
            loop.commit(); // what that client has changed itself it is told behind the reply
        }
        reply(answer, false);
    }

    private void run(CommandTable.Entry entry, byte[][] args) {
        Session session = connection.session();
        Need missing = loop.services().pause().hold(worker.batch(), session, entry, args);
        if (missing == null && !wasSlowed) {
            missing = loop.slows(entry);
        }
        wasSlowed = false;
        if (missing == null && requirements.mayChange(entry)) {
            session.wrote();
        }
        if (missing == null && (room.isLarge() || requirements.leavesLoop(session, entry, args))) {
            missing = Need.Place.DISK;
        }
        Reply reply = null;
        if (missing == null) {
            reply = worker.run(session, entry, args, List.of());
            missing = worker.need();
        }
        if (reply != null) {
            answer(entry, reply);
        } else {
            await(missing, new Request(entry, args));
        }
    }

    // ---- replies

    /** Answers a command that has run. Messages that it published to its own client follow the reply. */
    private void answer(CommandTable.Entry entry, Reply reply) {
        if (connection.session().isDeferred()) {
            defer();
        } else {
            reply(reply, requirements.mayChange(entry));
        }
        loop.answered(connection.session().subscriptions().any() && worker.hasPublished());
    }

    /** Writes a reply, if the client wants any. */
    private void reply(Reply reply, boolean isUncommitted) {
        loop.markDirty(connection); // a commit since the command began may have sent what was there
        worker.answer(connection, reply, isUncommitted);
    }

    /** Runs nothing more until the command is answered that waits for other clients. */
    private void defer() {
        state = State.DEFERRED;
        giveBackRoom(); // it may wait for ever, and must not keep others from what it was given
        connection.readOn();
    }

    /** Answers a command that has waited for other clients. */
    void answerDeferred(Deferral deferral, Reply reply, long durablePosition, boolean andClose) {
        Session session = connection.session();
        if (state.isElsewhere()) {
            early = () -> answerDeferred(deferral, reply, durablePosition, andClose);
        } else if (session.settle(deferral)) {
            if (andClose) {
                session.closeAfterReply();
            }
            if (reply instanceof Reply.Error error) {
                loop.endedWithError(session, error);
            }
            goOn(durablePosition, () -> reply(reply, false));
        }
    }

    /** Writes what a command is answered that held the client up, and runs what stands behind it. */
    private void goOn(long durablePosition, Runnable answer) {
        loop.renewTime(); // that of what ran elsewhere was later: no key comes to life again
        connection.endWaiting();
        if (connection.isGone()) {
            return;
        }
        loop.reach(durablePosition);
        loop.markDirty(connection);
        answer.run();
        loop.messages().handKept(connection);
        runBetween();
        loop.sendIfMuch(connection);
        connection.resume();
    }

    // ---- tasks between two commands

    /** Runs a task when no command is under way; if it has to wait for one, {@code meanwhile} at once. */
    void between(Runnable task, Runnable meanwhile) {
        if (state.isElsewhere()) {
            meanwhile.run();
            between.add(task);
        } else {
            task.run();
        }
    }

    /** Runs what had to wait for a command; its reply is written. */
    private void runBetween() {
        for (Runnable task = between.poll(); task != null; task = between.poll()) {
            task.run();
        }
    }

    // ---- waiting

    /** Has a request wait, of which nothing has run, for what it lacks. */
    private void await(Need missing, Request request) {
        if (missing instanceof Need.Until until && !(missing instanceof Obstacle)) {
            park(until, request);
        } else {
            leave(missing, request);
        }
    }

    /** Has the request run here when something is over. */
    private void park(Need.Until until, Request request) {
        State waiting = until instanceof Pause.Hold && loop.services().pause().isOn() ? State.PAUSED : State.SLOWED;
        sameRequest();
        putBack(request);
        room.putBack();
        state = waiting;
        loop.services()
                .scheduler()
                .park(
                        until,
                        () -> connection.inLoop(() -> {
                            if (state == waiting) { // else the client has left
                                wasSlowed = waiting == State.SLOWED;
                                connection.endWaiting();
                                connection.resume();
                                wasSlowed = false;
                            }
                        }));
    }

    /** Has the request go to a thread of the pool at the end of the turn, and what is pipelined behind it if that is plain. */
    private void leave(Need missing, Request request) {
        room.wants(missing);
        state = State.LEAVING;
        leaving = new ArrayList<>();
        leaving.add(request);
        loop.leaves(this);
        if (request.entry().isPlain()) {
            follow();
        }
    }

    /**
     * Takes along what is pipelined behind a command that goes to the pool, as far as it is plain: it neither
     * changes nor needs anything of the session that the commands before it might change.
     */
    private void follow() {
        Session session = connection.session();
        while (leaving.size() < MAX_FOLLOWERS
                && !session.transaction().isOpen()
                && !session.slots().isAsking()) {
            ParsedRequest next = peek();
            if (next == null) {
                return;
            }
            CommandTable.Entry entry = next.entry();
            byte[][] args = next.args();
            if (entry == null
                    || !entry.isPlain()
                    || loop.services().pause().hold(worker.batch(), session, entry, args) != null
                    || session.denies(entry, args) != null // it is refused, and that is counted, when its turn comes
                    || loop.services().admission().answer(worker.batch(), session, entry, args) != null) {
                return;
            }
            if (requirements.mayChange(entry)) {
                session.wrote();
            }
            leaving.add(new Request(entry, args));
            requestQueue.take();
        }
    }

    /** Hands the requests over that leave; what precedes them is committed. */
    void submit() {
        state = State.ELSEWHERE;
        List<Request> requests = leaving;
        leaving = List.of();
        loop.counters().commandsOffLoop.add(requests.size());
        boolean writes = requests.stream().anyMatch(each -> requirements.mayChange(each.entry()));
        room.whenLetIn(
                writes,
                bytes -> loop.services()
                        .scheduler()
                        .submit(
                                connection.session(),
                                requests,
                                bytes,
                                (replies, upTo, left, missing) ->
                                        connection.inLoop(() -> ranElsewhere(requests, replies, upTo, left, missing))));
    }

    /**
     * Takes the replies, and what did not run. Messages that arrived for the client meanwhile follow the replies.
     */
    private void ranElsewhere(
            List<Request> requests,
            ReplyBuffer replies,
            long durablePosition,
            List<Request> left,
            @Nullable Need missing) {
        boolean isAgain = left.size() == requests.size();
        if (isAgain) {
            sameRequest();
        }
        for (int i = left.size() - 1; i >= 0; i--) {
            putBack(left.get(i));
        }
        room.cameBack(!left.isEmpty(), isAgain, missing);
        loop.messages().handFirst();
        state = State.IDLE;
        goOn(durablePosition, () -> {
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
        requestQueue.putBack(new ParsedRequest(request.entry(), args, Call.heapBytes(args)));
    }

    /** Says that the next request is the one that was begun: what held for it alone still does. */
    private void sameRequest() {
        Session session = connection.session();
        session.slots().sameRequest(session.transaction().isOpen());
    }
}
