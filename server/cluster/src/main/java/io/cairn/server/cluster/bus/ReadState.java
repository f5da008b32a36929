package io.cairn.server.cluster.bus;

/**
 * Whether the discovery port may offer a node of a standalone group to clients that read from replicas.
 *
 * <p><i>Immutable.</i>
 */
public enum ReadState {
    SERVING(1),
    /** The node is not a replica that has the data and follows its primary. */
    NOT_SERVING(2),
    /** The node has {@code replica-announced no}. */
    UNANNOUNCED(3);

    final byte wireValue;

    ReadState(int wireValue) {
        this.wireValue = (byte) wireValue;
    }

    static ReadState of(byte wireValue) {
        for (ReadState state : values()) {
            if (state.wireValue == wireValue) {
                return state;
            }
        }
        return NOT_SERVING;
    }
}
