package io.cairn.server.cluster.service;

import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.Header;
import io.cairn.server.cluster.login.BusRefusal;
import io.cairn.server.cluster.node.NodeControl;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Directives;
import io.cairn.server.config.TlsDirectives;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which peers may use the bus.
 *
 * <ul>
 *   <li>If clients need a password, a peer must log in, with a password or a certificate that has the expected name. The
 *       exception is a member that has joined without a login and has never logged in since, such as Redis. Over TLS, release
 *       2.0 counts among those, because it logs in only as an acceptor.
 *   <li>If they need none, {@code protected-mode} requires a login of the peers on other machines.
 *   <li>A node of an unrelated cluster whose slots overlap with those of this one is refused even after a login.
 * </ul>
 *
 * <p>Node IDs are public, so {@code nodes.conf} records who has logged in. A node that is learned through gossip must log
 * in too, because it may have joined through Redis.
 *
 * <p>Clusters have no ID. An unknown sender counts as unrelated if its heartbeat names no known node and its slots
 * overlap with assigned ones. A Redis node that has met two clusters makes them related, and then only the copy in
 * {@code replaced/} saves the loser's keys.
 *
 * <p><i>Thread-safe.</i>
 */
record BusAdmission(BusPasswords passwords, NodeControl control, RefusedPeers refused) {
    /** Returns whether new peers must log in, wherever they are. */
    boolean requiresLogin() {
        return passwords.areNeededByClients() && passwords.configuration().isYes(ClusterDirectives.BUS_PROTECTED_MODE);
    }

    /** Returns whether a certificate replaces the password. Without a name, that of any client of the same CA would do. */
    boolean trustsCertificates() {
        return !passwords.configuration().text(TlsDirectives.EXPECTED_PEER_NAME).isEmpty();
    }

    /** Returns whether the bus uses TLS, but admits the members without a login with any certificate of the CA. */
    boolean admitsAnyCertificate() {
        return passwords.configuration().isYes(TlsDirectives.CLUSTER) && !trustsCertificates();
    }

    /** Returns whether this node starts its connection to a peer with a login. */
    boolean asksForLogin(boolean isLocal) {
        return requiresLogin()
                || isProtectedFrom(isLocal)
                || !passwords.accepted().isEmpty();
    }

    /** Returns why a peer that has not logged in may not use this node ID, or null if it may. */
    @Nullable
    BusRefusal refusalWithoutLogin(String id, boolean isLocal, boolean hasCertificate) {
        if (isProtectedFrom(isLocal) && !(hasCertificate && control.machine().isExemptFromLogin(id))) {
            return BusRefusal.PROTECTED_MODE;
        }
        return requiresLogin() && !control.machine().isExemptFromLogin(id) ? BusRefusal.NO_LOGIN : null;
    }

    private boolean isProtectedFrom(boolean isLocal) {
        return !isLocal
                && passwords.users().first().isOpen()
                && passwords.configuration().isYes(Directives.PROTECTED_MODE);
    }

    /** Returns the passwords that this node needs and has for a login; none while it requires no login. */
    List<String> requiredPasswords() {
        return requiresLogin() ? passwords.offered(passwords.user()) : List.of();
    }

    /**
     * Returns whether a message is from a cluster or group that has no node in common with this one, but has some of its
     * slots. If the two met, one of them would lose those keys.
     */
    boolean isUnrelated(BusMessage message) {
        Topology now = control.topology();
        Header header = message.header();
        String primary = header.primary();
        return message instanceof BusMessage.Heartbeat heartbeat
                && now.node(header.sender()) == null
                && (primary == null || now.node(primary) == null)
                && heartbeat.gossip().stream().allMatch(gossip -> now.node(gossip.id()) == null)
                && overlaps(heartbeat, now);
    }

    /**
     * A sender without slots shows that its cluster has some by reporting it as up. That counts only in a MEET, because a
     * new node that this one has answered reports this very cluster as up.
     */
    private static boolean overlaps(BusMessage.Heartbeat heartbeat, Topology now) {
        Header header = heartbeat.header();
        if (header.slots().isEmpty()) {
            return heartbeat.type() == BusMessage.Type.MEET
                    && header.isUp()
                    && IntStream.range(0, Topology.SLOTS).allMatch(slot -> now.owner(slot) != null);
        }
        return header.slots().stream().anyMatch(slot -> now.owner(slot) != null);
    }
}
