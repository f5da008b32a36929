package io.cairn.replication.replica;

import io.cairn.replication.quorum.QuorumHello;
import io.cairn.wal.WalIdentity;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A primary's pending request that one of its replicas take over: {@code PSYNC id offset FAILOVER}.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class TakeOver {
    private static final String IS_PRIMARY = "can't be sent to a master";

    private @Nullable TakeOverListener successor;
    private int attempts;

    /** @param successor receives the result; null if no takeover is requested */
    TakeOver(@Nullable TakeOverListener successor) {
        this.successor = successor;
    }

    boolean isPending() {
        return successor != null;
    }

    /**
     * Handles the other node's hello. One that has accepted an earlier request shows it here, because it must hear
     * from this node before it can reply to PSYNC.
     */
    void onHello(@Nullable QuorumHello reply) {
        TakeOverListener listener = successor;
        if (listener == null
                || attempts == 0
                || reply == null
                || !reply.report().isSynchronous()) {
            return;
        }
        if (reply.role() == QuorumHello.Role.PRIMARY || reply.role() == QuorumHello.Role.CANDIDATE) {
            successor = null;
            listener.tookOver();
        }
    }

    ByteBuffer request(WalIdentity own, long end) {
        attempts++;
        return Handshake.command("PSYNC", own.id(), Long.toString(end + 1), "FAILOVER");
    }

    /** Handles the reply to PSYNC. Returns false if no request is pending or the reply is a temporary error. */
    boolean isAnswered(String line) {
        TakeOverListener listener = successor;
        if (listener == null || line.startsWith("-LOADING") || line.contains("NOMASTERLINK")) {
            return false;
        }
        successor = null;
        // The reply to an earlier attempt was lost.
        boolean isAlreadyPrimary = attempts > 1 && line.contains(IS_PRIMARY);
        if (line.startsWith("-") && !isAlreadyPrimary) {
            listener.refused("the replica refused to take over: " + line);
        } else {
            listener.tookOver();
        }
        return true;
    }
}
