package io.cairn.replication.replica;

import io.cairn.replication.peer.PeerChannel;
import java.nio.ByteBuffer;

/**
 * Opens connections to a primary, hiding the sockets from the replication code. All connections run on the link thread.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Connector {
    /** The events of a connection, delivered on the link thread. */
    interface Events {
        /** The connection is open. */
        void connected(PeerChannel channel);

        /** Bytes were received. The buffer may be direct, and is valid only during the call. */
        void received(ByteBuffer bytes);

        /** All available bytes have been delivered; more may arrive at any time. */
        void settled();

        /** The connection failed or was closed. This is the last event. */
        void closed(String reason);
    }

    /** Starts connecting asynchronously. */
    void connect(String host, int port, Events events);

    /** Like {@link #connect}, for a connection beside the link's own, which does not carry the stream. */
    default void connectBeside(String host, int port, Events events) {
        connect(host, port, events);
    }

    /** Runs a task on the link thread. */
    void execute(Runnable task);
}
