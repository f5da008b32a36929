package io.cairn.replication.quorum;

import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a primary whose writes are not protected by a group: N is 0, or it has yet to bootstrap or to find one.
 *
 * <p>A primary that starts in no group with N above 0 may have lost its data directory. It serves nothing until it either
 * finds its former group, or bootstraps one with a replica that is in no group either.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Ungrouped implements LeaderState {
    private static final Logger LOG = LoggerFactory.getLogger(Ungrouped.class);

    private final LeaderContext context;
    private boolean hasCompleteWal;
    private boolean isForced;

    Ungrouped(LeaderContext context, boolean hasCompleteWal) {
        this.context = context;
        this.hasCompleteWal = hasCompleteWal;
    }

    @Override
    public Leader.Phase phase() {
        return Leader.Phase.LEADING;
    }

    @Override
    public boolean hasCompleteWal() {
        return hasCompleteWal;
    }

    @Override
    public boolean holdsReads() {
        return !hasCompleteWal && !isUnassigned();
    }

    @Override
    public boolean isAvailable() {
        return isUnassigned() || context.areEnough(context.usable(null));
    }

    /** A new cluster node must accept the functions of the cluster before it can have a replica. */
    private boolean isUnassigned() {
        return context.acks() > 0 && context.host.isUnassigned();
    }

    @Override
    public LeaderState step() {
        context.dropCopies();
        boolean hasPeer = !context.followers.nodes(Ungrouped::canJoinNewGroup).isEmpty();
        hasCompleteWal |= context.acks() == 0 || hasPeer;
        return context.acks() > 0 && hasCompleteWal ? bootstrap() : this;
    }

    private static boolean canJoinNewGroup(Follower follower) {
        Report report = follower.report();
        return follower.isCaughtUp() && !report.isSynchronous() && report.eligibility() == Eligibility.ELIGIBLE;
    }

    /** Starts to wait for replicas. After a time with N at 0 it keeps its epoch, which overrules no other primary. */
    private LeaderState bootstrap() {
        VoterState own = context.voter.state();
        Membership last = own.membership();
        // A primary steps down for another group only in its first epoch, and an override rules that out.
        Epoch before = isForced ? own.fence().next(context.id()) : own.fence();
        boolean ownsFence = own.fence().node().equals(context.id());
        Membership first = last != null && last.epoch().equals(own.fence()) && ownsFence
                ? last.with(context.alone())
                : new Membership(before.next(context.id()), 0, context.alone(), null);
        return context.change(first) ? new Leading(context, first) : this;
    }

    @Override
    public LeaderState onHello(QuorumHello hello, Address address) {
        Report other = hello.report();
        if (hasCompleteWal || !other.isSynchronous() || !belongsTo(hello)) {
            return this;
        }
        LOG.warn("this primary is in no group and recovers the data of its replica's group replica={}", other.node());
        return new Electing(context, Objects.requireNonNull(other.group()));
    }

    /**
     * Whether this node may take the data of a replica's group: it has been part of that history, or has nothing to
     * lose. A replica that is pointed at an unrelated primary must not replace that primary's data.
     */
    private boolean belongsTo(QuorumHello hello) {
        Report other = hello.report();
        Membership theirs = other.membership();
        LocalNode node = context.voter.node();
        boolean isKnown = theirs == null ? other.fence().node().equals(node.id()) : theirs.contains(node.id());
        // In a cluster, an empty primary is a new shard.
        return isKnown
                || Objects.equals(other.group(), context.voter.state().group())
                || hello.role() == QuorumHello.Role.RETURNING
                || (node.isEmpty() && node.shard() == null);
    }

    /** The node bootstraps a group at its next step. */
    @Override
    public LeaderState override() {
        isForced = !hasCompleteWal;
        hasCompleteWal = true;
        context.inherit(0);
        return this;
    }

    @Override
    public void commit() {
        if (isUnassigned()) {
            long offset = context.voter.node().logged();
            if (isUnassigned()) { // checked after reading the offset, so that it covers no key
                context.host.committed(offset);
            }
        }
    }

    @Override
    public void confirm(long probe) {
        if (isUnassigned()) {
            context.host.confirmed(probe);
        }
    }
}
