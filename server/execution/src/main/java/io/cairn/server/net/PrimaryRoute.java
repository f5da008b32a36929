package io.cairn.server.net;

import org.jspecify.annotations.Nullable;

/**
 * Tells the primary port of a standalone group where its connections go.
 *
 * <p><i>Thread-safe.</i>
 */
public interface PrimaryRoute {
    /**
     * The primary, as a majority of the group knows it.
     *
     * @param port its plaintext port, or 0
     * @param tlsPort its TLS port, or 0
     */
    record Primary(String id, boolean isMyself, String host, int port, int tlsPort) {}

    /** Returns the primary, or null during an election and on a node without a majority. */
    @Nullable
    Primary primary();

    /** Whether this node is the primary, and need not wait for its replicas before it takes new clients. */
    boolean acceptsClients();

    /** How long a new connection waits for a primary. */
    long holdMillis();

    /** The node timeout, after which an idle connection between a relay and the primary is probed. */
    long timeoutMillis();

    /** Whether this node is the primary. */
    default boolean isPrimary() {
        Primary now = primary();
        return now != null && now.isMyself();
    }
}
