package io.cairn.server.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.concurrent.TimeUnit;

/**
 * Reports the end of the input of a socket whose output has failed, once its reads return nothing more. The kernel has
 * all input of such a socket already. Netty's {@code io_uring} transport does not always report that end itself, because
 * it may stop reading after the last bytes of a connection that was reset.
 *
 * <p><i>Confined to the channel's event loop thread.</i>
 */
final class InputEndWatch extends ChannelInboundHandlerAdapter {
    private static final long CHECK_MILLIS = 20;

    /** Checks are counted instead of time, because the loop polls its sockets between them even if it was stalled. */
    private static final int QUIET_CHECKS = 10;

    private int quietChecks;

    private InputEndWatch() {}

    /** Starts to watch a channel to which a write has failed. */
    static void start(Channel channel) {
        if (channel.isOpen()) {
            channel.pipeline().addFirst(new InputEndWatch());
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        check(ctx);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        quietChecks = 0;
        ctx.fireChannelRead(message);
    }

    private void check(ChannelHandlerContext ctx) {
        if (!ctx.channel().isOpen()) {
            return;
        }
        quietChecks = ctx.channel().config().isAutoRead() ? quietChecks + 1 : 0;
        if (quietChecks > QUIET_CHECKS) {
            ctx.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        } else {
            ctx.executor().schedule(() -> check(ctx), CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }
}
