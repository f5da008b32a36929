package io.cairn.replication.quorum;

import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The protocol on a node in the primary role. It wins an epoch through a {@link Candidacy}, decides on the
 * membership and commits offsets.
 *
 * <pre>
 *   from      event                                                  to
 *   STOPPED   {@link #start}: N is 0, the node is in no group, or it
 *             still holds its epoch and has its whole WAL            LEADING
 *   STOPPED   {@link #start} otherwise                               ELECTING
 *   ELECTING  the election is won, or {@link #force} overrides it    LEADING
 *   ELECTING  a member is ahead                                      FETCHING
 *   FETCHING  {@link #fetched}                                       ELECTING
 *   LEADING   a later epoch was promised, or the WAL proves short    ELECTING
 *   LEADING   in no group, and a member of its former group greets   ELECTING
 *   any       {@link #stop}                                          STOPPED
 * </pre>
 *
 * <p>A primary that starts in no group with N above 0 may have lost its data directory. It serves nothing until it
 * either finds its former group, or founds one with a replica that is in no group either.
 *
 * <p>Methods may block while the node's state is stored, which happens only if the epoch or the membership changes.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Leader {
    /** The phases of a primary. */
    public enum Phase {
        STOPPED,
        ELECTING,
        FETCHING,
        LEADING
    }

    /** The leader's environment. It is called under the leader's monitor, and must neither block nor call back. */
    public interface Host {
        /** The monotonic time. */
        long millis();

        /** Whether this is a cluster node that has no slots and no keys, and receives none. */
        boolean isUnassigned();

        /** The time after which a replica that sends nothing is considered absent. */
        long silenceMillis();

        /** The time after which an absent member is removed. */
        long absenceMillis();

        /** Reports the N that is in effect. */
        void required(int acks);

        /** The WAL is committed up to an offset. */
        void committed(long offset);

        /** The highest probe that a read waits for, or 0 if there is none. */
        default long pendingProbe() {
            return 0;
        }

        /** No later epoch had been won when a probe was requested. */
        default void confirmed(long probe) {}

        /** Reports whether enough replicas are present to commit a new write. */
        void available(boolean enough);

        /** The WAL may lack committed writes, so no read may be answered before the next commit. */
        default void holdReads() {}

        /** The replicas must be sent the new {@link Leader#announcement}. */
        void announce();

        /** The replicas must be disconnected, so that they repeat the handshake. */
        void disconnectReplicas(String reason);

        /** The WAL must be made a copy of the donor's, after which {@link Leader#fetched} must be called. */
        void fetch(Report donor, Address address);
    }

    /**
     * The state for INFO.
     *
     * @param isAvailable whether enough replicas are present to commit a new write
     * @param awaited the members that an election, a commit or a change of the membership is waiting for
     * @param missedInFailover the absent members, if the others could not elect a successor without them
     */
    public record Status(Phase phase, boolean isAvailable, Set<String> awaited, Set<String> missedInFailover) {}

    private static final Logger LOG = LoggerFactory.getLogger(Leader.class);

    /** How long a primary lets another candidate proceed before it takes a later epoch. */
    private static final long OUTBID_MILLIS = 1000;

    /** How long an override waits for a node that is known to be running, but is not connected. */
    private static final long DONOR_MILLIS = 5000;

    /** How long an election waits before a warning. Every promotion waits for a moment. */
    private static final long WARNING_MILLIS = 5000;

    private final Voter voter;
    private final Host host;
    private final Followers followers = new Followers();
    private final Reconfiguration reconfiguration = new Reconfiguration(followers);
    private final Set<String> greeted = new HashSet<>(); // the nodes heard from before the first commit
    private final Map<String, Report> outbidders = new HashMap<>();

    private volatile Status status = new Status(Phase.STOPPED, false, Set.of(), Set.of());
    private volatile @Nullable Report announcement;
    private volatile boolean hasCompleteWal;
    private Phase phase = Phase.STOPPED;
    private int configuredAcks;
    private int
            inheritedAcks; // the group's N, which a lower configured one replaces only after a commit or an override
    private int acks; // the higher of the two
    private boolean isForced;
    private long donorDeadlineMillis;
    private @Nullable HandshakeReports contacts; // while this node is a candidate
    private @Nullable Membership membership; // while leading with N > 0
    private Set<String> missing = Set.of();
    private long warningDueMillis = Long.MAX_VALUE;
    private Epoch outbidBy = Epoch.NONE;
    private long outbidMillis;
    private long unconfirmedStart = -1; // the offset at which this node resumed its epoch, until the first commit
    private boolean cannotSave;

    /** Creates a leader that is stopped. */
    public Leader(Voter voter, Host host) {
        this.voter = voter;
        this.host = host;
    }

    // ---- state

    /** The state after the last event. It does not block. */
    public Status status() {
        return status;
    }

    /**
     * The report that replicas adopt the membership from, or null if there is none. It must be sent to a replica after
     * all bytes that were logged before this call. It does not block.
     */
    public @Nullable Report announcement() {
        return announcement;
    }

    /** Whether the WAL is known to hold every committed write. It does not block. */
    public boolean hasCompleteWal() {
        return hasCompleteWal;
    }

    /** The current phase. Unlike {@link #status}, this waits for a transition that is in progress. */
    public synchronized Phase phase() {
        return phase;
    }

    /** Whether a replica counts, and otherwise why not. */
    public synchronized Eligibility eligibility(Follower follower) {
        Membership now = membership;
        Report report = follower.report();
        if (report.eligibility() != Eligibility.ELIGIBLE) {
            return report.eligibility();
        }
        if (report.node().equals(voter.node().id()) || followers.isSuperseded(follower)) {
            return Eligibility.DUPLICATE;
        }
        if (isFenced(follower)) {
            return Eligibility.FENCED;
        }
        if (now == null
                || !follower.confirmsIn(now.epoch())
                || !now.current().members().contains(report.node())) {
            return Eligibility.CATCHING_UP;
        }
        return isSilent(follower) ? Eligibility.SILENT : Eligibility.ELIGIBLE;
    }

    // ---- role and configuration

    /** Sets N. Lowering it overrides an election, like {@link #force}. */
    public synchronized void require(int replicas) {
        boolean lowers = replicas < configuredAcks;
        configuredAcks = replicas;
        if (lowers && (contacts != null || replicas == 0 && !outbidders.isEmpty())) {
            override();
        } else {
            inherit(lowers ? 0 : inheritedAcks);
        }
        step();
    }

    /**
     * Stops waiting for absent members, and accepts the loss of what only they have. The primary first fetches what the
     * connected ones have.
     *
     * @return false if this node is not a primary that is waiting for other nodes
     */
    public synchronized boolean force() {
        if (phase == Phase.STOPPED || status.isAvailable() && contacts == null && membership != null || acks == 0) {
            return false;
        }
        override();
        step();
        return true;
    }

    private void override() {
        if (contacts == null && membership != null) {
            stand(outbidders.values());
        }
        if (contacts == null) {
            hasCompleteWal = true; // it is in no group, and founds one
        } else {
            isForced = true;
            donorDeadlineMillis = host.millis() + DONOR_MILLIS;
        }
        inherit(contacts == null ? 0 : Math.max(1, acks)); // clients wait until the writes have been fetched
    }

    /** Applies the stored N of a primary before it starts, so that background work does not write meanwhile. */
    public synchronized void inherit() {
        Report own = voter.report();
        Membership stored = own.membership();
        boolean isAlone = stored != null
                && !own.mayHaveLostTail()
                && absent(stored, Set.of()).isEmpty();
        inherit(
                !own.isSynchronous() || isAlone
                        ? 0
                        : stored == null ? 1 : stored.current().acks());
    }

    private void inherit(int replicas) {
        inheritedAcks = replicas;
        if (acks != Math.max(configuredAcks, inheritedAcks)) {
            acks = Math.max(configuredAcks, inheritedAcks);
            host.required(acks);
        }
    }

    /** Makes this node part of a cluster, which tells whether a node was forgotten or has moved to another shard. */
    public synchronized void departed(Predicate<String> hasLeftShard) {
        reconfiguration.departed(hasLeftShard);
        voter.departed(hasLeftShard);
    }

    /** Called when the node starts as a primary or is promoted. */
    public synchronized void start() {
        Membership stored = voter.state().membership();
        if (stored != null && stored.version() == 0 && voter.state().mayHaveLostTail()) {
            voter.leaveGroup(); // this state is from before any replica joined, so it says nothing about the group
        }
        inherit();
        Report own = voter.report();
        Epoch epoch = own.adopted();
        boolean holdsEpoch = epoch.node().equals(own.node()) && epoch.equals(own.fence());
        if (!own.isSynchronous() || (holdsEpoch && !own.mayHaveLostTail())) {
            enter(Phase.LEADING, null);
            unconfirmedStart = own.offset();
            resume(own);
            warnOfLowerAcks();
        } else {
            stand(List.of());
        }
        step();
    }

    /** Called when the node is promoted after an election that the cluster has held for an epoch. */
    public synchronized void start(Epoch epoch, Collection<Report> reports) {
        if (voter.report().isSynchronous()) {
            inherit();
            stand(reports).candidacy().resume(epoch);
            step();
        } else {
            start();
        }
    }

    /** Called when the node is promoted as by {@link #force}, with the reports of the members that are reachable. */
    public synchronized void startByForce(Collection<Report> reports) {
        if (voter.report().isSynchronous()) {
            stand(reports);
        } else {
            start();
        }
        override();
        step();
    }

    /** Called before the node becomes a replica or shuts down. Nothing is committed after it returns. */
    public synchronized void stop() {
        enter(Phase.STOPPED, null);
        inherit(0);
        publish();
    }

    /** Runs periodic work. */
    public synchronized void tick() {
        step();
    }

    // ---- replicas

    /** Handles a replica's greeting and returns the reply, or null if this node is not in the primary role. */
    public synchronized @Nullable Greeting greet(Greeting greeting, Address address) {
        if (phase == Phase.STOPPED) {
            return null;
        }
        Report other = greeting.report();
        Greeting own = voter.greeting(Greeting.Role.DUPLICATE);
        boolean isSelf = other.node().equals(own.report().node());
        boolean isOwnCopy = isSelf
                && membership != null
                && !greeting.run().isEmpty()
                && !greeting.run().equals(own.run());
        if (greeting.role() != Greeting.Role.FETCHING
                && (isOwnCopy || followers.isCopy(other.node(), greeting.run()))) {
            return own;
        }
        if (greeting.role() != Greeting.Role.FETCHING && !isSelf) {
            if (phase == Phase.LEADING && other.isSynchronous()) {
                examine(greeting);
            }
            if (contacts != null) {
                contacts.add(other, greeting.run(), address);
            }
            step();
        }
        return voter.greeting(
                phase == Phase.LEADING && hasCompleteWal ? Greeting.Role.PRIMARY : Greeting.Role.CANDIDATE);
    }

    /** Looks for signs that this node's WAL is not the one that the replica's group relies on. */
    private void examine(Greeting greeting) {
        Report other = greeting.report();
        String group = Objects.requireNonNull(other.group());
        Membership now = membership;
        if (now == null) {
            if (!hasCompleteWal && belongsTo(greeting)) {
                LOG.warn(
                        "this primary is in no group and recovers the data of its replica's group replica={}",
                        other.node());
                enter(Phase.ELECTING, new HandshakeReports(voter, group));
            }
        } else if (group.equals(voter.state().group())) {
            boolean isFirst = unconfirmedStart >= 0 && greeted.add(other.node());
            Membership theirs = other.membership();
            boolean isSameEpoch = theirs != null && theirs.epoch().equals(now.epoch());
            boolean hasMore =
                    (isFirst && other.offset() > unconfirmedStart) || (theirs != null && theirs.isNewerThan(now));
            if (isSameEpoch && hasMore) {
                LOG.warn(
                        "a replica has writes that this primary has lost replica={} offset={}",
                        other.node(),
                        other.offset());
                voter.loseTail(unconfirmedStart < 0 ? voter.node().offset() : unconfirmedStart);
                stand(List.of());
            } else {
                noteFence(other, now);
            }
        }
    }

    /**
     * Whether this node may take the data of a replica's group: it has been part of that history, or has nothing to
     * lose. A replica that is pointed at an unrelated primary must not replace that primary's data.
     */
    private boolean belongsTo(Greeting greeting) {
        Report other = greeting.report();
        Membership theirs = other.membership();
        LocalNode node = voter.node();
        boolean isKnown = theirs == null ? other.fence().node().equals(node.id()) : theirs.contains(node.id());
        // In a cluster, an empty primary is a new shard.
        return isKnown
                || Objects.equals(other.group(), voter.state().group())
                || greeting.role() == Greeting.Role.RETURNING
                || node.isEmpty() && node.shard() == null;
    }

    /** Registers a replica that is about to be sent data, with its greeting. */
    public synchronized Follower attach(Greeting greeting) {
        Follower follower = new Follower(greeting, host.millis());
        followers.add(follower);
        return follower;
    }

    /** Called when a replica has first been sent the whole WAL. */
    public synchronized void caughtUp(Follower follower) {
        follower.catchUp();
        step();
    }

    /** Handles a replica's new report. */
    public synchronized void reported(Follower follower, Report report) {
        if (report.node().equals(follower.node())) {
            follower.report(report);
            if (membership != null
                    && Objects.equals(report.group(), voter.state().group())) {
                noteFence(report, membership);
            }
            step();
        }
    }

    /** Handles a replica's acknowledgement of logged bytes. */
    public synchronized void logged(Follower follower, long offset) {
        boolean isFirst = follower.logged() < 0;
        follower.log(offset);
        if (isFirst || (!status.isAvailable() && !cannotSave)) {
            step();
        } else {
            commit();
        }
    }

    /** Handles a replica's echo of a probe. */
    public synchronized void probed(Follower follower, long probe) {
        follower.echo(probe);
        confirmProbe();
    }

    /** Called when a replica's connection has been closed. */
    public synchronized void detach(Follower follower) {
        followers.remove(follower);
        publish();
    }

    /**
     * Ends the transfer that {@link Host#fetch} asked for.
     *
     * @param copied the donor's report if the WAL is now a copy of its WAL, or null if the transfer failed
     */
    public synchronized void fetched(String donor, @Nullable Report copied) {
        if (phase != Phase.FETCHING || contacts == null) {
            return;
        }
        phase = Phase.ELECTING;
        if (copied == null && isForced) {
            LOG.warn(
                    "cannot fetch from the most advanced replica, retrying; check masterauth and its address, or stop it"
                            + " to give up its writes replica={}",
                    donor);
            contacts.unreachable(donor);
            donorDeadlineMillis = host.millis() + DONOR_MILLIS;
        } else {
            contacts.remove(donor);
        }
        if (copied != null) {
            voter.copied(copied);
            contacts.add(copied, "", null);
        }
        step();
    }

    // ---- transitions

    private void enter(Phase next, @Nullable HandshakeReports running) {
        if (phase == Phase.LEADING && next == Phase.ELECTING) {
            host.disconnectReplicas("this primary needs a new epoch");
        }
        phase = next;
        contacts = running;
        membership = null;
        announcement = null;
        hasCompleteWal = false;
        isForced = false;
        missing = Set.of();
        warningDueMillis = Long.MAX_VALUE;
        outbidBy = Epoch.NONE;
        unconfirmedStart = -1;
        outbidders.clear();
        greeted.clear();
        followers.clear();
        reconfiguration.reset();
    }

    private HandshakeReports stand(Collection<Report> reports) {
        HandshakeReports next =
                new HandshakeReports(voter, Objects.requireNonNull(voter.state().group()));
        reports.forEach(report -> next.add(report, "", null));
        next.candidacy().outbid(outbidBy);
        enter(Phase.ELECTING, next);
        return next;
    }

    private void resume(Report own) {
        hasCompleteWal = own.isSynchronous() ? !own.mayHaveLostTail() : acks == 0;
        membership = own.isSynchronous() ? own.membership() : null;
        announcement = own.membership() == null ? null : own;
    }

    private void dropCopies() {
        Set<String> copied = followers.resolveRivals(this::isSilent);
        if (!copied.isEmpty()) {
            LOG.warn("two running replicas have the same node ID; only the first one counts nodes={}", copied);
            host.disconnectReplicas("a replica is a copy of another one");
        }
    }

    private void noteFence(Report report, Membership now) {
        if (report.fence().isAfter(now.epoch())) {
            outbidMillis = outbidders.isEmpty() ? host.millis() : outbidMillis;
            outbidders.put(report.node(), report);
            outbidBy = outbidBy.max(report.fence());
        }
    }

    private void step() {
        try {
            if (phase == Phase.ELECTING && contacts != null) {
                elect(contacts);
            }
            if (phase == Phase.LEADING) {
                dropCopies();
                lead();
            }
            cannotSave = false;
        } catch (UncheckedIOException e) {
            if (!cannotSave) {
                LOG.error("cannot store the quorum state, retrying reason=\"{}\"", e.getMessage());
            }
            cannotSave = true;
        }
        publish();
        commit();
        confirmProbe();
    }

    private void elect(HandshakeReports running) {
        Election election = running.candidacy().advance();
        Epoch epoch = Objects.requireNonNull(running.candidacy().epoch());
        if (isForced) {
            electByForce(running, epoch);
            return;
        }
        Membership newest = election.membership();
        boolean hasFencedAnother = running.candidacy().hasFencedAnother();
        hasCompleteWal = election.step() == Election.Step.LEAD && (!election.isBestEffort() || hasFencedAnother);
        if (election.step() == Election.Step.FETCH) {
            fetch(running, election.mostAdvanced());
        } else if (hasCompleteWal && newest != null && hasFencedAnother) {
            if (election.isBestEffort()) {
                LOG.warn(
                        "too few members are known to have their whole WAL, continuing with the most advanced one;"
                                + " acknowledged writes may be lost membership={}",
                        newest);
            }
            win(running, newest.in(epoch));
        } else {
            Set<String> awaited = hasCompleteWal && newest != null ? absent(newest, Set.of()) : election.missing();
            if (!awaited.equals(missing)) {
                LOG.info("waiting for members before accepting writes epoch={} missing={}", epoch, awaited);
                warningDueMillis = Math.min(warningDueMillis, host.millis() + WARNING_MILLIS);
            }
            if (host.millis() >= warningDueMillis) {
                warningDueMillis = Long.MAX_VALUE;
                LOG.warn(
                        "this primary accepts no writes until it hears from more members; if they are gone for good, run"
                                + " QUORUM FORCE epoch={} missing={}",
                        epoch,
                        awaited);
            }
            missing = awaited;
        }
    }

    private void electByForce(HandshakeReports running, Epoch epoch) {
        boolean mayWait = host.millis() < donorDeadlineMillis;
        Report donor = running.ahead(report -> mayWait || running.addressOf(report) != null);
        if (donor != null) {
            fetch(running, donor);
            return;
        }
        if (mayWait && running.hasOutdatedReport()) {
            return;
        }
        LOG.warn(
                "becoming the primary without an election; writes that only absent members have are lost epoch={} acks={} membership={}",
                epoch,
                configuredAcks,
                voter.state().membership());
        win(running, new Membership(epoch, 1, alone(), null));
        inherit(phase == Phase.LEADING ? 0 : inheritedAcks);
    }

    private Quorum alone() {
        return new Quorum(configuredAcks, Set.of(voter.node().id()));
    }

    private void fetch(HandshakeReports running, Report donor) {
        Address address = running.addressOf(donor);
        missing = Set.of(donor.node());
        if (address != null) {
            LOG.warn(
                    "fetching the end of the WAL from a replica replica={} epoch={} offset={} own_offset={}",
                    donor.node(),
                    donor.adopted(),
                    donor.offset(),
                    voter.node().offset());
            if (!voter.state().mayHaveLostTail()) {
                running.add(voter.report(), "", null); // this vote stays valid if a snapshot replaces the WAL
            }
            phase = Phase.FETCHING;
            host.fetch(donor, address);
        }
    }

    private void win(HandshakeReports running, Membership first) {
        if (voter.lead(running.group(), first)) {
            enter(Phase.LEADING, null);
            resume(voter.report());
            hasCompleteWal = true; // also if the membership is from a time with N at 0
            warnOfLowerAcks();
        }
    }

    private void warnOfLowerAcks() {
        if (membership != null && configuredAcks < membership.current().acks()) {
            LOG.warn(
                    "min-replicas-to-ack on this node is lower than its group had, and takes effect once the replicas have confirmed this primary, or with QUORUM FORCE from={} to={}",
                    membership.current().acks(),
                    configuredAcks);
        }
    }

    private void lead() {
        Membership now = membership;
        if (now == null) {
            hasCompleteWal |= acks == 0 || !followers.nodes(Leader::canCofound).isEmpty();
            if (acks > 0 && hasCompleteWal) {
                found();
            }
            return;
        }
        noteFence(voter.report(), now);
        if (acks == 0) {
            change(new Membership(now.epoch(), now.version() + 1, alone(), null));
        } else if (mustStandAgain(now)) {
            elect(stand(List.of()));
        } else {
            Membership next = reconfiguration.next(now, acks, present(), host.absenceMillis(), host.millis());
            if (!next.equals(now)) {
                change(next);
            }
        }
    }

    private static boolean canCofound(Follower follower) {
        Report report = follower.report();
        return follower.isCaughtUp() && !report.isSynchronous() && report.eligibility() == Eligibility.ELIGIBLE;
    }

    /** Starts to wait for replicas. After a time with N at 0 it keeps its epoch, which overrules no other primary. */
    private void found() {
        unconfirmedStart = -1;
        VoterState own = voter.state();
        Membership last = own.membership();
        change(
                last != null
                                && last.epoch().equals(own.fence())
                                && own.fence().node().equals(voter.node().id())
                        ? last.with(alone())
                        : new Membership(own.fence().next(voter.node().id()), 0, alone(), null));
    }

    private void change(Membership next) {
        String group = voter.state().group();
        if (voter.lead(group == null ? voter.node().newId() : group, next)) {
            resume(voter.report());
            host.announce();
        }
    }

    /** A primary that can still commit keeps its epoch until enough members are present to win the next one. */
    private boolean mustStandAgain(Membership now) {
        if (outbidders.isEmpty() || host.millis() - outbidMillis < OUTBID_MILLIS) {
            return false;
        }
        Set<String> reachable = present();
        reachable.addAll(outbidders.keySet());
        return !isAvailable()
                || now.quorums().stream()
                        .allMatch(quorum -> quorum.count(reachable::contains) >= quorum.electionSize());
    }

    // ---- commits

    private void commit() {
        Membership now = membership;
        if (now != null) {
            // Until the membership has caught up with a higher N, its write quorum is too small.
            long offset = followers.committed(now, acks, voter.acknowledgeable(now.epoch()));
            if (offset >= 0) {
                unconfirmedStart = -1;
                greeted.clear();
                host.committed(offset);
                inherit(0);
            }
        } else if (isUnassigned()) {
            long offset = voter.node().logged();
            if (isUnassigned()) {
                host.committed(offset);
            } // checked after reading the offset, so it covers no key
        }
    }

    /** A probe is confirmed like a write that has no bytes. */
    private void confirmProbe() {
        long probe = host.pendingProbe(); // read before this node's fence
        Membership now = membership;
        if (probe > 0 && now != null) {
            host.confirmed(followers.probed(now, acks, voter.acknowledgeable(now.epoch()) < 0 ? -1 : probe));
        } else if (probe > 0 && isUnassigned()) {
            host.confirmed(probe);
        }
    }

    private void publish() {
        boolean isAvailable = isAvailable();
        Membership now = membership;
        boolean waits = now != null && (!isAvailable || now.previous() != null);
        status = new Status(
                phase, isAvailable, now != null && waits ? absent(now, usable()) : missing, missedInFailover());
        host.available(isAvailable);
        boolean isInDoubt =
                !hasCompleteWal && !isUnassigned() || acks > 0 && configuredAcks == 0 && unconfirmedStart >= 0;
        if (phase != Phase.STOPPED && isInDoubt && acks > 0) {
            host.holdReads();
        }
    }

    /** A new cluster node must accept the functions of the cluster before it can have a replica. */
    private boolean isUnassigned() {
        return phase == Phase.LEADING && membership == null && acks > 0 && host.isUnassigned();
    }

    private Set<String> missedInFailover() {
        Membership now = membership;
        if (now == null) {
            return Set.of();
        }
        Set<String> replicas = followers.nodes(
                follower -> !isSilent(follower) && !follower.report().mayHaveLostTail());
        boolean canElect =
                now.quorums().stream().allMatch(quorum -> quorum.count(replicas::contains) >= quorum.electionSize());
        return canElect ? Set.of() : absent(now, replicas);
    }

    /** Replicas that are about to join count here, so that writes wait for them rather than being refused. */
    private boolean isAvailable() {
        if (isUnassigned()) {
            return true;
        }
        Set<String> usable = usable();
        Membership now = membership;
        if (phase != Phase.LEADING || usable.size() <= Math.max(1, acks)) {
            return false;
        }
        return now == null
                || (voter.state().fence().equals(now.epoch()) && reconfiguration.isAcceptedBy(now, usable, present()));
    }

    private Set<String> absent(Membership of, Set<String> nodes) {
        Set<String> absent = new TreeSet<>();
        of.quorums().forEach(quorum -> absent.addAll(quorum.members()));
        absent.removeAll(nodes);
        absent.remove(voter.node().id());
        return absent;
    }

    /** This node, and the replicas that are connected and not silent. */
    private Set<String> present() {
        Set<String> nodes = followers.nodes(follower -> !isSilent(follower));
        nodes.add(voter.node().id());
        return nodes;
    }

    /** This node, and the replicas that can be expected to acknowledge a new write. */
    private Set<String> usable() {
        Set<String> nodes = followers.nodes(follower -> follower.isCaughtUp()
                && follower.report().eligibility() == Eligibility.ELIGIBLE
                && !isFenced(follower)
                && !isSilent(follower));
        nodes.add(voter.node().id());
        return nodes;
    }

    private boolean isFenced(Follower follower) {
        Report report = follower.report();
        return membership != null
                && Objects.equals(report.group(), voter.state().group())
                && report.fence().isAfter(membership.epoch());
    }

    private boolean isSilent(Follower follower) {
        return host.millis() - follower.heardMillis() > host.silenceMillis();
    }
}
