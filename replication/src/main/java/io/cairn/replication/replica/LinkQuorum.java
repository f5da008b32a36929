package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import io.cairn.wal.CommitLog;
import io.cairn.wal.Subscription;
import io.cairn.wal.SyncPolicy;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The failover protocol on a replica's link. It asks the {@link Voter} whether to follow the other node, adopts that
 * node's announcements, confirms bytes as soon as they are logged, and echoes probes.
 *
 * <p>Each handshake yields a {@link Meeting} and moves the {@link Standing}. The {@link Phase} belongs to one connection:
 *
 * <pre>
 *   any                       -- online, with a primary that has the protocol -->  Listening
 *   Listening, Acknowledging  -- an announcement that the voter adopts        -->  Acknowledging
 *   Listening, Acknowledging  -- any other announcement                       -->  Listening
 *   any                       -- disconnected                                 -->  Offline
 * </pre>
 *
 * <p><i>Confined to the link thread</i>, except for {@link #source}, {@link #isSuccessor}, {@link #refusal}, {@link #isRemoved},
 * {@link #isDirect}, {@link #isExpectedToCount} and {@link #counts}.
 */
final class LinkQuorum {
    /** What the address of the link is to this node. */
    private enum Standing {
        /** It was given the address, and has not followed a node there. */
        NEW,
        /** It is the address of this node's primary. */
        HOME,
        /** It was, but the primary of another group has answered there. */
        DISPLACED
    }

    /** The outcome of a handshake, in which the other node had the given role. */
    private record Meeting(
            QuorumHello.@Nullable Role role,
            @Nullable Report source,
            boolean isSuccessor,
            @Nullable String refusal) {}

    private sealed interface Phase {}

    private record Offline() implements Phase {}

    private sealed interface Online extends Phase {
        PeerChannel channel();
    }

    private record Listening(PeerChannel channel) implements Online {}

    private record Acknowledging(PeerChannel channel, Epoch epoch, Subscription syncs) implements Online {}

    private final Engine engine;
    private final Voter voter;
    private final String address;
    private @Nullable Report donor; // set before the link starts
    private Standing standing = Standing.NEW;
    private volatile Meeting meeting = new Meeting(null, null, false, null);
    private volatile Phase phase = new Offline();
    private volatile boolean isRemoved;

    private @Nullable Report reported;
    private long confirmed;
    private long probe; // received on this connection and not yet echoed, or 0

    LinkQuorum(Engine engine, Voter voter, String host, int port) {
        this.engine = engine;
        this.voter = voter;
        this.address = host.replaceAll("[^!-~]", "?") + ":" + port;
    }

    /** Declares that this node is a candidate that fetches the WAL of the node with this report. */
    void fetchFrom(Report other) {
        donor = other;
    }

    /** Whether this node is a candidate that fetches a WAL over this link. */
    boolean isFetching() {
        return donor != null;
    }

    /** The report of the node that the last handshake decided to follow, or null if it sent none. */
    @Nullable
    Report source() {
        return meeting.source();
    }

    /** Whether the failover protocol shows that the node which this link follows has all committed writes of this one. */
    boolean isSuccessor() {
        return meeting.isSuccessor();
    }

    /** Whether this node is in a group whose writes wait for replicas. */
    boolean isSynchronous() {
        return voter.report().isSynchronous();
    }

    /** Why the last handshake ended in a refusal, or null if it did not. */
    @Nullable
    String refusal() {
        return meeting.refusal();
    }

    /** Whether the other node has refused this one as a former member of its group, and has not served it since. */
    boolean isRemoved() {
        return isRemoved;
    }

    /** Takes note of a reply to PSYNC. */
    void psyncAnswered(String line) {
        isRemoved = line.equals(Capabilities.NOT_A_MEMBER) || (isRemoved && line.startsWith("-"));
    }

    /** Whether the other node was a Cairn primary in the last handshake. */
    boolean isDirect() {
        return meeting.role() == QuorumHello.Role.PRIMARY;
    }

    /** Whether the other node is a primary whose writes wait for replicas, or is about to bootstrap a group. */
    boolean isExpectedToCount(int acks) {
        QuorumHello.Role other = meeting.role();
        return voter.report().isSynchronous()
                ? other == QuorumHello.Role.PRIMARY || other == QuorumHello.Role.CANDIDATE
                : other == QuorumHello.Role.CANDIDATE && voter.mayLackCommittedWrites(acks, true);
    }

    /** Whether this node has caught up on this connection, and acknowledges as a member of every quorum. */
    boolean counts() {
        Report own = voter.report();
        Membership membership = own.membership();
        return phase instanceof Acknowledging current
                && membership != null
                && voter.acknowledgeable(current.epoch()) >= 0
                && membership.quorums().stream()
                        .allMatch(quorum -> quorum.members().contains(own.node()));
    }

    boolean isInGroup() {
        return voter.state().group() != null;
    }

    QuorumHello hello() {
        QuorumHello hello;
        if (donor != null) {
            hello = voter.hello(QuorumHello.Role.FETCHING);
        } else {
            hello = standing == Standing.DISPLACED ? voter.hello(QuorumHello.Role.RETURNING) : voter.hello(address);
        }
        reported = hello.report();
        meeting = new Meeting(meeting.role(), null, meeting.isSuccessor(), meeting.refusal());
        return hello;
    }

    /** Decides what to do after the handshake. */
    Voter.Decision meet(@Nullable QuorumHello reply, Voter.Relation relation) {
        Report other = reply == null ? null : reply.report();
        Report own = voter.report();
        Voter.Decision decision;
        if (donor == null) {
            decision = voter.meet(address, reply, relation);
        } else {
            boolean hasTail = other != null && Objects.equals(other.group(), donor.group()) && !donor.isAheadOf(other);
            decision = hasTail ? Voter.Decision.FOLLOW : Voter.Decision.WAIT;
        }
        boolean follows = decision == Voter.Decision.FOLLOW;
        boolean refuses = decision == Voter.Decision.REFUSE;
        boolean isSuccessor = follows
                && own.isSynchronous()
                && other != null
                && Objects.equals(other.group(), own.group())
                && Voter.continues(other, own, relation);
        meeting = new Meeting(
                reply == null ? null : reply.role(),
                follows ? other : null,
                isSuccessor,
                refuses ? refusal(reply) : null);

        boolean isForeign = refuses
                && other != null
                && other.isSynchronous()
                && !Objects.equals(other.group(), voter.state().group());
        Standing before = standing;
        standing = switch (before) {
            case NEW -> follows ? Standing.HOME : Standing.NEW;
            case HOME, DISPLACED -> isForeign ? Standing.DISPLACED : Standing.HOME;
        };
        return before == Standing.HOME && isForeign ? Voter.Decision.REPORT : decision;
    }

    /** Declares that this node replicated from the same address before it restarted. */
    void resume() {
        standing = standing == Standing.NEW ? Standing.HOME : standing;
    }

    boolean isHome() {
        return standing != Standing.NEW;
    }

    private String refusal(@Nullable QuorumHello reply) {
        if (reply != null && reply.role() == QuorumHello.Role.DUPLICATE) {
            return "another running node has this node's ID. "
                    + (engine.keyspace().state().hasSlots()
                            ? "Run CLUSTER RESET HARD on the copy"
                            : "Start the copy with an empty directory, and add it with cairn group create");
        }
        Report other = reply == null ? null : reply.report();
        Report own = voter.report();
        String theirs = other == null || !Objects.equals(other.group(), own.group())
                ? "it is not in this node's quorum group"
                : "it is in epoch " + other.adopted().number() + " at offset " + other.offset();
        return "following the primary could discard acknowledged writes: " + theirs + ", and this node is in epoch "
                + own.adopted().number() + " at offset " + own.offset()
                + ". Promote this node to keep its data, or run QUORUM LEAVE on it to discard the data";
    }

    /** Must be called before a snapshot at the given offset replaces the data. */
    void beforeInstall(long snapshotOffset) {
        if (snapshotOffset < engine.offset()) {
            voter.forgetProgress();
        }
    }

    /** Called when the stream begins. Returns whether it may contain announcements and probes. */
    boolean online(@Nullable PeerChannel opened) {
        enter(opened == null || source() == null || isFetching() ? new Offline() : new Listening(opened));
        return phase instanceof Online;
    }

    void disconnected() {
        enter(new Offline());
        probe = 0;
    }

    private void enter(Phase next) {
        if (phase instanceof Acknowledging ended) {
            ended.syncs().close();
        }
        phase = next;
    }

    private PeerChannel requireChannel() {
        if (phase instanceof Online online) {
            return online.channel();
        }
        throw new ProtocolException("unexpected message from the primary");
    }

    /** Handles a probe. Everything before it in the stream must be in the WAL. */
    void probed(String text) {
        requireChannel();
        try {
            probe = Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new ProtocolException("invalid probe: " + e.getMessage());
        }
    }

    /** Handles an announcement, likewise. */
    void announced(String text) {
        PeerChannel channel = requireChannel();
        Report primary;
        try {
            primary = Report.parse(text);
        } catch (IllegalArgumentException e) {
            throw new ProtocolException("invalid announcement: " + e.getMessage());
        }
        enter(
                voter.adopt(primary)
                        ? new Acknowledging(channel, primary.adopted(), confirmSyncs(channel))
                        : new Listening(channel));
        confirmed = -1;
        tick();
    }

    private Subscription confirmSyncs(PeerChannel channel) {
        CommitLog wal = engine.wal();
        return wal.onDurable(position -> {
            if (wal.policy() == SyncPolicy.ALWAYS) {
                channel.execute(this::confirm);
            }
        });
    }

    /** Sends a report if anything but the offset has changed, and confirms what has been logged. */
    void tick() {
        if (!(phase instanceof Online online)) {
            return;
        }
        Report now = voter.report();
        if (reported == null || !now.hasSameStateAs(reported)) {
            reported = now;
            online.channel().send(Handshake.command("REPLCONF", "REPORT", now.encode()));
        }
        confirm();
    }

    /** Confirms the bytes that were logged since the last call, and echoes the last probe. */
    void confirm() {
        if (!(phase instanceof Acknowledging current)) {
            return;
        }
        long offset = voter.acknowledgeable(current.epoch());
        if (offset > confirmed) {
            confirmed = offset;
            current.channel().send(Handshake.command("REPLCONF", "LOGGED", Long.toString(offset)));
        }
        if (probe > 0 && offset >= 0) {
            current.channel().send(Handshake.command("REPLCONF", "PROBED", Long.toString(probe)));
            probe = 0;
        }
    }
}
