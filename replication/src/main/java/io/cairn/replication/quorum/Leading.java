package io.cairn.replication.quorum;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a primary that holds an epoch of its group, with N above 0. It commits offsets and changes the membership.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Leading implements LeaderState {
    private static final Logger LOG = LoggerFactory.getLogger(Leading.class);

    /** How long a primary lets another candidate proceed before it takes a later epoch. */
    private static final long OUTBID_MILLIS = 1000;

    private final LeaderContext context;
    private Membership membership;
    private long unconfirmedStart = -1; // the offset at which this node resumed its epoch, until the first commit
    private final Set<String> heardFrom = new HashSet<>(); // the nodes heard from before that commit
    private final Map<String, Report> outbidders = new HashMap<>();
    private long outbidMillis;

    /** Begins an epoch. */
    Leading(LeaderContext context, Membership membership) {
        this.context = context;
        this.membership = membership;
    }

    /** Resumes an epoch after a restart, with a WAL that ends at an offset. */
    Leading(LeaderContext context, Membership membership, long offset) {
        this(context, membership);
        this.unconfirmedStart = offset;
    }

    @Override
    public Leader.Phase phase() {
        return Leader.Phase.LEADING;
    }

    @Override
    public boolean hasCompleteWal() {
        return true;
    }

    /** With N configured as 0, the engine has not determined which writes were unconfirmed. */
    @Override
    public boolean holdsReads() {
        return context.configuredAcks() == 0 && unconfirmedStart >= 0;
    }

    @Override
    public boolean isAvailable() {
        Set<String> usable = context.usable(membership);
        return context.areEnough(usable)
                && context.voter.state().fence().equals(membership.epoch())
                && context.reconfiguration.isAcceptedBy(membership, usable, context.present());
    }

    @Override
    public Set<String> awaited() {
        return isAvailable() && membership.previous() == null
                ? Set.of()
                : context.absent(membership, context.usable(membership));
    }

    @Override
    public Membership membership() {
        return membership;
    }

    @Override
    public LeaderState step() {
        context.dropCopies();
        reported(context.voter.report());
        if (context.acks() == 0) {
            return context.change(membership.with(context.alone())) ? new Ungrouped(context, true) : this;
        }
        if (mustStandAgain()) {
            return stand(List.of());
        }
        Membership next = context.reconfiguration.next(
                membership, context.acks(), context.present(), context.host.absenceMillis(), context.host.millis());
        if (!next.equals(membership) && context.change(next)) {
            membership = next;
        }
        return this;
    }

    /** A primary that can still commit keeps its epoch until enough members are present to win the next one. */
    private boolean mustStandAgain() {
        if (outbidders.isEmpty() || context.host.millis() - outbidMillis < OUTBID_MILLIS) {
            return false;
        }
        Set<String> reachable = context.present();
        reachable.addAll(outbidders.keySet());
        return !isAvailable()
                || membership.quorums().stream()
                        .allMatch(quorum -> quorum.count(reachable::contains) >= quorum.electionSize());
    }

    private Electing stand(Collection<Report> reports) {
        Electing election = new Electing(context, reports);
        election.candidacy()
                .outbid(outbidders.values().stream().map(Report::fence).reduce(Epoch.NONE, Epoch::max));
        return election;
    }

    /** Looks for signs that this node's WAL is not the one that the replica's group relies on. */
    @Override
    public LeaderState onHello(QuorumHello hello, Address address) {
        Voter voter = context.voter;
        Report other = hello.report();
        // At a later hello, the replica may have bytes that it has received from this node since the start.
        boolean isFirst = unconfirmedStart >= 0 && heardFrom.add(other.node());
        if (mayHaveDisplaced(other)) {
            return stepDown(hello);
        }
        if (!other.isSynchronous()
                || !Objects.equals(other.group(), voter.state().group())) {
            return this;
        }
        Membership theirs = other.membership();
        // After a later fence, the replica may have received its last bytes from another primary.
        boolean hasMoreBytes = isFirst && other.offset() > unconfirmedStart && !context.isFenced(other, membership);
        boolean hasMore = hasMoreBytes || (theirs != null && theirs.isNewerThan(membership));
        if (other.adopted().equals(membership.epoch()) && hasMore) {
            LOG.warn(
                    "a replica has writes that this primary has lost replica={} offset={}",
                    other.node(),
                    other.offset());
            voter.loseTail(unconfirmedStart < 0 ? voter.node().offset() : unconfirmedStart);
            return stand(List.of());
        }
        reported(other);
        return this;
    }

    /**
     * Whether this group may have been bootstrapped only because the replica's group was absent: it is in its first epoch. In a
     * cluster, a primary that has lost its volume is a new node, which no member of its former shard connects to.
     */
    boolean mayHaveDisplaced(Report other) {
        return membership.epoch().number() == 1
                && context.voter.node().shard() == null
                && other.isSynchronous()
                && other.isMember()
                && !Objects.equals(other.group(), context.voter.state().group());
    }

    /** A replica that is merely pointed at this primary by mistake must neither stop it nor take it out of its group. */
    private LeaderState stepDown(QuorumHello hello) {
        Report other = hello.report();
        if (hello.role() != QuorumHello.Role.RETURNING) {
            return this;
        }
        if (context.voter.node().isUnwritten()) {
            LOG.warn(
                    "this primary has no writes and recovers the data of its replica's group replica={}", other.node());
            return new Electing(context, Objects.requireNonNull(other.group()));
        }
        LOG.error(
                "this primary has taken the place of another group's primary, and both groups may have writes, so it stops"
                        + " serving; to keep the former data, stop the new replicas and run QUORUM LEAVE here; to keep the"
                        + " new data, run QUORUM LEAVE on the former replicas, or QUORUM FORCE here former_replica={}",
                other.node());
        return new Disputed(this);
    }

    @Override
    public void reported(Report report) {
        if (context.isFenced(report, membership) && !context.isOutsider(report.node(), membership)) {
            outbidMillis = outbidders.isEmpty() ? context.host.millis() : outbidMillis;
            outbidders.put(report.node(), report);
        }
    }

    @Override
    public boolean isOverriddenBy(int acks) {
        return acks == 0 && !outbidders.isEmpty();
    }

    @Override
    public LeaderState override() {
        return stand(outbidders.values()).override();
    }

    @Override
    public void commit() {
        // Until the membership has caught up with a higher N, its write quorum is too small.
        long offset = context.followers.committed(
                membership, context.acks(), context.voter.acknowledgeable(membership.epoch()));
        if (offset >= 0) {
            unconfirmedStart = -1;
            heardFrom.clear();
            context.host.committed(offset);
            context.inherit(0);
        }
    }

    /** A probe is confirmed like a write that has no bytes. */
    @Override
    public void confirm(long probe) {
        long own = context.voter.acknowledgeable(membership.epoch()) < 0 ? -1 : probe;
        context.host.confirmed(context.followers.probed(membership, context.acks(), own));
    }
}
