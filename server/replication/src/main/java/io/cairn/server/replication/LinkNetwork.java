package io.cairn.server.replication;

import io.cairn.platform.threads.Threads;
import io.cairn.replication.replica.Connector;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import io.cairn.server.stats.Activity;
import io.cairn.server.stats.Counters;
import io.cairn.server.tls.Tls;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens connections to a primary. They run on the {@code link} thread, which also appends the replication stream to the
 * WAL. That thread may block on the disk, so it serves no other sockets.
 *
 * <p><i>Thread-safe.</i>
 */
final class LinkNetwork implements Connector, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LinkNetwork.class);
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
    private static final int RECEIVE_BUFFER_BYTES = 256 << 10;

    private final EventLoopGroup group =
            new MultiThreadIoEventLoopGroup(1, LinkNetwork::thread, NioIoHandler.newFactory());

    private final Sessions sessions;
    private final Counters counters;
    private final SourceAddress source;
    private final Tls tls;
    private volatile @Nullable LinkSocket socket; // of the open connection

    /**
     * @param sessions lists the primary as a client while it is connected
     */
    LinkNetwork(Sessions sessions, Counters counters, SourceAddress source, Tls tls) {
        this.tls = tls;
        this.source = source;
        this.sessions = sessions;
        this.counters = counters;
    }

    private static Thread thread(Runnable work) {
        Thread thread = new FastThreadLocalThread(work, "link");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void connect(String host, int port, Events events) {
        connect(host, port, new Input(events, true));
    }

    @Override
    public void connectBeside(String host, int port, Events events) {
        connect(host, port, new Input(events, false));
    }

    private void connect(String host, int port, Input input) {
        InetSocketAddress target = new InetSocketAddress(host, port);
        new Bootstrap()
                .group(group)
                .channelFactory((ChannelFactory<LinkSocket>) LinkSocket::new)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new io.netty.channel.AdaptiveRecvByteBufAllocator(
                                4096, RECEIVE_BUFFER_BYTES / 4, RECEIVE_BUFFER_BYTES))
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (tls.isForReplication()) {
                            tls.connecting(channel, host, port);
                        }
                        channel.pipeline().addLast(input);
                    }
                })
                .connect(target, source.towards(target))
                .addListener(connected -> {
                    if (!connected.isSuccess()) {
                        input.events.closed(
                                "cannot connect: " + connected.cause().getMessage());
                    }
                });
    }

    /** Waits briefly until the link has processed the input that has arrived; see {@link LinkSocket}. */
    void awaitInput() {
        LinkSocket open = socket;
        if (open != null) {
            open.awaitInput();
        }
    }

    private final class Input extends ChannelInboundHandlerAdapter {
        private final Events events;
        private final boolean carriesStream;
        private @Nullable Session session;

        Input(Events events, boolean carriesStream) {
            this.carriesStream = carriesStream;
            this.events = events;
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            Session primary = Session.ofPrimary(
                    sessions.newId(),
                    ctx.channel(),
                    text(ctx.channel().remoteAddress()),
                    text(ctx.channel().localAddress()),
                    counters.clock.monotonicMillis());
            session = primary;
            if (carriesStream) {
                socket = (LinkSocket) ctx.channel();
            }
            sessions.add(primary);
            events.connected(new SocketPeer(ctx.channel(), bytes -> {
                counters.netOutputBytes.add(bytes);
                primary.sent(bytes);
            }));
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ByteBuf in = (ByteBuf) message;
            try {
                counters.replicationInputBytes.add(in.readableBytes());
                if (session != null) {
                    session.active(counters.clock.monotonicMillis(), session.lastCommand());
                    session.received(in.readableBytes());
                }
                events.received(in.nioBuffer());
            } finally {
                in.release();
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            try {
                events.settled();
            } finally {
                ((LinkSocket) ctx.channel()).processed();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            if (ctx.channel().equals(socket)) {
                socket = null;
            }
            if (session != null) {
                sessions.remove(session);
            }
            events.closed("connection to the primary ended");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (!(cause instanceof java.io.IOException)) {
                LOG.error("connection to the primary failed unexpectedly", cause);
            }
            events.closed("connection to the primary failed: " + cause);
            ctx.close();
        }
    }

    private static String text(SocketAddress address) {
        return address instanceof InetSocketAddress internet ? NetUtil.toSocketAddressString(internet) : "";
    }

    @Override
    public void execute(Runnable task) {
        try {
            group.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("replication link thread has stopped, task dropped", e);
        }
    }

    /** Runs a task periodically on the link thread; see {@link Activity#repeat}. */
    void repeat(Activity activity, BooleanSupplier isUrgent, Runnable task) {
        activity.repeat(group, isUrgent, () -> run(task));
    }

    /** Runs a task and logs any failure, which would otherwise cancel its schedule. */
    private static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("replication task failed unexpectedly", e);
        }
    }

    @Override
    public void close() {
        Threads.awaitAtShutdown("link", group.shutdownGracefully(0, 5, TimeUnit.SECONDS)::await);
    }
}
