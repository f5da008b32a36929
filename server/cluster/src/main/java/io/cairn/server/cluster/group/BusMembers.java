package io.cairn.server.cluster.group;

import io.cairn.replication.peer.Protocol;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.MemberNote;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.service.GroupBus;
import io.cairn.server.cluster.settings.SharingMembers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a group, as the cluster bus knows them.
 *
 * <p><i>Thread-safe.</i>
 */
record BusMembers(ClusterService cluster) implements SharingMembers {
    @Override
    public boolean hasJoined() {
        return GroupBus.hasJoined(cluster.control().topology());
    }

    @Override
    public boolean includes(String node) {
        return cluster.control().topology().node(node) != null;
    }

    @Override
    public boolean allShare() {
        return notes().allMatch(note -> note != null && note.settings().isSharing());
    }

    @Override
    public boolean haveEqualUsers() {
        long own = cluster.groupBus().own().usersDigest();
        return own != 0 && notes().allMatch(note -> note != null && note.usersDigest() == own);
    }

    @Override
    public boolean haveEqualDirectives() {
        int own = cluster.groupBus().own().settings().digest();
        return own != 0
                && notes().allMatch(note -> note != null && note.settings().digest() == own);
    }

    @Override
    public boolean acceptLargeSettings() {
        return notes().allMatch(note -> note != null && note.protocol() >= Protocol.LARGE_DOCUMENTS);
    }

    /** The notes of the other nodes, with null for one that has sent none. */
    private Stream<@Nullable MemberNote> notes() {
        Topology now = cluster.control().topology();
        return now.nodes().stream()
                .filter(node -> !now.isMyself(node) && !node.is(NodeFlag.HANDSHAKE))
                .map(node -> cluster.groupBus().noteOf(node.id()));
    }
}
