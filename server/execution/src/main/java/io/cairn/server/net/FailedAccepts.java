package io.cairn.server.net;

import io.cairn.platform.time.Stopwatch;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs that a listening socket cannot accept connections, typically because too many files are open. Netty retries
 * every second.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
public final class FailedAccepts extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(FailedAccepts.class);
    private static final long SILENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private long loggedNanos = Stopwatch.nanos() - SILENCE_NANOS;

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        long now = Stopwatch.nanos();
        if (now - loggedNanos >= SILENCE_NANOS) {
            loggedNanos = now;
            LOG.warn("cannot accept connections; retrying reason={}", String.valueOf(cause.getMessage()));
        }
    }
}
