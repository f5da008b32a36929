package io.cairn.server.cluster.client;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Liveness;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.command.Command;
import io.cairn.server.command.Reply;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Failover on shutdown. With SHUTDOWN FAILOVER, a primary names its successor at the end of its replication stream,
 * using the same command as Valkey:
 *
 * <pre>
 *   CLUSTER FAILOVER FORCE REPLICAID id
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Succession {
    private static final int ID_AT = 4;

    private volatile Consumer<String> successor = id -> {};

    /** Creates an instance without a listener, so that commands replayed at startup have no effect. */
    public Succession() {}

    /** Sets the listener that receives the ID of the named successor. */
    public void follow(Consumer<String> listener) {
        successor = listener;
    }

    /** Declares the command as it appears in the replication stream. It changes no data. */
    Command.Builder ofStream() {
        return Command.of("failover", -2, call -> {
                    if (call.count() > ID_AT && call.is(ID_AT - 1, "replicaid")) {
                        successor.accept(call.text(ID_AT));
                    }
                    return Reply.OK;
                })
                .flags(ADMIN);
    }

    /**
     * Names the replica with the highest offset as the successor, and a corrupt one only as the last resort. Returns false
     * if no replica is eligible.
     */
    public static boolean name(ClusterControl control, List<ReplicaFeed> feeds, CommittableBatch batch) {
        Map<String, Liveness> liveness = control.liveness();
        String myself = control.topology().myself().id();
        Optional<ClusterNode> next = control.topology().nodes().stream()
                .filter(node -> myself.equals(node.primaryId()))
                .filter(node -> !node.is(NodeFlag.FAILED) && !node.is(NodeFlag.NO_FAILOVER))
                .filter(node -> offset(liveness.get(node.id())) >= 0)
                .max(Comparator.comparing((ClusterNode node) -> !isCorrupt(node, feeds))
                        .thenComparingLong(node -> offset(liveness.get(node.id()))));
        next.ifPresent(node -> {
            batch.begin();
            batch.logOutOfBand(
                    ascii("CLUSTER"), ascii("FAILOVER"), ascii("FORCE"), ascii("REPLICAID"), ascii(node.id()));
            batch.commit();
        });
        return next.isPresent();
    }

    private static boolean isCorrupt(ClusterNode node, List<ReplicaFeed> feeds) {
        return feeds.stream()
                .filter(ReplicaFeed::isCorrupt)
                .map(feed -> feed.hello().quorumHello())
                .anyMatch(quorumHello ->
                        quorumHello != null && quorumHello.report().node().equals(node.id()));
    }

    /** Returns the node's replication offset, or -1 if it is unreachable. */
    private static long offset(@Nullable Liveness node) {
        return node != null && node.connected() ? node.replicationOffset() : -1;
    }
}
