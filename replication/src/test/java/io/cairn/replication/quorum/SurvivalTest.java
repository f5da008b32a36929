package io.cairn.replication.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.replication.quorum.Survival.Setup;
import io.cairn.replication.quorum.Survival.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests whether a group survives the loss of its primary a. */
class SurvivalTest {
    private static final Setup AUTOMATIC = Setup.outsideCluster(true);
    private static final Membership THREE = Membership.parse("3:a/2/1:a,b,c");

    private static Report replica(String id, Membership membership, boolean lostTail) {
        return new Report(id, "g", membership.epoch(), membership, 10, lostTail, Eligibility.ELIGIBLE);
    }

    private static List<Report> replicas(String ids, Membership membership) {
        return ids.chars()
                .mapToObj(id -> replica(Character.toString(id), membership, false))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1:a,b,c           | bc   | SURVIVES         | ''
            1:a,b,c           | b    | MEMBERS_ABSENT   | c
            1:a,b,c           | bd   | MEMBERS_ABSENT   | c
            1:a,b             | b    | TOO_FEW_REPLICAS | ''
            2:a,b,c           | bc   | TOO_FEW_REPLICAS | ''
            1:a,b,c,d         | bc   | MEMBERS_ABSENT   | d
            2:a,b,c,d         | bc   | MEMBERS_ABSENT   | d
            2:a,b,c,d,e       | bcd  | SURVIVES         | ''
            1:a,b,d/1:a,b,c   | bd   | MEMBERS_ABSENT   | c
            1:a,b,c,d/1:a,b,c | bcd  | SURVIVES         | ''
            """)
    void needsAnElectionQuorumAndAWriteQuorum(String quorums, String counting, Verdict verdict, String lacking) {
        Membership membership = Membership.parse("3:a/2/" + quorums);
        Survival survival = Survival.of(membership, replicas(counting, membership), AUTOMATIC);
        assertEquals(verdict, survival.verdict());
        assertEquals(lacking, String.join("", survival.lacking()));
    }

    @Test
    void agreesWithTheElectionAndCommitRulesForEverySmallGroup() {
        String ids = "abcdefghi";
        for (int size = 2; size <= ids.length(); size++) {
            List<String> members = IntStream.range(0, size)
                    .mapToObj(i -> ids.substring(i, i + 1))
                    .toList();
            for (int acks = 1; acks <= size; acks++) {
                Membership membership = new Membership(THREE.epoch(), 1, new Quorum(acks, Set.copyOf(members)), null);
                for (int present = 1; present < size; present++) {
                    List<Report> all = replicas(ids.substring(1, 1 + present), membership);
                    List<Report> others = new ArrayList<>(all);
                    Report candidate = others.remove(0);
                    boolean resumes = Election.of(Epoch.NONE, candidate, others).step() == Election.Step.LEAD
                            && present > size / 2
                            && others.size() >= acks;
                    assertEquals(
                            !resumes, Survival.of(membership, all, AUTOMATIC).isAtRisk(), membership + " " + all);
                }
            }
        }
    }

    @Test
    void leavesOutAReplicaThatCouldNotTakePartInTheElection() {
        Survival lacksC = new Survival(Verdict.MEMBERS_ABSENT, Set.of("c"));
        Report b = replica("b", THREE, false);
        Report outdated = replica("c", Membership.parse("3:a/1/1:a,b,c/1:a,b"), false);
        assertEquals(lacksC, Survival.of(THREE, List.of(b, outdated), AUTOMATIC));
        assertEquals(lacksC, Survival.of(THREE, List.of(b, replica("c", THREE, true)), AUTOMATIC));
        assertEquals(lacksC, Survival.of(THREE, replicas("bc", THREE), new Setup(true, true, "b"::equals)));
    }

    @Test
    void needsVoters() {
        Setup withoutVoters = new Setup(true, false, node -> true);
        assertEquals(
                Verdict.TOO_FEW_VOTERS,
                Survival.of(THREE, replicas("bc", THREE), withoutVoters).verdict());
        assertEquals(Verdict.TOO_FEW_VOTERS, Survival.of(true, withoutVoters).verdict());
    }

    @Test
    void aManualSetupIsAtRiskOnlyIfMembersAreAbsent() {
        Setup manual = Setup.outsideCluster(false);
        Membership pair = Membership.parse("3:a/2/1:a,b");
        assertEquals(
                Verdict.MANUAL, Survival.of(pair, replicas("b", pair), manual).verdict());
        assertEquals(Verdict.MANUAL, Survival.of(false, manual).verdict());
        assertEquals(
                Verdict.MEMBERS_ABSENT,
                Survival.of(THREE, replicas("b", THREE), manual).verdict());
    }
}
