package io.cairn.server.net;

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
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's socket: what comes goes into its {@link RequestQueue}, its {@link ClientRun} has that run, and the {@link ReplyQueue} has what it
 * is sent.
 *
 * <pre>
 *   OPEN --the client sends nothing more--> INPUT_ENDED --all is answered--> ENDING --> GONE
 *        --its last reply is written------------------------------------->
 * </pre>
 *
 * <p>What a client has sent before it left is run, whether or not it takes the replies; but nothing behind a command that waits
 * for others or for the end of a pause, and nothing of a client that is killed.
 *
 * <p>The way of a request begins here ({@link #channelRead}); {@link RequestQueue} is next.
 *
 * <p><i>Confined to the connection's event loop thread</i>, but for what {@link ClientConnection} offers.
 */
final class Connection extends ChannelInboundHandlerAdapter
        implements ClientConnection, PushQueue.Receiver, ReplyQueue.Owner, RequestFetch.Source, HeapShare.Owner {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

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

    private boolean isToldWhy; // the log has the reason for its end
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

    // ---- life

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        session = loop.opened(this);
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

    /** Runs what the client has sent, and then forgets it. */
    private void leave() {
        if (run.room()
                .withdraw()) { // nobody takes the reply that waits, or the rest of a request does not come any more
            run.endWaiting();
        }
        if (!session().isDeferred()) {
            resume();
        }
        if (!run.state().outlivesClient()) {
            session().abandonDeferral();
            session().closeAfterReply();
            requestQueue.clear();
            run.endWaiting(); // whatever it waited for
            loop.closed(this);
            share.keep(0);
            share.holds(0);
        }
    }

    /** The client sends nothing more, but may take replies. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent && life == Life.OPEN) {
            life = Life.INPUT_ENDED;
            if (run.room().withdraw()) {
                boolean isReply = run.state().isElsewhere();
                run.endWaiting();
                if (isReply) { // that will take its time: Redis, too, does not wait with the end for it
                    ctx.close();
                    return;
                }
            }
            resume();
            endIfDone();
        }
    }

    /** Whether the client may send more. */
    boolean isOpen() {
        return life == Life.OPEN;
    }

    boolean isGone() {
        return life == Life.GONE;
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        failed(cause);
    }

    void failed(Throwable cause) {
        if (!(cause instanceof IOException)) {
            LOG.error(
                    "connection failed client={} address={}",
                    session().id(),
                    session().address(),
                    cause);
            session().closeAfterReply(); // nothing is run behind what failed
        }
        channel.close();
    }

    /** Ends the connection now, and says why. */
    void end(String reason, LongAdder count) {
        if (!isToldWhy) {
            isToldWhy = true;
            count.increment();
            if (loop.mayTell()) {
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
            run.giveBackRoom();
        }
        boolean ends = state.isWaiting()
                ? life == Life.INPUT_ENDED && !state.outlivesClient()
                : session().isClosing();
        if (ends && life.compareTo(Life.ENDING) < 0 && replyQueue.isDone()) {
            life = Life.ENDING;
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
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
                return;
            }
            boolean isLarge = decoder().allowedBytes() > 0;
            requestQueue.receive(in, loop.arrays(), session().isAuthenticated());
            run.room().noteShare(isLarge);
            if (!requestQueue.isReady()) {
                if (loop.heapBudget().isTight()) {
                    decoder().stop(); // to ask for the rest, as a large request does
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

    /** Runs what waits for its turn, if anything does still. */
    void runReady() {
        if (run.state() == ClientRun.State.READY) {
            endWaiting();
            resume();
        }
    }

    /** Runs what is in the request queue, unless something still holds it up. */
    @Override
    public void resume() {
        if (run.keepsInput()) {
            return;
        }
        if (!requestQueue.isEmpty()) {
            run.run();
        }
        if (run.state() == ClientRun.State.READY) {
            return; // it goes on in the next turn
        }
        if (!run.isHeldUp()) {
            flow.reset();
            if (life != Life.OPEN) {
                session().closeAfterReply();
                endIfDone();
            }
        } else if (run.state() == ClientRun.State.TOO_LARGE && loop.heapBudget().isTight()) {
            flow.stop();
        }
    }

    /** What its next command waited for has come; the caller calls {@link #resume} behind it. */
    void endWaiting() {
        run.endWaiting();
        if (life == Life.GONE) {
            leave();
        }
    }

    /** Reads on: the client may wait for ever, and its leaving stands behind all that it sent. */
    void readOn() {
        account();
        flow.readOn();
    }

    // ---- output

    @Override
    public ReplyBuffer out() {
        return replyQueue.buffer();
    }

    /** Memory for replies outside the heap is at an end: that ends the connection, and nobody else's batch. */
    @Override
    public void failed(OutOfMemoryError failure) {
        long client = session().id();
        LOG.error("no memory for replies, connection closed client={}", client, failure);
        kill();
    }

    @Override
    public void sent() {
        if (replyQueue.isBlocked()) {
            if (life == Life.GONE) {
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
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (channel.isWritable() && replyQueue.isBlocked()) {
            // Not at once: this may come out of a flush in the middle of a batch's end.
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
    public void sendAfter(CompletableFuture<?> told) {
        replyQueue.hold();
        told.thenRun(() -> inLoop(() -> {
            replyQueue.release();
            sendOn();
        }));
    }

    /** While the session and its subscriptions are another thread's, the message is kept for later. */
    @Override
    public boolean receives(PushMessage letter) {
        if (life == Life.GONE || session().isClosing()) {
            return false;
        }
        if (run.state() == ClientRun.State.ELSEWHERE) {
            replyQueue.keep(letter);
            account();
            return false;
        }
        return session().subscriptions().contains(letter.topic());
    }

    // ---- limits

    /** What its requests, queued commands and replies take of the heap. */
    private long heapBytes() {
        return requestQueue.arrayBytes() + decoder().gatheredBytes() + session().heapBytes() + replyQueue.heldBytes();
    }

    void account() {
        share.holds(heapBytes());
    }

    /** Ends the connection if it lets too much wait, or does nothing while others wait for its room; several times a second. */
    void endIfOverrun(long nowMillis) {
        OutputLimit limit = loop.clients().outputLimit(session().kind());
        flow.hasProgressed();
        if (limit.isOver(replyQueue.waitingBytes()) || isOverFor(limit, nowMillis)) {
            overrun();
        } else if (share.isStuck(nowMillis, run.state().isWaiting(), decoder().isWithinRequest())) {
            end("others wait for its part of the heap, and it neither sends nor reads", loop.counters().evictedClients);
        }
    }

    @Override
    public boolean isExempt() {
        return session().noEvict();
    }

    @Override
    public boolean isStranger() {
        return !session().isAuthenticated();
    }

    /** All clients hold too much, and this one the most. */
    @Override
    public void dismiss() {
        session().closeAfterReply(); // at once: it may be running what it has sent
        loop.dismiss(this);
    }

    /** Ends the connection after {@link #dismiss}, and gives back all that it holds. */
    void endDismissed() {
        end("clients hold too much of the heap, and this one the most", loop.counters().evictedClients);
        gone(); // at once, though the channel will say so, too: others need it
        if (!run.state().isElsewhere()) {
            requestQueue.abandon();
        }
    }

    private boolean isOverFor(OutputLimit limit, long nowMillis) {
        if (!limit.isOverInTheLongRun(replyQueue.waitingBytes())) {
            overSinceMillis = -1;
            return false;
        }
        overSinceMillis = overSinceMillis < 0 ? nowMillis : overSinceMillis;
        return nowMillis - overSinceMillis > limit.softSeconds() * 1000;
    }

    private void overrun() {
        end("it does not read what it is sent (client-output-buffer-limit)", loop.counters().outputLimitDisconnections);
    }

    /** Ends the connection if nothing has come from the client or gone to it for so long, and it does not wait for the server. */
    void endIfIdle(long nowMillis, long maxIdleMillis) {
        boolean isExcused = run.state().isWaiting() || session().kind() != Session.Kind.NORMAL;
        if (flow.idleMillis(nowMillis, isExcused) > maxIdleMillis) {
            LOG.debug("idle connection closed client={}", session().id());
            kill();
        }
    }

    // ---- as commands act on it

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
        session().closeAfterReply(); // and runs nothing more
        channel.close();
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
    public void deliver(PushMessage letter, long durablePosition) {
        if (session().isClosing()) {
            return; // a script may publish for long after the client was told to go
        }
        try {
            loop.post(new PushQueue.Mail(this, letter, durablePosition));
        } catch (RejectedExecutionException e) {
            LOG.debug("event loop has ended, a message is dropped", e);
        }
    }

    @Override
    public void complete(Deferral deferral, Reply reply, long durablePosition, boolean andClose) {
        inLoop(() -> run.answerDeferred(deferral, reply, durablePosition, andClose));
    }

    @Override
    public void between(Runnable task) {
        inLoop(() -> run.between(task, () -> {}));
    }

    @Override
    public void warn(Runnable task, Runnable meanwhile) {
        if (channel.eventLoop().inEventLoop()) {
            run.between(task, meanwhile);
            return;
        }
        CompletableFuture<Void> told = new CompletableFuture<>();
        boolean isPosted = inLoop(() -> {
            run.between(task, meanwhile);
            loop.whenSent(told);
        });
        Committer committer = Committer.CURRENT.get();
        if (isPosted && committer != null && committer.author() != session()) {
            committer.answerAfter(told);
        }
    }

    @Override
    public Runnable after(long millis, Runnable task) {
        try {
            ScheduledFuture<?> timer = channel.eventLoop().schedule(task, millis, TimeUnit.MILLISECONDS);
            return () -> timer.cancel(false);
        } catch (RejectedExecutionException e) {
            LOG.debug("event loop has ended, nobody waits client={}", session().id(), e);
            return () -> {};
        }
    }

    /** Has the event loop run a task, unless it has ended. */
    boolean inLoop(Runnable task) {
        try {
            channel.eventLoop().execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            LOG.debug(
                    "event loop has ended, a reply is dropped client={}",
                    session().id(),
                    e);
            return false;
        }
    }
}
