package io.cairn.server.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a TLS port until its handshake completes. The following handlers receive no events before that.
 *
 * <p><i>Confined to the channel's event loop.</i>
 */
final class IncomingHandshake extends ChannelInboundHandlerAdapter {
    private final Handshakes handshakes;
    private final Tls tls;
    private final boolean isNode;
    private final String plaintextReply;
    private final Consumer<Channel> done;
    private @Nullable ChannelHandlerContext context;
    private @Nullable ByteBuf first; // held until the handshake may start
    private boolean isWaiting;
    private boolean hasBegun;
    private boolean isOver;
    private long ageMillis;

    IncomingHandshake(Handshakes handshakes, Tls tls, boolean isNode, String plaintextReply, Consumer<Channel> done) {
        this.handshakes = handshakes;
        this.tls = tls;
        this.isNode = isNode;
        this.plaintextReply = plaintextReply;
        this.done = done;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        handshakes.add(this);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        if (first != null) {
            first.release();
            first = null;
        }
        handshakes.remove(this, hasBegun);
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        // deferred until the handshake completes
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        // the following handlers never saw the channel as active
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        // nothing was passed to the following handlers
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (isOver) {
            in.release();
        } else if (first != null) {
            first = Unpooled.wrappedBuffer(first, in);
        } else if (in.getByte(in.readerIndex()) == ClientHello.HANDSHAKE_RECORD) {
            first = in;
            isWaiting = true;
            ctx.channel().config().setAutoRead(false);
            handshakes.admit(this);
        } else {
            in.release();
            isOver = true;
            tls.logPlaintextOnTlsPort(ctx.channel());
            ctx.writeAndFlush(Unpooled.wrappedBuffer(plaintextReply.getBytes(StandardCharsets.US_ASCII)))
                    .addListener(ChannelFutureListener.CLOSE);
        }
    }

    /** Starts the handshake with the bytes received so far. */
    void begin() {
        ChannelHandlerContext ctx = context;
        ByteBuf bytes = first;
        if (ctx == null || bytes == null) {
            throw new IllegalStateException("no data has been received");
        }
        isWaiting = false;
        hasBegun = true;
        Channel channel = ctx.channel();
        SSLEngine engine = tls.newServerEngine(channel.alloc(), isNode, ClientHello.cipherSuites(bytes));
        if (engine == null) {
            ctx.close();
            return;
        }
        first = null;
        ChannelPipeline pipeline = channel.pipeline();
        SslHandler handler = new SslHandler(engine);
        handler.setHandshakeTimeoutMillis(0); // see checkTimeout
        pipeline.addFirst(handler);
        pipeline.fireChannelRead(bytes);
        pipeline.fireChannelReadComplete();
        channel.config().setAutoRead(true);
    }

    /** Closes the connection after the timeout. Time spent in the queue does not count. */
    void checkTimeout(long elapsedMillis, long timeoutMillis) {
        ageMillis += isWaiting ? 0 : elapsedMillis;
        if (ageMillis > timeoutMillis && context != null) {
            context.close();
        }
    }

    /** Closes the connection to make room for a newer one, and frees its slot immediately. */
    void evict() {
        handshakes.remove(this, hasBegun);
        if (context != null) {
            context.close();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent end) {
            isOver = true;
            if (end.isSuccess()) {
                ctx.fireChannelActive();
                done.accept(ctx.channel());
                ctx.pipeline().replace(this, null, TlsErrorHandler.SHARED);
            } else {
                tls.logHandshakeFailure(ctx.channel(), end.cause());
                ctx.close();
            }
        } else if (event instanceof ChannelInputShutdownEvent) {
            ctx.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ctx.close(); // a TLS error has already been logged from the completion event
    }
}
