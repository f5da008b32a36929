package io.cairn.server.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says, for a socket that listens, that nobody can be accepted: there are too many files open. Netty tries again a second later, and goes on with that.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
public final class FailedAccepts extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(FailedAccepts.class);
    private static final long SILENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private long toldNanos = System.nanoTime() - SILENCE_NANOS;

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        long now = System.nanoTime();
        if (now - toldNanos >= SILENCE_NANOS) {
            toldNanos = now;
            LOG.warn("connections cannot be accepted for now reason={}", String.valueOf(cause.getMessage()));
        }
    }
}
