package io.cairn.server.cluster.group;

import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Users;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.net.FailedAccepts;
import io.cairn.server.session.Sessions;
import io.cairn.server.tls.Handshakes;
import io.cairn.server.tls.Tls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The port on which a node of a standalone group answers Sentinel clients. It has its own thread, so it responds while
 * the event loops of clients are blocked. That thread exists only once the port listens.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DiscoveryPort {
    private static final int MAX_HANDSHAKES = 32;
    private static final String PROTECTED =
            "-DENIED Cairn is running in protected mode: set discovery-password or requirepass.\r\n";

    private final Configuration configuration;
    private final Discovery discovery;
    private final Users users;
    private final Tls tls;
    private final Clock clock;
    private final Sessions sessions;
    private final Set<DiscoveryClient> clients = new HashSet<>(); // This and the next two are confined to the thread.
    private final Handshakes handshakes;
    private Discovery.@Nullable View announced;
    private volatile @Nullable EventLoopGroup thread;

    DiscoveryPort(
            Configuration configuration, Discovery discovery, Users users, Sessions sessions, Tls tls, Clock clock) {
        this.configuration = configuration;
        this.discovery = discovery;
        this.users = users;
        this.sessions = sessions;
        this.tls = tls;
        this.clock = clock;
        handshakes = new Handshakes(tls, MAX_HANDSHAKES, false, Integer.MAX_VALUE, more -> {});
    }

    /** Listens on an address. */
    public synchronized void listen(InetAddress address, int port) throws IOException {
        EventLoopGroup loop = thread;
        if (loop == null) {
            ThreadFactory factory = task -> Threads.create("discovery", task);
            loop = new MultiThreadIoEventLoopGroup(1, factory, NioIoHandler.newFactory());
            loop.scheduleAtFixedRate(() -> handshakes.closeTimedOut(clock.monotonicMillis()), 1, 1, TimeUnit.SECONDS);
            loop.scheduleAtFixedRate(this::publishChanges, 1, 1, TimeUnit.SECONDS);
            thread = loop;
        }
        ChannelFuture bound = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        admit(channel);
                    }
                })
                .bind(address, port)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "could not listen on " + address.getHostAddress() + ":" + port + ": "
                            + bound.cause().getMessage() + "; free it, or choose another discovery-port",
                    bound.cause());
        }
        bound.channel().pipeline().addLast(new FailedAccepts());
    }

    private String password() {
        return configuration.text(GroupDirectives.DISCOVERY_PASSWORD);
    }

    /**
     * The connections count towards {@code maxclients}, which keeps descriptors free for the storage. They get at most half
     * of it, because they may need no password.
     */
    void admit(SocketChannel channel) {
        boolean isSecure = configuration.isYes(GroupDirectives.DISCOVERY_TLS);
        boolean isProtected = configuration.isYes(Directives.PROTECTED_MODE)
                && password().isEmpty()
                && users.first().isOpen()
                && !channel.remoteAddress().getAddress().isLoopbackAddress();
        long max = configuration.number(Directives.MAXCLIENTS);
        if (isProtected || !sessions.hasRoomForGuests(1, max) || clients.size() >= max / 2) {
            String refusal = isProtected ? PROTECTED : "-ERR max number of clients reached\r\n";
            channel.writeAndFlush(Unpooled.copiedBuffer(isSecure ? "" : refusal, StandardCharsets.US_ASCII))
                    .addListener(ChannelFutureListener.CLOSE);
            return;
        }
        DiscoveryClient client = new DiscoveryClient(channel, discovery, this::password);
        channel.pipeline().addLast(isSecure ? handshakes.arrival(secured -> {}) : tls.plainText(), client);
        clients.add(client);
        sessions.arriving(1);
        Future<?> login = channel.eventLoop()
                .schedule(
                        () -> {
                            if (!client.isAuthenticated()) {
                                channel.close();
                            }
                        },
                        Sessions.LOGIN_MILLIS,
                        TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> {
            login.cancel(false);
            clients.remove(client);
            sessions.arriving(-1);
        });
    }

    /** Publishes the events of a failover, if the primary is another one than the last. */
    void routeChanged() {
        EventLoopGroup loop = thread;
        if (loop != null) {
            loop.execute(this::publishChanges);
        }
    }

    private void publishChanges() {
        Discovery.View now = discovery.view();
        if (now != null) {
            for (Discovery.Event event : discovery.events(announced, now)) {
                List.copyOf(clients).forEach(client -> client.publish(event));
            }
            announced = now;
        }
    }

    synchronized void close() {
        EventLoopGroup loop = thread;
        thread = null;
        if (loop != null) {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }
}
