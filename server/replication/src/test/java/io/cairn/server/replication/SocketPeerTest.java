package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Tests the replication socket. */
class SocketPeerTest {
    /** As TLS does while the other side does not read: nothing can be sent any more, and the channel is not closed yet. */
    private static final class Closing extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            ReferenceCountUtil.release(message);
            promise.setFailure(new IOException("closed already"));
        }

        @Override
        public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
            // later
        }
    }

    /** Else the rest of the log would be read for nobody, at once. */
    @Test
    void isNotWritableAfterAFailedSend() {
        SocketPeer peer = new SocketPeer(new EmbeddedChannel(new Closing()), bytes -> {});
        assertTrue(peer.isWritable());
        peer.send(ByteBuffer.allocate(1));
        assertFalse(peer.isWritable());
    }
}
