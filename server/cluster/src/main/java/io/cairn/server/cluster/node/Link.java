package io.cairn.server.cluster.node;

import org.jspecify.annotations.Nullable;

/**
 * A cluster bus link, from the connection attempt until it is closed.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
public final class Link {
    final boolean isOutgoing;
    final long createdMillis;

    /** The peer. On an inbound link, it is null until the peer has sent a message. */
    @Nullable
    KnownNode node;

    /** On an inbound link, the address and bus port of the process that opened it. */
    String origin = "";

    /** On an inbound link, since when another process has claimed the peer's ID without a reply from the peer; or 0. */
    long contestedMillis;

    /** Whether the peer has been found to have a copy. */
    boolean hasCopy;

    private @Nullable Wire wire;
    private boolean isClosed;

    Link(boolean isOutgoing, @Nullable KnownNode node, long nowMillis) {
        this.isOutgoing = isOutgoing;
        this.node = node;
        this.createdMillis = nowMillis;
    }

    /** Attaches the established connection. */
    void open(Wire opened) {
        if (isClosed) {
            opened.close();
        } else {
            wire = opened;
        }
    }

    /** Returns the connection, or null while connecting and after closing. */
    @Nullable
    Wire wire() {
        return wire;
    }

    boolean isClosed() {
        return isClosed;
    }

    void close() {
        Wire open = wire;
        wire = null;
        isClosed = true;
        if (open != null) {
            open.close();
        }
    }
}
