package io.cairn.server.cluster.node;

import io.cairn.server.cluster.bus.BusMessage;

/**
 * An open connection to another node. Messages are lost only if the connection is lost too.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
public interface Wire {
    /** Queues a message for sending. */
    void send(BusMessage message);

    /** Closes the connection. {@link ClusterMachine#closed} is called after this method returns, or not at all. */
    void close();

    /** Returns the peer's address. */
    String remoteIp();

    /** Returns the address at which the peer reaches this node. */
    String localIp();

    /** Returns the number of bytes queued for sending. */
    long waitingBytes();
}
