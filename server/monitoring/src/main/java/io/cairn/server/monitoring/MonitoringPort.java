package io.cairn.server.monitoring;

import io.cairn.platform.threads.Threads;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.TlsDirectives;
import io.cairn.server.tls.Handshakes;
import io.cairn.server.tls.Tls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on {@code metrics-bind} and {@code metrics-port}, and rebinds when they or {@code tls-metrics} change.
 *
 * <p>It has its own thread, so it responds even if the event loops of clients are blocked, and does not slow them down.
 * The thread exists only while a port is configured.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MonitoringPort implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MonitoringPort.class);
    private static final int LINE_BYTES = 2 << 10;
    private static final int HEADER_BYTES = 8 << 10;
    private static final int HANDSHAKE_SECONDS = 10;
    private static final String PLAINTEXT_REPLY = """
            HTTP/1.1 400 Bad Request\r
            content-type: text/plain\r
            connection: close\r
            \r
            this port requires TLS: use https://
            """;

    private final Configuration configuration;
    private final Tls tls;
    private final Site site;
    private final Runnable eachMinute;
    private final List<Channel> listeners = new ArrayList<>();
    private @Nullable EventLoopGroup group;
    private String current = "";

    /** Serves a site. While it listens, its thread runs {@code eachMinute} once per minute. */
    MonitoringPort(Configuration configuration, Tls tls, Site site, Runnable eachMinute) {
        this.configuration = configuration;
        this.tls = tls;
        this.site = site;
        this.eachMinute = eachMinute;
    }

    /** Starts listening, and rebinds whenever the configuration changes. */
    void listen() {
        configuration.follow(Directives.METRICS_BIND, value -> rebind());
        configuration.follow(Directives.METRICS_PORT, value -> rebind());
        configuration.follow(TlsDirectives.METRICS, value -> rebind());
    }

    private synchronized void rebind() {
        int port = (int) configuration.number(Directives.METRICS_PORT);
        boolean isSecure = configuration.isYes(TlsDirectives.METRICS);
        String wanted = port == 0 ? "" : port + " " + isSecure + " " + configuration.text(Directives.METRICS_BIND);
        if (wanted.equals(current)) {
            return;
        }
        // Close first, because the new addresses may include the old ones.
        close();
        if (port == 0) {
            return;
        }
        ThreadFactory thread = task -> Threads.create("monitoring", task);
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, thread, NioIoHandler.newFactory());
        group = loops;
        try {
            HttpConnections connections = new HttpConnections();
            // The two limits are equal, so no handshake is ever queued.
            Handshakes handshakes = isSecure
                    ? new Handshakes(
                            tls, HttpConnections.MAX_CONNECTIONS, false, HttpConnections.MAX_CONNECTIONS, change -> {})
                    : null;
            for (InetAddress address : addresses(configuration)) {
                listeners.add(bind(loops, connections, handshakes, new InetSocketAddress(address, port)));
            }
        } catch (ConfigException e) {
            close();
            throw e;
        }
        current = wanted;
        loops.next().scheduleAtFixedRate(eachMinute, 1, 1, TimeUnit.MINUTES);
        LOG.info(
                "metrics endpoint listening bind={} port={} tls={}",
                configuration.text(Directives.METRICS_BIND),
                port,
                isSecure);
    }

    /**
     * Resolves {@code metrics-bind}.
     *
     * @throws ConfigException if a name is unknown
     */
    static List<InetAddress> addresses(Configuration configuration) {
        List<InetAddress> addresses = new ArrayList<>();
        try {
            for (String name : configuration.text(Directives.METRICS_BIND).split(" ")) {
                addresses.addAll(List.of(InetAddress.getAllByName(name.equals("*") ? "0.0.0.0" : name)));
            }
        } catch (UnknownHostException e) {
            throw new ConfigException("metrics-bind: cannot resolve address '" + e.getMessage() + "'");
        }
        return addresses;
    }

    private static void addTls(Channel channel, Handshakes handshakes) {
        Future<?> timeout = channel.eventLoop().schedule(() -> channel.close(), HANDSHAKE_SECONDS, TimeUnit.SECONDS);
        channel.closeFuture().addListener(closed -> timeout.cancel(false));
        channel.pipeline().addLast(handshakes.arrival(PLAINTEXT_REPLY, secured -> timeout.cancel(false)));
    }

    private Channel bind(
            EventLoopGroup loops,
            HttpConnections connections,
            @Nullable Handshakes handshakes,
            InetSocketAddress address) {
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (handshakes != null) {
                            addTls(channel, handshakes);
                        }
                        HttpDecoderConfig limits = new HttpDecoderConfig()
                                .setMaxInitialLineLength(LINE_BYTES)
                                .setMaxHeaderSize(HEADER_BYTES);
                        channel.pipeline().addLast(new HttpServerCodec(limits), new HttpConnection(site, connections));
                    }
                });
        try {
            return bootstrap.bind(address).sync().channel();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ConfigException("interrupted while binding metrics-port");
            // Netty rethrows the system call's checked exception undeclared.
        } catch (Exception e) {
            throw new ConfigException("metrics-port " + address.getPort() + " cannot be listened on at "
                    + address.getAddress().getHostAddress() + ": " + e.getMessage()
                    + "; free it, or choose another metrics-port or metrics-bind");
        }
    }

    /** Closes the listeners and all connections. */
    @Override
    public synchronized void close() {
        current = "";
        listeners.forEach(listener -> listener.close().syncUninterruptibly());
        listeners.clear();
        EventLoopGroup closing = group;
        group = null;
        if (closing != null) {
            closing.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }
}
