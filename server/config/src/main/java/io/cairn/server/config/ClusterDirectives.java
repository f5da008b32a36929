package io.cairn.server.config;

import io.cairn.server.config.Directive.Kind;
import io.cairn.server.config.Directive.Section;

/**
 * The directives of cluster mode, each declared once.
 *
 * <p><i>Immutable.</i>
 */
public final class ClusterDirectives {
    static final Section SECTION = new Section("cluster");

    public static final Directive ENABLED =
            SECTION.directive(Kind.YES_NO, "cluster-enabled", "no").fixed().doc("Whether this is a node of a cluster.");
    public static final Directive CONFIG_FILE = SECTION.directive(Kind.TEXT, "cluster-config-file", "nodes.conf")
            .fixed()
            .doc(
                    "File in the data directory where a node keeps what it knows of the cluster; the node writes it itself.");
    public static final Directive PORT = SECTION.directive(Kind.INTEGER, "cluster-port", "0")
            .range(0, 65535)
            .fixed()
            .doc("Port for other nodes; 0 for the clients' port and 10000 more.");
    public static final Directive NODE_TIMEOUT = SECTION.directive(Kind.INTEGER, "cluster-node-timeout", "15000")
            .range(1, Integer.MAX_VALUE)
            .doc("Milliseconds without an answer after which a node counts as failed.");
    public static final Directive FULL_COVERAGE = SECTION.directive(Kind.YES_NO, "cluster-require-full-coverage", "yes")
            .doc("Serve no key while a slot has no owner that works.");
    public static final Directive READS_WHEN_DOWN = SECTION.directive(
                    Kind.YES_NO, "cluster-allow-reads-when-down", "no")
            .doc("Answer reads while the cluster is down.");
    public static final Directive PUBSUB_WHEN_DOWN = SECTION.directive(
                    Kind.YES_NO, "cluster-allow-pubsubshard-when-down", "yes")
            .doc("Serve shard channels while the cluster is down.");
    public static final Directive VALIDITY_FACTOR = SECTION.directive(
                    Kind.INTEGER, "cluster-replica-validity-factor", "10")
            .aliases("cluster-slave-validity-factor")
            .range(0, Integer.MAX_VALUE)
            .doc("A replica takes over if it lost its primary no longer ago than so many node timeouts; 0 for always.");
    public static final Directive NO_FAILOVER = SECTION.directive(Kind.YES_NO, "cluster-replica-no-failover", "no")
            .aliases("cluster-slave-no-failover")
            .doc("A replica never takes over by itself.");
    public static final Directive MIGRATION_BARRIER = SECTION.directive(Kind.INTEGER, "cluster-migration-barrier", "1")
            .range(0, Integer.MAX_VALUE)
            .doc("Replicas that a primary keeps when one of them goes to a primary that has none.");
    public static final Directive REPLICA_MIGRATION = SECTION.directive(
                    Kind.YES_NO, "cluster-allow-replica-migration", "yes")
            .doc("Replicas go to primaries that have none, and a primary that lost its last slot becomes a replica.");
    public static final Directive LINK_LIMIT = SECTION.directive(Kind.MEMORY, "cluster-link-sendbuf-limit", "0")
            .doc("Bytes that may wait to be sent to another node before its connection is closed; 0 for any number.");
    public static final Directive ENDPOINT_TYPE = SECTION.directive(
                    Kind.CHOICE, "cluster-preferred-endpoint-type", "ip")
            .choices("ip", "hostname", "unknown-endpoint")
            .doc("What clients are told of where a node is.");
    public static final Directive ANNOUNCE_IP = SECTION.directive(Kind.NODE_ADDRESS, "cluster-announce-ip", "")
            .doc("Address that others are told; empty for the one they see.");
    public static final Directive ANNOUNCE_HOSTNAME =
            SECTION.directive(Kind.HOSTNAME, "cluster-announce-hostname", "").doc("Host name that others are told.");
    public static final Directive ANNOUNCE_PORT = SECTION.directive(Kind.INTEGER, "cluster-announce-port", "0")
            .range(0, 65535)
            .doc("Clients' port that others are told; 0 for the one in use.");
    public static final Directive ANNOUNCE_TLS_PORT = SECTION.directive(Kind.INTEGER, "cluster-announce-tls-port", "0")
            .range(0, 65535)
            .doc("Clients' port for TLS that others are told.");
    public static final Directive ANNOUNCE_BUS_PORT = SECTION.directive(Kind.INTEGER, "cluster-announce-bus-port", "0")
            .range(0, 65535)
            .doc("Port for other nodes that they are told; 0 for the one in use.");

    public static final Directive MANUAL_FAILOVER_TIMEOUT = SECTION.directive(
                    Kind.INTEGER, "cluster-manual-failover-timeout", "5000")
            .range(1, Integer.MAX_VALUE)
            .doc(
                    "Milliseconds for which writes to slots that leave may wait for their target, twice over, before the move is given up.");
    public static final Directive MOVE_UNSENT_MOST = SECTION.directive(
                    Kind.MEMORY, "slot-migration-max-failover-repl-bytes", "0")
            .range(-1, Long.MAX_VALUE)
            .doc(
                    "Bytes of the log that may be unsent when writes to slots that leave begin to wait; less than 1048576 counts as that, -1 is for any number.");
    public static final Directive MOVES_KEPT = SECTION.directive(
                    Kind.INTEGER, "cluster-slot-migration-log-max-len", "1000")
            .range(0, Long.MAX_VALUE)
            .doc("Moves of slots that have ended which CLUSTER GETSLOTMIGRATIONS tells of.");

    private ClusterDirectives() {}
}
