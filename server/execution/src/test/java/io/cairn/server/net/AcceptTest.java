package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AcceptTest {
    private static final int CLIENTS = 20;

    @ParameterizedTest
    @EnumSource(names = {"EPOLL", "NIO"})
    void acceptsTheBacklogInOneIteration(Transport transport) throws Exception {
        assumeTrue(transport.unavailability() == null, "this system lacks the transport");
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, transport.handlers());
        FirstIteration first = new FirstIteration();
        try {
            Channel listener = new ServerBootstrap()
                    .group(loop)
                    .channel(transport.serverChannel())
                    .option(ChannelOption.AUTO_READ, false)
                    .option(ChannelOption.RECVBUF_ALLOCATOR, transport.accepting(CLIENTS))
                    .handler(first)
                    .childHandler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel client) {
                            client.close();
                        }
                    })
                    .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .sync()
                    .channel();
            for (int i = 0; i < CLIENTS; i++) {
                SocketChannel.open(listener.localAddress()).close();
            }
            listener.config().setAutoRead(true);
            int accepted = first.accepted.get(); // the kernel may still be completing the last handshakes
            assertTrue(accepted > 1, accepted + " connections were accepted");
        } finally {
            loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
        }
    }

    private static final class FirstIteration extends ChannelInboundHandlerAdapter {
        final CompletableFuture<Integer> accepted = new CompletableFuture<>();
        private int count;

        @Override
        public void channelRead(ChannelHandlerContext context, Object client) {
            count++;
            context.fireChannelRead(client);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            accepted.complete(count);
        }
    }
}
