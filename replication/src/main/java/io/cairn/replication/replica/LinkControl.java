package io.cairn.replication.replica;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The transitions of a {@link ReplicaLink} that its phases can request.
 *
 * <p><i>Confined to the link thread.</i>
 */
interface LinkControl {
    /** Work on the primary's input. */
    interface Work {
        void run() throws IOException, Handshake.RefusedException;
    }

    /** Begins a connection attempt. */
    void connect();

    /** Closes the connection, and connects again after a delay. */
    void disconnect(String reason);

    /** Closes the connection, and connects again immediately. */
    void reconnect(String reason);

    /** Disconnects for a reason outside this node. */
    void lost(String reason);

    /** Begins to consume the stream after a resync. */
    void goOnline(String reason) throws IOException;

    /** Passes bytes from the primary to the current phase. */
    void take(ByteBuffer bytes);

    /** Signals that no more bytes are available for now. */
    void settle();

    /** Runs work, and handles its failure by disconnecting or stopping. */
    void guarded(Work work);
}
