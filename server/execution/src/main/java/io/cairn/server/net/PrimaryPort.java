package io.cairn.server.net;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listening sockets of {@code primary-port} and {@code primary-tls-port}. They exist only while the node can lead
 * clients to a primary, because a client tries its next address only if it cannot connect.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PrimaryPort {
    private static final Logger LOG = LoggerFactory.getLogger(PrimaryPort.class);

    private final Map<InetSocketAddress, ServerBootstrap> addresses = new HashMap<>();
    private final Map<InetSocketAddress, ChannelFuture> listeners = new HashMap<>();
    private @Nullable String failure;

    /** Creates a port without addresses. */
    public PrimaryPort() {}

    /** Adds an address without listening on it, and fails if it is not available. */
    synchronized void add(InetSocketAddress address, ServerBootstrap bootstrap) throws IOException {
        if (addresses.containsKey(address)) {
            throw new IOException("the primary port " + SocketNames.of(address, null) + " is configured twice");
        }
        try (Socket trial = new Socket()) {
            trial.setReuseAddress(true);
            trial.bind(address);
        } catch (IOException e) {
            throw new IOException(describe(address, e) + "; free it, or choose another bind or primary-port", e);
        }
        addresses.put(address, bootstrap);
    }

    /** Starts to listen, without waiting for the result. Each call retries the addresses that have failed. */
    public synchronized void open() {
        if (listeners.isEmpty() && isConfigured()) {
            LOG.info("opening the primary port");
        } else if (failure != null && isOpen()) {
            LOG.info("the primary port is open now");
            failure = null;
        }
        addresses.forEach(this::listen);
    }

    private void listen(InetSocketAddress address, ServerBootstrap bootstrap) {
        ChannelFuture previous = listeners.get(address);
        if (previous != null && previous.cause() == null) {
            return;
        }
        if (previous != null && failure == null) {
            failure = describe(address, previous.cause());
            LOG.error("cannot open the primary port; retrying reason={}", failure);
        }
        ChannelFuture bound = bootstrap.bind(address);
        listeners.put(address, bound);
        bound.addListener(done -> {
            if (done.isSuccess()) {
                bound.channel().pipeline().addLast(new FailedAccepts());
            }
        });
    }

    private static String describe(InetSocketAddress address, Throwable cause) {
        return "could not listen on " + SocketNames.of(address, null) + ": " + cause.getMessage();
    }

    /** Stops listening, without waiting. Existing connections stay open. */
    public synchronized void close() {
        if (!listeners.isEmpty()) {
            LOG.info("closing the primary port because this node cannot lead clients to a primary");
            listeners.values().stream()
                    .filter(bound -> bound.cause() == null)
                    .forEach(bound -> bound.addListener(ChannelFutureListener.CLOSE));
            listeners.clear();
            failure = null;
        }
    }

    /** Whether the node has a primary port. */
    public synchronized boolean isConfigured() {
        return !addresses.isEmpty();
    }

    /** Whether all addresses accept connections. */
    public synchronized boolean isOpen() {
        return !listeners.isEmpty() && listeners.values().stream().allMatch(ChannelFuture::isSuccess);
    }
}
