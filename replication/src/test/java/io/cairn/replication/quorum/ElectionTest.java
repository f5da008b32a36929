package io.cairn.replication.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.quorum.Election.Step;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the election rule for candidate b in a group whose primary was a. */
class ElectionTest {
    private static final Epoch EPOCH = new Epoch(5, "b");
    private static final String THREE = "3:a/1/1:a,b,c";

    private static Report node(String id, String membership, long offset, boolean lostTail) {
        return new Report(id, "g", EPOCH, Membership.parse(membership), offset, lostTail, Eligibility.ELIGIBLE);
    }

    private static Election elect(Report own, Report... others) {
        return Election.of(EPOCH, own, List.of(others));
    }

    @Test
    void countsOnlyFencedMembersThatHaveTheirTails() {
        Report own = node("b", THREE, 10, false);
        assertEquals(Set.of("a", "c"), elect(own).missing());
        assertEquals(Set.of("a"), elect(own, node("c", THREE, 10, true)).missing());
        assertEquals(Step.FENCE, elect(own, node("d", THREE, 10, false)).step());
        assertEquals(
                Step.FENCE,
                elect(own, Report.parse("c g 3:a " + THREE + " 10 0 eligible")).step());
        assertEquals(Step.LEAD, elect(own, node("c", THREE, 10, false)).step());
    }

    @Test
    void comparesTheEpochBeforeTheOffset() {
        Report own = node("b", THREE, 10, false);
        assertEquals(Step.FETCH, elect(own, node("c", THREE, 11, false)).step());
        assertEquals(
                Step.LEAD, elect(own, node("c", "2:c/0/1:a,b,c", 999, false)).step());
        assertEquals(
                Step.FETCH, elect(own, node("c", "4:c/2/1:a,b,c", 9, false)).step());
    }

    @Test
    void needsBothQuorumsOfTheNewestMembership() {
        Report other = node("c", "3:a/2/1:a,b,c,d/1:a,b,c", 10, false);
        assertEquals(Set.of("a", "d"), elect(node("b", THREE, 10, false), other).missing());
    }

    @Test
    void choosesTheMostAdvancedNodeAfterAPowerLossOfAll() {
        Report c = node("c", THREE, 12, true);
        Election election = elect(node("b", THREE, 10, true), node("a", THREE, 11, true), c);
        assertEquals(Step.FETCH, election.step());
        assertEquals(c, election.mostAdvanced());
        assertTrue(election.isBestEffort());
    }
}
