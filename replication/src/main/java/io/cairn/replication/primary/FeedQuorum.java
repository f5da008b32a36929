package io.cairn.replication.primary;

import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Follower;
import io.cairn.replication.quorum.Greeting;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.Report;
import io.cairn.wal.Wal;
import org.jspecify.annotations.Nullable;

/**
 * The failover protocol on a primary's connection to a Cairn replica. It passes the replica's messages to the
 * {@link Leader}, and inserts the leader's announcements into the stream.
 *
 * <p>An announcement is sent at the position that was the end of the WAL when it was picked up. That is between two
 * commands, and after everything that was committed before the announcement.
 *
 * <p>Any thread may call {@link #eligibility} and {@link #logged}.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
public final class FeedQuorum {
    private final Leader leader;
    private final Follower follower;
    private final PeerChannel peer;
    private final Wal wal;
    private @Nullable Report announcement; // the last one that was picked up
    private long duePosition = -1; // where it is to be sent, or -1 if it has been
    private boolean isCaughtUp;

    FeedQuorum(Leader leader, Greeting greeting, PeerChannel peer, Wal wal) {
        this.leader = leader;
        this.follower = leader.attach(greeting);
        this.peer = peer;
        this.wal = wal;
    }

    /** Whether the replica counts, and otherwise why not. */
    public Eligibility eligibility() {
        return leader.eligibility(follower);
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

    /** Sends an announcement that is due at a position, and returns how many bytes may be sent from there. */
    long advanceTo(long position) {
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
            if (announcement != null && follower.report().eligibility() != Eligibility.NO_WAL) {
                peer.send("+" + announcement.encode() + "\r\n");
            }
            if (!isCaughtUp) {
                isCaughtUp = true;
                leader.caughtUp(follower);
            }
        }
    }

    void close() {
        leader.detach(follower);
    }
}
