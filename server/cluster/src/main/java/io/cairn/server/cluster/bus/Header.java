package io.cairn.server.cluster.bus;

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
        Set<Mark> marks) {
    /** The message flags. */
    public enum Mark {
        /** The sender is a primary that has paused writes for a manual failover. */
        PAUSED,
        /** Requests a vote although the primary has not failed, for a manual failover. */
        FORCE_ACK,
        /** The sender supports extensions, and the message may contain some. */
        EXTENSIONS;

        int bit() {
            return 1 << ordinal();
        }
    }
}
