package io.cairn.server.config;

import io.cairn.server.config.Directive.Kind;
import io.cairn.server.config.Directive.Section;

/**
 * The directives of a standalone group, whose members also use those of the cluster bus.
 *
 * <p><i>Immutable.</i>
 */
public final class GroupDirectives {
    static final Section SECTION = new Section("standalone group");

    /** The name of the file in the data directory that holds the shared settings. */
    public static final String SETTINGS_FILE = "group-settings";

    public static final Directive ENABLED = SECTION.directive(Kind.YES_NO, "group-enabled", "no")
            .fixed()
            .doc(
                    "Whether this server is a node of a standalone group, which elects its primary over the cluster bus but has no slots. It changes the default of min-replicas-to-ack to 1.");
    public static final Directive SHARE_SETTINGS = SECTION.directive(Kind.YES_NO, "group-share-settings", "yes")
            .doc(
                    "Whether a new group shares its users and the directives that are marked as shareable, so that only commands on the primary change them. The group stores this choice, and every member adopts it. CONFIG SET on the primary changes it. A group of release 1.5 or earlier shares only if this is set explicitly.");
    public static final Directive RESCUE = SECTION.directive(Kind.TEXT, "group-rescue", "")
            .fixed()
            .doc(
                    "Names of shared users and directives, separated by spaces, that this node takes from its own files after a lock-out. Give it on the command line of one start.");
    public static final Directive DRAIN_TIME = SECTION.directive(Kind.INTEGER, "group-drain-time", "1000")
            .range(0, Integer.MAX_VALUE)
            .shared()
            .doc(
                    "Milliseconds for which a planned handover holds blocking pops before it pauses writes, so that consumers can record what they have received. At most half of cluster-manual-failover-timeout is used. A shutdown allows 5 seconds for the whole handover.");
    public static final Directive PRIMARY_PORT = SECTION.directive(Kind.INTEGER, "primary-port", "0")
            .range(0, 65535)
            .fixed()
            .doc("Port on which clients reach the primary of the group, whichever node that is; 0 for none.");
    public static final Directive PRIMARY_TLS_PORT = SECTION.directive(Kind.INTEGER, "primary-tls-port", "0")
            .range(0, 65535)
            .fixed()
            .doc("Like primary-port, for TLS. All nodes need a tls-port.");
    public static final Directive DISCOVERY_PORT = SECTION.directive(Kind.INTEGER, "discovery-port", "0")
            .range(0, 65535)
            .fixed()
            .doc("Port on which the node tells Sentinel clients the primary of the group; 0 for none.");
    public static final Directive DISCOVERY_NAME = SECTION.directive(Kind.TEXT, "discovery-name", "cairn")
            .fixed()
            .doc("The master name that Sentinel clients ask for.");
    public static final Directive DISCOVERY_PASSWORD = SECTION.directive(Kind.TEXT, "discovery-password", "")
            .secret()
            .doc("Password of discovery-port, which clients call the Sentinel password; empty for none.");
    public static final Directive DISCOVERY_TLS = SECTION.directive(Kind.YES_NO, "discovery-tls", "no")
            .fixed()
            .doc("Whether discovery-port uses TLS, and names the tls-port of each node.");

    private GroupDirectives() {}
}
