package io.cairn.server.cluster.login;

import java.util.Locale;

/**
 * Why a node refuses a peer on the bus. The ordinal is the reason's number on the wire.
 *
 * <p><i>Immutable.</i>
 */
public enum BusRefusal {
    NO_LOGIN("a login is required, but one of the two nodes has no password, or is Redis, Valkey or Cairn 1.5"),
    WRONG_PASSWORD("one of the two nodes knows no current password of the other's replication user"),
    PROTECTED_MODE("protected-mode admits only local peers to a node without a password"),
    UNRELATED("the peer belongs to another group or cluster, which serves the same keys");

    private final String explanation;

    BusRefusal(String explanation) {
        this.explanation = explanation;
    }

    /** Returns the reason in a frame of the type {@code REFUSAL}. */
    public static BusRefusal of(Frame frame) throws LoginException {
        byte[] body = frame.body();
        if (body.length != 1 || body[0] < 0 || body[0] >= values().length) {
            throw new LoginException("the peer refuses this node for an unknown reason");
        }
        return values()[body[0]];
    }

    /** Returns the frame that tells the peer this reason. */
    public Frame frame() {
        return new Frame(Frame.Type.REFUSAL, new byte[] {(byte) ordinal()});
    }

    /** Returns the word for INFO. */
    public String code() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns a text that is right in the log of either node. */
    public String explanation() {
        return explanation;
    }
}
