package io.cairn.replication.quorum;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The reports that a primary collects until it has won an epoch.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Candidacy {
    private final Voter voter;
    private final String group;
    private final Map<String, Report> reports = new TreeMap<>();
    private final Map<String, Address> addresses = new HashMap<>();
    private Epoch epoch;
    private Epoch latest; // the latest epoch that any node is known to have promised

    /**
     * @param epoch the epoch to stand for; a later one is chosen if any node has promised more
     */
    Candidacy(Voter voter, String group, Epoch epoch) {
        this.voter = voter;
        this.group = group;
        this.epoch = epoch;
        this.latest = epoch;
    }

    String group() {
        return group;
    }

    Epoch epoch() {
        return epoch;
    }

    /** Adds the reports of an election that the cluster has held. */
    void addAll(Collection<Report> collected) {
        collected.forEach(report -> add(report, null));
    }

    void add(Report report, @Nullable Address address) {
        if (report.group() != null && !group.equals(report.group())) {
            return;
        }
        reports.put(report.node(), report);
        // A node that was restored from a copy may have held its epoch before, and must not use it again.
        latest = latest.max(report.fence()).max(report.adopted().equals(epoch) ? epoch.next(epoch.node()) : epoch);
        if (address != null) {
            addresses.put(report.node(), address);
        }
    }

    /** Forgets a node that cannot be reached, until it reports again. */
    void remove(String node) {
        reports.remove(node);
        addresses.remove(node);
    }

    @Nullable
    Address addressOf(String node) {
        return addresses.get(node);
    }

    /**
     * Whether another node has been fenced. A node that is an election quorum by itself waits for that, because it
     * could not commit anything alone, and the report may show that its membership is out of date.
     */
    boolean hasHeardAnother() {
        return reports.values().stream()
                .anyMatch(report -> !report.node().equals(epoch.node()) && !epoch.isAfter(report.fence()));
    }

    /** Fences this node, at a later epoch if it has been outbid, and applies the election rule. */
    Election evaluate() {
        VoterState own = voter.state();
        latest = group.equals(own.group()) ? latest.max(own.fence()) : latest;
        if (latest.isAfter(epoch)) {
            epoch = latest.next(voter.node().id());
            latest = epoch;
        }
        voter.stand(group, epoch);
        return Election.of(epoch, voter.report(), reports.values());
    }
}
