package io.cairn.server.cluster.client;

import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.TlsDirectives;
import io.cairn.server.session.Session;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node endpoints that clients are given: an IP address, a hostname, or none, in which case the client
 * reuses the address of its current connection.
 *
 * <p><i>Thread-safe.</i>
 */
final class Endpoints {
    /** The error for an unassigned slot. */
    static final String UNSERVED = "CLUSTERDOWN Hash slot not served";

    /** The placeholder for an unknown hostname. */
    private static final String NO_HOSTNAME = "?";

    private final Configuration configuration;

    Endpoints(Configuration configuration) {
        this.configuration = configuration;
    }

    /** Returns the preferred endpoint type: {@code ip}, {@code hostname} or {@code unknown-endpoint}. */
    String preferred() {
        return configuration.text(ClusterDirectives.ENDPOINT_TYPE);
    }

    /** Returns the node's host for redirections; empty if the client should reuse its current host. */
    String host(ClusterNode node) {
        return switch (preferred()) {
            case "ip" -> node.ip();
            case "hostname" -> node.hostname().isEmpty() ? NO_HOSTNAME : node.hostname();
            default -> "";
        };
    }

    /** Returns the node's host for CLUSTER SLOTS. */
    Reply hostOrNull(ClusterNode node) {
        return preferred().equals("unknown-endpoint") ? Reply.NULL : Reply.bulk(host(node));
    }

    /** Returns the node's TLS or plaintext port, or its other port if it lacks the requested one. */
    int port(ClusterNode node, boolean isSecure) {
        int wanted = areSecure() == isSecure ? node.port() : node.secondPort();
        return wanted > 0 ? wanted : node.port() + node.secondPort();
    }

    /** Returns whether the first port of a node is its TLS port. */
    boolean areSecure() {
        return configuration.isYes(TlsDirectives.CLUSTER);
    }

    /** Formats a MOVED or ASK error. */
    String redirection(String word, int slot, @Nullable ClusterNode node, Session session) {
        return node == null ? UNSERVED : word + " " + slot + " " + host(node) + ":" + port(node, session.isSecure());
    }
}
