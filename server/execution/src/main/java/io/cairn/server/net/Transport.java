package io.cairn.server.net;

import io.netty.channel.ChannelOption;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannel;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.uring.IoUring;
import io.netty.channel.uring.IoUringChannelOption;
import io.netty.channel.uring.IoUringIoHandler;
import io.netty.channel.uring.IoUringServerSocketChannel;
import io.netty.channel.uring.IoUringSocketChannel;
import io.netty.channel.uring.IoUringTcpInfo;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.spi.SelectorProvider;
import java.nio.file.Path;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * The I/O multiplexing mechanism of the event loops.
 *
 * <p><i>Immutable.</i>
 */
public enum Transport {
    EPOLL,
    IO_URING,
    NIO;

    private static final int MAX_KEEPALIVE_SECONDS = 32_767; // the limit of Linux
    private static final int KEEPALIVE_PROBES = 3;

    /** Returns the named transport; {@code auto} means epoll if available, otherwise NIO. */
    public static Transport of(String name) {
        return switch (name) {
            case "epoll" -> EPOLL;
            case "io_uring" -> IO_URING;
            case "nio" -> NIO;
            default -> Epoll.isAvailable() ? EPOLL : NIO;
        };
    }

    /** The reason why the transport is unavailable, or null. */
    public @Nullable Throwable unavailability() {
        return switch (this) {
            case EPOLL -> Epoll.unavailabilityCause();
            case IO_URING -> IoUring.unavailabilityCause();
            case NIO -> null;
        };
    }

    IoHandlerFactory handlers() {
        return switch (this) {
            case EPOLL -> EpollIoHandler.newFactory(0, YieldingSelectStrategy::new);
            case IO_URING -> IoUringIoHandler.newFactory();
            case NIO -> NioIoHandler.newFactory(SelectorProvider.provider(), YieldingSelectStrategy::new);
        };
    }

    /**
     * Returns the allocator with which a listener accepts up to {@code max} connections per iteration. Netty's epoll
     * transport would otherwise take each accepted connection for a short read, and stop after it.
     */
    RecvByteBufAllocator accepting(int max) {
        return new ServerChannelRecvByteBufAllocator()
                .respectMaybeMoreData(this != EPOLL)
                .maxMessagesPerRead(max);
    }

    Class<? extends ServerChannel> serverChannel() {
        return switch (this) {
            case EPOLL -> EpollServerSocketChannel.class;
            case IO_URING -> IoUringServerSocketChannel.class;
            case NIO -> NioServerSocketChannel.class;
        };
    }

    Class<? extends SocketChannel> socketChannel() {
        return switch (this) {
            case EPOLL -> EpollSocketChannel.class;
            case IO_URING -> IoUringSocketChannel.class;
            case NIO -> NioSocketChannel.class;
        };
    }

    Class<? extends ServerChannel> domainServerChannel() {
        return switch (this) {
            case EPOLL -> EpollServerDomainSocketChannel.class;
            case IO_URING -> throw new IllegalArgumentException("io_uring does not support unix sockets: use epoll");
            case NIO -> NioServerDomainSocketChannel.class;
        };
    }

    /**
     * Enables TCP keepalive as Redis does, unless {@code seconds} is 0: a dead peer is detected after twice that time.
     */
    void keepAlive(SocketChannel channel, int seconds) {
        if (seconds == 0) {
            return;
        }
        int idle = Math.min(seconds, MAX_KEEPALIVE_SECONDS);
        KeepAliveOptions options = keepAliveOptions();
        channel.config().setKeepAlive(true);
        channel.config().setOption(options.idle(), idle);
        channel.config().setOption(options.interval(), Math.max(1, idle / KEEPALIVE_PROBES));
        channel.config().setOption(options.probes(), KEEPALIVE_PROBES);
    }

    /**
     * The state of output that the peer has not acknowledged.
     *
     * @param retries the retransmissions and probes in a row that got no answer
     * @param silentMillis the time since the last acknowledgement
     */
    record PendingOutput(int retries, long silentMillis) {}

    /** Returns null if the peer has acknowledged all output, and always with NIO, which cannot read {@code TCP_INFO}. */
    @Nullable
    PendingOutput pendingOutput(SocketChannel channel) {
        return switch (this) {
            case EPOLL -> {
                EpollTcpInfo info = ((EpollSocketChannel) channel).tcpInfo();
                yield info.unacked() == 0 && info.backoff() == 0
                        ? null
                        : new PendingOutput(info.retransmits() + info.probes(), info.lastAckRecv());
            }
            case IO_URING -> {
                IoUringTcpInfo info = ((IoUringSocketChannel) channel).tcpInfo();
                yield info.unacked() == 0 && info.backoff() == 0
                        ? null
                        : new PendingOutput(info.retransmits() + info.probes(), info.lastAckRecv());
            }
            case NIO -> null;
        };
    }

    private record KeepAliveOptions(
            ChannelOption<Integer> idle, ChannelOption<Integer> interval, ChannelOption<Integer> probes) {}

    private KeepAliveOptions keepAliveOptions() {
        return switch (this) {
            case EPOLL ->
                new KeepAliveOptions(
                        EpollChannelOption.TCP_KEEPIDLE,
                        EpollChannelOption.TCP_KEEPINTVL,
                        EpollChannelOption.TCP_KEEPCNT);
            case IO_URING ->
                new KeepAliveOptions(
                        IoUringChannelOption.TCP_KEEPIDLE,
                        IoUringChannelOption.TCP_KEEPINTVL,
                        IoUringChannelOption.TCP_KEEPCNT);
            case NIO ->
                new KeepAliveOptions(
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL),
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT));
        };
    }

    /** The address of a Unix domain socket, in the form that {@link #domainServerChannel} expects. */
    SocketAddress domainAddress(Path path) {
        return this == NIO ? UnixDomainSocketAddress.of(path) : new DomainSocketAddress(path.toFile());
    }
}
