package io.cairn.server.cluster.service;

import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Clock;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.BusProtocol;
import io.cairn.server.cluster.bus.MemberNote;
import io.cairn.server.cluster.bus.MessageReader;
import io.cairn.server.cluster.bus.MessageReader.NoBusException;
import io.cairn.server.cluster.bus.MessageWriter;
import io.cairn.server.cluster.login.LoginException;
import io.cairn.server.cluster.login.Side;
import io.cairn.server.cluster.node.ClusterMachine;
import io.cairn.server.cluster.node.Link;
import io.cairn.server.cluster.node.Wire;
import io.cairn.server.heap.ClientBudget;
import io.cairn.server.heap.HeapShare;
import io.cairn.server.net.FailedAccepts;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.tls.Handshakes;
import io.cairn.server.tls.Tls;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.resolver.NoopAddressResolverGroup;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets of the cluster bus. All run on the {@code bus} thread, which never blocks on the disk or on clients.
 *
 * <p>An accepted connection is unidentified until its {@link BusGate} admits a message from a known node. Unidentified
 * connections get a small heap allowance and an idle timeout, and the oldest is evicted when there are too many, so they
 * cannot lock out real nodes.
 *
 * <p><i>Thread-safe.</i>
 */
final class BusNetwork implements Executor, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BusNetwork.class);
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
    private static final int MAX_PUBLISH_BYTES = 1 << 30;
    private static final long SILENCE_MILLIS = 10_000;
    private static final long POLL_MILLIS = 1_000;
    private static final int NAMES_AT_ONCE = 4;
    private static final int MAX_HANDSHAKES = 32;

    private final EventLoopGroup group =
            new MultiThreadIoEventLoopGroup(1, BusNetwork::thread, NioIoHandler.newFactory());
    private final ThreadPoolExecutor names = new ThreadPoolExecutor(
            NAMES_AT_ONCE,
            NAMES_AT_ONCE,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            work -> Threads.daemon("bus-resolver", work));
    private final LongSupplier maxQueuedBytes;
    private final Clock clock;
    private final SourceAddress source;
    private final ClientBudget heapBudget;
    private final int maxUnidentified;
    private final Tls tls;
    private final Handshakes handshakes; // Confined to the bus thread.
    // Least recently active first; confined to the bus thread.
    private final Set<Input> accepted = new LinkedHashSet<>();
    private final Set<Input> connections = new HashSet<>(); // Confined to the bus thread.
    private final AtomicLong overLimit = new AtomicLong();
    private final List<Channel> listeners = new ArrayList<>();
    private @Nullable BusAdmission admission;
    private volatile @Nullable GroupBus groupBus;
    private int unidentified;

    /**
     * Creates the network without opening any socket.
     *
     * @param maxQueuedBytes the send buffer limit per connection; 0 for no limit
     * @param source the source address of outgoing connections
     * @param heapBudget the heap budget that bus connections share with clients
     * @param maxUnidentified the maximum number of unidentified connections
     * @param tls used if the cluster bus is configured for TLS
     */
    BusNetwork(
            LongSupplier maxQueuedBytes,
            SourceAddress source,
            ClientBudget heapBudget,
            int maxUnidentified,
            Tls tls,
            Clock clock) {
        this.clock = clock;
        this.tls = tls;
        handshakes = new Handshakes(tls, MAX_HANDSHAKES, true, maxUnidentified, more -> {});
        this.source = source;
        this.maxQueuedBytes = maxQueuedBytes;
        this.heapBudget = heapBudget;
        this.maxUnidentified = maxUnidentified;
        every(POLL_MILLIS, this::closeTimedOut);
        names.allowCoreThreadTimeOut(true);
    }

    private static Thread thread(Runnable work) {
        Thread thread = new FastThreadLocalThread(work, "bus");
        thread.setDaemon(true);
        return thread;
    }

    /** Sets the rules for peers, with the node that receives events. Must be called before any socket is opened. */
    void serve(BusAdmission rules) {
        admission = rules;
    }

    /** Makes this the bus of a standalone group. Must be called before any socket is opened. */
    void forGroup(GroupBus bus) {
        groupBus = bus;
    }

    private BusAdmission admission() {
        return Objects.requireNonNull(admission, "the cluster bus has no state machine yet");
    }

    private ClusterMachine machine() {
        return admission().control().machine();
    }

    /** Returns the number of connections closed for exceeding the send buffer limit. */
    long overLimit() {
        return overLimit.get();
    }

    void listen(InetAddress address, int port) throws IOException {
        try {
            Channel listener = new ServerBootstrap()
                    .group(group)
                    .channel(NioServerSocketChannel.class)
                    .option(ChannelOption.SO_REUSEADDR, true)
                    .childOption(ChannelOption.TCP_NODELAY, true)
                    .childHandler(new ChannelInitializer<Channel>() {
                        @Override
                        protected void initChannel(Channel channel) {
                            addFirstHandler(channel);
                            channel.pipeline().addLast(new Input(channel, null));
                        }
                    })
                    .bind(new InetSocketAddress(address, port))
                    .sync()
                    .channel();
            listener.pipeline().addLast(new FailedAccepts());
            listeners.add(listener);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while binding the bus", e);
        } catch (Exception e) { // Netty rethrows the system call's checked exception without declaring it.
            throw new IOException(
                    "could not listen for other nodes on " + address.getHostAddress() + ":" + port + ": "
                            + e.getMessage() + "; free it, or choose another cluster-port",
                    e);
        }
    }

    private void addFirstHandler(Channel channel) {
        if (!tls.isForCluster()) {
            channel.pipeline().addLast(tls.plainText());
        } else if (handshakes.isCrowded()) {
            channel.close();
        } else {
            channel.pipeline().addLast(handshakes.arrival(secured -> {}));
        }
    }

    /** Connects to a node. A hostname is resolved on another thread, because that may take seconds. */
    void connect(Link link, String address, int port) {
        if (NetUtil.isValidIpV4Address(address) || NetUtil.isValidIpV6Address(address)) {
            connect(link, new InetSocketAddress(address, port));
        } else {
            names.execute(() -> {
                InetSocketAddress found = new InetSocketAddress(address, port);
                execute(() -> connect(link, found));
            });
        }
    }

    private void connect(Link link, InetSocketAddress address) {
        new Bootstrap()
                .group(group)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .option(ChannelOption.TCP_NODELAY, true)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (tls.isForCluster()) {
                            tls.connecting(channel, address.getHostString(), address.getPort());
                        }
                        channel.pipeline().addLast(new Input(channel, link));
                    }
                })
                .resolver(NoopAddressResolverGroup.INSTANCE)
                .connect(address, source.towards(address))
                .addListener(connected -> {
                    if (!connected.isSuccess()) {
                        LOG.debug("cluster bus connection failed address={}", address, connected.cause());
                        execute(() -> machine().closed(link));
                    }
                });
    }

    @Override
    public void execute(Runnable task) {
        try {
            group.execute(() -> run(task));
        } catch (RejectedExecutionException e) {
            LOG.debug("cluster bus is shut down, task dropped", e);
        }
    }

    /** Runs a task periodically on the bus thread. */
    void every(long periodMillis, Runnable task) {
        group.scheduleAtFixedRate(() -> run(task), periodMillis, periodMillis, TimeUnit.MILLISECONDS);
    }

    /** Closes stalled and idle unidentified connections, and those that should be opened again with a login. */
    private void closeTimedOut() {
        long now = clock.monotonicMillis();
        handshakes.closeTimedOut(now);
        for (Input input : List.copyOf(connections)) {
            if ((accepted.contains(input) && input.isBlockingOthers(now))
                    || input.gate().shouldLogInAgain()) {
                input.close();
            }
        }
    }

    /** Runs a task and logs any failure, so that the calling thread survives. */
    static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("cluster bus task failed unexpectedly", e);
        }
    }

    /** The handler of one connection, which decodes and encodes its messages. */
    private final class Input extends ChannelInboundHandlerAdapter
            implements MessageReader.Receiver, Wire, HeapShare.Owner {
        private final MessageReader reader = new MessageReader(this);
        private final HeapShare share = new HeapShare(heapBudget, this);
        private final Channel channel;
        private @Nullable Link link;
        private volatile @Nullable BusGate gate;
        private MemberNote note = MemberNote.EMPTY;
        private volatile boolean isUnauthenticated;
        private long heardMillis = clock.monotonicMillis();

        Input(Channel channel, @Nullable Link link) {
            this.channel = channel;
            this.link = link;
        }

        private BusGate gate() {
            return Objects.requireNonNull(gate, "the connection is not established");
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            Link wanted = link;
            gate = new BusGate(admission(), channel, wanted == null ? Side.ACCEPTOR : Side.CONNECTOR, reader);
            connections.add(this);
            if (wanted != null) {
                machine().opened(wanted, this);
            } else {
                isUnauthenticated = true;
                if (++unidentified > maxUnidentified) {
                    accepted.stream()
                            .filter(Input::isUnauthenticated)
                            .findFirst()
                            .ifPresent(Input::close);
                }
                accepted.add(this);
                link = machine().accepted(this);
            }
        }

        /**
         * Returns whether the connection is stalled while holding heap that others need, or is unidentified and idle.
         */
        boolean isBlockingOthers(long nowMillis) {
            return share.isStalled(nowMillis, false, reader.isWithinMessage())
                    || (isUnauthenticated && nowMillis - heardMillis > SILENCE_MILLIS);
        }

        @Override
        public boolean isUnauthenticated() {
            return isUnauthenticated;
        }

        @Override
        public boolean isExempt() {
            return !isUnauthenticated;
        }

        @Override
        public void dismiss() {
            LOG.warn("closing cluster bus connection: message exceeds the heap budget from={}", remoteIp());
            channel.close();
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ByteBuf in = (ByteBuf) message;
            try {
                share.moved(in.readableBytes());
                gate().receive(in.nioBuffer());
                share.holds(reader.bufferedBytes());
            } catch (NoBusException | LoginException e) {
                LOG.warn(
                        "closing cluster bus connection: protocol error from={} reason={}", remoteIp(), e.getMessage());
                ctx.close();
            } finally {
                in.release();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            known();
            accepted.remove(this);
            connections.remove(this);
            share.holds(0);
            Link ended = link;
            if (ended != null) {
                reportFailedLogin(ended);
                machine().closed(ended);
            }
        }

        /** Only an outgoing link counts, because anybody can claim a member's ID on an inbound one. */
        private void reportFailedLogin(Link ended) {
            GroupBus bus = groupBus;
            String member = bus != null && gate().hasFailedLogin() ? machine().targetOf(ended) : null;
            if (bus != null && member != null) {
                bus.loginFailed(member);
            }
        }

        private void known() {
            if (isUnauthenticated) {
                isUnauthenticated = false;
                unidentified--;
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (!(cause instanceof IOException)) {
                LOG.error("cluster bus connection failed", cause);
            }
            ctx.close();
        }

        @Override
        public void received(BusMessage message) {
            Link open = link;
            if (open != null && gate().admits(message)) {
                String sender = message.header().sender();
                GroupBus bus = groupBus;
                if (bus != null) {
                    bus.noted(sender, note);
                }
                heardMillis = clock.monotonicMillis();
                if (accepted.remove(this)) {
                    accepted.add(this);
                }
                if (isUnauthenticated && machine().isKnown(sender)) {
                    known();
                }
                machine().received(open, message);
                gate().delivered(sender);
            }
        }

        @Override
        public BusProtocol protocol() {
            return groupBus == null ? BusProtocol.CLUSTER : BusProtocol.GROUP;
        }

        @Override
        public void noted(String sender, MemberNote next) {
            note = next;
        }

        @Override
        public void dropped(String reason) {
            LOG.debug("cluster bus message dropped from={} reason={}", remoteIp(), reason);
        }

        @Override
        public int maxPublishBytes(String sender) {
            return machine().isKnown(sender) && gate().trusts(sender) ? MAX_PUBLISH_BYTES : 0;
        }

        @Override
        public void send(BusMessage message) {
            ByteBuffer written = MessageWriter.write(message);
            GroupBus bus = groupBus;
            ByteBuffer bytes = bus == null ? written : bus.own().addTo(written);
            BusMessage.Type type = message.type();
            // Always queued, or writes from the bus thread would overtake those from other threads.
            BusNetwork.this.execute(() -> gate().send(type, bytes));
            long max = maxQueuedBytes.getAsLong();
            if (max > 0 && waitingBytes() > max) {
                LOG.warn(
                        "closing cluster bus connection: send buffer limit exceeded to={} bytes={}",
                        remoteIp(),
                        waitingBytes());
                overLimit.incrementAndGet();
                channel.close();
            }
        }

        @Override
        public void close() {
            channel.close();
        }

        @Override
        public String remoteIp() {
            return ip(channel.remoteAddress());
        }

        @Override
        public String localIp() {
            return ip(channel.localAddress());
        }

        @Override
        public long waitingBytes() {
            ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
            return gate().heldBytes() + (waiting == null ? 0 : waiting.totalPendingWriteBytes());
        }
    }

    private static String ip(@Nullable SocketAddress address) {
        return address instanceof InetSocketAddress internet && internet.getAddress() != null
                ? internet.getAddress().getHostAddress()
                : "";
    }

    @Override
    public void close() {
        if (admission != null) {
            execute(machine()::end);
        }
        listeners.forEach(listener -> listener.close().awaitUninterruptibly(1, TimeUnit.SECONDS));
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly(5, TimeUnit.SECONDS);
        Threads.stop(names); // Last, because the bus thread resolves hostnames until it stops.
    }
}
