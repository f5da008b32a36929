package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.ack.ReadProbes;
import io.cairn.replication.Replication;
import io.cairn.replication.primary.FeedQuorum;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Report;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;

/**
 * The fields of INFO replication about {@code min-replicas-to-ack}. They appear only while it is in use.
 *
 * <p>For Sentinel, a replica reports priority 0 until it has everything that is committed. So does one with N above 0
 * that has lost its link to a Cairn primary with N = 0, because N may have been raised there since. A replica that is
 * corrupt, or could not write as a primary, reports the worst priority.
 *
 * <p><i>Thread-safe.</i>
 */
final class QuorumInfo {
    private final Engine engine;
    private final Replication replication;
    private final CommittedOffset committed;
    private final ReadProbes probes;

    QuorumInfo(Engine engine, Replication replication) {
        this.engine = engine;
        this.replication = replication;
        this.committed = engine.context().committed();
        this.probes = committed.probes();
    }

    /** The priority that a replica reports to Sentinel. One that is corrupt or cannot write is the last resort. */
    long priority(long configured) {
        if (configured == 0
                || replication.mayLackCommittedWrites()
                || replication.isTooFarBehindToLead()
                || replication.hasWrongData()
                || replication.promotionRefusal() != null) {
            return 0;
        }
        return replication.hasPoorStorage() || replication.refusesData() ? Integer.MAX_VALUE : configured;
    }

    /** Adds to the line of a replica whether it counts. */
    InfoValues replica(ReplicaFeed feed, InfoValues line) {
        if (!committed.isActive()) {
            return line;
        }
        Eligibility eligibility = feed.eligibility();
        line.add("counts", eligibility == Eligibility.ELIGIBLE ? "yes" : "no");
        if (eligibility != Eligibility.ELIGIBLE) {
            line.add("reason", eligibility.code());
        }
        FeedQuorum quorum = feed.quorum();
        return line.add("logged", quorum == null ? 0 : Math.max(0, quorum.logged()));
    }

    void fields(InfoSection.Fields fields) {
        Report own = replication.voter().report();
        if (!own.isSynchronous() && !committed.isActive()) {
            return;
        }
        Membership membership = own.membership();
        fields.add("repl_node_id", own.node());
        fields.add("repl_epoch", own.adopted().number());
        fields.add("repl_may_have_lost_tail", own.mayHaveLostTail() ? 1 : 0);
        fields.add(
                "quorum_acks",
                membership == null ? committed.required() : membership.current().acks());
        Leader.Status status = replication.leader().status();
        int alone = status.phase() == Leader.Phase.LEADING ? 1 : 0;
        fields.add(
                "quorum_members",
                membership == null ? alone : membership.current().members().size());
        if (membership != null) {
            fields.add(
                    "quorum_member_ids", String.join(",", membership.current().members()));
        }
        if (status.phase() == Leader.Phase.STOPPED) {
            return;
        }
        long offset = committed.offset();
        fields.add("quorum_state", state(status));
        fields.add("quorum_changing", membership != null && membership.previous() != null ? 1 : 0);
        fields.add("committed_repl_offset", offset);
        fields.add("uncommitted_bytes", Math.max(0, engine.offset() - offset));
        fields.add(
                "counting_replicas",
                replication.feeds().all().stream()
                        .filter(feed -> feed.eligibility() == Eligibility.ELIGIBLE)
                        .count());
        fields.add("quorum_holds_reads", holdsReads(status) ? 1 : 0);
        fields.add("linearizable_reads", probes.isActive() ? 1 : 0);
        fields.add("read_probes_sent", probes.sent());
        if (!status.awaited().isEmpty()) {
            fields.add("quorum_waits_for", String.join(",", status.awaited()));
        }
    }

    private boolean holdsReads(Leader.Status status) {
        if (replication.isFetching()) {
            return true;
        }
        return !status.isAvailable() && (committed.holdsAllReads() || probes.isActive());
    }

    private static String state(Leader.Status status) {
        return switch (status.phase()) {
            case STOPPED, ELECTING -> "electing";
            case FETCHING -> "fetching";
            case DISPUTED -> "disputed";
            case LEADING -> status.isAvailable() ? "ok" : "no_replicas";
        };
    }
}
