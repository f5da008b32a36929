package io.cairn.server.net;

import io.cairn.engine.rows.Refusal;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.execution.Worker;
import io.cairn.server.session.Session;
import io.cairn.server.stats.Activity;
import io.cairn.server.tls.Handshakes;
import io.cairn.server.tls.Tls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loops {@code io-N}, their listening sockets and their connections.
 *
 * <p>The constructor starts the loops. Call {@link #listen} for each address, then {@link #accept}, and finally
 * {@link #close}. Until {@code accept}, new connections wait in the kernel's backlog.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Network implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Network.class);

    /**
     * Connections accepted per iteration. Accepting few at a time would be slow on a busy loop with long iterations.
     */
    private static final int MAX_ACCEPTS = 128;

    /** Output that a channel buffers for a client that is not reading; sized for a thousand such clients. */
    private static final int OUTBOUND_BYTES =
            (int) Math.max(128 << 10, Math.min(1 << 20, PlatformDependent.maxDirectMemory() / 1024));

    private static final WriteBufferWaterMark OUTBOUND = new WriteBufferWaterMark(OUTBOUND_BYTES / 4, OUTBOUND_BYTES);
    private static final AttributeKey<Boolean> SECURE = AttributeKey.valueOf(Network.class, "secure");

    private final LoopServices services;
    private final Transport transport;
    private final EventLoopGroup group;
    private final IdentityHashMap<EventLoop, Loop> loops = new IdentityHashMap<>();
    private final List<Channel> listeners = new CopyOnWriteArrayList<>();
    private final NetworkOptions options;
    private final Tls tls;
    private final ReplicaReserve reserve = new ReplicaReserve();
    private final IdentityHashMap<EventLoop, Handshakes> handshakes = new IdentityHashMap<>();
    private final AtomicLongArray heardNanos; // last tick of each event loop
    private final Map<Integer, Thread> loopThreads = new ConcurrentHashMap<>(); // by index
    private volatile boolean accepts;
    private volatile @Nullable PrimaryRoute route;

    /** Starts {@code threads} event loops. */
    public Network(LoopServices services, Transport transport, int threads, NetworkOptions options, Tls tls) {
        this.tls = tls;
        this.services = services;
        this.transport = transport;
        this.options = options;
        group = new MultiThreadIoEventLoopGroup(threads, threadNames(), transport.handlers());
        AtomicInteger fullPushQueues = new AtomicInteger();
        heardNanos = new AtomicLongArray(threads);
        for (EventExecutor executor : group) {
            EventLoop eventLoop = (EventLoop) executor;
            Loop loop = new Loop(services, eventLoop, fullPushQueues);
            int maxArriving = Integer.MAX_VALUE; // maxclients bounds them
            Handshakes arriving =
                    new Handshakes(tls, maxHandshakes(), false, maxArriving, services.sessions()::arriving);
            int index = loops.size();
            loops.put(eventLoop, loop);
            handshakes.put(eventLoop, arriving);
            heardNanos.set(index, Stopwatch.nanos());
            eventLoop.execute(() -> loopThreads.put(index, Thread.currentThread()));
            services.counters()
                    .activity
                    .repeat(
                            eventLoop,
                            () -> arriving.isAny()
                                    || services.pause().isOn()
                                    || services.heapBudget().isContended(),
                            () -> tick(loop, arriving, index));
        }
    }

    /** Limit of concurrent TLS handshakes per loop, so that they use only a small part of the client heap budget. */
    private int maxHandshakes() {
        return (int) Math.max(8, Math.min(128, services.heapBudget().maxBytes() >> 20));
    }

    private static ThreadFactory threadNames() {
        AtomicInteger number = new AtomicInteger();
        return task -> Threads.create("io-" + number.incrementAndGet(), Worker.STACK_BYTES, task);
    }

    /** Catches every failure, because a periodic task that throws is never run again. */
    private void tick(Loop loop, Handshakes arriving, int index) {
        heardNanos.set(index, Stopwatch.nanos());
        try {
            watch(loop);
            arriving.closeTimedOut(services.context().clock().monotonicMillis());
        } catch (RuntimeException | Error e) {
            LOG.error("periodic event loop task failed; continuing", e);
        }
    }

    private void watch(Loop loop) {
        long now = services.context().clock().monotonicMillis();
        services.pause().tick(now);
        services.rates().sample(now);
        services.heapBudget().grant();
        tls.reloadIfChanged(now);
        loop.checkLimits(now);
    }

    /** The longest time since any event loop last ticked; about 100 ms is normal. */
    public long silentMillis() {
        long longest = 0;
        for (int i = 0; i < heardNanos.length(); i++) {
            longest = Math.max(longest, silentMillis(i));
        }
        return longest;
    }

    /** The threads of the event loops that have missed a tick. */
    public List<Thread> silentThreads() {
        return loopThreads.entrySet().stream()
                .filter(loop -> silentMillis(loop.getKey()) > Activity.TICK_MILLIS * 3 / 2)
                .map(Map.Entry::getValue)
                .toList();
    }

    private long silentMillis(int index) {
        long usual = services.counters().activity.periodMillis() - Activity.TICK_MILLIS;
        return TimeUnit.NANOSECONDS.toMillis(Stopwatch.nanos() - heardNanos.get(index)) - usual;
    }

    /** Starts accepting connections, including those in the backlog. */
    public void accept() {
        accepts = true;
        listeners.forEach(listener -> listener.config().setAutoRead(true));
    }

    /** Calls {@link #accept} after the given delay at the latest. */
    public void acceptAfter(long millis) {
        group.next().schedule(this::accept, millis, TimeUnit.MILLISECONDS);
    }

    /**
     * Listens on a TCP address.
     *
     * @param isSecure whether to use TLS
     * @return the port, which the system chooses if {@code port} is 0
     */
    public int listen(InetAddress address, int port, boolean isSecure) throws IOException {
        ServerBootstrap bootstrap =
                bootstrap(channel -> serveOrdinary(channel, isSecure)).channel(transport.serverChannel());
        bootstrap.option(ChannelOption.SO_REUSEADDR, true);
        bootstrap.childOption(ChannelOption.TCP_NODELAY, true);
        Channel listener = bind(bootstrap, new InetSocketAddress(address, port));
        listener.attr(SECURE).set(isSecure);
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** Makes the ordinary ports accept the relays of a standalone group. Call it before {@link #listen}. */
    public void acceptRelays(PrimaryRoute ofGroup) {
        route = ofGroup;
    }

    /** Adds an address to the primary port of a standalone group, which opens it later. */
    public void addPrimaryAddress(InetSocketAddress address, boolean isSecure, PrimaryPort port, Relays relays)
            throws IOException {
        ServerBootstrap bootstrap =
                bootstrap(channel -> relay(channel, isSecure, relays)).channel(transport.serverChannel());
        bootstrap.option(ChannelOption.SO_REUSEADDR, true);
        bootstrap.childOption(ChannelOption.TCP_NODELAY, true);
        port.add(address, bootstrap.option(ChannelOption.AUTO_READ, true));
    }

    private void serve(Channel channel, boolean isSecure) {
        if (isSecure) {
            admitWithTls(channel);
        } else {
            listenFor(channel);
        }
    }

    private void serveOrdinary(Channel channel, boolean isSecure) {
        serve(channel, isSecure);
        PrimaryRoute ofGroup = route;
        if (ofGroup != null) {
            channel.pipeline()
                    .addFirst(
                            new RelayPreamble(ofGroup, services.clients(), transport, isSecure, Network::hasLoggedIn));
        }
    }

    private static boolean hasLoggedIn(Channel channel) {
        Connection connection = channel.pipeline().get(Connection.class);
        return connection != null && connection.hasLoggedIn();
    }

    private void relay(Channel channel, boolean isSecure, Relays relays) {
        Consumer<Channel> here = client -> {
            client.attr(RelayPreamble.NEEDS_PRIMARY).set(relays.route()::isPrimary);
            serve(client, isSecure);
        };
        if (relays.route().acceptsClients()) {
            here.accept(channel);
            return;
        }
        String refusal = Relay.admit(relays, channel, isSecure, services.clients(), here);
        if (refusal != null) {
            services.counters().rejectedConnections.increment();
            services.counters().refusals.countError(refusal);
        }
    }

    /** Listens on a Unix domain socket. */
    public void listen(Path path) throws IOException {
        bind(bootstrap(this::admit).channel(transport.domainServerChannel()), transport.domainAddress(path));
    }

    private ServerBootstrap bootstrap(Consumer<Channel> admission) {
        return new ServerBootstrap()
                .group(group)
                .option(ChannelOption.SO_BACKLOG, options.backlog())
                .option(ChannelOption.AUTO_READ, accepts)
                .option(ChannelOption.RECVBUF_ALLOCATOR, transport.accepting(MAX_ACCEPTS))
                .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, OUTBOUND)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true) // a half-closed client still gets replies
                .childHandler(new Acceptor(admission));
    }

    private Channel bind(ServerBootstrap bootstrap, SocketAddress address) throws IOException {
        try {
            Channel listener = bootstrap.bind(address).sync().channel();
            listener.pipeline().addLast(new FailedAccepts());
            listeners.add(listener);
            return listener;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while binding " + address, e);
        } catch (Exception e) { // Netty rethrows the system call's checked exception undeclared
            String cause = String.valueOf(e.getMessage()); // "bind(..) failed with error(-98): Address already in use"
            throw new IOException(
                    "could not listen on "
                            + (address instanceof InetSocketAddress ? SocketNames.of(address, null) : address)
                            + ": "
                            + cause.substring(cause.lastIndexOf(": ") + 1).strip()
                            + "; free it, or choose another bind or port",
                    e);
        }
    }

    /** Initializes an accepted connection, which is then admitted or rejected. */
    private final class Acceptor extends ChannelInitializer<Channel> {
        private final Consumer<Channel> admission;

        Acceptor(Consumer<Channel> admission) {
            this.admission = admission;
        }

        @Override
        protected void initChannel(Channel channel) {
            services.counters().connectionsReceived.increment();
            channel.config().setRecvByteBufAllocator(new ReadSizes());
            if (channel instanceof SocketChannel tcp) {
                transport.keepAlive(tcp, options.keepAliveSeconds().getAsInt());
            }
            admission.accept(channel);
            services.counters().activity.noted();
        }
    }

    /** Adds the handler that serves a connection, or refuses it. */
    private void admit(Channel channel) {
        boolean hasRoom = services.clients().makeRoom();
        @Nullable String denial = services.clients().refuses(SocketNames.isLocal(channel));
        @Nullable String refusal = hasRoom ? denial : Refusal.MAXCLIENTS.text();
        if (refusal == null) {
            channel.pipeline().addLast(connection(channel));
            return;
        }
        services.counters().rejectedConnections.increment();
        services.counters().refusals.countError(refusal);
        channel.pipeline()
                .addLast(
                        denial == null
                                ? reserve.rejection(() -> connection(channel), this::admittedLate)
                                : new ConnectionRejection(refusal));
    }

    private Connection connection(Channel channel) {
        Loop loop = loops.get(channel.eventLoop());
        if (loop == null) {
            throw new IllegalStateException("channel belongs to an unknown event loop");
        }
        return new Connection(loop, channel);
    }

    /** The TLS handshake of a reserved connection completes before it has a session. */
    private void admittedLate(Channel channel) {
        if (channel.pipeline().get(SslHandler.class) != null) {
            certified(channel);
        }
        ReplicaReserve.closeUnlessReplica(
                channel, channel.pipeline().get(Connection.class).session());
    }

    private void listenFor(Channel channel) {
        channel.pipeline().addLast(tls.plainText());
        admit(channel);
    }

    /** Admits a connection that starts with a TLS handshake. */
    private void admitWithTls(Channel channel) {
        Handshakes arriving = Objects.requireNonNull(handshakes.get(channel.eventLoop()));
        if (arriving.isCrowded()) {
            services.counters().rejectedConnections.increment();
            channel.close();
            return;
        }
        admit(channel); // first, because the client count includes pending handshakes
        channel.pipeline().addFirst(arriving.arrival(this::certified));
    }

    private void certified(Channel channel) {
        Connection connection = channel.pipeline().get(Connection.class);
        List<String> users = connection == null ? List.of() : tls.users(channel);
        if (connection != null && !users.isEmpty()) {
            services.clients().certified(connection.session(), users);
        }
    }

    /** Called when the durable position of the WAL has advanced. */
    public void durable() {
        if (!group.isShutdown()) {
            loops.values().forEach(Loop::durable);
        }
    }

    /** Called when the WAL has failed and its durable position will not advance any more. */
    public void undurable() {
        if (!group.isShutdown()) {
            loops.values().forEach(Loop::undurable);
        }
    }

    /**
     * Closes the listeners opened by {@link #listen(InetAddress, int, boolean)}. Existing connections stay open.
     *
     * @param areSecure whether to close the TLS listeners or the plaintext ones
     */
    public void closeTcpListeners(boolean areSecure) {
        listeners.removeIf(listener -> {
            if (!Objects.equals(listener.attr(SECURE).get(), areSecure)) {
                return false;
            }
            listener.close().syncUninterruptibly();
            return true;
        });
    }

    /** Closes all listeners. */
    public void stopListening() {
        listeners.forEach(listener -> listener.close().syncUninterruptibly());
    }

    /** Waits until every accepted connection is registered, which happens in a task on its event loop. */
    private void awaitAccepted() {
        loops.keySet().stream().map(loop -> loop.submit(() -> {})).toList().forEach(Future::syncUninterruptibly);
    }

    /** Closes all connections and stops the event loops. */
    @Override
    public void close() {
        stopListening();
        awaitAccepted();
        for (Session session : services.sessions().all()) {
            session.wire().kill();
        }
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
        LOG.info("event loops stopped");
    }
}
