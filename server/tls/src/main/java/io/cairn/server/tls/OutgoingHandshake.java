package io.cairn.server.tls;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;

/**
 * An outgoing connection until its handshake completes. The following handlers then see the channel become active, or
 * receive the failure as an {@link IOException}.
 *
 * <p><i>Confined to the channel's event loop.</i>
 */
final class OutgoingHandshake extends ChannelInboundHandlerAdapter {
    private final Tls tls;

    OutgoingHandshake(Tls tls) {
        this.tls = tls;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        // deferred until the handshake completes
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        // nothing was passed to the following handlers
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent end) {
            if (end.isSuccess()) {
                ctx.fireChannelActive();
                ctx.pipeline().replace(this, null, TlsErrorHandler.SHARED);
            } else {
                tls.logHandshakeFailure(ctx.channel(), end.cause());
                ctx.fireExceptionCaught(
                        new IOException("TLS: " + HandshakeFailures.describe(end.cause()), end.cause()));
                ctx.close();
            }
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        // reported through the completion event
    }
}
