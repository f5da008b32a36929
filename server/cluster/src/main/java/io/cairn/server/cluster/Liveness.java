package io.cairn.server.cluster;

/**
 * The heartbeat state of a node, which changes with every message.
 *
 * <p><i>Immutable.</i>
 *
 * @param pingSentMillis when the pending ping was sent, in Unix time; 0 if none is pending
 * @param pongReceivedMillis when the last pong was received, in Unix time; 0 if never
 * @param connected whether the outgoing link to the node is up
 * @param replicationOffset the offset that the node last reported
 */
public record Liveness(long pingSentMillis, long pongReceivedMillis, boolean connected, long replicationOffset) {}
