package io.cairn.replication.peer;

import io.cairn.engine.keyspace.state.Divergence;
import org.jspecify.annotations.Nullable;

/**
 * The replication settings, which correspond to directives of redis.conf.
 *
 * <p><i>Immutable.</i>
 *
 * @param listeningPort port that this node announces to its primary
 * @param announceIp replica-announce-ip, or null
 * @param primaryUser masteruser, or null
 * @param primaryPassword masterauth, or null
 * @param timeoutMillis repl-timeout: idle time after which a connection is closed
 * @param pingPeriodMillis repl-ping-replica-period
 * @param diskless repl-diskless-sync: stream snapshots without a temporary file if the replica supports it
 * @param replicaLogBytesMax maximum WAL bytes retained for one connected replica; a replica that lags more is
 *     disconnected
 * @param databases number of databases
 * @param clusterNodeId this node's cluster node id, or null
 * @param backupFollower backup-follower: see {@link Capabilities#BACKUP_FOLLOWER}
 * @param fullSyncBytesPerSecond repl-full-sync-max-bytes-per-second, or 0 for no limit
 * @param fullSyncRetentionMillis repl-full-sync-retention-seconds: how long an interrupted full resync can be resumed
 * @param skipUnsupportedKeys skip-unsupported-keys: leave out the arrays and module values of a snapshot
 * @param linkTimeoutMillis the silence after which a connection is closed while a prompt answer is due
 * @param requestsFiles repl-full-sync-format: whether this node asks its primary for files instead of RDB data
 * @param protectsData whether a replica that reconnects refuses a primary that would empty it
 */
public record ReplicationSettings(
        int listeningPort,
        @Nullable String announceIp,
        @Nullable String primaryUser,
        @Nullable String primaryPassword,
        long timeoutMillis,
        long pingPeriodMillis,
        boolean diskless,
        long replicaLogBytesMax,
        int databases,
        @Nullable String clusterNodeId,
        boolean backupFollower,
        long fullSyncBytesPerSecond,
        long fullSyncRetentionMillis,
        boolean skipUnsupportedKeys,
        long linkTimeoutMillis,
        boolean requestsFiles,
        boolean protectsData) {
    /** The defaults for a node that listens on the given port. */
    public static ReplicationSettings defaults(int listeningPort) {
        return new ReplicationSettings(
                listeningPort,
                null,
                null,
                null,
                60_000,
                10_000,
                true,
                16L << 30,
                16,
                null,
                false,
                0,
                1_800_000,
                false,
                60_000,
                false,
                true);
    }

    /** Whether a replica with this record must not serve, pass on or offer its data, because it has skipped a command. */
    public boolean hasWrongData(Divergence divergence) {
        return protectsData && divergence.hasSkipped();
    }
}
