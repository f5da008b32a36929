package io.cairn.server.monitoring;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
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
 * Listens where {@code metrics-bind} and {@code metrics-port} say, and moves when they change.
 *
 * <p>It has a thread of its own, so that it answers whatever event loops of clients do, and takes nothing from them. Without a port there is
 * no thread.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MonitoringPort implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MonitoringPort.class);
    private static final int LINE_BYTES = 2 << 10;
    private static final int HEADER_BYTES = 8 << 10;

    private final Configuration configuration;
    private final Site site;
    private final Runnable eachMinute;
    private final List<Channel> listeners = new ArrayList<>();
    private @Nullable EventLoopGroup group;
    private String present = "";

    /** Shows a site; while it does, {@code eachMinute} is run so often, on its thread. */
    MonitoringPort(Configuration configuration, Site site, Runnable eachMinute) {
        this.configuration = configuration;
        this.site = site;
        this.eachMinute = eachMinute;
    }

    /** Listens, and from then on wherever the configuration says. */
    void listen() {
        configuration.follow(Directives.METRICS_BIND, value -> move());
        configuration.follow(Directives.METRICS_PORT, value -> move());
    }

    private synchronized void move() {
        int port = (int) configuration.number(Directives.METRICS_PORT);
        String wanted = port == 0 ? "" : port + " " + configuration.text(Directives.METRICS_BIND);
        if (wanted.equals(present)) {
            return;
        }
        close(); // first: the old addresses may be among the new ones
        if (port == 0) {
            return;
        }
        ThreadFactory thread = task -> new Thread(task, "monitoring");
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, thread, NioIoHandler.newFactory());
        group = loops;
        try {
            HttpConnections connections = new HttpConnections();
            for (String name : configuration.text(Directives.METRICS_BIND).split(" ")) {
                for (InetAddress address : InetAddress.getAllByName(name.equals("*") ? "0.0.0.0" : name)) {
                    listeners.add(bind(loops, connections, new InetSocketAddress(address, port)));
                }
            }
        } catch (UnknownHostException e) {
            close();
            throw new ConfigException("metrics-bind: cannot resolve address '" + e.getMessage() + "'");
        } catch (ConfigException e) {
            close();
            throw e;
        }
        present = wanted;
        loops.next().scheduleAtFixedRate(eachMinute, 1, 1, TimeUnit.MINUTES);
        LOG.info("metrics endpoint listening bind={} port={}", configuration.text(Directives.METRICS_BIND), port);
    }

    private Channel bind(EventLoopGroup loops, HttpConnections connections, InetSocketAddress address) {
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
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
        } catch (Exception e) { // Netty throws what the system call threw, unchecked
            throw new ConfigException("metrics-port " + address.getPort() + " cannot be listened on at "
                    + address.getAddress().getHostAddress() + ": " + e.getMessage()
                    + "; free it, or choose another metrics-port or metrics-bind");
        }
    }

    /** Ends all connections. */
    @Override
    public synchronized void close() {
        present = "";
        listeners.forEach(listener -> listener.close().syncUninterruptibly());
        listeners.clear();
        EventLoopGroup ended = group;
        group = null;
        if (ended != null) {
            ended.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }
}
