package io.cairn.wal;

/**
 * When appended bytes are forced to stable storage: the values of the directive {@code appendfsync}.
 *
 * <p><i>Immutable.</i>
 */
public enum SyncPolicy {
    /** Replies and replication wait for the group fsync that covers their writes. */
    ALWAYS,
    /** One fsync per second while there is unsynced data. A power failure loses about one second of writes. */
    EVERYSEC,
    /** Writeback is left to the kernel. Only full segments are synced, when they are sealed. */
    NO
}
