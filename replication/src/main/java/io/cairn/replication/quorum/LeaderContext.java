package io.cairn.replication.quorum;

import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the states of a {@link Leader} share: the node, its connected replicas, N and the announcement.
 *
 * <p><i>Guarded by the leader's monitor</i>, except for reading {@link #announcement}.
 */
final class LeaderContext {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderContext.class);

    final Voter voter;
    final Leader.Host host;
    final Followers followers = new Followers();
    final Reconfiguration reconfiguration = new Reconfiguration(followers);
    volatile @Nullable Report announcement;

    private int configuredAcks;
    private int inheritedAcks; // the group's N, which a lower configured one replaces after a commit or an override
    private int acks; // the higher of the two

    LeaderContext(Voter voter, Leader.Host host) {
        this.voter = voter;
        this.host = host;
    }

    String id() {
        return voter.node().id();
    }

    // ---- N

    /** The N that is in effect. */
    int acks() {
        return acks;
    }

    int configuredAcks() {
        return configuredAcks;
    }

    /** Changes the configured N, which takes effect with the next {@link #inherit} or {@link #applyAcks}. */
    void configuredAcks(int replicas) {
        configuredAcks = replicas;
    }

    /** Keeps N at least at a value, whatever is configured. */
    void inherit(int replicas) {
        inheritedAcks = replicas;
        applyAcks();
    }

    void applyAcks() {
        if (acks != Math.max(configuredAcks, inheritedAcks)) {
            acks = Math.max(configuredAcks, inheritedAcks);
            host.required(acks);
        }
    }

    /** The quorum of a primary that has no replicas. */
    Quorum alone() {
        return new Quorum(configuredAcks, Set.of(id()));
    }

    // ---- the stored membership

    /** Stores a membership and announces it. Returns false if this node has been fenced at a later epoch. */
    boolean change(Membership next) {
        String group = voter.state().group();
        if (!voter.lead(group == null ? voter.node().newId() : group, next)) {
            return false;
        }
        announcement = voter.report();
        host.announce();
        return true;
    }

    void warnOfLowerAcks(Membership membership) {
        if (configuredAcks < membership.current().acks()) {
            LOG.warn(
                    "min-replicas-to-ack on this node is lower than its group had, and takes effect once the replicas have confirmed this primary, or with QUORUM FORCE from={} to={}",
                    membership.current().acks(),
                    configuredAcks);
        }
    }

    // ---- replicas

    /** Disconnects the replicas if one of them has turned out to be a copy. */
    void dropCopies() {
        Set<String> copied = followers.resolveRivals(this::isSilent);
        if (!copied.isEmpty()) {
            LOG.warn("two running replicas have the same node ID; only the first one counts nodes={}", copied);
            host.disconnectReplicas("a replica is a copy of another one");
        }
    }

    /** The members other than this node that are not among the given nodes. */
    Set<String> absent(Membership of, Set<String> nodes) {
        Set<String> absent = new TreeSet<>();
        of.quorums().forEach(quorum -> absent.addAll(quorum.members()));
        absent.removeAll(nodes);
        absent.remove(id());
        return absent;
    }

    /** This node, and the replicas that are connected and not silent. */
    Set<String> present() {
        Set<String> nodes = followers.nodes(follower -> !isSilent(follower));
        nodes.add(id());
        return nodes;
    }

    /**
     * This node, and the replicas that can be expected to acknowledge a new write. Those that are about to join count here,
     * so that writes wait for them rather than being refused.
     */
    Set<String> usable(@Nullable Membership membership) {
        Set<String> nodes = followers.nodes(follower -> follower.isCaughtUp()
                && follower.report().eligibility() == Eligibility.ELIGIBLE
                && !isFenced(follower.report(), membership)
                && !isOutsider(follower.node(), membership)
                && !isSilent(follower));
        nodes.add(id());
        return nodes;
    }

    /** Whether the nodes are enough for a write quorum, and include a replica. */
    boolean areEnough(Set<String> nodes) {
        return nodes.size() > Math.max(1, acks);
    }

    /** Whether a node of this group has promised an epoch after that of the membership. */
    boolean isFenced(Report report, @Nullable Membership membership) {
        return membership != null
                && Objects.equals(report.group(), voter.state().group())
                && report.fence().isAfter(membership.epoch());
    }

    /** Whether a node is not a member, and cannot become one because it is not in this shard. */
    boolean isOutsider(String node, @Nullable Membership membership) {
        return membership != null && !membership.contains(node) && reconfiguration.hasDeparted(node);
    }

    boolean isSilent(Follower follower) {
        return host.millis() - follower.heardMillis() > host.silenceMillis();
    }
}
