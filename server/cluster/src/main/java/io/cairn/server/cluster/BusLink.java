package io.cairn.server.cluster;

/**
 * A cluster bus connection, as listed by CLUSTER LINKS.
 *
 * <p><i>Immutable.</i>
 *
 * @param outgoing whether this node opened the connection
 * @param createdMillis the creation time, in Unix time
 */
public record BusLink(
        boolean outgoing,
        String nodeId,
        long createdMillis,
        String events,
        long sendBufferAllocatedBytes,
        long sendBufferUsedBytes) {}
