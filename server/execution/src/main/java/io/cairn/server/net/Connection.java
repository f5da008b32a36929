package io.cairn.server.net;

import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.server.command.Reply;
import io.cairn.server.heap.HeapShare;
import io.cairn.server.resp.ReplyBuffer;
import io.cairn.server.session.ClientConnection;
import io.cairn.server.session.Committer;
import io.cairn.server.session.Deferral;
import io.cairn.server.session.PushMessage;
import io.cairn.server.session.Session;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.ChannelOutputShutdownEvent;
import io.netty.channel.socket.ChannelOutputShutdownException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client socket. Input goes to its {@link RequestQueue}, its {@link ClientRun} executes the requests, and its
 * {@link ReplyQueue} holds the output.
 *
 * <pre>
 *   OPEN --end of input--> INPUT_ENDED --all requests answered--> ENDING --> GONE
 *        --last reply written----------------------------------->
 * </pre>
 *
 * <p>Requests that a client sent before disconnecting are executed, whether or not it reads the replies. The exceptions
 * are requests after a blocked or paused command, and all requests of a killed client. A failed write therefore does not
 * close the socket, in which the kernel may still hold requests. Output is discarded from then on, until the input ends.
 *
 * <p>The request path starts here ({@link #channelRead}) and continues in {@link RequestQueue}.
 *
 * <p><i>Confined to the connection's event loop thread</i>, except for the methods of {@link ClientConnection}.
 */
final class Connection extends ChannelInboundHandlerAdapter
        implements ClientConnection, PushQueue.Receiver, ReplyQueue.Owner, RequestToucher.Source, HeapShare.Owner {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

    /** How long a retired client has to read its last replies. */
    private static final long RETIRE_MILLIS = 5_000;

    private enum Life {
        OPEN,
        INPUT_ENDED,
        ENDING,
        GONE
    }

    private final Loop loop;
    private final Channel channel;
    private final RequestQueue requestQueue;
    private final ClientRun run;
    private final ReplyQueue replyQueue;
    private final SocketFlow flow;
    private final HeapShare share;
    private @Nullable Session session;
    private Life life = Life.OPEN;

    private boolean isReasonLogged; // the reason for closing has been logged
    private long overSinceMillis = -1;

    Connection(Loop loop, Channel channel) {
        this.loop = loop;
        this.channel = channel;
        this.requestQueue = new RequestQueue(loop.table());
        this.share = new HeapShare(loop.heapBudget(), this);
        this.run = new ClientRun(this, loop, requestQueue, share);
        this.replyQueue = new ReplyQueue(this, channel, loop.arrays(), loop.traffic());
        this.flow = new SocketFlow(this, loop, channel, requestQueue);
    }

    @Override
    public Session session() {
        Session known = session;
        if (known == null) {
            throw new IllegalStateException("connection is not active yet");
        }
        return known;
    }

    @Override
    public ReplyQueue replyQueue() {
        return replyQueue;
    }

    RequestDecoder decoder() {
        return requestQueue.decoder();
    }

    @Override
    public Iterable<ParsedRequest> ahead() {
        return requestQueue.ahead();
    }

    @Override
    public HeapShare share() {
        return share;
    }

    // ---- life cycle

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        session = loop.opened(this);
        channel.config().setAutoClose(false);
        BooleanSupplier isPrimary = channel.hasAttr(RelayPreamble.NEEDS_PRIMARY)
                ? channel.attr(RelayPreamble.NEEDS_PRIMARY).get()
                : null;
        if (isPrimary != null && !isPrimary.getAsBoolean()) {
            kill(); // The node was demoted during the TLS handshake.
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        gone();
    }

    private void gone() {
        life = Life.GONE;
        replyQueue.clear();
        leave();
    }

    /** Runs the client's remaining requests and then releases its state. */
    private void leave() {
        if (run.reservation().withdraw()) { // the reply has no reader, or no more of the request will arrive
            run.endWaiting();
        }
        if (!session().isDeferred()) {
            resume();
        }
        if (!run.state().outlivesClient()) {
            session().abandonDeferral();
            session().closeAfterReply();
            requestQueue.clear();
            run.endWaiting();
            loop.closed(this);
            share.keep(0);
            share.holds(0);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent && life == Life.OPEN) {
            inputEnded();
        } else if (event instanceof ChannelOutputShutdownEvent) {
            inLoop(this::outputEnded); // Deferred, because a flush at the end of a batch may trigger this event.
        }
    }

    /** Handles a half-close: the client sends nothing more, but may still read replies. */
    private void inputEnded() {
        life = Life.INPUT_ENDED;
        if (run.reservation().withdraw() && run.state() != ClientRun.State.DEFERRED) {
            boolean isReply = run.state().isOffloaded();
            run.endWaiting();
            if (isReply) { // the reply would take long, and Redis does not delay the close for it either
                channel.close();
                return;
            }
        }
        resume();
        endIfDone();
    }

    /** Handles a failed write. The requests that have waited for the socket can run now. */
    private void outputEnded() {
        if (life != Life.GONE) {
            InputEndWatch.start(channel);
            sent();
            resume();
        }
    }

    /** Whether the client may send more. */
    boolean isOpen() {
        return life == Life.OPEN;
    }

    /** Whether the client has completed its TLS handshake, if any, and has logged in. */
    boolean hasLoggedIn() {
        return session != null && session.hasLoggedIn();
    }

    boolean isGone() {
        return life == Life.GONE;
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!(cause instanceof ChannelOutputShutdownException && cause.getCause() instanceof IOException)) {
            failed(cause);
        }
    }

    void failed(Throwable cause) {
        if (!(cause instanceof IOException)) {
            LOG.error(
                    "connection failed client={} address={}",
                    session().id(),
                    session().address(),
                    cause);
            session().closeAfterReply(); // nothing runs after a failure
        }
        channel.close();
    }

    @Override
    public void end(String reason, LongAdder count) {
        if (!isReasonLogged) {
            isReasonLogged = true;
            count.increment();
            if (loop.mayLogClosing()) {
                LOG.warn(
                        "connection closed: {} client={} address={} heap_bytes={}",
                        reason,
                        session().id(),
                        session().address(),
                        heapBytes());
            }
        }
        kill();
    }

    private void endIfDone() {
        ClientRun.State state = run.state();
        if (!state.isWaiting()) {
            run.releaseReservation();
        }
        if (life != Life.GONE && replyQueue.isClosed() && !hasInputToRun()) {
            channel.close();
            return;
        }
        boolean isGivenUp = state == ClientRun.State.TOO_LARGE && session().isClosing();
        boolean ends = state.isWaiting()
                ? life == Life.INPUT_ENDED && (isGivenUp || !state.outlivesClient())
                : session().isClosing();
        if (ends && life.compareTo(Life.ENDING) < 0 && replyQueue.isDone()) {
            life = Life.ENDING;
            session().closeAfterReply(); // a blocked client must not be served any more
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    /** Whether the socket may hold requests that have to run even if the client has disconnected. */
    private boolean hasInputToRun() {
        ClientRun.State state = run.state();
        return life == Life.OPEN && (!state.isWaiting() || state.outlivesClient());
    }

    // ---- input

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            int bytes = in.readableBytes();
            loop.traffic().received(bytes);
            flow.received(bytes);
            session().received(bytes);
            if (session().isClosing()) {
                return;
            }
            if (run.keepsInput()) {
                requestQueue.keep(in);
                flow.limit();
                stopIfAwaitingHeap();
                return;
            }
            if (decoder().missingBytes() > bytes && flow.isThrottled()) {
                decoder().stop(); // before the array of a partial argument doubles
            }
            boolean isLarge = decoder().allowedBytes() > 0;
            requestQueue.receive(in, loop.arrays(), session().isAuthenticated());
            run.reservation().noteShare(isLarge);
            if (!requestQueue.isReady()) {
                if (loop.heapBudget().isTight()) {
                    decoder().stop(); // the rest needs a reservation, as for a large request
                }
                account();
                loop.endDismissed();
            }
            if (requestQueue.isReady()) {
                run.ready();
            }
        } finally {
            in.release();
        }
    }

    long readyBytes() {
        return run.readyBytes();
    }

    /** Runs the ready requests, if there still are any. */
    void runReady() {
        if (run.state() == ClientRun.State.READY) {
            endWaiting();
            resume();
        }
    }

    /** Runs the queued requests unless the client is still waiting. */
    @Override
    public void resume() {
        if (run.keepsInput()) {
            return;
        }
        if (!requestQueue.isEmpty()) {
            run.run();
        }
        if (run.state() == ClientRun.State.READY) {
            return; // continues in the next iteration
        }
        if (!run.mustWait()) {
            flow.reset();
            if (life != Life.OPEN) {
                session().closeAfterReply();
                endIfDone();
            }
        } else {
            stopIfAwaitingHeap();
        }
    }

    private void stopIfAwaitingHeap() {
        if (run.state() == ClientRun.State.TOO_LARGE && loop.heapBudget().isTight()) {
            flow.stop();
        }
    }

    /** Ends the wait of the next command. The caller then calls {@link #resume}. */
    void endWaiting() {
        run.endWaiting();
        if (life == Life.GONE) {
            leave();
        }
    }

    /** Resumes reading: the client may block forever, and a disconnect is only seen after all its input. */
    void resumeReading() {
        account();
        flow.resumeReading();
    }

    // ---- output

    @Override
    public ReplyBuffer out() {
        return replyQueue.buffer();
    }

    /** Closes the connection when direct memory for its replies runs out. The batch of other clients is unaffected. */
    @Override
    public void failed(OutOfMemoryError failure) {
        long client = session().id();
        LOG.error("out of memory for replies; connection closed client={}", client, failure);
        kill();
    }

    @Override
    public void sent() {
        if (replyQueue.isBlocked()) {
            if (replyQueue.isClosed() || life == Life.GONE) {
                replyQueue.clear();
            } else if (loop.clients().outputLimit(session().kind()).isOver(replyQueue.waitingBytes())) {
                overrun();
            }
            flow.watch();
        }
        account();
        endIfDone();
    }

    @Override
    public void held() {
        account();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (channel.isWritable() && replyQueue.isBlocked()) {
            // Deferred, because a flush at the end of a batch may trigger this event.
            channel.eventLoop().execute(this::sendOn);
        }
    }

    private void sendOn() {
        replyQueue.pump();
        account();
        endIfDone();
        resume();
    }

    @Override
    public void sendAfter(CompletableFuture<?> invalidated) {
        replyQueue.hold();
        invalidated.thenRun(() -> inLoop(() -> {
            replyQueue.release();
            sendOn();
        }));
    }

    /** While a pool thread owns the session and its subscriptions, the message is kept for later. */
    @Override
    public boolean receives(PushMessage pushMessage) {
        if (life == Life.GONE || session().isClosing()) {
            return false;
        }
        if (run.state() == ClientRun.State.SUBMITTED) {
            replyQueue.keep(pushMessage);
            account();
            return false;
        }
        return session().subscriptions().contains(pushMessage.topic());
    }

    // ---- limits

    /** Heap used by the client's requests, queued commands and replies. */
    private long heapBytes() {
        return requestQueue.arrayBytes() + decoder().gatheredBytes() + session().heapBytes() + replyQueue.heldBytes();
    }

    void account() {
        share.holds(heapBytes());
    }

    /**
     * Closes the connection if it exceeds its output buffer limit, or stalls while other clients wait for heap. Called
     * several times per second.
     */
    void endIfOverrun(long nowMillis) {
        OutputLimit limit = loop.clients().outputLimit(session().kind());
        flow.hasProgressed();
        if (limit.isOver(replyQueue.waitingBytes()) || isOverFor(limit, nowMillis)) {
            overrun();
        } else if (share.isStalled(nowMillis, waitsForServer(), decoder().isWithinRequest())) {
            end("client is stalled while other clients wait for heap", loop.counters().evictedClients);
        }
    }

    private boolean waitsForServer() {
        return run.state().isWaiting() || !replyQueue.unconfirmed().isEmpty();
    }

    @Override
    public boolean isExempt() {
        return session().noEvict();
    }

    @Override
    public boolean isUnauthenticated() {
        return !session().isAuthenticated();
    }

    /** Evicts this client, the largest consumer, because clients exceed their total heap limit. */
    @Override
    public void dismiss() {
        session().closeAfterReply(); // immediately, because its requests may be running
        loop.dismiss(this);
    }

    /** Closes the connection after {@link #dismiss} and releases its memory. */
    void endDismissed() {
        end("client heap limit exceeded, evicting the largest client", loop.counters().evictedClients);
        gone(); // do not wait for the channel event: other clients need the memory
        if (!run.state().isOffloaded()) {
            requestQueue.abandon();
        }
    }

    private boolean isOverFor(OutputLimit limit, long nowMillis) {
        if (!limit.isOverSoftLimit(replyQueue.waitingBytes())) {
            overSinceMillis = -1;
            return false;
        }
        overSinceMillis = overSinceMillis < 0 ? nowMillis : overSinceMillis;
        return nowMillis - overSinceMillis > limit.softSeconds() * 1000;
    }

    private void overrun() {
        end("output buffer limit exceeded (client-output-buffer-limit)", loop.counters().outputLimitDisconnections);
    }

    /** Closes the connection if it has had no traffic for the given time and is not waiting for the server. */
    void endIfIdle(long nowMillis, long maxIdleMillis) {
        boolean isExcused = waitsForServer() || session().kind() != Session.Kind.NORMAL;
        if (flow.idleMillis(nowMillis, isExcused) > maxIdleMillis) {
            LOG.debug("idle connection closed client={}", session().id());
            kill();
        }
    }

    // ---- operations for commands

    @Override
    public Channel channel() {
        return channel;
    }

    @Override
    public int ioThread() {
        return loop.traffic().ioThread();
    }

    @Override
    public long requestBytes() {
        return Math.max(0, requestQueue.heapBytes() + decoder().gatheredBytes());
    }

    @Override
    public long replyBytes() {
        return replyQueue.unreadBytes();
    }

    @Override
    public boolean isPaused() {
        return run.state() == ClientRun.State.PAUSED;
    }

    @Override
    public void kill() {
        session().closeAfterReply(); // also stops execution
        channel.close();
    }

    @Override
    public void retire() {
        session().closeAfterReply();
        session().cancelWait();
        inLoop(() -> {
            if (life == Life.OPEN) {
                life = Life.INPUT_ENDED;
            }
            endIfDone();
            Runnable cancel = after(RETIRE_MILLIS, this::kill);
            channel.closeFuture().addListener(closed -> cancel.run());
        });
    }

    @Override
    public void push(Reply reply) {
        if (channel.eventLoop().inEventLoop()) {
            loop.push(this, reply);
        } else {
            inLoop(() -> loop.push(this, reply));
        }
    }

    @Override
    public void deliver(PushMessage pushMessage, long durablePosition, long ticket) {
        if (session().isClosing()) {
            return; // a script may keep publishing long after the client was killed
        }
        try {
            loop.post(new PushQueue.Mail(this, pushMessage, durablePosition, ticket));
        } catch (RejectedExecutionException e) {
            LOG.debug("event loop has stopped; dropping a message", e);
        }
    }

    @Override
    public void complete(Deferral deferral, Reply reply, long durablePosition, boolean andClose) {
        inLoop(() -> run.answerDeferred(deferral, reply, durablePosition, andClose));
    }

    @Override
    public void reserveForReply(Deferral deferral, long bytes, Runnable granted) {
        between(() -> run.reserveForDeferred(deferral, bytes, granted));
    }

    @Override
    public void between(Runnable task) {
        inLoop(() -> run.between(task, () -> {}));
    }

    @Override
    public void warn(Runnable task, Runnable meanwhile) {
        CommittedOffset committed = loop.committed();
        session().dependency().add(committed.latest(), committed);
        boolean isOwnLoop = channel.eventLoop().inEventLoop();
        if (isOwnLoop && !committed.isActive()) {
            run.between(task, meanwhile); // the loop sends it before the replies
            return;
        }
        CompletableFuture<Void> invalidated = new CompletableFuture<>();
        Runnable send = () -> {
            run.between(task, meanwhile);
            loop.whenSent(this, invalidated);
        };
        if (isOwnLoop) {
            send.run();
        }
        boolean isPosted = isOwnLoop || inLoop(send);
        Committer committer = Committer.CURRENT.get();
        if (isPosted && committer != null && committer.author() != session()) {
            committer.answerAfter(invalidated);
        }
    }

    @Override
    public Runnable after(long millis, Runnable task) {
        try {
            ScheduledFuture<?> timer = channel.eventLoop().schedule(task, millis, TimeUnit.MILLISECONDS);
            return () -> timer.cancel(false);
        } catch (RejectedExecutionException e) {
            LOG.debug(
                    "event loop has stopped; dropping a timer client={}",
                    session().id(),
                    e);
            return () -> {};
        }
    }

    /** Submits a task to the event loop; returns false if the loop has stopped. */
    boolean inLoop(Runnable task) {
        try {
            channel.eventLoop().execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            LOG.debug(
                    "event loop has stopped; dropping a reply client={}",
                    session().id(),
                    e);
            return false;
        }
    }
}
