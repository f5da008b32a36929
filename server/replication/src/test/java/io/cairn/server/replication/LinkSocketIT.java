package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.replay.Applier;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When event loops wait for the link. */
class LinkSocketIT {
    private final Semaphore receivedBytes = new Semaphore(0);

    @Test
    void littleInputIsAwaitedFromItsArrivalUntilItIsProcessed() throws Exception {
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            LinkSocket link = connect(group, listener);
            try (Socket primary = listener.accept()) {
                assertFalse(link.hasLittleInput());
                primary.getOutputStream().write('x');
                while (!link.hasLittleInput()) {
                    Thread.sleep(1);
                }
                link.awaitInput(); // returns although the link does not read
                link.config().setAutoRead(true);
                receivedBytes.acquire();
                assertTrue(link.hasLittleInput(), "read, but not processed");
                group.submit(link::processed).sync();
                assertFalse(link.hasLittleInput());

                primary.getOutputStream().write(new byte[Applier.IMMEDIATE_BYTES_MAX + 1]);
                receivedBytes.acquire(Applier.IMMEDIATE_BYTES_MAX + 1);
                assertFalse(link.hasLittleInput(), "a backlog is not awaited");
            }
        } finally {
            group.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
        }
    }

    private LinkSocket connect(EventLoopGroup group, ServerSocket listener) throws InterruptedException {
        return (LinkSocket) new Bootstrap()
                .group(group)
                .channelFactory((ChannelFactory<LinkSocket>) LinkSocket::new)
                .option(ChannelOption.AUTO_READ, false)
                .handler(new SimpleChannelInboundHandler<ByteBuf>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf bytes) {
                        receivedBytes.release(bytes.readableBytes());
                    }
                })
                .connect(listener.getLocalSocketAddress())
                .sync()
                .channel();
    }
}
