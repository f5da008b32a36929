package io.cairn.server.backup.restore;

/**
 * How a restore treats TTLs. A server that opens the restored data deletes the keys that have expired in the meantime.
 *
 * <p><i>Immutable.</i>
 */
public enum Expiring {
    /** Expiry times are unchanged. */
    AS_IT_WAS,
    /** Every key has the TTL that it had at the restored time, counted from now. */
    SHIFTED,
    /** Keys that have expired in the meantime become persistent. */
    KEPT
}
