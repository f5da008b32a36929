package io.cairn.server.cluster.bus;

import io.cairn.replication.peer.Protocol;
import io.cairn.server.cluster.NodeFlag;
import java.util.BitSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The header of every bus message, which describes the sender.
 *
 * <p><i>Immutable.</i>
 *
 * @param sender the sender's node ID
 * @param currentEpoch the highest epoch that the sender has seen
 * @param configEpoch the epoch of its slot claim; a replica sends its primary's
 * @param offset the replication offset that it has applied
 * @param slots the slots that it serves, or its primary's for a replica; must not be modified
 * @param primary the ID of its primary, or null for a primary
 * @param ip its announced address; if empty, the socket's peer address applies
 * @param port the client port
 * @param secondPort the plaintext client port if {@code port} uses TLS, and vice versa; 0 for none
 * @param busPort the cluster bus port
 * @param isUp whether the cluster is up in the sender's view
 * @param protocol its {@link Protocol} number. It is 0 from Redis, from Valkey, and from cluster nodes up to release 1.5
 */
public record Header(
        String sender,
        long currentEpoch,
        long configEpoch,
        long offset,
        BitSet slots,
        @Nullable String primary,
        String ip,
        int port,
        int secondPort,
        int busPort,
        Set<NodeFlag> flags,
        boolean isUp,
        Set<Mark> marks,
        int protocol) {
    /** The message flags. Cairn's own are at the end of the last byte, which Redis and Valkey do not use. */
    public enum Mark {
        /** The sender is a primary that has paused writes for a manual failover. */
        PAUSED(0),
        /** Requests a vote although the primary has not failed, for a manual failover. */
        FORCE_ACK(1),
        /** The sender supports extensions, and the message may contain some. */
        EXTENSIONS(2),
        /** The sender asks for a login, in the first heartbeat of its connection. */
        LOGIN(17),
        /** The sender is a primary that refuses its clients, because it does not hear from a majority of the voters. */
        ISOLATED(18),
        /** The sender is a primary that is in no deliberate wait, so its replicas should be able to follow it. */
        READY(19),
        /** The storage of the sender would not take the writes of a primary, or it lacks the data to become one. */
        UNWRITABLE(20),
        /** Requests the vote of a member of the sender's shard, or of a witness to that election. */
        BY_MEMBERS(21),
        /** The sender is a replica that cannot reach or follow its primary, and would vote for a successor. */
        SEEKS_SUCCESSOR(22),
        /** The sender supports elections by the members of a shard. */
        MEMBER_ELECTIONS(23);

        private final int position;

        Mark(int position) {
            this.position = position;
        }

        /** Returns the flag's bit in the three bytes of marks, of which the first is the least significant. */
        int bit() {
            return 1 << position;
        }
    }
}
