package io.cairn.replication.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.replication.quorum.Election.Step;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the steps of candidate b in a group whose primary was a, over a transport that stores fences later. */
class CandidacyTest {
    private static final String THREE = " 1:a/1/1:a,b,c ";

    private Report own = Report.parse("b g 1:a" + THREE + "10 0 eligible");
    private List<Report> heard = List.of();
    private boolean postpones;

    private final Candidacy candidacy = new Candidacy(new Candidacy.Transport() {
        @Override
        public Report own() {
            return own;
        }

        @Override
        public List<Report> reports() {
            return heard;
        }

        @Override
        public boolean fence(Epoch epoch) {
            return !postpones;
        }
    });

    private void hear(String... reports) {
        heard = Stream.of(reports).map(Report::parse).toList();
    }

    private void storeFence() {
        own = Report.parse("b g " + candidacy.epoch() + THREE + "10 0 eligible");
    }

    @Test
    void surveysFencesFetchesAndLeads() {
        hear("c g 4:c" + THREE + "11 0 priority_0");
        assertNull(candidacy.survey());
        postpones = true;
        assertEquals(Step.SURVEY, candidacy.advance().step());
        assertNull(candidacy.epoch());
        postpones = false;
        assertEquals(Step.FENCE, candidacy.advance().step());
        assertEquals(new Epoch(5, "b"), candidacy.epoch());
        storeFence();
        assertEquals(Set.of("a", "c"), candidacy.advance().missing());
        hear("c g 5:b" + THREE + "11 0 priority_0");
        assertEquals(Step.FETCH, candidacy.advance().step());
        own = Report.parse("b g 5:b" + THREE + "11 0 eligible");
        assertEquals(Step.LEAD, candidacy.advance().step());
    }

    @Test
    void waitsForItsOwnFenceEvenIfTheOthersAreAQuorum() {
        candidacy.advance();
        hear("a g 2:b" + THREE + "10 0 eligible", "c g 2:b" + THREE + "10 0 eligible");
        assertEquals(Step.FENCE, candidacy.advance().step());
        storeFence();
        assertEquals(Step.LEAD, candidacy.advance().step());
    }

    @Test
    void returnsToTheSurveyWhenItIsOutbid() {
        candidacy.advance();
        storeFence();
        hear("c g 2:c" + THREE + "10 0 eligible");
        postpones = true;
        assertEquals(Step.SURVEY, candidacy.advance().step());
        assertNull(candidacy.epoch());
        postpones = false;
        candidacy.advance();
        assertEquals(new Epoch(3, "b"), candidacy.epoch());
    }

    @Test
    void ignoresOtherGroups() {
        hear("c other 9:c 9:c/1/1:b,c 99 0 eligible", "a - 9:c - 0 1 eligible");
        candidacy.advance();
        storeFence();
        assertEquals(new Epoch(2, "b"), candidacy.epoch());
        assertEquals(Set.of("a", "c"), candidacy.advance().missing());
    }

    @Test
    void surveyNamesTheNodesThatAReplicaWaitsFor() {
        assertEquals(Set.of("a", "c"), candidacy.survey().nodes());
        hear("c g 1:a" + THREE + "11 0 eligible");
        assertEquals(new Candidacy.Objection("another replica is ahead", List.of("c")), candidacy.survey());
        hear("c g 1:a" + THREE + "10 0 eligible");
        assertNull(candidacy.survey());
        own = Report.parse("b g 1:a" + THREE + "10 0 diverged");
        assertEquals(
                "this replica cannot be promoted: diverged", candidacy.survey().reason());
    }
}
