package io.cairn.replication;

import io.cairn.engine.Engine;
import io.cairn.engine.PromotionListener;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.replay.Applier;
import io.cairn.engine.rows.StorageException;
import io.cairn.replication.peer.ApplyLag;
import io.cairn.replication.primary.ApplyThrottle;
import io.cairn.replication.primary.PsyncAdmission;
import io.cairn.replication.primary.RefusingReplicas;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.replication.primary.ReplicaFeeds;
import io.cairn.replication.quorum.Address;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import io.cairn.replication.quorum.VoterState;
import io.cairn.replication.replica.CatchUp;
import io.cairn.replication.replica.DataSetGuard;
import io.cairn.replication.replica.FormerRole;
import io.cairn.replication.replica.Intent;
import io.cairn.replication.replica.LinkContext;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.PromotionGuard;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.replication.replica.TakeOverListener;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates both replication roles of this node: it feeds its replicas and, if configured, replicates from a primary.
 *
 * <p>Roles change only while no batch is in progress, so no command observes a partial change. A role change may be
 * requested from an exclusive batch (REPLICAOF in a transaction), but not from a shared one.
 *
 * <p>A promotion first has the engine apply the rest of the WAL. Only then does the node write {@code PROMOTED} and, if
 * the WAL must be truncated, forget its progress as a voter. It deletes {@code BEHIND} and an interrupted resync once it
 * is a primary. After a failure it reconnects if it had stopped its link. CLUSTER RESET and
 * {@code CLUSTER REPLICATE NO ONE} discard the data, so their promotion truncates a WAL that cannot be applied, whatever
 * the cause.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Replication {
    private static final Logger LOG = LoggerFactory.getLogger(Replication.class);

    /** The stall after which a replica is the last resort in a failover. A busy disk has shorter ones. */
    private static final long POOR_STORAGE_MILLIS = 5_000;

    /** The fault that a primary reports to Sentinel, which has a timeout of its own. */
    private static final long STEP_DOWN_MILLIS = 500;

    private final Engine engine;
    private final ReplicaFeeds feeds;
    private final PsyncAdmission psync;
    private final LinkContext context;
    private final ObjIntConsumer<String> primaryChanged;

    private final EngineNode node;
    private final Voter voter;
    private final Leader leader;
    private final Supplier<QuorumSettings> settings;
    private final CatchUp catchUp;
    private final PromotionGuard promotion;
    private final BooleanSupplier isManaged;
    private final ApplyLag applyLag = new ApplyLag();
    private final LinkOutage outage = new LinkOutage();
    private final ApplyThrottle throttle = new ApplyThrottle();
    private final RefusingReplicas refusing;
    private final DivergenceRepair repair;
    private volatile @Nullable ReplicaLink link;
    private volatile @Nullable TailFetch fetch;
    private volatile boolean isStandby;
    private volatile boolean refusedBeforePromotion; // the data of its last primary

    /**
     * Sets up replication for an engine. The node is a primary until {@link #follow} is called.
     *
     * @param isManaged whether Sentinel, a cluster or a standalone group decides on this node's role
     * @param primaryChanged receives the host and port of each new primary, or an empty host when this node becomes a
     *     primary; called while no batch is in progress
     */
    public Replication(
            Engine engine,
            ReplicaFeeds feeds,
            PsyncAdmission psync,
            LinkContext context,
            Supplier<QuorumSettings> settings,
            BooleanSupplier isManaged,
            ObjIntConsumer<String> primaryChanged) {
        this.engine = engine;
        this.feeds = feeds;
        this.psync = psync;
        this.context = context;
        this.settings = settings;
        this.primaryChanged = primaryChanged;
        this.node = new EngineNode(engine, settings);
        this.voter = new Voter(node, VoterState.NONE);
        this.leader = new Leader(
                voter,
                new LeaderHost(
                        engine,
                        feeds,
                        settings,
                        (donor, address) -> context.snapshots().execute(() -> beginFetch(donor, address))));
        this.catchUp = new CatchUp(engine);
        this.promotion = new PromotionGuard(engine);
        this.isManaged = isManaged;
        this.refusing = new RefusingReplicas(engine.clock());
        this.repair = new DivergenceRepair(engine, context.settings());
        feeds.reportTo(leader);
        feeds.horizon().inGroup(() -> voter.state().isSynchronous());
        feeds.relayOffset(catchUp::primaryOffset);
        engine.context()
                .admission()
                .throttleCheck(() -> throttle.isOn()
                        && throttle.isExceeded(engine.offset(), engine.clock().monotonicMillis()));
        engine.onRenewal(() -> feeds.dropAll("the WAL was reopened"));
    }

    /**
     * Reads the state of the failover protocol. Call it once the engine has its data and its role, and then either
     * {@link #resume} or {@link #promote}.
     */
    public void open() throws IOException {
        voter.restore(node.load());
        catchUp.open();
        engine.janitor().scrubber().include("quorum", node::scrub);
        node.refresh();
        if (!engine.isReplica()) {
            leader.inherit();
        }
    }

    /** Whether this replica must not be promoted, because it may lack committed writes. */
    public boolean mayLackCommittedWrites() {
        return voter.mayLackCommittedWrites(engine.context().committed().required(), !isLinkDown());
    }

    /** Why this replica refuses every promotion until it is restarted or resynchronized, or null if it does not. */
    public @Nullable String promotionRefusal() {
        Applier.Stop stop = engine.applier().stopped();
        return stop != null && stop.preventsPromotion()
                ? "the WAL cannot be applied to its end: " + stop.reason()
                : null;
    }

    /** How far this replica is behind its primary. It has no meaning on a primary. */
    public CatchUp catchUp() {
        return catchUp;
    }

    /**
     * Whether this replica must not be promoted automatically, because it is far behind. That does not apply to a member
     * of a quorum, which fetches the committed writes that it lacks.
     */
    public boolean isTooFarBehindToLead() {
        return link != null && catchUp.isFarBehind() && !voter.report().isSynchronous();
    }

    /** This node's promises in the failover protocol. They are unknown before {@link #open}. */
    public Voter voter() {
        return voter;
    }

    /** The failover protocol in the primary role. */
    public Leader leader() {
        return leader;
    }

    /** Whether this node is a primary that is copying the end of the WAL from a replica, and has no data to serve. */
    public boolean isFetching() {
        return fetch != null;
    }

    /**
     * Handles the hello of a node that connects to this one, and returns the reply.
     *
     * @param address where that node accepts connections
     */
    public QuorumHello answerHello(QuorumHello hello, Address address) {
        QuorumHello reply = leader.answerHello(hello, address);
        if (reply != null) {
            return reply;
        }
        ReplicaLink current = link;
        boolean isUp = current != null && current.state() == LinkState.CONNECTED;
        return voter.hello(isUp ? QuorumHello.Role.REPLICA : QuorumHello.Role.DISCONNECTED);
    }

    /** The replicas of this node. */
    public ReplicaFeeds feeds() {
        return feeds;
    }

    /** The replicas that refuse this node as their primary. */
    public RefusingReplicas refusing() {
        return refusing;
    }

    /** Admits new replicas to {@link #feeds}. */
    public PsyncAdmission psync() {
        return psync;
    }

    /**
     * Replicates a change that this primary has made to its {@link io.cairn.replication.peer.SharedDocument}. Returns an
     * offset that the WAL is about to reach. Once that is committed, no failover undoes the change.
     */
    public long replicateDocument() {
        long end = engine.offset();
        feeds.requestPingAt(end);
        feeds.wakeAll();
        context.connector().execute(feeds::pingIfDue);
        return end + 1;
    }

    /** The link to this node's primary, or null if this node is a primary. */
    public @Nullable ReplicaLink link() {
        return link;
    }

    /** Whether this node is a replica whose link is down, in which case it cannot accept new replicas. */
    public boolean isLinkDown() {
        ReplicaLink current = link;
        return current != null && current.state() != LinkState.CONNECTED;
    }

    /** For how long this replica has been unable to follow its primary; see {@link LinkOutage}. */
    public long linkOutageMillis() {
        return outage.millis();
    }

    /** Whether this primary is copying the end of the WAL from a replica, and is connected to it. */
    public boolean isFetchAdvancing() {
        TailFetch fetching = fetch;
        LinkState state = fetching == null ? LinkState.CONNECT : fetching.link().state();
        return state != LinkState.CONNECT && state != LinkState.CONNECTING && state != LinkState.HANDSHAKE;
    }

    /** Whether a data file of this node is known to be corrupt. */
    public boolean isCorrupt() {
        return !engine.keyspace().corruption().files().isEmpty();
    }

    /** The estimated time for which a promotion of this replica would wait for its WAL to be applied. */
    public long promotionMillis() {
        return applyLag.estimate().millis();
    }

    /** Whether a failover should prefer any other replica, which can fetch the writes that only this one has. */
    public boolean isLastResort() {
        long limitMillis = settings.get().maxApplyLagMillis();
        return hasPoorStorage()
                || refusesData()
                || (limitMillis > 0
                        && promotionMillis() > limitMillis
                        && voter.report().isSynchronous());
    }

    /** Whether this replica has other data than its primary. If another replica follows that, this one has the wrong data. */
    public boolean refusesData() {
        ReplicaLink current = link;
        return current != null && current.refusesData();
    }

    /** Whether this is a replica that must neither serve reads nor be promoted automatically, because it has skipped a command. */
    public boolean hasWrongData() {
        return link != null && repair.isNeeded();
    }

    /** Whether this is an empty replica that cannot tell yet which keys exist. */
    public boolean lacksData() {
        ReplicaLink current = link;
        return current != null
                && current.awaitsData()
                && engine.keyspace().state().allKeys() == 0;
    }

    /** Whether this node has a corrupt data file, or its storage would not take the writes of a primary. */
    public boolean hasPoorStorage() {
        return isCorrupt() || !engine.storageWatch().canLead(POOR_STORAGE_MILLIS);
    }

    /**
     * Whether this is a primary that cannot write, while its replicas could accept writes without it. It may block if the
     * storage hangs.
     */
    public boolean shouldStepDown() {
        if (engine.isReplica() || engine.storageWatch().stepDownMillis() < STEP_DOWN_MILLIS) {
            return false;
        }
        List<ReplicaFeed> healthy =
                feeds.all().stream().filter(ReplicaFeed::canLead).toList();
        Report own = voter.report();
        Membership membership = own.membership();
        if (!own.isSynchronous() || membership == null) {
            return !healthy.isEmpty();
        }
        return membership.hasQuorumAmong(healthy.stream()
                .map(ReplicaFeed::quorum)
                .filter(replica -> replica != null && replica.eligibility() == Eligibility.ELIGIBLE)
                .map(replica -> Objects.requireNonNull(replica).report().node())
                .collect(Collectors.toSet()));
    }

    /** The limit on this primary's write rate. */
    public ApplyThrottle throttle() {
        return throttle;
    }

    /**
     * Implements REPLICAOF host port. Returns false if that node is already the primary, unless this node refuses it, its
     * last snapshot was rejected or its full resyncs keep failing. Requests a full resync if the stream contained a command
     * that cannot be applied here, or one that failed and was skipped, or if a data file is corrupt.
     */
    public boolean follow(String host, int port) {
        return follow(host, port, Intent.CHOSEN);
    }

    /**
     * Like {@link #follow}, for the winner of a failover. A replica keeps its data if the winner has another data set, unless
     * an operator has just told it to replace that data. A primary does so only if it was promoted while it refused other data,
     * because it may otherwise be the emptied node itself.
     */
    public boolean followSuccessor(String host, int port) {
        ReplicaLink current = link;
        boolean keepsData = current == null ? refusedBeforePromotion : current.intent() != Intent.CHOSEN;
        return follow(host, port, keepsData ? Intent.ELECTED : Intent.CHOSEN);
    }

    /** Like {@link #follow}, for the primary that this node has had before, at a new address or after a restart. */
    public void reconnect(String host, int port) {
        ReplicaLink current = link;
        follow(host, port, current == null ? Intent.CONFIGURED : current.intent());
    }

    private boolean follow(String host, int port, Intent intent) {
        ReplicaLink current = link;
        boolean forceFullResync = engine.applier().stopped() != null
                || engine.keyspace().divergence().first() != null
                || isCorrupt();
        if (!forceFullResync
                && current != null
                && current.isTo(host, port)
                && !current.isBackingOff()
                && !current.refusesData()
                && !promotion.isGuarded()) {
            if (intent == Intent.CHOSEN) {
                current.choose();
            }
            return false;
        }
        begin(host, port, intent, forceFullResync, next -> promotion.demoted(host, port));
        return true;
    }

    /** Records the primary during startup. {@link #resume} connects to it once the data is loaded. */
    public void expect(String host, int port) {
        link = newLink(host, port, Intent.CONFIGURED, false);
    }

    private ReplicaLink newLink(String host, int port, Intent intent, boolean forceFullResync) {
        return new ReplicaLink(host, port, intent, forceFullResync, context, voter, catchUp, promotion, feeds::dropAll);
    }

    /** Leaves a starting node a replica without a primary, until it follows one or is promoted. */
    public void standBy() {
        LOG.info(
                "this node was restored as a replica and waits for CLUSTER REPLICATE id={} offset={}",
                engine.identity().id(),
                engine.offset());
        isStandby = true;
    }

    /** Whether this node is in the state that {@link #standBy} enters. */
    public boolean isStandby() {
        return isStandby;
    }

    /** Resumes replication after a restart. It does not force a full resync, so an unappliable stream stays halted. */
    public void resume(String host, int port, Intent intent) {
        begin(host, port, intent, false, next -> {
            next.resume();
            Report own = voter.report();
            if (isManaged.getAsBoolean() || (own.isSynchronous() && own.isMember())) {
                promotion.demoted(host, port); // the failover protocol decides whom this node follows
            } else {
                promotion.restarted(host, port);
            }
        });
    }

    /** Becomes a replica of one of this node's replicas, which is first asked to take over; see {@link Failover}. */
    void handOver(String host, int port, TakeOverListener successor) {
        begin(host, port, Intent.CHOSEN, false, next -> {
            promotion.demoted(host, port);
            next.askToTakeOver(successor);
        });
    }

    private void begin(String host, int port, Intent intent, boolean forceFullResync, Consumer<ReplicaLink> prepare) {
        engine.context().exclusively(() -> {
            FormerRole former =
                    new FormerRole(engine.isReplica() ? null : engine.identity().id(), link != null && !isLinkDown());
            leader.stop();
            stopLink();
            engine.follow();
            ReplicaLink next = newLink(host, port, intent, forceFullResync);
            next.succeeds(former);
            prepare.accept(next);
            link = next;
            LOG.info(
                    "replicating from primary={}:{} id={} offset={} applied={}",
                    host,
                    port,
                    engine.identity().id(),
                    engine.offset(),
                    engine.applied());
            feeds.dropAll("this node has a new primary");
            refusing.clear();
            feeds.waiters().abandon();
            primaryChanged.accept(host, port);
            next.start();
        });
    }

    /**
     * Implements REPLICAOF NO ONE. Also called when a node starts as a primary. With {@code min-replicas-to-ack}, the
     * node accepts no writes until it has won an epoch.
     *
     * <p>If a promotion throws before the role has changed, the node goes on as the replica that it was.
     */
    public void promote() {
        promoteWith(engine::promote, this::startLeaderIfStopped);
    }

    private void startLeaderIfStopped() {
        if (leader.phase() == Leader.Phase.STOPPED) {
            leader.start();
        }
    }

    /** Promotes this node after an election that the cluster has held for an epoch, with the reports it collected. */
    public void promote(Epoch epoch, Collection<Report> reports) {
        promoteWith(engine::promote, () -> leader.start(epoch, reports));
    }

    /** Promotes this node without an election, which loses the writes that none of the reporting nodes has. */
    public void promoteByForce(Collection<Report> reports) {
        promoteWith(engine::promote, () -> leader.startByForce(reports));
    }

    /**
     * Leaves the group and becomes a primary whose data is about to be discarded. A {@link #promotionRefusal} does not
     * prevent that, because the WAL is truncated where it cannot be applied.
     */
    public void detach() {
        leaveGroup();
        promoteWith(engine::promoteAtAppliedOffset, this::startLeaderIfStopped);
    }

    private void leaveGroup() {
        engine.context().exclusively(() -> {
            leader.stop();
            stopFetch();
            interruptLink();
            try {
                voter.leaveGroup();
            } catch (UncheckedIOException e) {
                restoreLink();
                throw e;
            }
        });
    }

    /** Implements QUORUM LEAVE: leaves the group, and starts again in the same role. */
    public void leaveGroupAndResume() {
        engine.context().exclusively(() -> {
            ReplicaLink current = link;
            leaveGroup();
            feeds.dropAll("this node has left its group");
            if (current == null) {
                promote();
            } else {
                resume(current.host(), current.port(), Intent.CHOSEN);
            }
        });
    }

    private void promoteWith(Consumer<PromotionListener> ofEngine, Runnable startLeader) {
        if (!engine.context().isExclusive()) {
            settle();
        }
        engine.context().exclusively(() -> {
            if (fetch != null) {
                return; // the node is a primary already
            }
            if (link != null) {
                refusedBeforePromotion = refusesData();
            }
            boolean isManual = !isManaged.getAsBoolean();
            try {
                promoteEngine(ofEngine, () -> {
                    if (isManual && (link != null || leader.phase() == Leader.Phase.STOPPED)) {
                        promotion.promoting();
                    }
                    interruptLink();
                });
            } finally {
                // The engine can also fail after it has changed its role, and the rest of the node must agree with it.
                if (engine.isReplica()) {
                    promotion.refused();
                    restoreLink();
                } else {
                    promotion.promoted(isManual);
                    stopLink();
                    startLeader.run();
                    primaryChanged.accept("", 0);
                }
            }
        });
    }

    /** Runs on the link thread, after the link has closed the files and before another link can open them. */
    private void discardInterruptedResync() {
        try {
            Staging interrupted = engine.interruptedResync();
            if (interrupted != null) {
                LOG.info("deleting an interrupted full resync because this node is a primary");
                interrupted.close();
            }
        } catch (IOException e) {
            LOG.warn("cannot delete an interrupted full resync", e);
        }
    }

    /** Runs {@code prepare} only once the engine has accepted the promotion. */
    private void promoteEngine(Consumer<PromotionListener> ofEngine, Runnable prepare) {
        boolean wasReplica = engine.isReplica();
        try {
            ofEngine.accept(truncatesWal -> {
                prepare.run();
                if (truncatesWal) {
                    voter.forgetProgress();
                }
            });
        } finally {
            if (!engine.isReplica()) {
                context.connector().execute(catchUp::reset);
                context.connector().execute(() -> DataSetGuard.forget(engine));
                context.connector().execute(this::discardInterruptedResync);
                if (wasReplica) {
                    feeds.dropAll("this node became a primary");
                }
            }
        }
    }

    private void beginFetch(Report donor, Address address) {
        engine.context().exclusively(() -> {
            if (leader.phase() != Leader.Phase.FETCHING || fetch != null) {
                return;
            }
            ReplicaLink toDonor = newLink(address.host(), address.port(), Intent.CHOSEN, false);
            toDonor.fetchFrom(donor);
            fetch = new TailFetch(engine, donor.node(), toDonor);
            engine.follow();
            feeds.dropAll("this node is fetching the end of the WAL");
            feeds.waiters().abandon();
            // Blocked clients must be released as in any demotion, but the configured role stays the same.
            primaryChanged.accept(address.host(), address.port());
            primaryChanged.accept("", 0);
            toDonor.start();
        });
    }

    private void endFetch(TailFetch ended) {
        ended.link().stop();
        engine.applier().awaitApplied();
        engine.context().exclusively(() -> {
            if (fetch != ended) {
                return;
            }
            String refusal = promotionRefusal();
            if (refusal != null) {
                LOG.error("cannot lead with the fetched writes, becoming a replica reason=\"{}\"", refusal);
                resume(ended.link().host(), ended.link().port(), Intent.CHOSEN);
                return;
            }
            long end = engine.offset();
            try {
                promoteEngine(engine::promote, () -> {});
            } catch (StorageException | UncheckedIOException e) {
                LOG.error("cannot lead with the fetched writes, retrying reason=\"{}\"", e.getMessage());
                ended.endAgain();
                return;
            }
            fetch = null;
            leader.fetched(ended.donor(), engine.offset() < end ? null : ended.copied());
        });
    }

    /**
     * Stops the link and waits until everything in the WAL is applied, so that {@link #promote} does not have to wait
     * for that while it blocks all clients. It leaves the link alone if there is nothing to wait for.
     */
    public void settle() {
        if (engine.applier().stopped() == null && engine.applier().lagBytes() > 0) {
            interruptLink();
            engine.applier().awaitApplied();
        }
    }

    /** Stops the link but keeps it, so that the node still reports its primary. */
    private void interruptLink() {
        ReplicaLink current = link;
        if (current != null) {
            current.stop();
        }
    }

    /** Undoes {@link #interruptLink}. */
    private void restoreLink() {
        ReplicaLink former = link;
        if (former != null && former.isStopped()) {
            ReplicaLink next = newLink(former.host(), former.port(), former.intent(), false);
            link = next;
            next.startInPlaceOf(former);
        }
    }

    private void stopFetch() {
        TailFetch fetching = fetch;
        fetch = null;
        if (fetching != null) {
            fetching.link().stop();
        }
    }

    private void stopLink() {
        isStandby = false;
        stopFetch();
        interruptLink();
        link = null;
    }

    /** Whether this node has a primary, a replica, or anything that waits for replicas. */
    public boolean isActive() {
        return link != null || feeds.isActive() || engine.context().committed().required() > 0;
    }

    /** Runs periodic work. Call it about ten times per second while {@link #isActive} is true. */
    public void tick() {
        feeds.tick();
        node.refresh();
        leader.tick();
        watchApplyLag();
        outage.sample(link, engine.offset(), engine.clock().monotonicMillis());
        TailFetch fetching = fetch;
        if (fetching != null) {
            context.connector().execute(() -> {
                if (fetching.tick()) {
                    context.snapshots().execute(() -> endFetch(fetching));
                }
            });
        }
        ReplicaLink current = link;
        if (current != null) {
            context.connector().execute(() -> {
                repair.tick(current);
                current.tick();
            });
        }
    }

    private void watchApplyLag() {
        long now = engine.clock().monotonicMillis();
        long applied = engine.applied();
        applyLag.sample(applied + engine.applier().lagBytes(), applied, now);
        ApplyLag.Estimate best = !engine.context().committed().isActive()
                ? null
                : feeds.all().stream()
                        .filter(feed -> feed.eligibility() == Eligibility.ELIGIBLE)
                        .map(ReplicaFeed::ordinaryApplyLag)
                        .min(Comparator.comparingLong(ApplyLag.Estimate::millis))
                        .orElse(null);
        throttle.update(best, settings.get().maxApplyLagMillis(), engine.offset(), now);
    }

    /** Stops the link and disconnects all replicas. */
    public void close() {
        engine.context().exclusively(() -> {
            leader.stop();
            stopLink();
        });
        feeds.close();
        node.close();
    }
}
