package io.cairn.server.cluster.bus;

import java.util.Locale;

/**
 * Why a node has replaced its primary.
 *
 * <p><i>Immutable.</i>
 */
public enum PromotionReason {
    /** The node is a replica, has restarted since its promotion, or does not report a reason. */
    UNKNOWN(0),
    /** An operator has asked for a handover. */
    HANDOVER(1),
    /** An operator has promoted the node without the consent of the primary. */
    FORCED(2),
    /** The primary has handed over before its shutdown. */
    PRIMARY_SHUTDOWN(3),
    /** The primary has reported that it cannot commit and answer. */
    PRIMARY_FAULT(4),
    /** The primary has stopped responding on the bus. */
    PRIMARY_UNREACHABLE(5),
    /** The primary responded on the bus, but its replicas could not follow it. */
    PRIMARY_UNFOLLOWABLE(6);

    final byte wireValue;

    PromotionReason(int wireValue) {
        this.wireValue = (byte) wireValue;
    }

    /** A value of a later release is unknown. */
    static PromotionReason of(byte wireValue) {
        for (PromotionReason reason : values()) {
            if (reason.wireValue == wireValue) {
                return reason;
            }
        }
        return UNKNOWN;
    }

    /** The name in INFO. */
    public String code() {
        return name().toLowerCase(Locale.ROOT);
    }
}
