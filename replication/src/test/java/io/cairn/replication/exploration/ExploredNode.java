package io.cairn.replication.exploration;

import io.cairn.replication.quorum.Address;
import io.cairn.replication.quorum.Candidacy;
import io.cairn.replication.quorum.Election;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Follower;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.LocalNode;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Survival;
import io.cairn.replication.quorum.Voter;
import io.cairn.replication.quorum.VoterState;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A deterministic node that runs the real {@link Voter}, {@link Leader} and {@link Candidacy}. Its WAL is a string with
 * one character per entry. It does around them what {@code LinkQuorum}, {@code FeedQuorum}, {@code TailFetch} and
 * {@code ShardReports} do in a server.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class ExploredNode implements LocalNode, Leader.Host {
    /** What an event causes outside the node. It is not part of the node's state. */
    static final class Output {
        String reply = "";
        Event acknowledgement; // for the node's primary
        String committed = "";
        Epoch committedIn;
        boolean beginsChange;
    }

    /** The replica's side of a connection. */
    static final class Link {
        int primary;
        String announced = "";
        Report reported;
        Epoch epoch;
        long confirmed = -1;
    }

    /** A transfer from a donor. */
    static final class Fetch {
        int donor;
        Report wanted;
        Report copied;
        String wal; // null until the handshake
    }

    /** The cluster bus as the transport of one candidacy. It skips the survey, which only withholds candidacies. */
    final class Bus implements Candidacy.Transport {
        final Candidacy candidacy = new Candidacy(this);
        final Map<String, Report> heard = new TreeMap<>();
        Election.Step step; // null until the first epoch is chosen

        @Override
        public Report own() {
            return voter.report();
        }

        @Override
        public Collection<Report> reports() {
            return heard.values();
        }

        @Override
        public boolean fence(Epoch epoch) {
            if (step == null) {
                voter.fence(epoch);
            }
            return step == null || candidacy.epoch() != null;
        }
    }

    /** The nodes that the cluster has forgotten. A lambda could not be copied. */
    private static final class Forgotten implements Predicate<String> {
        final Set<String> ids = new HashSet<>();

        @Override
        public boolean test(String id) {
            return ids.contains(id);
        }
    }

    /** The entry that the first members have committed. */
    static final String FIRST_ENTRY = "0";

    static final String GROUP = "g";
    static final int ORIGINAL = 2; // the node that can have a clone

    private static final long NEVER_MILLIS = 1L << 40;
    private static final long TIMEOUT_MILLIS = 10_000;

    final Map<Integer, Follower> feeds = new TreeMap<>();
    String wal = "";
    int synced;
    Voter voter;
    Leader leader;
    Link link;
    Fetch fetch;
    Bus bus;

    private final int index;
    private final boolean isCluster;
    private final boolean canLosePower;
    private final boolean canOverlap; // whether a primary can still feed the process that has crashed
    private final Forgotten forgotten = new Forgotten();
    private String id;
    private VoterState stored = VoterState.NONE;
    private Eligibility eligibility = Eligibility.ELIGIBLE;
    private int acks = 1;
    private int starts;
    private transient int timeouts;
    private transient long nowMillis;
    private transient Output output = new Output(); // null between events

    /** Creates a node of a group whose primary is the first node. No replica is connected yet. */
    ExploredNode(int index, Map<Bound, Integer> bounds) {
        this.index = index;
        this.isCluster = bounds.get(Bound.CLUSTER) > 0;
        this.canLosePower = bounds.get(Bound.POWER_LOSSES) > 0;
        this.canOverlap = bounds.get(Bound.DELAYS) > 0;
        this.id = String.valueOf((char) ('a' + (bounds.get(Bound.CLONES) > 0 ? Math.min(index, ORIGINAL) : index)));
        String members = bounds.get(Bound.JOINS) > 0 ? "a,b" : "a,b,c";
        if (members.contains(id)) {
            wal = FIRST_ENTRY;
            save(VoterState.parse(GROUP + " 1:a 1:a/1/1:" + members + " - 0 -").withShard(shard()));
        }
        start(index == 0);
        output = null;
    }

    Output apply(Event event) {
        output = new Output();
        int peer = event.peer();
        String text = event.text();
        switch (event.kind()) {
            case APPEND -> wal += text;
            case TIMEOUT -> {
                nowMillis = ++timeouts * TIMEOUT_MILLIS;
                leader.tick();
                nowMillis = 0; // so no delay has expired in any other event
            }
            case PROMOTE -> promote(null);
            case LEAVE -> eligibility = Eligibility.PRIORITY_0;
            case FILL_DISK -> eligibility = Eligibility.CANNOT_WRITE;
            case FREE_DISK -> eligibility = Eligibility.ELIGIBLE;
            case RAISE -> leader.require(++acks);
            case CRASH -> {
                starts += canOverlap ? 1 : 0;
                start(isPrimary());
            }
            case LOSE_POWER -> {
                starts++;
                wal = text;
                save(stored.withLostTail());
                start(isPrimary());
            }
            case LOSE_VOLUME -> {
                id += "2";
                wal = "";
                save(VoterState.NONE);
                start(isPrimary());
            }
            case FORGET -> forgotten.ids.add(text);
            case DIAL -> {
                leader.stop();
                closeConnections();
                output.reply = voter.hello(address(peer)).encode();
            }
            case MEET -> meet(peer, QuorumHello.parse(text), event.data());
            case ADOPT -> {
                Report primary = Report.parse(text);
                link.announced = text;
                link.epoch = voter.adopt(primary) ? primary.adopted() : null;
                link.confirmed = -1;
            }
            case DISCONNECT -> link = null;
            case HELLO ->
                output.reply = leader.answerHello(QuorumHello.parse(text), new Address("", peer))
                        .encode();
            case ATTACH -> {
                QuorumHello hello = QuorumHello.parse(text);
                feeds.put(
                        peer, leader.attach(new QuorumHello(hello.role(), withoutOffset(hello.report()), hello.run())));
            }
            case CAUGHT_UP -> leader.caughtUp(feeds.get(peer));
            case ACKNOWLEDGE -> acknowledged(peer, text, event.data());
            case DETACH -> leader.detach(feeds.remove(peer));
            case BEGIN_FETCH -> beginFetch(Report.parse(text), event.data());
            case CONTINUE_FETCH -> {
                wal = fetch.wal.substring(0, Math.min(wal.length() + 1, fetch.wal.length()));
                if (wal.length() >= fetch.copied.offset()) {
                    endFetch(fetch.copied);
                }
            }
            case FAIL_FETCH -> endFetch(null);
            case STAND -> {
                bus = new Bus();
                advanceOnBus();
            }
            case FENCE -> fenceFor(Report.parse(text));
            case HEAR -> {
                Report report = Report.parse(text);
                bus.heard.put(report.node(), report);
                advanceOnBus();
            }
            case WIN_VOTES -> promote(bus.step == Election.Step.LEAD ? bus.candidacy : null);
        }
        if (link != null && event.kind() != Event.Kind.MEET) {
            acknowledge();
        }
        Output result = output;
        output = null;
        return result;
    }

    /** What a primary with a membership reports as its health. */
    Survival survival() {
        List<Report> counting = feeds.values().stream()
                .filter(follower -> leader.eligibility(follower) == Eligibility.ELIGIBLE)
                .map(Follower::report)
                .toList();
        return Survival.of(voter.report().membership(), counting, new Survival.Setup(true, true, forgotten.negate()));
    }

    boolean hasForgotten(String node) {
        return forgotten.test(node);
    }

    private boolean isPrimary() {
        return leader.phase() != Leader.Phase.STOPPED;
    }

    private static String address(int peer) {
        return "node:" + peer;
    }

    private void start(boolean asPrimary) {
        closeConnections();
        bus = null;
        voter = new Voter(this, stored);
        leader = new Leader(voter, this);
        if (isCluster) {
            leader.departed(forgotten);
        }
        leader.require(acks);
        if (asPrimary) {
            leader.start();
        }
    }

    private void promote(Candidacy won) {
        closeConnections();
        bus = null;
        if (won == null) {
            leader.start();
        } else {
            leader.start(won.epoch(), won.reports());
        }
    }

    private void closeConnections() {
        link = null;
        fetch = null;
        feeds.clear();
    }

    private int commonPrefix(String other) {
        int common = 0;
        while (common < Math.min(wal.length(), other.length()) && wal.charAt(common) == other.charAt(common)) {
            common++;
        }
        return common;
    }

    private void rewindTo(String other) {
        wal = wal.substring(0, commonPrefix(other));
        synced = Math.min(synced, wal.length());
    }

    // ---- replication

    /** A primary takes the offsets of its followers from their acknowledgements, so these would only multiply the states. */
    private static Report withoutOffset(Report report) {
        return new Report(
                report.node(),
                report.group(),
                report.fence(),
                report.membership(),
                0,
                report.mayHaveLostTail(),
                report.eligibility());
    }

    private void meet(int primary, QuorumHello reply, String theirs) {
        Report sent = withoutOffset(voter.report());
        Voter.Relation relation = theirs.startsWith(wal)
                ? Voter.Relation.PREFIX
                : commonPrefix(theirs) > 0 ? Voter.Relation.DIVERGED : Voter.Relation.UNKNOWN;
        if (voter.meet(address(primary), reply, relation) == Voter.Decision.FOLLOW) {
            rewindTo(theirs);
            link = new Link();
            link.primary = primary;
            link.reported = sent;
        }
    }

    private void acknowledge() {
        Report now = withoutOffset(voter.report());
        String report = "";
        if (!now.hasSameStateAs(link.reported)) {
            link.reported = now;
            report = now.encode();
        }
        long offset = link.epoch == null ? -1 : voter.acknowledgeable(link.epoch);
        String logged = offset > link.confirmed ? Long.toString(offset) : "";
        link.confirmed = Math.max(link.confirmed, offset);
        if (!report.isEmpty() || !logged.isEmpty()) {
            output.acknowledgement = new Event(Event.Kind.ACKNOWLEDGE, index, report, logged);
        }
    }

    private void acknowledged(int replica, String report, String logged) {
        if (!report.isEmpty()) {
            leader.reported(feeds.get(replica), Report.parse(report));
        }
        if (!logged.isEmpty() && feeds.containsKey(replica)) {
            leader.logged(feeds.get(replica), Long.parseLong(logged));
        }
    }

    private void beginFetch(Report donor, String theirs) {
        if (Objects.equals(donor.group(), fetch.wanted.group()) && !fetch.wanted.isAheadOf(donor)) {
            rewindTo(theirs);
            fetch.copied = donor;
            fetch.wal = theirs;
        }
    }

    private void endFetch(Report copied) {
        String donor = fetch.wanted.node();
        fetch = null;
        leader.fetched(donor, copied);
    }

    // ---- cluster bus

    private void advanceOnBus() {
        bus.step = bus.candidacy.advance().step();
        if (bus.step == Election.Step.SURVEY) {
            bus = null;
        }
    }

    private void fenceFor(Report candidate) {
        Report own = voter.report();
        if (own.isSynchronous() && Objects.equals(own.group(), candidate.group())) {
            voter.fence(candidate.fence());
        }
    }

    // ---- LocalNode

    @Override
    public String id() {
        return id;
    }

    @Override
    public boolean rename() {
        return false;
    }

    @Override
    public String newId() {
        return index + "_" + starts;
    }

    @Override
    public String shard() {
        return isCluster ? "shard" : null;
    }

    @Override
    public boolean isEmpty() {
        return wal.isEmpty();
    }

    @Override
    public long offset() {
        return wal.length();
    }

    @Override
    public long logged() {
        return wal.length();
    }

    @Override
    public Eligibility eligibility() {
        return eligibility;
    }

    @Override
    public void save(VoterState state) {
        stored = state;
        synced = canLosePower ? wal.length() : 0; // it would tell equivalent states apart
    }

    // ---- Leader.Host

    @Override
    public long millis() {
        return nowMillis;
    }

    @Override
    public boolean isUnassigned() {
        return false;
    }

    /** A silent replica has the effect of one that is detached. */
    @Override
    public long silenceMillis() {
        return NEVER_MILLIS;
    }

    @Override
    public long absenceMillis() {
        return NEVER_MILLIS;
    }

    @Override
    public void required(int replicas) {}

    @Override
    public void committed(long offset) {
        if (offset > output.committed.length()) {
            output.committed = wal.substring(0, (int) offset);
            output.committedIn = voter.report().adopted();
        }
    }

    @Override
    public void available(boolean enough) {}

    @Override
    public void announce() {
        output.beginsChange |= voter.state().membership().previous() != null; // Replicas poll the announcement.
    }

    @Override
    public void disconnectReplicas(String reason) {
        feeds.clear();
    }

    @Override
    public void fetch(Report donor, Address address) {
        fetch = new Fetch();
        fetch.donor = address.port();
        fetch.wanted = donor;
    }
}
