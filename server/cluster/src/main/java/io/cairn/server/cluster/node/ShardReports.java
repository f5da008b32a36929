package io.cairn.server.cluster.node;

import io.cairn.replication.quorum.Candidacy;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.bus.BusMessage.ShardState;
import io.cairn.server.cluster.bus.Header;
import io.cairn.server.cluster.bus.OpenSlots;
import io.cairn.server.cluster.bus.Standing;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges {@link ShardState} messages within a shard that replicates synchronously. They are the transport of a
 * replica's {@link Candidacy}, and also carry the primary's open slots.
 *
 * <p>A node sends them only to the members of its quorum and to nodes that have sent one, so Redis, Valkey and earlier
 * Cairn releases never receive any.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}</i>, except for {@link #areOpenSlotsReplicated}.
 */
final class ShardReports implements Candidacy.Transport {
    /** A node sends its state every second, and is considered absent after this time. */
    private static final long FRESH_MILLIS = 2_500;

    /** How long a replica lets the candidate that has fenced it proceed alone. */
    private static final long YIELD_MILLIS = 1_000;

    /** How much of the WAL a successor may have to fetch for the sake of its ready indexes. Writes wait meanwhile. */
    private static final long MAX_FETCH_BYTES = 64 << 20;

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final Messenger messenger;
    private final SlotClaims claims;
    private final Role role;
    private final ElectionBackoff backoff;
    private final Candidacy candidacy = new Candidacy(this);
    private final List<Runnable> waiting = new ArrayList<>();
    private OpenSlots confirmed = OpenSlots.NONE;
    private OpenSlots sent = OpenSlots.NONE;
    private volatile boolean areOpenSlotsReplicated;
    private long openSlotsMillis;
    private long fencedMillis;
    private long retryMillis;
    private boolean isFencing;

    ShardReports(
            KnownNodes nodes,
            NodePorts ports,
            Messenger messenger,
            SlotClaims claims,
            Role role,
            ElectionBackoff backoff) {
        this.backoff = backoff;
        this.role = role;
        this.nodes = nodes;
        this.ports = ports;
        this.messenger = messenger;
        this.claims = claims;
        openSlotsMillis = ports.nowMillis();
        areOpenSlotsReplicated = nodes.replicated.equals(OpenSlots.NONE);
    }

    // ---- reports

    @Override
    public Report own() {
        return ports.report();
    }

    /**
     * Leaves out a failed primary that is ahead, because nothing better than its replicas can replace it. One that cannot be
     * followed is always left out, or it would outbid every candidate.
     */
    @Override
    public List<Report> reports() {
        KnownNode former = nodes.myself().primary();
        Report own = own();
        return recent().stream()
                .filter(other -> former == null
                        || !other.node().equals(former.id())
                        || !(former.isUnfollowable || other.isAheadOf(own)))
                .toList();
    }

    /** Returns the recent reports of the other nodes in this shard. */
    List<Report> recent() {
        List<Report> reports = new ArrayList<>();
        for (KnownNode node : nodes.others()) {
            ShardState state = recent(node);
            if (state != null) {
                reports.add(state.report());
            }
        }
        return reports;
    }

    /** Returns the last report of a node of this shard, or null if it has been silent for a few seconds. */
    @Nullable
    ShardState recent(KnownNode node) {
        return ports.nowMillis() - node.stateMillis <= FRESH_MILLIS && isInShard(node) ? node.state : null;
    }

    private boolean isInShard(KnownNode node) {
        return node.shard().equals(nodes.myself().shard());
    }

    /** Sends this node's state every second, and on every tick while a failover or a slot migration depends on it. */
    void tick(boolean isSecond) {
        KnownNode primary = nodes.myself().primary();
        if (isSecond
                || candidacy() != null
                || !areOpenSlotsReplicated
                || (primary != null && (primary.isFailing() || primary.isUnfollowable))) {
            send();
        }
    }

    private void send() {
        if (ports.isLoading()) {
            return;
        }
        Report own = ports.report();
        Membership membership = own.isSynchronous() ? own.membership() : null;
        List<KnownNode> to = new ArrayList<>();
        for (KnownNode node : nodes.others()) {
            ShardState state = recent(node);
            boolean isMember = membership != null && membership.contains(node.id()) && isInShard(node);
            if (isMember || (state != null && state.report().isSynchronous())) {
                to.add(node);
            }
        }
        sent = nodes.replicated;
        if (!to.isEmpty()) {
            messenger.shardState(announced(own), own.fence().equals(candidacy()), to);
        }
    }

    /**
     * A replica that is the last resort tells the others that it does not fail over, so that they stand and fetch its writes instead of
     * yielding to it. It still counts towards the quorum, and stands itself if nobody else does.
     */
    private Report announced(Report own) {
        if (!isLastResort() || own.eligibility() != Eligibility.ELIGIBLE) {
            return own;
        }
        return new Report(
                own.node(),
                own.group(),
                own.fence(),
                own.membership(),
                own.offset(),
                own.mayHaveLostTail(),
                Eligibility.NO_FAILOVER);
    }

    /**
     * Returns whether this replica lets all others stand first. An index that is not ready is a reason only while another
     * member is better off, because a new index would otherwise delay every election.
     */
    boolean isLastResort() {
        KnownNode primary = nodes.myself().primary();
        return ports.isLastResort()
                || (primary != null
                        && ports.standing(nodes.myself().id()).hasUnreadyIndex()
                        && nodes.replicasOf(primary).stream().anyMatch(this::isReadySuccessor));
    }

    private boolean isReadySuccessor(KnownNode node) {
        Standing standing = ports.standing(node.id());
        ShardState state = recent(node);
        if (state == null || !standing.isKnown() || standing.hasUnreadyIndex()) {
            return false;
        }
        Report report = state.report();
        return report.isMember()
                && report.eligibility() == Eligibility.ELIGIBLE
                && !report.mayHaveLostTail()
                && own().offset() - report.offset() <= MAX_FETCH_BYTES;
    }

    void received(KnownNode sender, ShardState state) {
        if (ports.isLoading() || !state.report().node().equals(sender.id())) {
            return;
        }
        sender.state = state;
        sender.stateMillis = ports.nowMillis();
        Report own = ports.report();
        KnownNode primary = nodes.myPrimary();
        Header header = state.header();
        if (primary == null
                || !own.isSynchronous()
                || !Objects.equals(own.group(), state.report().group())) {
            return;
        }
        if (!primary.id().equals(Objects.requireNonNullElse(header.primary(), header.sender()))) {
            if (isSuccessor(state, primary)) {
                role.follow(sender);
            }
            return;
        }
        if (nodes.myself().isReplica()) {
            learnSlots(primary, sender == primary, state);
        }
        if (state.isCandidate() && state.report().fence().isAfter(own.fence()) && !isFencing) {
            promise(state.report().fence());
        }
    }

    /**
     * Returns whether the sender has replaced this node's primary, although that keeps some slots: the sender does not
     * claim the slots that it is handing over.
     */
    private static boolean isSuccessor(ShardState state, KnownNode primary) {
        Header header = state.header();
        return header.primary() == null
                && header.configEpoch() > primary.configEpoch()
                && !header.slots().intersects(primary.slots)
                && (primary.slots.isEmpty() || !state.openSlots().targets().isEmpty());
    }

    // ---- fences

    Candidacy stateMachine() {
        return candidacy;
    }

    /** Returns the epoch that this node stands for, or null. */
    @Nullable
    Epoch candidacy() {
        return candidacy.epoch();
    }

    /** Ends the candidacy, and lets the next one begin without a delay. */
    void withdraw() {
        candidacy.withdraw();
        retryMillis = 0;
    }

    /** Each fence interrupts a primary that is still working, so a candidate does not repeat it at once. */
    @Override
    public boolean fence(Epoch epoch) {
        if (candidacy() == null) {
            long yieldMillis = YIELD_MILLIS + backoff.extraMillis();
            if (isFencing || ports.nowMillis() < Math.max(retryMillis, fencedMillis + yieldMillis)) {
                return false;
            }
            retryMillis = ports.nowMillis() + yieldMillis + ports.settings().timeoutMillis();
            promise(epoch);
        }
        return true;
    }

    private void promise(Epoch epoch) {
        isFencing = true;
        ports.fence(epoch, () -> {
            isFencing = false;
            if (!epoch.node().equals(nodes.myself().id())) {
                fencedMillis = ports.nowMillis(); // Only now can the candidate proceed.
            }
            if (epoch.isAfter(own().fence())) {
                candidacy.withdraw(); // The fence could not be stored, so a candidate must start over.
            }
            send();
        });
    }

    // ---- open slots

    /** On a replica: stores the open slots of its primary, which another replica may know better. */
    private void learnSlots(KnownNode primary, boolean isFromPrimary, ShardState state) {
        OpenSlots open = state.openSlots();
        if (isFromPrimary ? open.equals(nodes.replicated) : !open.isNewerThan(nodes.replicated)) {
            return;
        }
        Header header = state.header();
        if (header.configEpoch() >= primary.configEpoch()) {
            primary.configEpoch(header.configEpoch());
            claims.claimed(primary, header.configEpoch(), header.slots());
        }
        nodes.replicated = open;
        nodes.bind();
        openSlotsMillis = ports.nowMillis();
    }

    /** Returns when this replica learned of the current open slots. */
    long openSlotsMillis() {
        return openSlotsMillis;
    }

    /** Called after every event, before the topology is published: replicates a change of the open slots. */
    void settle(boolean isChanged) {
        if (ports.isLoading() || (!isChanged && areOpenSlotsReplicated && sent.equals(nodes.replicated))) {
            return;
        }
        Report own = ports.report();
        boolean isPrimary = nodes.myself().isPrimary();
        OpenSlots before = nodes.replicated;
        OpenSlots now = !own.isSynchronous() ? OpenSlots.NONE : isPrimary ? nodes.openSlots(before.version()) : before;
        if (!now.equals(before)) {
            nodes.replicated = own.isSynchronous() ? now.next() : now;
            nodes.bind();
        }
        if (!sent.equals(nodes.replicated)) {
            send();
        }
        if (!isPrimary || !own.isSynchronous() || isConfirmed(own)) {
            confirmed = nodes.replicated;
        }
        areOpenSlotsReplicated = confirmed.equals(nodes.replicated);
        if (areOpenSlotsReplicated) {
            List<Runnable> callbacks = List.copyOf(waiting);
            waiting.clear();
            callbacks.forEach(Runnable::run);
        }
    }

    /** Returns whether a write quorum has stored the open slots before being fenced by any later candidate. */
    private boolean isConfirmed(Report own) {
        Membership membership = own.membership();
        if (membership == null || !own.fence().equals(membership.epoch())) {
            return false;
        }
        Set<String> stored = new HashSet<>(Set.of(own.node()));
        for (KnownNode node : nodes.others()) {
            ShardState state = recent(node);
            if (state != null
                    && state.report().fence().equals(own.fence())
                    && state.openSlots().equals(nodes.replicated)) {
                stored.add(node.id());
            }
        }
        return membership.quorums().stream()
                .allMatch(quorum ->
                        quorum.members().stream().filter(stored::contains).count() >= quorum.writeSize());
    }

    /** Returns whether every possible successor will know this primary's open slots. Callable from any thread. */
    boolean areOpenSlotsReplicated() {
        return areOpenSlotsReplicated;
    }

    /** Runs the callback once {@link #areOpenSlotsReplicated} is true. */
    void whenReplicated(Runnable callback) {
        if (areOpenSlotsReplicated) {
            callback.run();
        } else {
            waiting.add(callback);
        }
    }
}
