package io.cairn.replication.replica;

/**
 * The states of the link to a primary.
 *
 * <p><i>Immutable.</i>
 */
public enum LinkState {
    /** No primary is set. */
    NONE("none"),
    /** Waiting to connect or reconnect. */
    CONNECT("connect"),
    CONNECTING("connecting"),
    HANDSHAKE("handshake"),
    /** Disconnected while this node rewinds to the point where its history diverges from the primary's. */
    GO_BACK("connect"),
    /** PSYNC was sent; waiting for the reply. */
    PSYNC("handshake"),
    /** A snapshot is being received. */
    TRANSFER("sync"),
    /** The received snapshot is being installed. */
    INSTALL("sync"),
    CONNECTED("connected"),
    /** The stream contains a command that cannot be applied here. An operator must intervene. */
    STOPPED("connect");

    private final String roleName;

    LinkState(String roleName) {
        this.roleName = roleName;
    }

    /** The name shown in the reply to ROLE. */
    public String roleName() {
        return roleName;
    }
}
