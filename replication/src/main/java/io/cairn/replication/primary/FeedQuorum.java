package io.cairn.replication.primary;

import io.cairn.engine.keyspace.ack.ReadProbes;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.SideMessage;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Follower;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.wal.Wal;
import org.jspecify.annotations.Nullable;

/**
 * The failover protocol on a primary's connection to a Cairn replica. It passes the replica's messages to the
 * {@link Leader}, and inserts the leader's announcements and the {@link ReadProbes} into the stream.
 *
 * <p>An announcement is sent at the position that was the end of the WAL when it was picked up. That is between two
 * commands, and after everything that was committed before the announcement. A probe waits for such a position
 * too, and then carries the highest pending number.
 *
 * <p>Any thread may call {@link #eligibility}, {@link #report} and {@link #logged}.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
public final class FeedQuorum implements MessageSource {
    private final Leader leader;
    private final Follower follower;
    private final PeerChannel peer;
    private final Wal wal;
    private final ReadProbes probes;
    private @Nullable Report announcement; // the last one that was picked up
    private long duePosition = -1; // where it is to be sent, or -1 if it has been
    private boolean isCaughtUp;
    private long probePosition = -1; // where a probe is to be sent, or -1 if none is
    private long sentProbe;

    FeedQuorum(Leader leader, QuorumHello hello, PeerChannel peer, Wal wal, ReadProbes probes) {
        this.probes = probes;
        this.leader = leader;
        this.follower = leader.attach(hello);
        this.peer = peer;
        this.wal = wal;
    }

    /** Whether the replica counts, and otherwise why not. */
    public Eligibility eligibility() {
        return leader.eligibility(follower);
    }

    /** The replica's latest report. */
    public Report report() {
        return follower.report();
    }

    /** The offset that the replica has confirmed, or -1 if it has confirmed none. */
    public long logged() {
        return follower.logged();
    }

    /** Handles {@code REPLCONF LOGGED offset}. */
    public void onLogged(long offset) {
        leader.logged(follower, offset);
    }

    /**
     * Handles {@code REPLCONF PROBED number}.
     *
     * @throws IllegalArgumentException if that probe has not been sent
     */
    public void onProbed(long number) {
        if (number <= 0 || number > sentProbe) {
            throw new IllegalArgumentException("probe " + number + " has not been sent; the last one is " + sentProbe);
        }
        leader.probed(follower, number);
    }

    /**
     * Handles {@code REPLCONF REPORT report}.
     *
     * @throws IllegalArgumentException if the report is invalid
     */
    public void onReport(String text) {
        leader.reported(follower, Report.parse(text));
    }

    void heard(long nowMillis) {
        follower.heard(nowMillis);
    }

    @Override
    public long advanceTo(long position) {
        return Math.min(announce(position), probe(position));
    }

    private long announce(long position) {
        while (true) {
            if (duePosition < 0) {
                Report latest = leader.announcement();
                if (isCaughtUp && (latest == null || latest.equals(announcement))) {
                    return Long.MAX_VALUE;
                }
                announcement = latest;
                duePosition = wal.end();
            }
            if (position < duePosition) {
                return duePosition - position;
            }
            duePosition = -1;
            if (announcement != null && acceptsMessages()) {
                peer.send(SideMessage.ANNOUNCEMENT.line(announcement.encode()));
            }
            if (!isCaughtUp) {
                isCaughtUp = true;
                leader.caughtUp(follower);
            }
        }
    }

    private long probe(long position) {
        long number = probes.pending();
        if (number <= sentProbe || announcement == null || !acceptsMessages()) {
            probePosition = -1;
            return Long.MAX_VALUE;
        }
        if (probePosition < 0) {
            probePosition = wal.end();
        }
        if (position < probePosition) {
            return probePosition - position;
        }
        probePosition = -1;
        sentProbe = number;
        probes.countSent();
        peer.send(SideMessage.PROBE.line(Long.toString(number)));
        return Long.MAX_VALUE;
    }

    private boolean acceptsMessages() {
        return follower.report().eligibility() != Eligibility.NO_WAL;
    }

    void close() {
        leader.detach(follower);
    }
}
