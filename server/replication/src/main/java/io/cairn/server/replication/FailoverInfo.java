package io.cairn.server.replication;

import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.replication.QuorumSettings;
import io.cairn.replication.Replication;
import io.cairn.replication.primary.FeedQuorum;
import io.cairn.replication.primary.ReplicaFeed;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Survival;
import io.cairn.replication.replica.LinkState;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.info.InfoSection;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The fields of INFO replication that tell whether the shard can do without a node: on a primary, why its loss would
 * not be survived, and on a replica, why it does not count yet. Each field appears only while there is such a reason.
 *
 * <p><i>Thread-safe.</i>
 */
final class FailoverInfo {
    /** The reasons for which a replica is not meant to count, as opposed to faults. */
    private static final Set<Eligibility> BY_CHOICE = EnumSet.of(
            Eligibility.NO_WAL,
            Eligibility.PRIORITY_0,
            Eligibility.NO_FAILOVER,
            Eligibility.BACKUP_FOLLOWER,
            Eligibility.LEAVING);

    private final Replication replication;
    private final CommittedOffset committed;
    private final Supplier<QuorumSettings.@Nullable InCluster> cluster;
    private final Supplier<Survival.Setup> setup;

    FailoverInfo(
            Replication replication,
            CommittedOffset committed,
            Supplier<QuorumSettings.@Nullable InCluster> cluster,
            Supplier<Survival.Setup> setup) {
        this.replication = replication;
        this.committed = committed;
        this.cluster = cluster;
        this.setup = setup;
    }

    void addTo(InfoSection.Fields fields) {
        Report own = replication.voter().report();
        ReplicaLink link = replication.link();
        if (link == null) {
            asPrimary(own, fields);
        } else if (link.state() == LinkState.CONNECTED
                && !BY_CHOICE.contains(own.eligibility())
                && link.isExpectedToCount(committed.required())) {
            if (own.eligibility() != Eligibility.ELIGIBLE) {
                fields.add("not_counting_reason", own.eligibility().code());
            } else if (!link.counts()) {
                fields.add("not_counting_reason", Eligibility.CATCHING_UP.code());
            }
        }
    }

    private void asPrimary(Report own, InfoSection.Fields fields) {
        Membership membership = own.membership();
        Survival survival;
        if (committed.required() == 0) {
            Survival.Setup now = setup.get();
            survival = Survival.of(replication.feeds().all().stream().anyMatch(feed -> canSucceed(feed, now)), now);
        } else {
            List<FeedQuorum> replicas = replication.feeds().all().stream()
                    .map(ReplicaFeed::quorum)
                    .filter(Objects::nonNull)
                    .toList();
            List<Report> counting = replicas.stream()
                    .filter(replica -> replica.eligibility() == Eligibility.ELIGIBLE)
                    .map(FeedQuorum::report)
                    .toList();
            QuorumSettings.InCluster place = cluster.get();
            if (place != null && !place.hasSlots() && counting.isEmpty()) {
                fields.add("cluster_joining", 1);
            }
            if (membership == null || !membership.epoch().node().equals(own.node())) {
                return; // It has yet to bootstrap a group or to win its epoch, as quorum_state shows.
            }
            survival = Survival.of(membership, counting, place == null ? outsideCluster(replicas) : setup.get());
        }
        if (survival.isAtRisk()) {
            fields.add("failover_obstacle", survival.verdict().code());
        }
        if (!survival.lacking().isEmpty()) {
            fields.add("quorum_failover_lacks", String.join(",", survival.lacking()));
        }
    }

    /** More than N replicas show the intent to survive, even while one of them is not a member. */
    private Survival.Setup outsideCluster(List<FeedQuorum> replicas) {
        long willing = replicas.stream()
                .map(FeedQuorum::report)
                .filter(report -> !BY_CHOICE.contains(report.eligibility()))
                .map(Report::node)
                .distinct()
                .count();
        return willing > committed.required() ? Survival.Setup.outsideCluster(true) : setup.get();
    }

    /** Redis and Valkey do not report whether they can be promoted. */
    private static boolean canSucceed(ReplicaFeed feed, Survival.Setup setup) {
        FeedQuorum replica = feed.quorum();
        return feed.state() == ReplicaFeed.State.ONLINE
                && !feed.hello().rdbOnly()
                && !feed.isBehind()
                && (replica == null
                        || (replica.report().eligibility() == Eligibility.ELIGIBLE
                                && setup.isReachable().test(replica.report().node())));
    }
}
