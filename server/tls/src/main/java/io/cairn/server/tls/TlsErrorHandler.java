package io.cairn.server.tls;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import java.io.IOException;

/**
 * Hides TLS from the following handlers after the handshake: a TLS error becomes an I/O error, and {@code close_notify}
 * closes the connection.
 *
 * <p><i>Immutable.</i>
 */
@ChannelHandler.Sharable
final class TlsErrorHandler extends ChannelInboundHandlerAdapter {
    static final TlsErrorHandler SHARED = new TlsErrorHandler();

    private TlsErrorHandler() {}

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        boolean isTlsError = cause instanceof DecoderException && cause.getCause() instanceof IOException;
        ctx.fireExceptionCaught(isTlsError ? cause.getCause() : cause);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslCloseCompletionEvent) {
            ctx.close();
        } else {
            ctx.fireUserEventTriggered(event);
        }
    }
}
