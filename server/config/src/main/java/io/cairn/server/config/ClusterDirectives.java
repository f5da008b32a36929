package io.cairn.server.config;

import io.cairn.server.config.Directive.Kind;
import io.cairn.server.config.Directive.Section;

/**
 * The directives of cluster mode.
 *
 * <p><i>Immutable.</i>
 */
public final class ClusterDirectives {
    static final Section SECTION = new Section("cluster");

    public static final Directive ENABLED = SECTION.directive(Kind.YES_NO, "cluster-enabled", "no")
            .fixed()
            .doc("Whether this server is a cluster node.");
    public static final Directive CONFIG_FILE = SECTION.directive(Kind.TEXT, "cluster-config-file", "nodes.conf")
            .fixed()
            .doc(
                    "File in the data directory in which the node saves its view of the cluster. The node writes it itself.");
    public static final Directive PORT = SECTION.directive(Kind.INTEGER, "cluster-port", "0")
            .range(0, 65535)
            .fixed()
            .doc("Port of the cluster bus; 0 for the client port plus 10000.");
    public static final Directive BUS_PROTECTED_MODE = SECTION.directive(
                    Kind.YES_NO, "cluster-bus-port-protected-mode", "yes")
            .doc(
                    "Whether peers on the cluster bus must log in if clients need a password. Redis and Valkey cannot, so they need no, or tls-cluster with tls-expected-peer-name, to join. With no, anybody who reaches the bus port can take over the node.");
    public static final Directive BUS_OTHER_USER = SECTION.directive(Kind.TEXT, "cluster-bus-other-user", "")
            .doc(
                    "The next or former replication user, while the nodes change masteruser one at a time. The cluster bus then accepts and proves the passwords of this user too. Empty for none.");
    public static final Directive NODE_TIMEOUT = SECTION.directive(Kind.INTEGER, "cluster-node-timeout", "15000")
            .range(1, Integer.MAX_VALUE)
            .shared()
            .doc("Milliseconds without a reply after which a node is considered to be failing.");
    public static final Directive FULL_COVERAGE = SECTION.directive(Kind.YES_NO, "cluster-require-full-coverage", "yes")
            .doc("Whether the cluster refuses all keys while any slot is not served by a working node.");
    public static final Directive READS_WHEN_DOWN = SECTION.directive(
                    Kind.YES_NO, "cluster-allow-reads-when-down", "no")
            .doc("Whether the node serves reads while the cluster is down.");
    public static final Directive PUBSUB_WHEN_DOWN = SECTION.directive(
                    Kind.YES_NO, "cluster-allow-pubsubshard-when-down", "yes")
            .doc("Whether the node serves shard channels while the cluster is down.");
    public static final Directive VALIDITY_FACTOR = SECTION.directive(
                    Kind.INTEGER, "cluster-replica-validity-factor", "10")
            .aliases("cluster-slave-validity-factor")
            .range(0, Integer.MAX_VALUE)
            .doc(
                    "A replica does not fail over if it has been disconnected from its primary for more than this many node timeouts; 0 for no limit.");
    public static final Directive NO_FAILOVER = SECTION.directive(Kind.YES_NO, "cluster-replica-no-failover", "no")
            .aliases("cluster-slave-no-failover")
            .doc("Whether automatic failover is disabled on this replica.");
    public static final Directive MIGRATION_BARRIER = SECTION.directive(Kind.INTEGER, "cluster-migration-barrier", "1")
            .range(0, Integer.MAX_VALUE)
            .doc(
                    "Minimum number of replicas that a primary keeps when one of them migrates to a primary without replicas.");
    public static final Directive REPLICA_MIGRATION = SECTION.directive(
                    Kind.YES_NO, "cluster-allow-replica-migration", "yes")
            .doc(
                    "Whether replicas migrate to primaries without replicas, and a primary that loses its last slot becomes a replica.");
    public static final Directive LINK_LIMIT = SECTION.directive(Kind.MEMORY, "cluster-link-sendbuf-limit", "0")
            .doc(
                    "Maximum size of the send buffer of a cluster bus link, beyond which the link is closed; 0 for no limit.");
    public static final Directive ENDPOINT_TYPE = SECTION.directive(
                    Kind.CHOICE, "cluster-preferred-endpoint-type", "ip")
            .choices("ip", "hostname", "unknown-endpoint")
            .doc("The kind of node address that clients receive in redirections and in the topology.");
    public static final Directive ANNOUNCE_IP = SECTION.directive(Kind.NODE_ADDRESS, "cluster-announce-ip", "")
            .doc("IP address announced to clients and other nodes; empty for the address that the other nodes see.");
    public static final Directive ANNOUNCE_HOSTNAME = SECTION.directive(Kind.HOSTNAME, "cluster-announce-hostname", "")
            .doc("Host name announced to clients and other nodes.");
    public static final Directive ANNOUNCE_PORT = SECTION.directive(Kind.INTEGER, "cluster-announce-port", "0")
            .range(0, 65535)
            .doc("Announced client port; 0 for the port in use.");
    public static final Directive ANNOUNCE_TLS_PORT = SECTION.directive(Kind.INTEGER, "cluster-announce-tls-port", "0")
            .range(0, 65535)
            .doc("Announced TLS port for clients.");
    public static final Directive ANNOUNCE_BUS_PORT = SECTION.directive(Kind.INTEGER, "cluster-announce-bus-port", "0")
            .range(0, 65535)
            .doc("Announced cluster bus port; 0 for the port in use.");

    public static final Directive MANUAL_FAILOVER_TIMEOUT = SECTION.directive(
                    Kind.INTEGER, "cluster-manual-failover-timeout", "5000")
            .range(1, Integer.MAX_VALUE)
            .shared()
            .doc(
                    "Timeout in milliseconds for CLUSTER FAILOVER, during which the primary pauses writes. The handover of an atomic slot migration is aborted when writes to its slots have been paused for twice this time.");
    public static final Directive MOVE_MAX_UNSENT = SECTION.directive(
                    Kind.MEMORY, "slot-migration-max-failover-repl-bytes", "0")
            .range(-1, Long.MAX_VALUE)
            .doc(
                    "Maximum amount of unsent WAL at which an atomic slot migration pauses writes to its slots. Values below 1048576 count as 1048576; -1 for no limit.");
    public static final Directive MOVES_KEPT = SECTION.directive(
                    Kind.INTEGER, "cluster-slot-migration-log-max-len", "1000")
            .range(0, Long.MAX_VALUE)
            .doc("Number of finished slot migrations that CLUSTER GETSLOTMIGRATIONS reports.");

    private ClusterDirectives() {}
}
