package io.cairn.replication.quorum;

import io.cairn.replication.quorum.Election.Step;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state machine by which a node wins an epoch. A replica in a cluster runs it over the cluster bus before its
 * promotion, and every new primary runs or resumes it over the replication handshake.
 *
 * <pre>
 *   from          event                                                 to
 *   SURVEY        the transport accepts an epoch after all known ones   FENCE
 *   FENCE         an election quorum is fenced, and a node is ahead     FETCH
 *   FENCE, FETCH  an election quorum is fenced, and no node is ahead    LEAD
 *   any           a node has promised a later epoch, or withdraw        SURVEY
 * </pre>
 *
 * <p><i>Guarded by the lock of its transport.</i>
 */
public final class Candidacy {
    /** How a candidate exchanges reports and fences with the other nodes. */
    public interface Transport {
        /** The candidate's current report. */
        Report own();

        /** The group that the candidate wants to lead. */
        default @Nullable String group() {
            return own().group();
        }

        /** The reports that have been received. They may be outdated, or belong to other groups. */
        Collection<Report> reports();

        /**
         * Fences the candidate, now or later, and then asks the others to do the same. Every {@link Candidacy#advance}
         * repeats the call. Returns false to postpone a new epoch.
         */
        boolean fence(Epoch epoch);
    }

    /** Why a replica should not stand, and the nodes that it waits for. If there are none, it waits for its primary. */
    public record Objection(String reason, Collection<String> nodes) {}

    private final Transport transport;
    private Epoch latest = Epoch.NONE; // promised by a node whose report the transport does not have
    private @Nullable Epoch epoch;

    /** Creates a candidacy in the step SURVEY. */
    public Candidacy(Transport transport) {
        this.transport = transport;
    }

    /** The epoch that this node stands for, or null during the survey. */
    public @Nullable Epoch epoch() {
        return epoch;
    }

    /** The reports of the candidate's group. */
    public List<Report> reports() {
        String group = transport.group();
        return transport.reports().stream()
                .filter(report -> Objects.equals(report.group(), group))
                .toList();
    }

    /**
     * Applies the election rule as if all nodes were fenced, and returns null if this replica should stand. A node that
     * has been promoted already has no such choice.
     */
    public @Nullable Objection survey() {
        Report own = transport.own();
        List<Report> others = reports();
        Election survey = Election.of(Epoch.NONE, own, others);
        if (survey.membership() == null) {
            return new Objection("this replica has never caught up with its primary", List.of());
        }
        if (survey.step() == Step.FENCE) {
            return new Objection("other nodes may have acknowledged writes that this replica lacks", survey.missing());
        }
        // If the nodes that are ahead cannot stand, this one does, and fetches their writes after its promotion.
        List<String> better = others.stream()
                .filter(other -> other.eligibility() == Eligibility.ELIGIBLE && other.isAheadOf(own))
                .filter(other -> !other.mayHaveLostTail() || survey.isBestEffort())
                .map(Report::node)
                .toList();
        if (!better.isEmpty()) {
            return new Objection("another replica is ahead", better);
        }
        if (own.eligibility() != Eligibility.ELIGIBLE) {
            return new Objection(
                    "this replica cannot be promoted: " + own.eligibility().code(), List.of());
        }
        return own.mayHaveLostTail() && !survey.isBestEffort()
                ? new Objection("this replica may have lost the end of its WAL", List.of())
                : null;
    }

    /** Chooses an epoch if this node has none or has been outbid, fences, and applies the election rule. */
    public Election advance() {
        Report own = transport.own();
        List<Report> others = reports();
        Epoch promised = others.stream()
                .map(Report::fence)
                .reduce(Objects.equals(own.group(), transport.group()) ? latest.max(own.fence()) : latest, Epoch::max);
        // A node that was restored from a copy may have held its epoch before, and must not use it again.
        boolean wasHeld = others.stream().anyMatch(other -> other.adopted().equals(epoch));
        if (epoch != null && (promised.isAfter(epoch) || wasHeld)) {
            withdraw();
        }
        Epoch wanted = epoch == null ? promised.next(own.node()) : epoch;
        if (!transport.fence(wanted)) {
            return new Election(Step.SURVEY, null, own, Set.of(), false);
        }
        epoch = wanted;
        return Election.of(wanted, transport.own(), others);
    }

    /** Returns to the survey. The fences remain. */
    public void withdraw() {
        epoch = null;
    }

    /** Makes the next epoch later than one that a node has promised. */
    void outbid(Epoch promised) {
        latest = promised;
    }

    /** Continues with the epoch that this node has stood for over another transport. */
    void resume(Epoch chosen) {
        epoch = chosen;
    }

    /** Whether a report is from before the fence, so that the WAL of its sender may have grown since. */
    boolean isOutdated(Report report) {
        return epoch == null || !report.isFencedAt(epoch);
    }

    /**
     * Whether another node has been fenced. A node that is an election quorum by itself waits for that, because it
     * could not commit anything alone, and the report may show that its membership is out of date.
     */
    boolean hasFencedAnother() {
        String self = transport.own().node();
        return reports().stream().anyMatch(report -> !report.node().equals(self) && !isOutdated(report));
    }
}
