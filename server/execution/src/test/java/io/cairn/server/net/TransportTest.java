package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.List;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.Test;

/** {@code tcp-keepalive} reaches the socket. */
final class TransportTest {
    @Test
    void setsKeepAliveTimesWithEpoll() {
        Epoll.ensureAvailability(); // Loads the native library.
        EpollSocketChannel channel = new EpollSocketChannel();
        try {
            Transport.EPOLL.keepAlive(channel, 0);
            assertFalse(channel.config().isKeepAlive());
            Transport.EPOLL.keepAlive(channel, 300);
            assertTrue(channel.config().isKeepAlive());
            assertEquals(
                    List.of(300, 100, 3),
                    List.of(
                            channel.config().getTcpKeepIdle(),
                            channel.config().getTcpKeepIntvl(),
                            channel.config().getTcpKeepCnt()));
        } finally {
            channel.unsafe().closeForcibly();
        }
    }

    @Test
    void limitsKeepAliveTimeToWhatTheKernelAccepts() {
        SocketChannel channel = new NioSocketChannel();
        try {
            Transport.NIO.keepAlive(channel, Integer.MAX_VALUE);
            assertEquals(32_767, channel.config().getOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE)));
        } finally {
            channel.unsafe().closeForcibly();
        }
    }
}
