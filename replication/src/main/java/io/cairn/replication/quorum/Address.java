package io.cairn.replication.quorum;

/**
 * Where a node accepts connections.
 *
 * <p><i>Immutable.</i>
 */
public record Address(String host, int port) {}
