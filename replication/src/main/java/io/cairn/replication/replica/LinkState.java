package io.cairn.replication.replica;

/**
 * The states of the link to a primary.
 *
 * <pre>
 *   CONNECT --> CONNECTING --> HANDSHAKE --> PSYNC --partial resync----------> CONNECTED
 *      ^                           |           \--> TRANSFER --> INSTALL --/
 *      +-------- REWIND &lt;----------+
 * </pre>
 *
 * <p>Any failure returns to CONNECT with a growing backoff, except that a command that cannot be executed leads to
 * STOPPED. A primary that does not know PSYNC gets SYNC, which leads to TRANSFER.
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
    REWIND("connect"),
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
