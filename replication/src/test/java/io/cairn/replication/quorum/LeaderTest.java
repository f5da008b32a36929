package io.cairn.replication.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests single rules of primary a, whose WAL ends at offset 100. */
class LeaderTest {
    private static final Address ADDRESS = new Address("127.0.0.1", 1);

    private final Node node = new Node();
    private Voter voter;
    private Leader leader;

    private static final class Node implements LocalNode, Leader.Host {
        long millis;
        long committed = -1;
        long pendingProbe;
        long confirmed;
        boolean isAvailable;
        boolean isEmpty;
        int required;
        Report donor;
        String shard;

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
        public boolean rename() {
            return false;
        }

        @Override
        public String shard() {
            return shard;
        }

        @Override
        public boolean isEmpty() {
            return isEmpty;
        }

        @Override
        public boolean isUnassigned() {
            return false;
        }

        @Override
        public void required(int acks) {
            required = acks;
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
        public long pendingProbe() {
            return pendingProbe;
        }

        @Override
        public void confirmed(long probe) {
            confirmed = Math.max(confirmed, probe);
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
        public void fetch(Report from, Address address) {
            donor = from;
        }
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
        return connect(id, "run", logged);
    }

    private Follower connect(String id, String run, long logged) {
        Follower follower = leader.attach(new QuorumHello(QuorumHello.Role.REDIRECTED, adopter(id), run));
        leader.caughtUp(follower);
        leader.logged(follower, logged);
        return follower;
    }

    private void answerHello(String report) {
        reply("returning " + report);
    }

    private QuorumHello.Role reply(String hello) {
        return Objects.requireNonNull(leader.answerHello(QuorumHello.parse(hello), ADDRESS))
                .role();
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
    void confirmsAProbeWithBothQuorumsOfAChange() {
        start(1, "g 1:a 1:a/2/1:a,c/1:a,b - 0 -");
        Follower leaving = leader.attach(QuorumHello.parse("redirected b g 1:a 1:a/1/1:a,b 100 0 eligible run"));
        leader.logged(leaving, 100);
        Follower joining = connect("c", 100);
        node.pendingProbe = 5;
        leader.probed(joining, 5);
        assertEquals(0, node.confirmed);
        leader.probed(leaving, 4);
        assertEquals(4, node.confirmed);
    }

    @Test
    void confirmsNoProbeWithANonMemberOrAfterItsOwnFence() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        Follower member = connect("b", 100);
        node.pendingProbe = 1;
        leader.probed(connect("c", 100), 1);
        assertEquals(0, node.confirmed);
        voter.fence(Epoch.parse("2:b"));
        leader.probed(member, 1);
        assertEquals(0, node.confirmed);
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

    /** Otherwise the node would stay bound to its group, and refuse to follow the primary of its new shard. */
    @Test
    void aDrainedPrimaryDoesNotRecordItsNewShardWhileItStillLeads() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 first");
        connect("b", 100);
        node.shard = "second";
        leader.require(0);
        leader.tick();
        assertEquals(0, membership().current().acks());
        assertEquals("first", voter.state().shard());
    }

    @Test
    void doesNotCountACopyOfARunningReplica() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        Follower original = connect("b", "first", 50);
        Follower copy = connect("b", "second", 100);
        assertEquals(Eligibility.DUPLICATE, leader.eligibility(copy));
        node.millis += 1001;
        original.heard(node.millis);
        copy.heard(node.millis);
        leader.tick();
        leader.detach(original);
        connect("b", "second", 100);
        assertEquals(50, node.committed);
        assertEquals(QuorumHello.Role.DUPLICATE, reply("redirected b g 1:a 1:a/1/1:a,b 100 0 eligible second"));
        assertEquals(QuorumHello.Role.DUPLICATE, reply("redirected a g 1:a 1:a/1/1:a,b 100 0 eligible third"));
        assertEquals(QuorumHello.Role.PRIMARY, reply("redirected b g 1:a 1:a/1/1:a,b 50 0 eligible first"));
        assertEquals(QuorumHello.Role.PRIMARY, reply("redirected renamed g 1:a 1:a/1/1:a,b 50 1 eligible second"));
    }

    @Test
    void countsARestartedReplicaOnceItsFormerConnectionIsSilent() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        connect("b", "first", 50);
        Follower restarted = connect("b", "second", 100);
        node.millis += 1001;
        restarted.heard(node.millis);
        leader.tick();
        assertEquals(100, node.committed);
    }

    @Test
    void outdatedCopyDoesNotHideWhatTheOriginalHas() {
        start(2, "g 1:c 1:c/1/2:a,b,c,d,e - 0 -");
        reply("redirected b g 2:a 1:c/1/2:a,b,c,d,e 200 0 eligible original");
        reply("redirected b g 2:a 1:c/1/2:a,b,c,d,e 10 0 eligible copy");
        answerHello("d g 2:a 1:c/1/2:a,b,c,d,e 10 0 eligible run");
        assertEquals(200, node.donor.offset());
    }

    @Test
    void lowerConfiguredNTakesEffectOnlyAfterTheGroupHasConfirmed() {
        start(0, "g 1:a 1:a/1/1:a,b - 0 -");
        leader.tick();
        assertEquals(1, node.required);
        assertTrue(membership().isSynchronous());
        connect("b", 100);
        leader.tick();
        assertEquals(0, node.required);
        assertFalse(membership().isSynchronous());
    }

    @Test
    void overrideFirstFetchesFromTheMostAdvancedConnectedMember() {
        start(1, "g 1:d 1:d/1/1:a,b,c,d,e - 0 -");
        answerHello("b g 2:a 1:d/1/1:a,b,c,d,e 150 0 eligible run");
        answerHello("c g 2:a 1:d/1/1:a,b,c,d,e 200 1 eligible run");
        leader.require(0);
        assertEquals("c", node.donor.node());
        assertEquals(1, node.required, "clients wait for the fetch");
        leader.fetched("c", null);
        assertEquals(Leader.Phase.ELECTING, leader.phase(), "a failed fetch is retried when the member reconnects");
        node.millis += 5001;
        leader.tick();
        assertEquals("b", node.donor.node());
    }

    @Test
    void foundsAGroupOnlyWithAnEligibleReplicaThatIsInNone() {
        start(1, VoterState.NONE.encode());
        assertEquals(QuorumHello.Role.CANDIDATE, reply("redirected b other 1:x 1:x/1/1:b,x 500 0 eligible run"));
        leader.caughtUp(
                leader.attach(QuorumHello.parse("redirected c - " + Epoch.NONE + " - 0 1 backup_follower run")));
        assertEquals(VoterState.NONE, voter.state());
        assertFalse(leader.hasCompleteWal());
        leader.caughtUp(leader.attach(QuorumHello.parse("redirected d - " + Epoch.NONE + " - 0 1 eligible run")));
        assertTrue(leader.hasCompleteWal());
        assertEquals(Set.of("a"), membership().current().members());
    }

    @Test
    void emptyPrimaryRecoversFromAMemberAtAnyAddress() {
        node.isEmpty = true;
        start(1, VoterState.NONE.encode());
        reply("redirected b old 1:x 1:x/1/1:b,x 500 0 eligible run");
        assertEquals("old", voter.state().group());
    }

    @Test
    void memberLeavesItsGroupOnlyOnCommand() {
        start(1, "g 2:a 2:a/1/1:a,b - 0 -");
        leader.stop();
        VoterState before = voter.state();
        for (String reply : List.of(
                "primary x other 9:x 9:x/1/1:x,y 500 0 eligible run",
                "candidate x other 9:x - 0 1 eligible run",
                "primary x - " + Epoch.NONE + " - 500 1 eligible run",
                "primary b g 1:b 1:b/9/0:b 500 0 eligible run")) {
            for (Voter.Relation relation : Voter.Relation.values()) {
                assertEquals(
                        Voter.Decision.REFUSE, voter.meet("elsewhere:1", QuorumHello.parse(reply), relation), reply);
                assertEquals(Voter.Decision.REFUSE, voter.meet("elsewhere:1", null, relation));
            }
        }
        assertEquals(before, voter.state());
        voter.leaveGroup();
        assertEquals(Voter.Decision.FOLLOW, voter.meet("elsewhere:1", null, Voter.Relation.UNKNOWN));
    }

    @Test
    void replicaInNoGroupIsNotPromotedOnceItHasLostItsLink() {
        start(0, VoterState.NONE.encode());
        leader.stop();
        voter.meet(
                "primary:1",
                QuorumHello.parse("primary x - " + Epoch.NONE + " - 500 1 eligible run"),
                Voter.Relation.PREFIX);
        assertFalse(voter.mayLackCommittedWrites(1, true));
        assertTrue(voter.mayLackCommittedWrites(1, false));
        assertFalse(voter.mayLackCommittedWrites(0, false));
        voter.meet("redis:1", null, Voter.Relation.PREFIX);
        assertFalse(voter.mayLackCommittedWrites(1, false));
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
    void advisesAnOverrideOnlyAfterWaitingForMembers() {
        Logger logger = (Logger) LoggerFactory.getLogger(Electing.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        LongSupplier warnings = () -> log.list.stream()
                .filter(event -> event.getMessage().contains("QUORUM FORCE"))
                .count();
        log.start();
        logger.addAppender(log);
        try {
            start(1, "g 1:b 1:b/1/1:a,b,c - 0 -");
            node.millis += 4999;
            leader.tick();
            assertEquals(0, warnings.getAsLong());
            for (int i = 0; i < 2; i++) {
                node.millis += 5000;
                leader.tick();
                assertEquals(1, warnings.getAsLong());
            }
        } finally {
            logger.detachAppender(log);
        }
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
        answerHello("c g 1:a - 0 1 eligible run");
        assertEquals(new Epoch(2, "a"), voter.state().fence());
        answerHello("b g 2:a 2:a/2/1:a,b 100 0 eligible run");
        assertTrue(voter.state().fence().number() > 2);
    }

    @Test
    void doesNotTrustACopyFromBeforeTheFirstReplicaJoined() {
        start(1, "g 1:a 1:a/0/1:a - 1 -");
        answerHello("b g 2:b 2:b/5/1:a,b 500 0 eligible run");
        node.millis += 2000;
        leader.tick();
        assertEquals(Leader.Phase.ELECTING, leader.phase());
        assertFalse(leader.hasCompleteWal());
    }

    @Test
    void emptiedPrimaryWaitsIfItsFirstFormerReplicaHasNotCaughtUp() {
        start(1, VoterState.NONE.encode());
        answerHello("b old 3:x - 0 1 eligible run");
        assertEquals(Leader.Phase.ELECTING, leader.phase());
    }

    @Test
    void keepsItsProgressWhenPointedAtAReplicaThatIsBehind() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        leader.stop();
        QuorumHello behind = QuorumHello.parse("replica b g 1:a 1:a/1/1:a,b 99 0 eligible run");
        assertEquals(Voter.Decision.REFUSE, voter.meet("127.0.0.1:1", behind, Voter.Relation.PREFIX));
        assertFalse(voter.state().mayHaveLostTail());
    }

    @Test
    void recoversWhenAReplicaShowsThatAnIntactLookingWalIsShort() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        answerHello("b g 1:a 1:a/1/1:a,b 101 0 eligible run");
        answerHello("b g 2:a 1:a/1/1:a,b 101 0 eligible run");
        assertEquals(Leader.Phase.FETCHING, leader.phase());
    }

    @Test
    void rebootedPrimaryChoosesNoEpochUntilAReplicaConnects() {
        start(1, "g 1:a 1:a/1/1:a,b,c - 1 -");
        node.millis += 60_000;
        leader.tick();
        assertEquals(new Epoch(1, "a"), voter.state().fence());
        assertEquals(Set.of("b", "c"), leader.status().awaited());
        assertFalse(leader.hasCompleteWal());
        assertEquals(100, voter.state().maxOffset(), "what it logs meanwhile does not count");

        answerHello("b g 1:a 1:a/1/1:a,b,c 100 0 eligible run");
        assertEquals(new Epoch(2, "a"), voter.state().fence());
    }

    @Test
    void bytesFromALaterPrimaryAreNoSignOfALostTail() {
        start(1, "g 1:a 1:a/1/1:a,b,c - 0 -");
        answerHello("c g 2:b 1:a/1/1:a,b,c 101 0 eligible run");
        assertFalse(voter.state().mayHaveLostTail());
    }

    @ParameterizedTest
    @CsvSource({"cannot_write,3", "diverged,3", "stopped,3", "priority_0,2", "no_failover,2"})
    void keepsAReplicaWithAFaultButNotOneThatIsConfiguredNotToCount(String reason, int members) {
        start(1, "g 1:a 1:a/1/1:a,b,c - 0 -");
        connect("b", 100);
        leader.reported(connect("c", 100), Report.parse("c g 1:a 1:a/1/1:a,b,c 100 0 " + reason));
        assertEquals(members, membership().current().members().size());
    }

    /** An election among four members would need all three replicas. */
    @Test
    void removesAReplicaWithAFaultIfTwoNPlusOneMembersRemain() {
        start(1, "g 1:a 1:a/1/1:a,b,c,d - 0 -");
        connect("b", 100);
        connect("c", 100);
        leader.reported(connect("d", 100), Report.parse("d g 1:a 1:a/1/1:a,b,c,d 100 0 cannot_write"));
        assertEquals(Set.of("a", "b", "c"), membership().current().members());
    }

    @Test
    void forgottenNodeNeitherJoinsNorOutbids() {
        start(1, "g 1:a 1:a/1/1:a,b - 0 -");
        leader.departed("x"::equals);
        Follower member = connect("b", 100);
        assertEquals(Eligibility.NOT_IN_SHARD, leader.eligibility(connect("x", 100)));
        answerHello("x g 7:x 1:a/1/1:a,b 100 0 eligible run");
        node.millis += 1001;
        member.heard(node.millis);
        leader.tick();
        assertEquals(Membership.parse("1:a/1/1:a,b"), membership());
        assertEquals(Leader.Phase.LEADING, leader.phase());
    }

    @Test
    void primaryOfAGroupWithoutWritesStepsDownForAnotherGroup() {
        node.isEmpty = true;
        start(1, "new 1:a 1:a/2/1:a,n - 0 -");
        assertEquals(QuorumHello.Role.PRIMARY, reply("redirected b old 3:x 3:x/1/1:b,c,x 500 0 eligible run"));
        assertEquals("new", voter.state().group(), "a mistaken REPLICAOF changes nothing");
        assertEquals(QuorumHello.Role.CANDIDATE, reply("returning b old 3:x 3:x/1/1:b,c,x 500 0 eligible run"));
        assertEquals("old", voter.state().group());
    }

    @Test
    void groupWithWritesStopsUntilTheFormerReplicasHaveLeftTheirGroup() {
        start(1, "new 1:a 1:a/2/1:a,n - 0 -");
        assertEquals(QuorumHello.Role.PRIMARY, reply("redirected b old 3:x 3:x/1/1:b,c,x 500 0 eligible run"));
        answerHello("b old 3:x 3:x/1/1:b,c,x 500 0 eligible run");
        answerHello("c old 3:x 3:x/1/1:b,c,x 500 0 eligible run");
        assertEquals(new Leader.Status(Leader.Phase.DISPUTED, false, Set.of("b", "c")), leader.status());

        reply("redirected b - " + Epoch.NONE + " - 500 1 eligible run");
        reply("redirected c old 3:x 3:x/1/1:b,c,x 500 0 eligible run"); // it has restarted
        assertEquals(Leader.Phase.DISPUTED, leader.phase());
        assertEquals(QuorumHello.Role.PRIMARY, reply("redirected c - " + Epoch.NONE + " - 500 1 eligible run"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"new 1:a 1:a/2/1:a,n - 0 -", "- 0:0 - - 1 -"})
    void overrideEndsADisputeForGood(String state) {
        start(1, state);
        if (leader.hasCompleteWal()) {
            answerHello("b old 3:x 3:x/1/1:b,c,x 500 0 eligible run");
        }
        assertTrue(leader.force());
        assertEquals(QuorumHello.Role.PRIMARY, reply("returning b old 3:x 3:x/1/1:b,c,x 500 0 eligible run"));
    }
}
