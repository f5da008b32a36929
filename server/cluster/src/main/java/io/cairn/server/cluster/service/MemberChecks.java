package io.cairn.server.cluster.service;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.rows.Refusal;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.platform.time.Clock;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.node.NodeSettings;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.peers.PeerConnection;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.tls.Tls;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the replicas of this shard that this node could not follow if they were promoted. It connects to each of them and
 * authenticates as a replica does, every {@value #PERIOD_TIMEOUTS} node timeouts. After a failure it repeats the check
 * every node timeout, and reports the second failure in a row.
 *
 * <p><i>Confined to the {@code member-check} thread</i>, except for {@link #failures}, {@link #couldFollowNone} and
 * {@link #close}.
 */
final class MemberChecks implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberChecks.class);
    private static final int PERIOD_TIMEOUTS = 5;
    private static final long POLL_MILLIS = 1_000;
    private static final long CONNECT_TIMEOUT_MILLIS = 2_000;

    /** When a node was last checked or first seen, and how many checks in a row have failed. */
    private record Check(long millis, int failures, String reason) {}

    private final Configuration configuration;
    private final Supplier<Topology> topology;
    private final Supplier<NodeSettings> settings;
    private final SourceAddress source;
    private final Tls tls;
    private final Clock clock;
    private final PeriodicTask task;
    private Map<String, Check> checks = Map.of();
    private volatile Map<String, String> failures = Map.of();
    private volatile @Nullable PeerConnection connection;
    private volatile boolean couldFollowNone;
    private volatile boolean isClosed;

    MemberChecks(
            Configuration configuration,
            Supplier<Topology> topology,
            Supplier<NodeSettings> settings,
            SourceAddress source,
            Tls tls,
            EngineContext context) {
        this.configuration = configuration;
        this.topology = topology;
        this.settings = settings;
        this.source = source;
        this.tls = tls;
        this.clock = context.clock();
        this.task = context.scheduler().task("member-check", POLL_MILLIS, this::checkAll);
    }

    void start() {
        task.startDelayed();
    }

    /** Returns why this node could not follow a replica, by the replica's node ID. */
    Map<String, String> failures() {
        return failures;
    }

    /** Whether there are other replicas in the shard, and this node could follow none of them. */
    boolean couldFollowNone() {
        return couldFollowNone;
    }

    private void checkAll() {
        Map<String, Check> next = new HashMap<>();
        Map<String, String> reasons = new TreeMap<>();
        for (ClusterNode node : successors()) {
            Check check = update(node, checks.getOrDefault(node.id(), new Check(clock.monotonicMillis(), 0, "")));
            next.put(node.id(), check);
            if (check.failures() > 1) {
                reasons.put(node.id(), check.reason());
            }
        }
        checks = next;
        failures = reasons;
        couldFollowNone = !next.isEmpty() && reasons.size() == next.size();
    }

    /** A node that is down is reported in other ways. */
    private List<ClusterNode> successors() {
        Topology now = topology.get();
        return now.nodes().stream()
                .filter(node -> !now.isMyself(node) && !now.isOutsideShard(node.id()))
                .filter(node -> node.is(NodeFlag.REPLICA) && !node.is(NodeFlag.NO_FAILOVER))
                .filter(node -> now.isWorking(node.id()) && !node.ip().isEmpty())
                .toList();
    }

    private Check update(ClusterNode node, Check last) {
        NodeSettings now = settings.get();
        long periodMillis = (last.failures() == 0 ? PERIOD_TIMEOUTS : 1) * now.timeoutMillis();
        if (isClosed || clock.monotonicMillis() - last.millis() < periodMillis) {
            return last;
        }
        int port = now.replicationPort(node.port(), node.secondPort());
        try {
            logIn(node.ip(), port, now.port());
            return new Check(clock.monotonicMillis(), 0, "");
        } catch (IOException | RuntimeException e) {
            if (String.valueOf(e.getMessage()).contains(Refusal.MAXCLIENTS.text())) {
                return new Check(clock.monotonicMillis(), 0, ""); // a real link would get a reserved connection
            }
            String reason = node.ip() + ":" + port + ": "
                    + String.valueOf(e.getMessage()).replaceAll("\\p{Cntrl}", " ");
            if (last.failures() == 1 && !isClosed) {
                LOG.warn("this node could not follow a replica if that were promoted reason=\"{}\"", reason);
            }
            return new Check(clock.monotonicMillis(), Math.min(last.failures() + 1, 2), reason);
        }
    }

    private void logIn(String host, int port, int ownPort) throws IOException {
        String user = configuration.text(Directives.MASTERUSER);
        String password = configuration.text(Directives.MASTERAUTH);
        try (PeerConnection opened =
                PeerConnection.connect(host, port, source, tls, tls.isForReplication(), CONNECT_TIMEOUT_MILLIS)) {
            connection = opened;
            if (isClosed) {
                return;
            }
            if (!password.isEmpty()) {
                opened.send(user.isEmpty() ? new String[] {"AUTH", password} : new String[] {"AUTH", user, password});
                opened.reply(IOException::new);
            }
            opened.send("REPLCONF", "listening-port", Integer.toString(ownPort));
            opened.reply(IOException::new);
        } finally {
            connection = null;
        }
    }

    @Override
    public void close() {
        isClosed = true;
        task.stop();
        PeerConnection open = connection;
        if (open != null) {
            open.abort();
        }
        task.join();
    }
}
