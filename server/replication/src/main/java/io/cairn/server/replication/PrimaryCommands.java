package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.replication.Replication;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.Greeting;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.replication.primary.ReplicaHello;
import io.cairn.replication.quorum.Address;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import io.cairn.server.tls.Tls;
import io.cairn.snapshot.rdb.RdbDialect;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelOption;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The commands that replicas send to a primary: REPLCONF, PSYNC and SYNC.
 *
 * <p><i>Thread-safe.</i>
 */
final class PrimaryCommands {
    private static final Logger LOG = LoggerFactory.getLogger(PrimaryCommands.class);
    private static final AttributeKey<ReplicaHello> HELLO = AttributeKey.valueOf(PrimaryCommands.class, "hello");
    private static final String NO_LINK = "NOMASTERLINK Can't SYNC while not connected with my master";

    private final Engine engine;
    private final Replication replication;
    private final KnownPeers peers;
    private final Executor threads;
    private final Supplier<RdbDialect> ofFiles;
    private final LongAdder sentBytes;

    /**
     * @param threads runs each blocking task on its own thread
     * @param ofFiles the RDB dialect for snapshots that the receiver stores as files
     * @param sentBytes counts the bytes sent to replicas
     */
    PrimaryCommands(
            Engine engine,
            Replication replication,
            KnownPeers peers,
            Executor threads,
            Supplier<RdbDialect> ofFiles,
            LongAdder sentBytes) {
        this.ofFiles = ofFiles;
        this.sentBytes = sentBytes;
        this.peers = peers;
        this.threads = threads;
        this.engine = engine;
        this.replication = replication;
    }

    List<Command> commands() {
        return List.of(
                Command.of("replconf", -1, this::replconf)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.LOADING, Flag.STALE, Flag.ALLOW_BUSY)
                        .group("server")
                        .build(),
                Command.of("psync", -3, this::psync)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_ASYNC_LOADING, Flag.NO_MULTI)
                        .group("server")
                        .build(),
                Command.of("sync", 1, this::sync)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_ASYNC_LOADING, Flag.NO_MULTI)
                        .group("server")
                        .build());
    }

    private Reply replconf(Call call) {
        if (call.count() % 2 == 0) {
            throw CommandException.syntax();
        }
        Channel channel = Session.of(call).wire().channel();
        ReplicaHello known = hello(channel);
        ReplicaHello hello = known;
        QuorumHello quorumHello = null;
        for (int i = 1; i < call.count(); i += 2) {
            if (call.is(i, "listening-port")) {
                long port = call.integer(i + 1);
                hello = hello.withPort((int) port);
            } else if (call.is(i, "ip-address")) {
                String ip = call.text(i + 1);
                if (ip.length() > 255) {
                    throw new CommandException("ERR REPLCONF ip-address provided by replica instance is too long: "
                            + ip.length() + " bytes");
                }
                if (!ip.matches("[\\w.:%-]*")) { // The value appears in INFO and in the server log.
                    throw new CommandException("ERR REPLCONF ip-address is not a valid IP address or hostname");
                }
                hello = hello.withIp(ip.isEmpty() ? null : ip);
            } else if (call.is(i, "capa") && call.text(i + 1).startsWith(Capabilities.QUORUM)) {
                quorumHello = quorumHello(call.text(i + 1).substring(Capabilities.QUORUM.length()));
                hello = hello.withQuorumHello(quorumHello);
            } else if (call.is(i, "capa") && call.is(i + 1, Capabilities.REFUSES)) {
                replication.refusing().add(name(channel, hello));
            } else if (call.is(i, "capa")) {
                hello = hello.withCapability(call.text(i + 1));
            } else if (call.is(i, "rdb-only")) {
                hello = hello.withRdbOnly(call.integer(i + 1) != 0);
            } else if (call.is(i, "rdb-filter-only")) {
                hello = hello.withContents(contents(call.text(i + 1)));
            } else if (call.is(i, "ack") || call.is(i, "getack")) {
                return Reply.SILENT; // Meaningful only after PSYNC, when input no longer reaches this handler.
            } else if (call.is(i, "version")) {
                hello = hello.withVersion(call.text(i + 1));
                // That option is ignored, because the cluster bus identifies nodes.
            } else if (!call.is(i, "set-cluster-node-id")) {
                throw new CommandException("ERR Unrecognized REPLCONF option: " + call.text(i));
            }
        }
        channel.attr(HELLO).set(hello);
        if (quorumHello != null) {
            QuorumHello reply = replication.answerHello(quorumHello, address(channel, hello));
            return Reply.simple(Capabilities.QUORUM_REPLY + reply.encode());
        }
        if (hello.heartbeats() && !known.heartbeats()) {
            return Reply.simple(Capabilities.HEARTBEAT + replication.feeds().newestOffset());
        }
        if (hello.isIntroduced() && !known.isIntroduced()) {
            Greeting greeting = replication.psync().greeting(hello);
            channel.attr(HELLO).set(hello.greetedWith(greeting));
            return Reply.simple(greeting.encode());
        }
        return Reply.OK;
    }

    private static Address address(Channel channel, ReplicaHello hello) {
        return new Address(hello.ip() == null ? SocketPeer.remoteHost(channel) : hello.ip(), hello.listeningPort());
    }

    private static String name(Channel channel, ReplicaHello hello) {
        return address(channel, hello).host() + ":" + hello.listeningPort();
    }

    private static QuorumHello quorumHello(String text) {
        try {
            return QuorumHello.parse(text);
        } catch (IllegalArgumentException e) {
            throw new CommandException("ERR Invalid quorum capability: " + e.getMessage());
        }
    }

    /** Parses the space-separated list of rdb-filter-only. */
    private static ReplicaHello.Contents contents(String parts) {
        ReplicaHello.Contents contents = ReplicaHello.Contents.NOTHING;
        for (String part : parts.strip().split("\\s+")) {
            if (part.equalsIgnoreCase("functions")) {
                contents = ReplicaHello.Contents.FUNCTIONS;
            } else if (!part.isEmpty()) {
                throw new CommandException("ERR Unsupported rdb-filter-only option: " + part);
            }
        }
        return contents;
    }

    private static ReplicaHello hello(Channel channel) {
        ReplicaHello known = channel.attr(HELLO).get();
        return known == null ? ReplicaHello.NONE : known;
    }

    private Reply psync(Call call) {
        boolean takesOver = call.count() == 4;
        if (takesOver) {
            requireFailover(call);
        }
        return feed(call, call.text(1), Numbers.parseLong(call.arg(2)), takesOver);
    }

    private void requireFailover(Call call) {
        if (!call.is(3, "failover")) {
            throw CommandException.syntax();
        }
        if (!engine.isReplica()) {
            throw new CommandException("ERR PSYNC FAILOVER can't be sent to a master.");
        }
        if (!call.text(1).equalsIgnoreCase(engine.identity().id())) {
            throw new CommandException("ERR PSYNC FAILOVER replid must match my replid.");
        }
    }

    private Reply sync(Call call) {
        return feed(call, null, 0, false);
    }

    /**
     * Turns the connection into a replica feed, once earlier replies have been written.
     *
     * @param takesOver whether the peer is this node's primary, which wants to become its replica
     */
    private Reply feed(Call call, @Nullable String id, long offset, boolean takesOver) {
        Session session = Session.of(call);
        if (session.kind() == Session.Kind.REPLICA) {
            return Reply.SILENT;
        }
        Channel channel = session.wire().channel();
        ReplicaHello hello = hello(channel).orFile(ofFiles.get());
        if (replication.isLinkDown() && !takesOver && !hello.isFetching()) {
            throw new CommandException(NO_LINK);
        }
        session.kind(Session.Kind.REPLICA);
        Runnable accepting = () -> channel.eventLoop().execute(() -> accept(session, hello, id, offset));
        if (takesOver) {
            threads.execute(() -> {
                LOG.info(
                        "promoting this replica at the request of its primary primary={} offset={}",
                        channel.remoteAddress(),
                        offset);
                try {
                    replication.promote();
                } catch (RuntimeException e) {
                    refuseTakeOver(channel, e);
                    return;
                }
                accepting.run();
            });
        } else {
            accepting.run();
        }
        return Reply.SILENT;
    }

    /** An error makes the former primary resume, so a node that has become a primary after all only disconnects. */
    private void refuseTakeOver(Channel channel, RuntimeException cause) {
        LOG.error("cannot take over from the primary primary={}", channel.remoteAddress(), cause);
        String reason = String.valueOf(cause.getMessage()).replaceAll("\\s+", " ");
        String reply = engine.isReplica() ? "-ERR This replica cannot be promoted: " + reason + "\r\n" : "";
        channel.writeAndFlush(Unpooled.copiedBuffer(reply, StandardCharsets.UTF_8))
                .addListener(ChannelFutureListener.CLOSE);
    }

    private void accept(Session session, ReplicaHello hello, @Nullable String id, long offset) {
        Channel channel = session.wire().channel();
        SocketPeer peer = new SocketPeer(channel, bytes -> {
            sentBytes.add(bytes);
            session.sent(bytes);
        });
        ReplicaFeed feed = replication.psync().accept(peer, hello, id, offset);
        if (feed == null) {
            channel.close();
            return;
        }
        if (!hello.rdbOnly()) {
            replication.refusing().remove(name(channel, hello));
            peers.add(hello.backupFollower() ? "backup follower" : "replica", feed.host(), hello.listeningPort());
        }
        peer.onWritable(feed::onWritable);
        Tls.addFirst(channel, new FeedInput(feed, engine.clock()));
        channel.config()
                .setOption(ChannelOption.ALLOW_HALF_CLOSURE, false); // A replica that shuts down its output is gone.
        if (!channel.isActive()) {
            feed.onClosed();
        }
    }
}
