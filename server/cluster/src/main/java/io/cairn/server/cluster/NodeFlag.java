package io.cairn.server.cluster;

/**
 * The flags of a node, in the order of CLUSTER NODES.
 *
 * <p><i>Immutable.</i>
 */
public enum NodeFlag {
    MYSELF("myself"),
    PRIMARY("master"),
    REPLICA("slave"),
    /** PFAIL: unreachable from this node. */
    SUSPECTED("fail?"),
    /** FAIL: unreachable from the majority of primaries, or of its shard's members where those vote. */
    FAILED("fail"),
    HANDSHAKE("handshake"),
    NO_ADDRESS("noaddr"),
    /** A replica that never starts an automatic failover. */
    NO_FAILOVER("nofailover");

    private final String word;

    NodeFlag(String word) {
        this.word = word;
    }

    /** Returns the flag's name in CLUSTER NODES and nodes.conf. */
    public String word() {
        return word;
    }
}
