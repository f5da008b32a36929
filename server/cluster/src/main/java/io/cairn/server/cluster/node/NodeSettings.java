package io.cairn.server.cluster.node;

/**
 * The configuration directives that the state machine of a cluster node ({@link ClusterMachine}) uses.
 *
 * <p><i>Immutable.</i>
 *
 * @param timeoutMillis the time after which an unresponsive node is considered to be failing
 * @param manualFailoverMillis the time after which a manual failover is aborted
 * @param ip the announced address; if empty, peers use the address that they see
 * @param isSecure whether the cluster bus uses TLS
 * @param port the announced client port, which uses TLS if the bus does; 0 for none
 * @param secondPort the plaintext client port if {@code port} uses TLS, and vice versa; 0 for none
 * @param busPort the announced cluster bus port
 * @param validityFactor the number of node timeouts after which a replica is too stale to fail over; 0 for no limit
 * @param primaryPingMillis the interval at which a primary pings its replicas
 * @param followsSecondPort whether replication and the cluster bus differ in their use of TLS
 */
public record NodeSettings(
        long timeoutMillis,
        long manualFailoverMillis,
        String ip,
        boolean isSecure,
        int port,
        int secondPort,
        int busPort,
        String hostname,
        boolean needsFullCoverage,
        long validityFactor,
        boolean neverFailsOver,
        int migrationBarrier,
        boolean replicasMigrate,
        long primaryPingMillis,
        boolean followsSecondPort) {
    /** Selects the port of a primary to which its replicas connect. */
    public int replicationPort(int ofPrimary, int secondOfPrimary) {
        return (followsSecondPort && secondOfPrimary > 0) || ofPrimary == 0 ? secondOfPrimary : ofPrimary;
    }
}
