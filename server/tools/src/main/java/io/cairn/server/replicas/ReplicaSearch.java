package io.cairn.server.replicas;

import io.cairn.server.replicas.Report.Verdict;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.ServerAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the replicas of a primary, and their replicas in turn, and connects to those that can be checked.
 *
 * <p><i>Confined to the shard's thread.</i>
 */
final class ReplicaSearch {
    private final ServerAddress server;
    private final List<Replica> found = new ArrayList<>();
    private final Set<String> addresses = new HashSet<>();
    private final Set<String> runIds = new HashSet<>();

    private ReplicaSearch(ServerAddress server) {
        this.server = server;
    }

    /** @param members the primary's replicas according to the cluster, which include those that are disconnected */
    static List<Replica> of(ServerAddress server, InfoFields primary, List<ListedNode> members) {
        ReplicaSearch search = new ReplicaSearch(server);
        int linked = 0;
        for (ListedNode member : members) {
            if (member.hasAddress()) {
                linked += search.visit(member.host(), member.port()) ? 1 : 0;
            } else {
                Replica replica = new Replica(member.address());
                replica.exclude(Verdict.UNSUPPORTED, withoutAddress(member));
                search.found.add(replica);
            }
        }
        // The primary may know a member under an address that only it can reach.
        if (primary.number("connected_slaves") + primary.number("connected_backup_followers") > linked) {
            search.visitReplicasOf(primary);
        }
        return search.found;
    }

    /** Explains why a cluster node without an address cannot be checked. */
    static String withoutAddress(ListedNode node) {
        return "the cluster does not know its address; if it was replaced, run CLUSTER FORGET " + node.id()
                + " on all other nodes";
    }

    /** Whether a server has REPLCHECK. */
    static boolean isSupported(InfoFields info) {
        return info.has("replica_check_in_progress");
    }

    private void visitReplicasOf(InfoFields info) {
        for (InfoFields replica : info.numbered("slave")) {
            visit(replica.text("ip"), (int) replica.number("port"));
        }
    }

    /** Returns whether the node is a new one whose replication link is up. */
    private boolean visit(String host, int port) {
        String address = host + ":" + port;
        Replica replica = new Replica(address);
        if (port == 0) {
            replica.exclude(Verdict.UNSUPPORTED, "it announces no port, as a backup follower does");
            found.add(replica);
            return false;
        }
        if (!addresses.add(address)) {
            return false;
        }
        InfoFields info;
        try {
            Node node = new Node(server.connect(host, port), address);
            replica.connected(node);
            info = node.info();
        } catch (IOException e) {
            replica.exclude(Verdict.FAILED, Node.reason(e));
            found.add(replica);
            return false;
        }
        if (!runIds.add(info.text("run_id"))) {
            replica.disconnect();
            return false;
        }
        boolean isLinked = info.isLinkUp();
        if (!info.isReplica()) {
            replica.exclude(Verdict.FAILED, "the server at this address is not a replica; check replica-announce-ip");
            found.add(replica);
            return false;
        }
        if (!isSupported(info)) {
            replica.exclude(Verdict.UNSUPPORTED, "it is Redis, Valkey or an earlier version of Cairn");
        } else if (!isLinked) {
            replica.exclude(
                    Verdict.FAILED,
                    info.isResyncing() ? "a full resync is in progress" : "its replication link is down");
        }
        found.add(replica);
        visitReplicasOf(info);
        return isLinked;
    }
}
