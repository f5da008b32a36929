package io.cairn.replication.quorum;

/**
 * Whether a replica's acknowledgements count towards {@code min-replicas-to-ack}, and otherwise why not.
 *
 * <p><i>Immutable.</i>
 */
public enum Eligibility {
    ELIGIBLE,

    // Reported by the replica, which cannot be promoted.
    NO_WAL,
    DIVERGED,
    STOPPED,
    /** The replica's disk is nearly full or its storage has failed, so it has paused reading the stream. */
    CANNOT_WRITE,
    PRIORITY_0,
    NO_FAILOVER,
    BACKUP_FOLLOWER,
    /** The replica is about to migrate to another shard. */
    LEAVING,

    // Determined by the primary.
    /** The replica is Redis or Valkey. */
    UNSUPPORTED,
    /** Another connection has the same node ID. */
    DUPLICATE,
    /** The cluster has forgotten the replica, or has yet to learn that it belongs to this shard. */
    NOT_IN_SHARD,
    /** The replica is not a member yet, or has yet to adopt the epoch. */
    CATCHING_UP,
    /** The replica has promised a later epoch. */
    FENCED,
    /** The replica has sent nothing for {@code min-replicas-max-lag}. */
    SILENT;

    /** Whether the replica reports a fault, as opposed to having been configured or asked not to count. */
    public boolean isFault() {
        return this == DIVERGED || this == STOPPED || this == CANNOT_WRITE;
    }

    /** The name in INFO and in messages between nodes. */
    public String code() {
        return Words.code(this);
    }
}
