package io.cairn.replication.quorum;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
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
 * @param verdict the result
 * @param membership the newest membership, or null if no node has one
 * @param mostAdvanced the node that the candidate must catch up with; the candidate itself if none is ahead
 * @param missing while the verdict is {@code WAITING}, the members that have not been heard
 * @param isBestEffort whether too few members are known to have their tails, so that committed writes may be lost
 */
public record Election(
        Verdict verdict,
        @Nullable Membership membership,
        Report mostAdvanced,
        Set<String> missing,
        boolean isBestEffort) {
    /** The result of an election. */
    public enum Verdict {
        /** Too few members have been heard. */
        WAITING,
        /** Another node is ahead of the candidate. */
        BEHIND,
        /** The candidate may become the primary. */
        WON
    }

    /** Applies the rule to the candidate's own report and those of other nodes. Other groups are ignored. */
    public static Election of(Epoch epoch, Report own, Collection<Report> others) {
        List<Report> reports = new ArrayList<>(List.of(own));
        others.stream()
                .filter(other -> other.group() == null || Objects.equals(other.group(), own.group()))
                .forEach(reports::add);
        Membership newest = null;
        Set<String> heard = new HashSet<>();
        Set<String> intact = new HashSet<>();
        for (Report report : reports) {
            Membership known = report.membership();
            newest = known != null && known.isNewerThan(newest) ? known : newest;
            if (!epoch.isAfter(report.fence())) {
                heard.add(report.node());
                if (!report.mayHaveLostTail()) {
                    intact.add(report.node());
                }
            }
        }
        if (newest == null) {
            return new Election(Verdict.WAITING, null, own, Set.of(), false);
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
        if (!missing.isEmpty()) {
            return new Election(Verdict.WAITING, newest, best, missing, false);
        }
        return new Election(best.isAheadOf(own) ? Verdict.BEHIND : Verdict.WON, newest, best, missing, isBestEffort);
    }
}
