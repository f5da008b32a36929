package io.cairn.server.cluster.group;

import io.cairn.replication.Replication;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.MemberNote;
import io.cairn.server.cluster.service.ClusterService;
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
 *   <li>It cannot follow its primary, which announces different users.
 * </ul>
 *
 * <p>A node that reaches no member admits the users that it knows. When it learns that it has missed the revocation of a
 * login, it closes the connections of that user.
 *
 * <p><i>Thread-safe.</i>
 */
final class LoginGate {
    private static final Logger LOG = LoggerFactory.getLogger(LoginGate.class);

    private static final long ANSWER_MILLIS = 2_000;
    private static final long ELECTION_MILLIS = 30_000;

    /** Digests follow a change with a delay, so they prove nothing during a shorter outage, such as a handover. */
    private static final long OUTAGE_MILLIS = 3_000;

    private final ClusterService cluster;
    private final Replication replication;
    private final Sessions sessions;
    private final UsersDigest digest;
    private volatile boolean isClosed;
    private boolean isConfirmed; // whether the users have been current at any time since the start; guarded by this
    private boolean isReported; // guarded by this

    /** @param isSharing whether the node starts as a member that shares */
    LoginGate(ClusterService cluster, Replication replication, Sessions sessions, Users users, boolean isSharing) {
        this.cluster = cluster;
        this.replication = replication;
        this.sessions = sessions;
        digest = new UsersDigest(users);
        isClosed = isSharing;
        isConfirmed = !isSharing;
    }

    boolean isClosed() {
        return isClosed;
    }

    /**
     * Decides again, on the bus thread.
     *
     * @param busMillis the time since the bus has started
     * @param leads whether this node leads with a quorum
     */
    synchronized void update(long busMillis, boolean leads) {
        isConfirmed |= leads || isLinkUp();
        if (isConfirmed && replication.linkOutageMillis() < OUTAGE_MILLIS) {
            isClosed = false;
            isReported = false;
            return;
        }
        Topology now = cluster.control().topology();
        long own = digest.value(busMillis);
        boolean missesChanges = differs(now, now.owner(0), own);
        boolean mayMissChanges = busMillis < ANSWER_MILLIS
                || (busMillis < ELECTION_MILLIS && now.nodes().stream().anyMatch(node -> differs(now, node, own)));
        isClosed = missesChanges || (!isConfirmed && mayMissChanges);
        if (missesChanges && !isReported && busMillis >= ANSWER_MILLIS) {
            LOG.warn("the primary has other users, so shared users cannot log in until this node follows it");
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
