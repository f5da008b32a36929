package io.cairn.server.net;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.StorageException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.execution.Worker;
import io.cairn.server.heap.HeapBudget;
import io.cairn.server.session.Session;
import io.cairn.server.stats.Counters;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadEventLoop;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves all connections of one event loop, in turns: a task that runs when all sockets that were ready have been read.
 *
 * <ol>
 *   <li>It has the requests of each connection run ({@link ClientRun}). Keys are held only meanwhile, not while sockets are read.
 *   <li>It commits them, once.
 *   <li>It sends the replies ({@link ReplyGate}), from each connection's {@link ReplyQueue}.
 *   <li>Commands that need the disk go to the {@linkplain io.cairn.server.execution.Scheduler pool}: not earlier, so that they see
 *       what their connection wrote before.
 * </ol>
 *
 * <p>On the way of a request {@link ReplyGate} is next.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
final class Loop {
    private static final Logger LOG = LoggerFactory.getLogger(Loop.class);

    /** Replies and messages of so many bytes are sent before the turn ends. */
    static final int MAX_REPLY_BYTES =
            (int) Math.min(1 << 20, Runtime.getRuntime().maxMemory() / 1024);

    /** Of all connections: requests that wait for the other sockets to be read, and replies that wait for the end of the turn. */
    private static final int MAX_TURN_BYTES = 4 * MAX_REPLY_BYTES;

    private static final int MAX_COMMANDS_PER_COMMIT = 8192;

    // When a turn has had so many commands, or they took so long, the others wait until sockets were read and new
    // clients let in.
    static final int MAX_COMMANDS_PER_TURN = 1024;
    private static final long MAX_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final int MAX_EVENTS_PER_COMMIT = 16;
    private static final int MOST_TOLD = 10; // of connections that were closed within a second

    // How long a publisher waits for subscribers, at most.
    private static final long MOST_SLOWED_MILLIS = 1000;
    private static final long TIGHT_MILLIS = 10;

    private final LoopServices services;
    private final SingleThreadEventLoop eventLoop;
    private final Worker worker;
    private final Runnable endOfTurn = this::endTurn;
    private final Runnable nextTurn = this::scheduleEnd;
    private final RequestFetch fetching;

    private final Set<Connection> connections = new HashSet<>();
    private final Queue<Connection> dismissed = new ConcurrentLinkedQueue<>();
    private final Deque<Connection> ready = new ArrayDeque<>();
    private final Deque<Connection> unfinished = new ArrayDeque<>(); // have had a turn, and more to run
    private final List<ClientRun> leaving = new ArrayList<>(); // their next commands go to the pool
    private final AtomicInteger fullPushQueues;
    private final ReplyGate gate;
    private final PushDelivery messages;
    private final ReusableArrays arrays = new ReusableArrays();
    private final Traffic traffic;
    private boolean endScheduled;
    private boolean isUnfinishedDue; // none of those came to run in the last turn
    private int closings;
    private long toldMillis;
    private int uncommittedCommands;
    private int turnCommands; // since the last turn began to end
    private long busyNanos; // that the worker had taken by then
    private long readyBytes; // of requests that are ready
    private long unsentBytes; // of replies in this batch

    /** A loop; {@code fullPushQueues} counts those of all loops. */
    Loop(LoopServices services, EventLoop eventLoop, AtomicInteger fullPushQueues) {
        this.services = services;
        this.eventLoop = (SingleThreadEventLoop) eventLoop;
        this.fullPushQueues = fullPushQueues;
        this.traffic = new Traffic(services.counters());
        this.gate = new ReplyGate(services.durability(), eventLoop);
        this.messages = new PushDelivery(this, gate, fullPushQueues);
        this.worker = services.worker(new CommandBatch(services.handle(), false));
        this.fetching = new RequestFetch(services.handle());
        eventLoop.execute(worker::begin);
    }

    EventLoop eventLoop() {
        return eventLoop;
    }

    LoopServices services() {
        return services;
    }

    /** What runs the commands of this loop. */
    Worker worker() {
        return worker;
    }

    /** Messages to the loop's connections. */
    PushDelivery messages() {
        return messages;
    }

    // ---- connections

    Session opened(Connection connection) {
        connections.add(connection);
        Channel channel = connection.channel();
        Clients clients = services.clients();
        Session session = new Session(
                services.sessions().newId(),
                connection,
                SocketNames.of(channel.remoteAddress(), channel.localAddress()),
                SocketNames.of(channel.localAddress(), channel.remoteAddress()),
                System.currentTimeMillis(),
                clients.newcomer(),
                services.sessions().cursors());
        services.sessions().add(session);
        connection
                .decoder()
                .limits(
                        clients.maxBulkBytes(),
                        clients.maxRequestBytes(),
                        RequestRoom.largestRequest(services.heapBudget()));
        return session;
    }

    void closed(Connection connection) {
        if (connections.remove(connection)) {
            Session session = connection.session();
            session.watched().clear();
            session.tracking(null);
            session.transaction().close();
            services.sessions().remove(session);
            services.clients().closed(session);
        }
    }

    /** Ends connections that let too much wait, or have been idle for too long; call it on the event loop, now and then. */
    void look(long nowMillis) {
        if (nowMillis - toldMillis > TimeUnit.SECONDS.toMillis(1)) {
            if (closings > MOST_TOLD) {
                LOG.warn("further connections were closed for the like reasons count={}", closings - MOST_TOLD);
            }
            toldMillis = nowMillis;
            closings = 0;
        }
        long maxIdleMillis = TimeUnit.SECONDS.toMillis(services.clients().idleSeconds());
        for (Connection connection : connections) {
            connection.endIfOverrun(nowMillis);
            if (maxIdleMillis > 0) {
                connection.endIfIdle(nowMillis, maxIdleMillis);
            }
        }
    }

    /** Has a connection end soon, because it holds too much; from any thread. */
    void dismiss(Connection connection) {
        dismissed.add(connection);
        connection.inLoop(this::endDismissed);
    }

    /** Ends the connections that were dismissed; to be called before more comes, or there would be more than clients may hold. */
    void endDismissed() {
        for (Connection next = dismissed.poll(); next != null; next = dismissed.poll()) {
            next.endDismissed();
        }
    }

    /** Whether the log is told of one more connection that was closed; a crowd of them is counted. */
    boolean mayTell() {
        return ++closings <= MOST_TOLD;
    }

    HeapBudget heapBudget() {
        return services.heapBudget();
    }

    CommandTable table() {
        return services.table();
    }

    Clients clients() {
        return services.clients();
    }

    Counters counters() {
        return services.counters();
    }

    Traffic traffic() {
        return traffic;
    }

    ReusableArrays arrays() {
        return arrays;
    }

    // ---- requests

    /** A connection has requests: they run when all sockets that are ready have been read, in the order of these calls. */
    void ready(Connection connection) {
        add(ready, connection);
        if (readyBytes > MAX_TURN_BYTES) {
            endTurn(); // or a crowd of clients would have the heap full of requests before the first of them runs
        }
    }

    /** A connection has requests left for which this turn is too short. */
    void readyLater(Connection connection) {
        add(unfinished, connection);
    }

    private void add(Deque<Connection> waiting, Connection connection) {
        waiting.add(connection);
        readyBytes += connection.readyBytes();
        scheduleEnd();
    }

    /** Whether no further command is to run before sockets have been read again; but not if that would fill the heap with requests. */
    boolean isTurnOver() {
        return (turnCommands >= MAX_COMMANDS_PER_TURN || worker.busyNanos() - busyNanos >= MAX_TURN_NANOS)
                && readyBytes <= MAX_TURN_BYTES;
    }

    /** Has the rows brought near that the next requests of a connection will ask for. */
    void fetch(Connection connection) {
        fetching.run(List.of(connection));
    }

    /** A command is about to run: opens the batch, unless it is. */
    void beginBatch() {
        turnCommands++;
        CommandBatch batch = worker.batch();
        if (!batch.isOpen()) {
            batch.begin(System.currentTimeMillis());
            if (services.clients().mustMakeRoom()) {
                services.clients().makeRoom(batch);
                commit();
                batch.begin(System.currentTimeMillis());
            }
        }
    }

    /** Takes the present time for that of the open batch. */
    void renewTime() {
        if (worker.batch().isOpen()) {
            worker.batch().begin(System.currentTimeMillis());
        }
    }

    /**
     * What a publisher waits for, or null: until the other loops have handed over what they have, at most a second, or, where clients hold much of
     * the heap, for a moment.
     */
    Need.@Nullable Until slows(CommandTable.Entry entry) {
        if (slowingMillis() == 0 || !publishes(entry)) {
            return null;
        }
        long sinceMillis = System.currentTimeMillis();
        return () -> System.currentTimeMillis() - sinceMillis >= slowingMillis();
    }

    private long slowingMillis() {
        if (fullPushQueues.get() > 0) {
            return MOST_SLOWED_MILLIS;
        }
        return services.heapBudget().isTight() ? TIGHT_MILLIS : 0;
    }

    private boolean publishes(CommandTable.Entry entry) {
        return services.counters().isMonitored()
                || entry.is(Flag.MAY_REPLICATE)
                || worker.requirements().isExec(entry)
                || entry.is(Flag.WRITE) && services.handle().wantedEvents() != 0;
    }

    /** A command was answered; {@code isHeard}: its client hears what it has published, and that must go out at once. */
    void answered(boolean isHeard) {
        if (++uncommittedCommands >= MAX_COMMANDS_PER_COMMIT
                || worker.batch().events().size() >= MAX_EVENTS_PER_COMMIT
                || isHeard) {
            commit();
        }
    }

    /** Requests of a connection have run. */
    void ran(Connection connection) {
        endDismissed();
        unsentBytes += connection.replyQueue().writtenBytes();
        if (unsentBytes > MAX_TURN_BYTES) {
            finishBatch(); // or a crowd of clients would have the heap full of replies that they are ready to take
        }
    }

    /** Sends everything if a connection's replies are large: a reader too slow is noticed between two requests, before more is made. */
    void sendIfMuch(Connection connection) {
        if (connection.out().position() > MAX_REPLY_BYTES) {
            finishBatch();
        }
    }

    /** A client's requests go to the pool at the end of the turn. */
    void leaves(ClientRun run) {
        leaving.add(run);
    }

    /** Counts the error that ends a waiting: when the command ran, it was none. */
    void endedWithError(Session session, Reply.Error error) {
        services.counters().error(error.text());
        CommandTable.Entry entry = table().named(session.lastCommand().getBytes(StandardCharsets.UTF_8));
        if (entry != null) {
            worker.failedLater(entry);
        }
    }

    // ---- messages

    /** Takes a message to one of the loop's connections; from any thread. */
    void post(PushQueue.Mail mail) {
        messages.post(mail);
    }

    /** Sends what is no reply, before others are answered. */
    void push(Connection connection, Reply text) {
        if (!connection.isGone()) {
            gate.addFirst(connection.replyQueue());
            scheduleEnd();
            messages.write(connection, text);
        }
    }

    /** Completes {@code sent} when everything is sent that is written by now. */
    void whenSent(CompletableFuture<?> sent) {
        gate.whenSent(sent);
        scheduleEnd();
    }

    // ---- the end of a turn

    /** Says that what is sent next tells of the log up to a position. */
    void reach(long upTo) {
        gate.reach(upTo);
    }

    /** Notes that a client is sent something. */
    void markDirty(PushQueue.Receiver client) {
        gate.add(client.replyQueue());
        scheduleEnd();
    }

    private void scheduleEnd() {
        if (!endScheduled) {
            endScheduled = true;
            eventLoop.execute(endOfTurn);
        }
    }

    private void endTurn() {
        endScheduled = true; // what is written or left from here on is seen to here
        try {
            runReady();
        } finally {
            endScheduled = false;
            finishBatch();
            if (!ready.isEmpty() || !unfinished.isEmpty()) {
                eventLoop.executeAfterEventLoopIteration(nextTurn); // which begins with the sockets
            }
        }
    }

    /** Runs what clients have sent, as far as a turn goes: first what has just come, then the rest of long pipelines, at least in every other turn. */
    private void runReady() {
        turnCommands = 0;
        busyNanos = worker.busyNanos();
        try {
            fetching.run(ready);
        } finally { // a hint that fails must not keep the loop from its work for ever
            boolean ranUnfinished = false;
            while (!(ready.isEmpty() && unfinished.isEmpty()) && !isTurnOver()) {
                boolean goesOn = !unfinished.isEmpty() && (ready.isEmpty() || isUnfinishedDue && !ranUnfinished);
                Connection next = (goesOn ? unfinished : ready).remove();
                ranUnfinished |= goesOn;
                readyBytes -= next.readyBytes();
                next.runReady();
            }
            isUnfinishedDue = !ranUnfinished;
        }
    }

    /** Commits, and sends everything. */
    void finishBatch() {
        boolean wasScheduled = endScheduled;
        endScheduled = true; // what is written from here on is sent here
        unsentBytes = 0;
        try {
            commit();
            gate.endBatch();
        } finally {
            endScheduled = wasScheduled;
        }
        for (int i = 0; i < leaving.size(); i++) {
            leaving.get(i).submit();
        }
        leaving.clear();
        services.counters().batches.increment();
        services.counters().activity.noted();
        traffic.tell();
    }

    /** Commits what the batch has, and hands over what that published; a failure is returned when its writes are answered with it. */
    @Nullable
    StorageException commit() {
        uncommittedCommands = 0;
        StorageException failure = worker.commit();
        gate.reach(worker.takePosition());
        messages.hand(true);
        return failure;
    }

    /** Sends the replies that the log's durable end has reached; from any thread. */
    void durable() {
        gate.durable();
    }

    /** The log failed: what waits for it was perhaps lost, so those clients get no answer; from any thread. */
    void undurable() {
        gate.undurable();
    }
}
