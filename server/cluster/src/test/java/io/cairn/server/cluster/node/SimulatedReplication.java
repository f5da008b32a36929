package io.cairn.server.cluster.node;

import io.cairn.replication.quorum.Address;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Follower;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.LocalNode;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Survival;
import io.cairn.replication.quorum.Voter;
import io.cairn.replication.quorum.VoterState;
import io.cairn.server.cluster.node.SimulatedNode.Disk;
import io.cairn.server.cluster.node.SimulatedNode.Write;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Synchronous replication between simulated nodes. The server's {@link Voter} and {@link Leader} make all decisions.
 * This class copies writes, and delays or drops acknowledgements.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class SimulatedReplication implements LocalNode, Leader.Host {
    private static final long TIMEOUT_MILLIS = 3_000;

    /** The connection of a replica to its primary. */
    private static final class Feed {
        final SimulatedNode primary;
        final Leader leader;
        final Follower follower;
        Epoch epoch;
        long heardMillis;
        boolean isClosed;

        /** The report and the acknowledgement that are in transit. */
        @Nullable
        Report report;

        long acknowledged = -1;

        Feed(SimulatedNode primary, Follower follower, Epoch epoch) {
            this.primary = primary;
            this.leader = primary.replication.leader;
            this.follower = follower;
            this.epoch = epoch;
        }
    }

    private final SimulatedWorld world;
    private final SimulatedNode node;
    private final List<Feed> feeds = new ArrayList<>();
    private VoterState stored = VoterState.NONE;
    private int synced;
    private @Nullable Feed link;
    private boolean isAvailable;
    private int committed;
    private long outageMillis;
    Voter voter;
    Leader leader;

    SimulatedReplication(SimulatedWorld world, SimulatedNode node) {
        this.world = world;
        this.node = node;
        voter = new Voter(this, stored);
        leader = new Leader(voter, this);
    }

    /** Starts a new process from the stored state. */
    void start() {
        voter = new Voter(this, stored);
        leader = new Leader(voter, this);
        leader.departed(id -> node.topology().isOutsideShard(id));
        leader.require(configuredAcks());
        link = null;
        committed = 0;
        outageMillis = 0;
    }

    /** Loses some of the writes that were not synced. */
    void losePower() {
        List<Write> log = node.log();
        int kept = Math.min(log.size(), Math.max(synced, log.size() - world.random.nextInt(20)));
        log.subList(kept, log.size()).clear();
        stored = stored.withLostTail();
    }

    private int configuredAcks() {
        return node.hasOutdatedConfiguration ? 0 : world.acks;
    }

    VoterState stored() {
        return stored;
    }

    /** Replaces the stored state of a node that is down, after its log has been replaced. */
    void restore(VoterState state) {
        synced = node.log().size();
        stored = state;
    }

    void follow() {
        leader.stop();
        disconnectReplicas("this node has a new primary");
        disconnect();
        committed = 0;
        outageMillis = 0;
    }

    void promote(Promotion promotion) {
        disconnect();
        if (promotion instanceof Promotion.Elected elected) {
            leader.start(elected.epoch(), elected.reports());
        } else if (promotion instanceof Promotion.Forced forced) {
            leader.startByForce(forced.reports());
        } else if (!world.appliesElectionRule) {
            leader.startByForce(List.of());
        } else {
            leader.start();
        }
    }

    boolean mayLackCommittedWrites() {
        return voter.mayLackCommittedWrites(configuredAcks(), link != null);
    }

    long outageMillis() {
        return outageMillis;
    }

    boolean isAvailable() {
        return isAvailable;
    }

    /** Returns whether the log is committed up to an offset. */
    boolean isCommitted(int offset) {
        return committed >= offset;
    }

    /** Returns whether this node has committed a write whose number is at least the given one. */
    boolean hasCommittedSince(long number) {
        return committed > 0
                && committed <= node.log().size()
                && node.log().get(committed - 1).number() >= number;
    }

    /** Returns whether this is a primary that accepts writes and reports no obstacle to a failover. */
    boolean isHealthy() {
        Membership membership = voter.report().membership();
        List<Report> counting = feeds.stream()
                .filter(feed -> feed.leader == leader && leader.eligibility(feed.follower) == Eligibility.ELIGIBLE)
                .map(feed -> feed.follower.report())
                .toList();
        return isAvailable
                && membership != null
                && !Survival.of(
                                membership,
                                counting,
                                node.topology()
                                        .failoverSetup(true, node.machine().doMembersVote()))
                        .isAtRisk();
    }

    private void disconnect() {
        if (link != null) {
            link.isClosed = true;
            link = null;
        }
    }

    /** Runs one round, with {@code source} as the primary if this node is a replica. */
    void tick(@Nullable SimulatedNode source) {
        for (Feed feed : List.copyOf(feeds)) {
            if (feed.leader != leader || feed.isClosed || world.nowMillis() - feed.heardMillis > TIMEOUT_MILLIS) {
                feed.isClosed = true;
                feeds.remove(feed);
                feed.leader.detach(feed.follower);
            }
        }
        leader.tick();
        Feed feed = link;
        if (source != null) {
            outageMillis = feed == null ? outageMillis + SimulatedWorld.TICK_MILLIS : 0;
        }
        if (feed != null
                && (feed.isClosed || feed.primary != source || feed.leader != feed.primary.replication.leader)) {
            disconnect();
        } else if (source != null && source.canFeed() && !source.refusesReplicas && world.reach(node, source)) {
            if (feed != null) {
                exchange(feed);
            } else if (world.reach(source, node) && node.canStore()) {
                connect(source);
            }
        }
    }

    private void connect(SimulatedNode source) {
        QuorumHello hello = voter.hello(source.ip());
        QuorumHello reply = source.replication.leader.answerHello(hello, new Address(node.ip(), node.number));
        if (reply == null) {
            return;
        }
        List<Write> log = node.log();
        int common = 0;
        while (common < Math.min(log.size(), source.log().size())
                && log.get(common).equals(source.log().get(common))) {
            common++;
        }
        Voter.Relation relation = common == log.size()
                ? Voter.Relation.PREFIX
                : common > 0 ? Voter.Relation.DIVERGED : Voter.Relation.UNKNOWN;
        if (voter.meet(source.ip(), reply, relation) == Voter.Decision.FOLLOW) {
            log.subList(common, log.size()).clear();
            synced = Math.min(synced, common);
            Follower follower = source.replication.leader.attach(voter.hello(source.ip()));
            link = new Feed(source, follower, reply.report().adopted());
            link.heardMillis = world.nowMillis();
            source.replication.feeds.add(link);
        }
    }

    private void exchange(Feed feed) {
        if (world.reach(feed.primary, node) && world.random.nextInt(4) > 0) {
            feed.heardMillis = world.nowMillis();
            feed.follower.heard(world.nowMillis());
            if (feed.report != null && !feed.report.equals(feed.follower.report())) {
                feed.leader.reported(feed.follower, feed.report);
            }
            if (feed.acknowledged >= 0 && !feed.isClosed) {
                feed.leader.logged(feed.follower, feed.acknowledged);
            }
        }
        if (feed.isClosed || world.random.nextInt(3) == 0) {
            return;
        }
        if (node.disk() != Disk.GOOD) { // It has paused reading the stream.
            feed.report = voter.report();
            return;
        }
        List<Write> log = node.log();
        List<Write> all = feed.primary.log();
        Report announcement = feed.leader.announcement();
        log.addAll(all.subList(log.size(), Math.min(all.size(), log.size() + 1 + world.random.nextInt(50))));
        if (log.size() == all.size()) {
            feed.leader.caughtUp(feed.follower);
            if (announcement != null) {
                voter.adopt(announcement);
                feed.epoch = announcement.adopted();
            }
        }
        feed.acknowledged = voter.acknowledgeable(feed.epoch);
        feed.report = voter.report();
    }

    // ---- LocalNode

    @Override
    public String id() {
        return node.id();
    }

    @Override
    public long offset() {
        return node.log().size();
    }

    @Override
    public long logged() {
        return offset();
    }

    @Override
    public Eligibility eligibility() {
        if (node.neverFailsOver) {
            return Eligibility.NO_FAILOVER;
        }
        return node.disk() == Disk.FULL || node.disk() == Disk.FAILING
                ? Eligibility.CANNOT_WRITE
                : Eligibility.ELIGIBLE;
    }

    @Override
    public void save(VoterState state) {
        if (!node.canStore()) {
            throw new UncheckedIOException(new IOException("the disk has failed"));
        }
        synced = node.log().size();
        stored = state;
    }

    // ---- Leader.Host

    @Override
    public long millis() {
        return world.nowMillis();
    }

    @Override
    public boolean rename() {
        return false;
    }

    @Override
    public String shard() {
        return node.topology().myself().shardId();
    }

    @Override
    public boolean isEmpty() {
        return node.log().isEmpty();
    }

    @Override
    public boolean isUnassigned() {
        return false;
    }

    @Override
    public void required(int acks) {}

    @Override
    public String newId() {
        return KnownNodes.newId(world.random);
    }

    @Override
    public long silenceMillis() {
        return TIMEOUT_MILLIS;
    }

    @Override
    public long absenceMillis() {
        return 60_000;
    }

    @Override
    public void committed(long offset) {
        for (; committed < offset; committed++) {
            world.history.committed(node, committed);
        }
    }

    @Override
    public void available(boolean enough) {
        isAvailable = enough;
    }

    @Override
    public void announce() {} // Replicas poll the announcement.

    @Override
    public void disconnectReplicas(String reason) {
        feeds.forEach(feed -> feed.isClosed = true);
    }

    @Override
    public void fetch(Report donor, Address address) {
        Leader asking = leader;
        SimulatedNode from = world.at(address.host());
        node.later(world.random.nextInt(200), () -> {
            if (asking.status().phase() != Leader.Phase.FETCHING) {
                return;
            }
            Report copied = from != null && from.canFeed() && node.disk() == Disk.GOOD && world.reach(node, from)
                    ? from.replication.voter.report()
                    : null;
            if (copied == null || !copied.node().equals(donor.node()) || !copied.isAheadOf(voter.report())) {
                asking.fetched(donor.node(), null);
                return;
            }
            node.log().clear();
            node.log().addAll(from.log());
            committed = 0;
            asking.fetched(donor.node(), copied);
        });
    }
}
