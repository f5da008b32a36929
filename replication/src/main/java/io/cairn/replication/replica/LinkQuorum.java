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
 * <p><i>Confined to the link thread</i>, except for {@link #source}, {@link #isSuccessor}, {@link #refusal}, {@link #isRemoved},
 * {@link #isDirect}, {@link #isExpectedToCount} and {@link #counts}.
 */
final class LinkQuorum {
    private final Engine engine;
    private final Voter voter;
    private final String address;
    private @Nullable Report donor; // set before the link starts
    private volatile @Nullable Report source;
    private volatile @Nullable String refusal;
    private volatile boolean isRemoved;
    private volatile QuorumHello.@Nullable Role role; // that the other node had in the last handshake
    private volatile @Nullable Epoch epoch; // adopted on this connection

    private @Nullable PeerChannel channel; // while the stream of a node that supports the protocol is received
    private @Nullable Subscription syncs;
    private @Nullable Report reported;
    private boolean
            isHome; // whether the address is that of this node's primary, as opposed to one that it was just given
    private boolean isDisplaced; // whether the primary of another group answered there
    private long confirmed;
    private volatile boolean isSuccessor;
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
        return source;
    }

    /** Whether the failover protocol shows that the node which this link follows has all committed writes of this one. */
    boolean isSuccessor() {
        return isSuccessor;
    }

    /** Whether this node is in a group whose writes wait for replicas. */
    boolean isSynchronous() {
        return voter.report().isSynchronous();
    }

    /** Why the last handshake ended in a refusal, or null if it did not. */
    @Nullable
    String refusal() {
        return refusal;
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
        return role == QuorumHello.Role.PRIMARY;
    }

    /** Whether the other node is a primary whose writes wait for replicas, or is about to bootstrap a group. */
    boolean isExpectedToCount(int acks) {
        QuorumHello.Role other = role;
        return voter.report().isSynchronous()
                ? other == QuorumHello.Role.PRIMARY || other == QuorumHello.Role.CANDIDATE
                : other == QuorumHello.Role.CANDIDATE && voter.mayLackCommittedWrites(acks, true);
    }

    /** Whether this node has caught up on this connection, and acknowledges as a member of every quorum. */
    boolean counts() {
        Epoch adopted = epoch;
        Report own = voter.report();
        Membership membership = own.membership();
        return adopted != null
                && membership != null
                && voter.acknowledgeable(adopted) >= 0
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
            hello = isDisplaced ? voter.hello(QuorumHello.Role.RETURNING) : voter.hello(address);
        }
        reported = hello.report();
        source = null;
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
        role = reply == null ? null : reply.role();
        source = decision == Voter.Decision.FOLLOW ? other : null;
        isSuccessor = decision == Voter.Decision.FOLLOW
                && own.isSynchronous()
                && other != null
                && Objects.equals(other.group(), own.group())
                && Voter.continues(other, own, relation);
        refusal = decision == Voter.Decision.REFUSE ? refusal(reply) : null;
        boolean wasDisplaced = isDisplaced;
        isHome |= decision == Voter.Decision.FOLLOW;
        isDisplaced = isHome
                && decision == Voter.Decision.REFUSE
                && other != null
                && other.isSynchronous()
                && !Objects.equals(other.group(), voter.state().group());
        return isDisplaced && !wasDisplaced ? Voter.Decision.REPORT : decision;
    }

    /** Declares that this node replicated from the same address before it restarted. */
    void resume() {
        isHome = true;
    }

    boolean isHome() {
        return isHome;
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
        channel = source == null || donor != null ? null : opened;
        return channel != null;
    }

    void disconnected() {
        channel = null;
        epoch = null;
        probe = 0;
        if (syncs != null) {
            syncs.close();
            syncs = null;
        }
    }

    private void requireChannel() {
        if (channel == null) {
            throw new ProtocolException("unexpected message from the primary");
        }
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
        requireChannel();
        Report primary;
        try {
            primary = Report.parse(text);
        } catch (IllegalArgumentException e) {
            throw new ProtocolException("invalid announcement: " + e.getMessage());
        }
        epoch = voter.adopt(primary) ? primary.adopted() : null;
        confirmed = -1;
        PeerChannel open = channel;
        CommitLog wal = engine.wal();
        if (syncs == null && epoch != null && open != null) {
            syncs = wal.onDurable(position -> {
                if (wal.policy() == SyncPolicy.ALWAYS) {
                    open.execute(this::confirm);
                }
            });
        }
        tick();
    }

    /** Sends a report if anything but the offset has changed, and confirms what has been logged. */
    void tick() {
        PeerChannel open = channel;
        if (open == null) {
            return;
        }
        Report now = voter.report();
        if (reported == null || !now.hasSameStateAs(reported)) {
            reported = now;
            open.send(Handshake.command("REPLCONF", "REPORT", now.encode()));
        }
        confirm();
    }

    /** Confirms the bytes that were logged since the last call, and echoes the last probe. */
    void confirm() {
        PeerChannel open = channel;
        Epoch adopted = epoch;
        if (adopted == null || open == null) {
            return;
        }
        long offset = voter.acknowledgeable(adopted);
        if (offset > confirmed) {
            confirmed = offset;
            open.send(Handshake.command("REPLCONF", "LOGGED", Long.toString(offset)));
        }
        if (probe > 0 && offset >= 0) {
            open.send(Handshake.command("REPLCONF", "PROBED", Long.toString(probe)));
            probe = 0;
        }
    }
}
