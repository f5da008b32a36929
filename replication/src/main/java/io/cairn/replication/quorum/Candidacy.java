package io.cairn.replication.quorum;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The reports that a primary collects until it has won an epoch. It keeps one per process, so that an outdated copy of a
 * node cannot hide what the node has.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Candidacy {
    /** A report, and where its sender accepts connections, if that is known. */
    private record Contact(Report report, @Nullable Address address) {}

    private final Voter voter;
    private final String group;
    private final Map<String, Contact> contacts = new TreeMap<>(); // by node ID and run ID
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
        collected.forEach(report -> add(report, "", null));
    }

    void add(Report report, String run, @Nullable Address address) {
        if (report.group() != null && !group.equals(report.group())) {
            return;
        }
        contacts.remove(report.node() + " "); // what was known about the node without a connection
        contacts.put(report.node() + " " + run, new Contact(report, address));
        // A node that was restored from a copy may have held its epoch before, and must not use it again.
        latest = latest.max(report.fence()).max(report.adopted().equals(epoch) ? epoch.next(epoch.node()) : epoch);
    }

    /** Forgets a node that cannot be reached, until it reports again. */
    void remove(String node) {
        contacts.values().removeIf(contact -> contact.report().node().equals(node));
    }

    /** Forgets only the address of a node that cannot be reached. */
    void unreachable(String node) {
        contacts.replaceAll(
                (key, contact) -> contact.report().node().equals(node) ? new Contact(contact.report(), null) : contact);
    }

    @Nullable
    Address addressOf(Report report) {
        return contacts.values().stream()
                .filter(contact -> contact.report().equals(report))
                .map(Contact::address)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Whether a node is known only by a report from before this election, since which its WAL may have grown. */
    boolean hasOutdatedReport() {
        return contacts.values().stream()
                .anyMatch(contact -> contact.address() == null
                        && epoch.isAfter(contact.report().fence())
                        && !contact.report().node().equals(epoch.node()));
    }

    /** The most advanced node that is ahead of this one and satisfies a condition, or null. */
    @Nullable
    Report ahead(Predicate<Report> condition) {
        Report own = voter.report();
        return reports().stream()
                .filter(report -> report.isAheadOf(own) && condition.test(report))
                .reduce((best, next) -> next.isAheadOf(best) ? next : best)
                .orElse(null);
    }

    private List<Report> reports() {
        return contacts.values().stream().map(Contact::report).toList();
    }

    /**
     * Whether another node has been fenced. A node that is an election quorum by itself waits for that, because it
     * could not commit anything alone, and the report may show that its membership is out of date.
     */
    boolean hasHeardAnother() {
        return reports().stream()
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
        return Election.of(epoch, voter.report(), reports());
    }
}
