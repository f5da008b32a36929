package io.cairn.replication.quorum;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the reports of a group whether a candidate has every committed write.
 *
 * <p>A member counts if it is fenced at the candidate's epoch or later and has not lost its tail. The candidate needs
 * an election quorum of the newest membership that any report contains, and none of those nodes may be ahead of it. If
 * every member has been heard and too few of them count, nothing more can be learned, so the most advanced one wins.
 *
 * <p><i>Immutable.</i>
 *
 * @param step the step that the candidate has reached
 * @param membership the newest membership, or null if no node has one
 * @param mostAdvanced the node that the candidate must catch up with; the candidate itself if none is ahead
 * @param missing in the step {@code FENCE}, the members that have not been heard
 * @param isBestEffort whether too few members are known to have their tails, so that committed writes may be lost
 */
public record Election(
        Step step, @Nullable Membership membership, Report mostAdvanced, Set<String> missing, boolean isBestEffort) {
    /** The steps of a {@link Candidacy}. */
    public enum Step {
        /** The candidate has no epoch yet. */
        SURVEY,
        /** Too few members are fenced. */
        FENCE,
        /** Another node is ahead of the candidate. */
        FETCH,
        /** The candidate has every committed write. */
        LEAD
    }

    /** Applies the rule to the candidate's own report and those of other nodes in its group. */
    static Election of(Epoch epoch, Report own, Collection<Report> others) {
        List<Report> reports = new ArrayList<>(List.of(own));
        reports.addAll(others);
        Membership newest = null;
        Set<String> heard = new HashSet<>();
        Set<String> intact = new HashSet<>();
        for (Report report : reports) {
            Membership known = report.membership();
            newest = known != null && known.isNewerThan(newest) ? known : newest;
            if (report.isFencedAt(epoch)) {
                heard.add(report.node());
                if (!report.mayHaveLostTail()) {
                    intact.add(report.node());
                }
            }
        }
        if (newest == null) {
            return new Election(Step.FENCE, null, own, Set.of(), false);
        }
        Set<String> missing = new TreeSet<>();
        boolean isBestEffort = false;
        for (Quorum quorum : newest.quorums()) {
            if (quorum.count(intact::contains) < quorum.electionSize()) {
                isBestEffort = true;
                quorum.members().stream().filter(node -> !heard.contains(node)).forEach(missing::add);
            }
        }
        Report best = own;
        for (Report report : reports) {
            best = (isBestEffort || !report.mayHaveLostTail()) && report.isAheadOf(best) ? report : best;
        }
        if (!missing.isEmpty() || !own.isFencedAt(epoch)) {
            return new Election(Step.FENCE, newest, best, missing, false);
        }
        return new Election(best.isAheadOf(own) ? Step.FETCH : Step.LEAD, newest, best, missing, isBestEffort);
    }
}
