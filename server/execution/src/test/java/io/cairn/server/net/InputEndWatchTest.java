package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class InputEndWatchTest {
    private final List<Object> events = new ArrayList<>();
    private final EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter() {
        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            events.add(event);
        }
    });

    private void runChecks(Runnable between) {
        for (int i = 0; i < 100; i++) {
            between.run();
            channel.advanceTimeBy(1, TimeUnit.MINUTES);
            channel.runScheduledPendingTasks();
        }
    }

    @Test
    void reportsTheEndOnlyWhenTheSocketIsReadAndHasNoMoreInput() {
        channel.freezeTime();
        InputEndWatch.start(channel);
        runChecks(() -> channel.writeInbound("input"));
        channel.config().setAutoRead(false);
        runChecks(() -> {});
        assertEquals(List.of(), events);
        assertEquals(100, channel.inboundMessages().size());

        channel.config().setAutoRead(true);
        runChecks(() -> {});
        assertEquals(List.of(ChannelInputShutdownEvent.INSTANCE), events);
    }
}
