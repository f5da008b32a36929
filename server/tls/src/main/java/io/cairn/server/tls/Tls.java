package io.cairn.server.tls;

import io.cairn.platform.threads.Threads;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.TlsDirectives;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current TLS configuration. A change applies to new connections; an invalid one is refused, and the previous
 * configuration stays in effect.
 *
 * <p>Files are read, and the TLS libraries loaded, only if a port, replication or the cluster uses TLS.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Tls {
    private static final Logger LOG = LoggerFactory.getLogger(Tls.class);

    private final Configuration configuration;
    private final LogRateLimiter plainText = new LogRateLimiter();
    private final LogRateLimiter encrypted = new LogRateLimiter();
    private final LogRateLimiter failures = new LogRateLimiter();
    private final AtomicLong checkedMillis = new AtomicLong();
    private volatile @Nullable Contexts contexts;
    private boolean isFollowing;
    private @Nullable TlsFingerprint loaded; // of contexts; null if a file changed while it was read
    private @Nullable TlsFingerprint attempted; // of the last load, even if it failed

    private Tls(Configuration configuration) {
        this.configuration = configuration;
    }

    /**
     * Loads the configuration and follows its changes.
     *
     * @throws ConfigException naming the directive and the file that cannot be used
     */
    public static Tls follow(Configuration configuration) {
        Tls tls = new Tls(configuration);
        for (Directive directive : TlsDirectives.all()) {
            configuration.follow(directive, value -> tls.changed());
        }
        tls.begin();
        return tls;
    }

    private synchronized void begin() {
        isFollowing = true;
        load();
    }

    private synchronized void changed() {
        if (isFollowing) {
            load();
        }
    }

    /** Reloads changed files if {@code tls-auto-reload-interval} has elapsed. Call it periodically. */
    public void reloadIfChanged(long now) {
        long seconds = configuration.number(TlsDirectives.RELOAD_SECONDS);
        long last = checkedMillis.get();

        if (contexts != null
                && seconds > 0
                && now - last >= TimeUnit.SECONDS.toMillis(seconds)
                && checkedMillis.compareAndSet(last, now)) {
            // The caller, an event loop, must not wait for the disk.
            Threads.create("tls-reload", this::loadIfChanged).start();
        }
    }

    private synchronized void loadIfChanged() {
        if (contexts == null || TlsFingerprint.of(configuration).equals(attempted)) {
            return;
        }
        try {
            load();
            LOG.info("reloaded TLS certificates");
        } catch (ConfigException e) {
            LOG.warn("cannot reload TLS certificates; the previous ones stay in use: {}", e.getMessage());
        }
    }

    private void load() {
        boolean isUsed = configuration.number(TlsDirectives.PORT) > 0
                || configuration.isYes(TlsDirectives.REPLICATION)
                || configuration.isYes(TlsDirectives.CLUSTER)
                || configuration.isYes(TlsDirectives.METRICS);
        if (!isUsed) {
            contexts = null;
            return;
        }
        Contexts previous = contexts;
        attempted =
                TlsFingerprint.of(configuration); // before reading, so that a concurrent write triggers another reload
        if (previous != null && attempted.equals(loaded)) {
            return; // one CONFIG SET notifies once for each directive
        }
        Contexts next = Contexts.of(configuration);
        contexts = next;
        loaded = TlsFingerprint.of(configuration).equals(attempted) ? attempted : null;
        if (previous == null || previous.provider() != next.provider()) {
            LOG.info("TLS enabled provider={}", next.provider());
        }
    }

    private Contexts contexts() {
        Contexts known = contexts;
        if (known == null) {
            throw new IllegalStateException("TLS is not configured");
        }
        return known;
    }

    /** When the loaded certificates expire; empty if TLS is not in use. */
    public List<CertificateExpiry> expiries() {
        Contexts known = contexts;
        return known == null ? List.of() : known.expiries();
    }

    /** Whether this server uses TLS to connect to its primary. */
    public boolean isForReplication() {
        return configuration.isYes(TlsDirectives.REPLICATION);
    }

    /** Whether the nodes of a cluster use TLS with each other. */
    public boolean isForCluster() {
        return configuration.isYes(TlsDirectives.CLUSTER);
    }

    /**
     * Adds TLS to an outgoing connection. Handlers that are added later see the channel become active when the
     * handshake completes.
     */
    public void connecting(Channel channel, String host, int port) {
        SslHandler handler = new SslHandler(contexts().newClientEngine(channel.alloc(), host, port));
        channel.pipeline().addLast(handler).addLast(new OutgoingHandshake(this));
    }

    /** Whether a channel uses TLS. */
    public static boolean isOn(Channel channel) {
        return channel.pipeline().get(SslHandler.class) != null;
    }

    /** Adds a handler at the front of the pipeline, but after the TLS handlers. */
    public static void addFirst(Channel channel, ChannelHandler handler) {
        ChannelHandlerContext secured = channel.pipeline().context(TlsErrorHandler.class);
        if (secured == null) {
            channel.pipeline().addFirst(handler);
        } else {
            channel.pipeline().addAfter(secured.name(), null, handler);
        }
    }

    /** An engine for an outgoing connection outside Netty. */
    public SSLEngine newClientEngine(String host, int port) {
        return contexts().newClientEngine(ByteBufAllocator.DEFAULT, host, port);
    }

    /** An engine for an incoming connection; null if TLS was disabled after the connection was accepted. */
    @Nullable
    SSLEngine newServerEngine(ByteBufAllocator allocator, boolean isNode, List<Integer> offeredSuiteIds) {
        Contexts known = contexts;
        return known == null ? null : known.newServerEngine(allocator, isNode, offeredSuiteIds);
    }

    /**
     * The user names in the client's certificate, in order of preference; empty if {@code tls-auth-clients-user} is
     * off.
     */
    public List<String> users(Channel channel) {
        SslHandler handler = channel.pipeline().get(SslHandler.class);
        String part = configuration.text(TlsDirectives.CLIENTS_USER);
        return handler == null || part.equals("off")
                ? List.of()
                : CertificateNames.of(handler.engine().getSession(), part.equals("URI"));
    }

    /** The first handler of a connection without TLS, which detects clients that attempt a handshake. */
    public ChannelHandler plainText() {
        return new PlaintextPortGuard(this);
    }

    void logPlaintextOnTlsPort(Channel channel) {
        long times = plainText.record();
        if (times > 0) {
            LOG.warn(
                    "closing a plaintext connection to a TLS port from={} to={} times={}",
                    channel.remoteAddress(),
                    channel.localAddress(),
                    times);
        }
    }

    void logTlsOnPlaintextPort(Channel channel) {
        long times = encrypted.record();
        if (times > 0) {
            LOG.warn(
                    "closing a TLS connection to a plaintext port from={} to={} times={}",
                    channel.remoteAddress(),
                    channel.localAddress(),
                    times);
        }
    }

    void logHandshakeFailure(Channel channel, Throwable cause) {
        long times = failures.record();
        if (times > 0) {
            LOG.warn(
                    "TLS handshake failed from={} to={} times={} reason={}",
                    channel.remoteAddress(),
                    channel.localAddress(),
                    times,
                    HandshakeFailures.describe(cause));
        }
    }
}
