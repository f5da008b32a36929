package io.cairn.server.cluster.moves;

import io.cairn.engine.resp.RequestEncoder;
import io.cairn.platform.time.Clock;
import io.cairn.server.tls.Tls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The target's connection from a migration source. Input is queued for the import thread, and reading pauses while the
 * queue is large.
 *
 * <p>The source parses any reply as a command, and discards whatever it reads together with the first reply. This side
 * therefore sends only SYNCSLOTS messages, and none before the source has sent one.
 *
 * <p>This handler precedes the connection's regular handler, which no longer sees input but still sees the close.
 *
 * <p><i>Thread-safe.</i>
 */
final class ImportLink extends ChannelInboundHandlerAdapter {
    private static final long MAX_QUEUED_BYTES = 4 << 20;

    private final Channel channel;
    private final Clock clock;
    private final Runnable woken;
    private final Queue<ByteBuf> received = new ConcurrentLinkedQueue<>();
    private final AtomicLong waitingBytes = new AtomicLong();
    private volatile long heardMillis;
    private volatile boolean closed;
    private @Nullable ScheduledFuture<?> acknowledging; // confined to the event loop

    /**
     * @param woken called when input is available or the connection has closed
     */
    ImportLink(Channel channel, Clock clock, Runnable woken) {
        this.channel = channel;
        this.clock = clock;
        this.heardMillis = clock.monotonicMillis();
        this.woken = woken;
    }

    /** Takes over the connection's input. */
    void open() {
        channel.eventLoop().execute(() -> {
            Tls.addFirst(channel, this);
            channel.config()
                    .setOption(ChannelOption.ALLOW_HALF_CLOSURE, false); // A source that shuts down its output is gone.
            if (!channel.isActive()) {
                ended();
            }
        });
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        heardMillis = clock.monotonicMillis();
        received.add(in);
        if (waitingBytes.addAndGet(in.readableBytes()) > MAX_QUEUED_BYTES) {
            channel.config().setAutoRead(false);
        }
        woken.run();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        ended();
        ctx.fireChannelInactive();
    }

    private void ended() {
        closed = true;
        ScheduledFuture<?> speaking = acknowledging;
        if (speaking != null) {
            speaking.cancel(false);
        }
        woken.run();
    }

    /** Returns the next buffer, which the caller must release, or null if none is queued. */
    @Nullable
    ByteBuf take() {
        ByteBuf next = received.poll();
        long left = next == null ? 0 : waitingBytes.addAndGet(-next.readableBytes());
        // Also checked if the queue was empty: the event loop may have stopped reading just after it was drained.
        if (left <= MAX_QUEUED_BYTES / 2 && !channel.config().isAutoRead()) {
            channel.config().setAutoRead(true);
        }
        return next;
    }

    /** Returns whether the connection has closed. Queued input may remain. */
    boolean isClosed() {
        return closed;
    }

    /** Returns the time since the last input, or 0 while input is queued. */
    long silentMillis() {
        return received.isEmpty() ? clock.monotonicMillis() - heardMillis : 0;
    }

    /** Starts sending an ACK every second from the event loop, independently of the import thread. */
    void acknowledge() {
        channel.eventLoop().execute(() -> {
            if (!closed) {
                acknowledging = channel.eventLoop().scheduleAtFixedRate(() -> say("ACK"), 0, 1, TimeUnit.SECONDS);
            }
        });
    }

    /** Sends a SYNCSLOTS message to the source. */
    void say(String word) {
        channel.writeAndFlush(Unpooled.wrappedBuffer(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", word)));
    }

    /** Closes the connection and discards queued input. */
    void close() {
        channel.close().addListener(done -> {
            for (ByteBuf left = received.poll(); left != null; left = received.poll()) {
                left.release();
            }
        });
    }
}
