package io.cairn.server.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;

/**
 * Sends an error to a rejected client and closes the connection.
 *
 * <p><i>Confined to the channel's event loop.</i>
 */
final class ConnectionRejection extends ChannelInboundHandlerAdapter {
    private final String error;

    /** @param error the error reply without the leading dash */
    ConnectionRejection(String error) {
        this.error = error;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        ByteBuf reply = Unpooled.wrappedBuffer(("-" + error + "\r\n").getBytes(StandardCharsets.UTF_8));
        ctx.writeAndFlush(reply).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ((ByteBuf) message).release();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ctx.close();
    }
}
