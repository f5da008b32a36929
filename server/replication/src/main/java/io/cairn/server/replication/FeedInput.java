package io.cairn.server.replication;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.platform.time.Clock;
import io.cairn.replication.primary.Acknowledgement;
import io.cairn.replication.primary.FeedQuorum;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.server.command.Numbers;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Reads a replica's input after PSYNC: acknowledgements, reports, heartbeats, echoes of probes and keepalive newlines, none of which gets a reply.
 *
 * <p>This handler precedes the connection's regular handler, which no longer sees input but still sees the close.
 *
 * <p><i>Confined to the channel's event loop.</i>
 */
final class FeedInput extends ChannelInboundHandlerAdapter {
    private final ReplicaFeed feed;
    private final Clock clock;
    private final RequestDecoder decoder = RequestDecoder.ofClient();
    private ByteBuffer pending = ByteBuffer.allocate(0);

    FeedInput(ReplicaFeed feed, Clock clock) {
        this.clock = clock;
        this.feed = feed;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            append(in);
            feed.onKeepalive(clock.monotonicMillis());
            for (byte[][] args = decoder.next(pending); args != null; args = decoder.next(pending)) {
                heard(args);
            }
            if (decoder.excessBytes() > 0) { // No real replica sends a request this large.
                ctx.close();
            }
        } catch (ProtocolException | IllegalArgumentException e) {
            ctx.close();
        } finally {
            in.release();
        }
    }

    private void append(ByteBuf in) {
        int bytes = in.readableBytes();
        ByteBuffer larger = ByteBuffer.allocate(pending.remaining() + bytes);
        larger.put(pending);
        in.readBytes(larger);
        pending = larger.flip();
    }

    private void heard(byte[][] args) {
        if (args.length < 3 || !word(args[0]).equals("replconf")) {
            return;
        }
        String option = word(args[1]);
        FeedQuorum quorum = feed.quorum();
        if (quorum != null && option.equals("logged")) {
            quorum.onLogged(Numbers.parseLongOr(args[2], -1));
        } else if (quorum != null && option.equals("probed")) {
            quorum.onProbed(Numbers.parseLongOr(args[2], -1));
        } else if (quorum != null && option.equals("report")) {
            quorum.onReport(new String(args[2], StandardCharsets.US_ASCII));
        } else if (option.equals("heartbeat") && args.length >= 5) {
            feed.onHeartbeat(Long.parseLong(word(args[2])), Long.parseLong(word(args[4])));
        } else if (option.equals("ack")) {
            feed.onAck(Acknowledgement.parse(args), clock.monotonicMillis());
        }
    }

    private static String word(byte[] bytes) {
        return new String(bytes, StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        feed.onClosed();
        ctx.fireChannelInactive();
    }
}
