package io.cairn.server.cluster.bus;

import io.cairn.server.cluster.NodeFlag;
import java.util.Set;

/**
 * A gossip entry in a heartbeat: the sender's view of a third node.
 *
 * <p><i>Immutable.</i>
 *
 * @param pingSentSeconds when the sender's pending ping was sent, in Unix time; 0 if none is pending
 * @param pongReceivedSeconds when the sender last received a pong from the node, in Unix time
 */
public record Gossip(
        String id,
        long pingSentSeconds,
        long pongReceivedSeconds,
        String ip,
        int port,
        int secondPort,
        int busPort,
        Set<NodeFlag> flags) {}
