package io.cairn.server.cluster.login;

/**
 * The two ends of a connection. The name is a part of its proofs and keys, so that neither can be reflected.
 *
 * <p><i>Immutable.</i>
 */
public enum Side {
    CONNECTOR,
    ACCEPTOR;

    Side other() {
        return this == CONNECTOR ? ACCEPTOR : CONNECTOR;
    }
}
