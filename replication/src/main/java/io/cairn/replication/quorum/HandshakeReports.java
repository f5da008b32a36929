package io.cairn.replication.quorum;

import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The transport of a primary's {@link Candidacy}: a replica reports in its hello, and is fenced by the reply. One
 * report is kept per process, so that an outdated copy of a node cannot hide what the node has.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class HandshakeReports implements Candidacy.Transport {
    /** A report, and where its sender accepts connections, if that is known. */
    private record Contact(Report report, @Nullable Address address) {}

    private final Voter voter;
    private final String group;
    private final Map<String, Contact> contacts = new TreeMap<>(); // by node ID and run ID
    private final Candidacy candidacy = new Candidacy(this);

    HandshakeReports(Voter voter, String group) {
        this.voter = voter;
        this.group = group;
    }

    Candidacy candidacy() {
        return candidacy;
    }

    @Override
    public Report own() {
        return voter.report();
    }

    @Override
    public String group() {
        return group;
    }

    @Override
    public Collection<Report> reports() {
        return contacts.values().stream().map(Contact::report).toList();
    }

    @Override
    public boolean fence(Epoch epoch) {
        voter.stand(group, epoch);
        return true;
    }

    void add(Report report, String run, @Nullable Address address) {
        contacts.remove(report.node() + " "); // what was known about the node without a connection
        contacts.put(report.node() + " " + run, new Contact(report, address));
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

    /** Whether another node is known only by a report from before this election. */
    boolean hasOutdatedReport() {
        return candidacy.reports().stream()
                .anyMatch(report -> addressOf(report) == null
                        && candidacy.isOutdated(report)
                        && !report.node().equals(voter.node().id()));
    }

    /** The most advanced node that is ahead of this one and satisfies a condition, or null. */
    @Nullable
    Report ahead(Predicate<Report> condition) {
        Report own = own();
        return candidacy.reports().stream()
                .filter(report -> report.isAheadOf(own) && condition.test(report))
                .reduce((best, next) -> next.isAheadOf(best) ? next : best)
                .orElse(null);
    }
}
