package io.cairn.server.cluster.moves;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelConfig;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

/** Tests the target's connection from a migration source. */
class ImportLinkTest {
    private static final int MUCH = 5 << 20;

    /** Something happens just before its socket is no longer read. */
    private static final class Late extends EmbeddedChannel {
        private Runnable before = () -> {};
        private final ChannelConfig late = new DefaultChannelConfig(this) {
            @Override
            public ChannelConfig setAutoRead(boolean reads) {
                if (!reads) {
                    before.run();
                }
                return super.setAutoRead(reads);
            }
        };

        @Override
        public ChannelConfig config() {
            return isRegistered() ? late : super.config();
        }
    }

    private static void takeAll(ImportLink link) {
        for (ByteBuf next = link.take(); next != null; next = link.take()) {
            next.release();
        }
    }

    @Test
    void resumesReadingWhenTheBufferDrains() {
        Late channel = new Late();
        ImportLink link = new ImportLink(channel, Clock.SYSTEM, () -> {});
        channel.pipeline().addLast(link);
        channel.writeInbound(Unpooled.buffer(MUCH).writeZero(MUCH));
        assertFalse(channel.config().isAutoRead());
        takeAll(link);
        assertTrue(channel.config().isAutoRead());
    }

    /** Else it would never be read again. */
    @Test
    void resumesReadingIfTheBufferDrainedBeforeThePause() {
        Late channel = new Late();
        ImportLink link = new ImportLink(channel, Clock.SYSTEM, () -> {});
        channel.pipeline().addLast(link);
        channel.before = () -> takeAll(link);
        channel.writeInbound(Unpooled.buffer(MUCH).writeZero(MUCH));
        assertNull(link.take(), "the thread that runs it is woken afterwards, and finds nothing");
        assertTrue(channel.config().isAutoRead());
    }
}
