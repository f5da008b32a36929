package io.cairn.server.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;

/**
 * Inspects the first byte on a plaintext port and then removes itself. Without it, a TLS client would wait forever for
 * a reply.
 *
 * <p><i>Confined to the channel's event loop.</i>
 */
final class PlaintextPortGuard extends ChannelInboundHandlerAdapter {
    /** TLS clients report this as "wrong version number", the familiar symptom of a plaintext port. */
    private static final byte[] REFUSAL = "-ERR This port does not use TLS\r\n".getBytes(StandardCharsets.US_ASCII);

    private final Tls tls;

    PlaintextPortGuard(Tls tls) {
        this.tls = tls;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (in.getByte(in.readerIndex()) == ClientHello.HANDSHAKE_RECORD) {
            in.release();
            tls.logTlsOnPlaintextPort(ctx.channel());
            ctx.channel().config().setAutoRead(false);
            ctx.writeAndFlush(Unpooled.wrappedBuffer(REFUSAL)).addListener(ChannelFutureListener.CLOSE);
        } else {
            ctx.pipeline().remove(this);
            ctx.fireChannelRead(in); // a removed context still links to the next handler
        }
    }
}
