package io.cairn.server.cluster.group;

import io.cairn.replication.Replication;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.MemberNote;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.service.GroupBus;
import io.cairn.server.cluster.settings.SharedSettings;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a member must not trust its copy of the shared users, because it may have missed a revocation. The gate is
 * closed in these cases:
 *
 * <ul>
 *   <li>The node has just started, and the other members have had no time to answer.
 *   <li>It has not heard from a primary since its start, and another member announces different users. That ends after a
 *       while, so that an operator can log in to a group that elects no primary.
 *   <li>It cannot follow its primary, which announces different users. That includes a node that has lost its volume, and
 *       has only the users of its files.
 *   <li>It neither leads nor follows a primary, and its login to a member fails on the bus. It may have missed a change of
 *       the replication password, and cannot learn what else has changed.
 * </ul>
 *
 * <p>A node that reaches no member admits the users that it knows. When it learns that it has missed the revocation of a
 * login, it closes the connections of that user.
 *
 * <p><i>Thread-safe.</i>
 */
final class LoginGate {
    private static final Logger LOG = LoggerFactory.getLogger(LoginGate.class);

    /** The error for a user that the gate {@link #stops}. */
    static final String ERROR =
            "LOADING This node may have missed changes of users, and is waiting for the primary of its group";

    private static final long ANSWER_MILLIS = 2_000;
    private static final long ELECTION_MILLIS = 30_000;

    /** Digests follow a change with a delay, so they prove nothing during a shorter outage, such as a handover. */
    private static final long OUTAGE_MILLIS = 3_000;

    private static final Set<LinkState> FOLLOWING = Set.of(LinkState.TRANSFER, LinkState.INSTALL, LinkState.CONNECTED);

    private final ClusterService cluster;
    private final Replication replication;
    private final Sessions sessions;
    private final SharedSettings shared;
    private final UsersDigest digest;
    private volatile boolean isClosed;
    private boolean isConfirmed; // whether the users have been current at any time since the start; guarded by this
    private boolean isReported; // guarded by this
    private long currentMillis = -OUTAGE_MILLIS; // when it last led, followed or had no group; guarded by this

    LoginGate(ClusterService cluster, Replication replication, Sessions sessions, Users users, SharedSettings shared) {
        this.cluster = cluster;
        this.replication = replication;
        this.sessions = sessions;
        this.shared = shared;
        digest = new UsersDigest(users);
        boolean isSharing =
                shared.isSharing() && GroupBus.hasJoined(cluster.control().topology());
        isClosed = isSharing;
        isConfirmed = !isSharing;
    }

    /** Whether a user must wait for the primary. It does not block. */
    boolean stops(String user) {
        return isClosed && shared.mayShareUser(user);
    }

    /**
     * Decides again, on the bus thread.
     *
     * @param busMillis the time since the bus has started
     * @param leads whether this node leads with a quorum
     */
    synchronized void update(long busMillis, boolean leads) {
        isConfirmed |= leads || isLinkUp();
        Topology now = cluster.control().topology();
        if (leads || hasPassedHandshake() || !GroupBus.hasJoined(now)) {
            currentMillis = busMillis;
        }
        boolean isCutOff = busMillis - currentMillis >= OUTAGE_MILLIS;
        if (isCutOff && shared.isSharing() && cluster.groupBus().hasFailedLogin()) {
            isClosed = true;
            report("the login to a member fails, so shared users cannot log in until this node follows a primary");
            return;
        }
        if (shared.isSharing() ? isConfirmed && replication.linkOutageMillis() < OUTAGE_MILLIS : !isCutOff) {
            isClosed = false;
            isReported = false;
            return;
        }
        long own = digest.value(busMillis);
        boolean missesChanges = differs(now, now.owner(0), own);
        boolean mayMissChanges = busMillis < ANSWER_MILLIS
                || (busMillis < ELECTION_MILLIS && now.nodes().stream().anyMatch(node -> differs(now, node, own)));
        isClosed = missesChanges || (!isConfirmed && mayMissChanges);
        if (missesChanges && busMillis >= ANSWER_MILLIS) {
            report("the primary has other users, so shared users cannot log in until this node follows it");
        }
    }

    private void report(String reason) {
        if (!isReported) {
            LOG.warn(reason);
            isReported = true;
        }
    }

    private boolean differs(Topology now, @Nullable ClusterNode node, long own) {
        if (node == null || now.isMyself(node) || !Discovery.isUp(node)) {
            return false;
        }
        MemberNote note = cluster.groupBus().latestNote(node.id());
        return note.settings().isSharing() && note.usersDigest() != 0 && note.usersDigest() != own;
    }

    private boolean isLinkUp() {
        ReplicaLink link = replication.link();
        return link != null && link.state() == LinkState.CONNECTED;
    }

    /** A replica has the primary's users before its resync begins. */
    private boolean hasPassedHandshake() {
        ReplicaLink link = replication.link();
        return link != null && FOLLOWING.contains(link.state());
    }

    /** Notes that the primary's users have arrived. Only a link that is still being set up brings missed changes. */
    void received(List<String> revokedUsers) {
        if (!revokedUsers.isEmpty() && !isLinkUp()) {
            Set<String> names = Set.copyOf(revokedUsers);
            sessions.all().stream()
                    .filter(session -> session.hasLoggedIn()
                            && names.contains(session.account().name()))
                    .forEach(Session::expel);
        }
        synchronized (this) {
            isConfirmed = true;
            isClosed = false;
        }
    }
}
