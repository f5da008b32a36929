package io.cairn.replication.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests single rules of primary a, whose WAL ends at offset 100. */
class LeaderTest {
    private static final Address ADDRESS = new Address("127.0.0.1", 1);

    private final Node node = new Node();
    private Voter voter;
    private Leader leader;

    private static final class Node implements LocalNode, Leader.Host {
        long millis;
        long committed = -1;
        boolean isAvailable;

        @Override
        public String id() {
            return "a";
        }

        @Override
        public long offset() {
            return 100;
        }

        @Override
        public long logged() {
            return 100;
        }

        @Override
        public Eligibility eligibility() {
            return Eligibility.ELIGIBLE;
        }

        @Override
        public void save(VoterState state) {}

        @Override
        public long millis() {
            return millis;
        }

        @Override
        public String newId() {
            return "g";
        }

        @Override
        public long silenceMillis() {
            return 1000;
        }

        @Override
        public long absenceMillis() {
            return 5000;
        }

        @Override
        public void committed(long offset) {
            committed = offset;
        }

        @Override
        public void available(boolean enough) {
            isAvailable = enough;
        }

        @Override
        public void announce() {}

        @Override
        public void disconnectReplicas(String reason) {}

        @Override
        public void fetch(Report donor, Address address) {}
    }

    private void start(int acks, String state) {
        voter = new Voter(node, VoterState.parse(state));
        leader = new Leader(voter, node);
        leader.require(acks);
        leader.start();
    }

    private Membership membership() {
        return Objects.requireNonNull(voter.state().membership());
    }

    private Report adopter(String id) {
        return new Report(id, "g", membership().epoch(), membership(), 0, false, Eligibility.ELIGIBLE);
    }

    private Follower connect(String id, long logged) {
        Follower follower = leader.attach(adopter(id));
        leader.caughtUp(follower);
        leader.logged(follower, logged);
        return follower;
    }

    private void greet(String report) {
        leader.greet(new Greeting(Greeting.Role.RETURNING, Report.parse(report)), ADDRESS);
    }

    @Test
    void countsEachNodeOnce() {
        start(2, "g 1:a 1:a/1/2:a,b,c - 0 -");
        Follower first = connect("b", 100);
        connect("b", 100);
        assertEquals(Eligibility.DUPLICATE, leader.eligibility(first));
        assertEquals(-1, node.committed);
        assertFalse(node.isAvailable);
        connect("c", 70);
        assertEquals(70, node.committed);
        assertTrue(node.isAvailable);
    }

    @Test
    void refusesWritesWhileItsReplicaIsSilentOrDiverged() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        Follower follower = connect("b", 50);
        node.millis += 1001;
        leader.tick();
        assertFalse(node.isAvailable);
        follower.heard(node.millis);
        leader.reported(follower, Report.parse("b g 1:a 1:a/1/1:a,b 50 0 diverged"));
        leader.logged(follower, 100);
        assertFalse(node.isAvailable);
        assertEquals(50, node.committed);
    }

    @Test
    void removesAbsentMembersOnlyDownToTwoNPlusOne() {
        start(1, "g 1:a 1:a/1/1:a,b,c,d - 0 -");
        Follower follower = connect("b", 100);
        for (int i = 0; i < 5; i++) {
            node.millis += 5001;
            follower.heard(node.millis);
            leader.reported(follower, adopter("b"));
        }
        assertEquals(Set.of("a", "b", "d"), membership().current().members());
    }

    @Test
    void lowersNWithoutTheOldQuorum() {
        start(2, "g 1:a 1:a/1/2:a,b,c - 0 -");
        connect("b", 100);
        leader.require(1);
        assertEquals(100, node.committed);
        assertTrue(node.isAvailable);
    }

    @Test
    void endsAnElectionWhenNIsLowered() {
        start(2, "g 1:b 1:b/1/2:a,b,c,d - 0 -");
        assertEquals(Leader.Phase.ELECTING, leader.phase());
        leader.require(1);
        assertEquals(Leader.Phase.LEADING, leader.phase());
    }

    @Test
    void doesNotReuseAnEpochThatItsRestoredCopyHasForgotten() {
        start(1, "g 1:a 1:a/1/1:a,b - 1 -");
        assertEquals(new Epoch(2, "a"), voter.state().fence());
        greet("b g 2:a 2:a/2/1:a,b 100 0 eligible");
        assertTrue(voter.state().fence().number() > 2);
    }

    @Test
    void doesNotTrustACopyFromBeforeTheFirstReplicaJoined() {
        start(1, "g 1:a 1:a/0/1:a - 1 -");
        greet("b g 2:b 2:b/5/1:a,b 500 0 eligible");
        node.millis += 2000;
        leader.tick();
        assertEquals(Leader.Phase.ELECTING, leader.phase());
        assertFalse(leader.hasCompleteWal());
    }

    @Test
    void emptiedPrimaryWaitsIfItsFirstFormerReplicaHasNotCaughtUp() {
        start(1, VoterState.NONE.encode());
        greet("b old 3:x - 0 1 eligible");
        assertEquals(Leader.Phase.ELECTING, leader.phase());
    }

    @Test
    void keepsItsProgressWhenPointedAtAReplicaThatIsBehind() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        leader.stop();
        Greeting behind = Greeting.parse("replica b g 1:a 1:a/1/1:a,b 99 0 eligible");
        assertEquals(Voter.Decision.REFUSE, voter.meet("127.0.0.1:1", behind, Voter.Relation.PREFIX));
        assertFalse(voter.state().mayHaveLostTail());
    }

    @Test
    void recoversWhenAReplicaShowsThatAnIntactLookingWalIsShort() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        greet("b g 1:a 1:a/1/1:a,b 101 0 eligible");
        greet("b g 2:a 1:a/1/1:a,b 101 0 eligible");
        assertEquals(Leader.Phase.FETCHING, leader.phase());
    }
}
