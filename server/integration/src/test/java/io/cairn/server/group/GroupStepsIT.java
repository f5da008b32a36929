package io.cairn.server.group;

import static io.cairn.server.group.GroupIT.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.threads.TaskScheduler;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code cairn group handover}, {@code cairn group remove} and {@code cairn status} on standalone groups. */
class GroupStepsIT {
    /** A node of a group on which no timeout expires. */
    static final String[] GROUP = Presets.group(
            Presets.NEVER_MILLIS, Presets.patient(1, "--cluster-manual-failover-timeout", "" + Presets.NEVER_MILLIS));

    @RegisterExtension
    final Testbed testbed = new Testbed();

    static CommandRun group(String subcommand, Node via, Object... more) {
        List<Object> args = new ArrayList<>(List.of("group", subcommand, "-h", "127.0.0.1", "-p", via.port()));
        args.addAll(List.of(more));
        if (!args.contains("--timeout")) {
            args.addAll(List.of("--timeout", Await.PATIENCE_MILLIS / 1000));
        }
        return CommandRun.of(args.toArray());
    }

    private static void awaitStatus(Node via, String part) throws IOException {
        Await.awaitText(
                part,
                () -> CommandRun.of("status", "-h", "127.0.0.1", "-p", via.port())
                        .out());
    }

    private static TrackingWriter writer(NodeGroup nodes) {
        return new TrackingWriter(StickyClient.of(nodes, 1_000), new NumberedKeys("key:"), 10);
    }

    private void assertNoneLost(TrackingWriter writer, Node primary) throws IOException {
        writer.assertNoneLost(testbed.closeLater(new StickyClient(primary::port, Await.PATIENCE_MILLIS)));
    }

    @Test
    void handsOverAndReplacesANodeThatIsDown() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, GROUP).start();
        Node first = nodes.get(0);
        Node second = nodes.get(1);
        assertContains("is not part of", group("handover", first).exited(1).messages());
        StandaloneGroup.create(nodes).awaitHealthy();
        awaitStatus(second, "the loss of 1 member (3 of 3");
        assertContains(
                "has no node", group("remove", first, "127.0.0.1:1").exited(1).messages());
        assertContains("invalid node", group("remove", first, "abc").exited(1).messages());
        assertContains(
                "only 2 would remain", group("remove", first, second).exited(1).messages());

        group("handover", first, "--to", second.id().substring(0, 8)).exited(0);
        assertEquals("OK", second.text("SET", "key", "value"));
        assertContains(
                "already the primary",
                group("handover", first, "--to", second).exited(0).out());
        awaitStatus(first, "from " + first + " to " + second + ": an operator asked for a handover");

        Node spare = testbed.add(Program.IN_PROCESS, GROUP).start();
        StandaloneGroup.create(nodes.plus(List.of(spare))).awaitHealthy();
        first.stop();
        awaitStatus(second, "no loss (3 of 4");
        group("remove", spare, first).exited(0);
        assertEquals("3", second.field("quorum_members"));
        assertFalse(second.text("GROUP", "NODES").contains(first.id()));
    }

    @Test
    @Tag("full")
    void prefersReadyIndexesAndThenThePriority() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, GROUP);
        Node other = nodes.get(1);
        Node preferred = nodes.get(2).with("--replica-priority", "1");
        Node primary = StandaloneGroup.create(nodes.start()).awaitHealthy();
        awaitStatus(primary, preferred + ", " + other);

        primary.text("EVAL", "for i = 1, 2000 do redis.call('HSET', i, 'n', i) end return 1", 0);
        TaskScheduler.Hold indexer = preferred.server().scheduler().hold("search-indexer");
        primary.text("FT.CREATE", "numbers", "SCHEMA", "n", "NUMERIC");
        preferred.awaitReply("state=building", "INFO", "search");
        other.awaitReply("state=ready", "INFO", "search");
        awaitStatus(primary, other + ", " + preferred);
        group("handover", primary).exited(0);
        assertTrue(other.isPrimary());

        indexer.close();
        preferred.awaitReply("state=ready", "INFO", "search");
        awaitStatus(other, preferred + ", " + primary);
        group("handover", primary).exited(0);
        assertTrue(preferred.isPrimary());
    }

    @Test
    @Tag("full")
    void refusesStepsThatFiveMembersCannotAfford() throws Exception {
        NodeGroup nodes = testbed.add(5, Program.IN_PROCESS, GROUP).start();
        String warning = "5 members with min-replicas-to-ack 1 tolerate the loss of only 1";
        assertContains(warning, StandaloneGroup.tryCreate(nodes).exited(0).messages());
        Node primary = new StandaloneGroup(nodes).awaitHealthy();
        awaitStatus(primary, warning);

        nodes.get(3).stop();
        nodes.get(4).stop();
        assertContains(
                "4 of the 5 members",
                group("handover", primary, "--timeout", 1).exited(1).messages());
        assertContains(
                "3 other members",
                group("remove", primary, nodes.get(1), "--timeout", 1).exited(1).messages());
        assertEquals("OK", primary.text("SET", "key", "value"));
        assertContains(
                nodes.get(3) + " is down",
                group("remove", primary, nodes.get(4)).exited(0).messages());
        group("remove", primary, nodes.get(3)).exited(0);
        awaitStatus(primary, "the loss of 1 member (3 of 3");

        nodes.get(2).text("CONFIG", "SET", "replica-priority", 0);
        primary.awaitInfo("quorum_members:2");
        assertContains(
                "not a member",
                group("handover", primary, "--to", nodes.get(2)).exited(1).messages());
    }

    @Test
    @Tag("full")
    void reportsAHandoverThatTheNodesAbandon() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, GROUP).start();
        Node primary = StandaloneGroup.create(nodes).awaitHealthy();
        primary.text("CONFIG", "SET", "group-drain-time", Presets.NEVER_MILLIS);
        nodes.without(primary).configure("cluster-manual-failover-timeout", 1_000);
        try (RespClient consumer = primary.connect()) {
            consumer.call("BLPOP", "jobs", "0.01");
            assertContains(
                    "has not taken over", group("handover", primary).exited(1).messages());
        }
        assertEquals("OK", primary.text("SET", "key", "value"));
    }

    @Test
    @Tag("full")
    void removesThePrimaryUnderWrites() throws Exception {
        removePrimaryUnderWrites(Program.CAIRN, Program.IN_PROCESS);
    }

    @Test
    @Tag("full")
    void worksBesideMembersOfThePreviousRelease() throws Exception {
        removePrimaryUnderWrites(PreviousRelease.program(), PreviousRelease.program());
    }

    private void removePrimaryUnderWrites(Program ofPrimary, Program ofReplica) throws Exception {
        NodeGroup nodes = testbed.add(List.of(ofPrimary, ofReplica, Program.IN_PROCESS, Program.IN_PROCESS), GROUP);
        Node replica = nodes.get(1);
        Node preferred = nodes.get(3).with("--replica-priority", "1");
        Node leaving = StandaloneGroup.create(nodes.start()).awaitHealthy();
        awaitStatus(leaving, "the loss of 1 member (4 of 4");
        TrackingWriter writer = writer(nodes);
        try (writer) {
            writer.awaitWrites(20);
            CommandRun removal = group("remove", leaving, leaving).exited(0);
            assertContains("has taken over", removal.out());
            assertFalse(removal.messages().contains("closed"), removal.messages());
            assertEquals(0, leaving.awaitExit());
            leaving.kill();
            awaitStatus(replica, "the loss of 1 member (3 of 3");
            for (Node successor : List.of(preferred, replica)) {
                assertFalse(successor.text("GROUP", "NODES").contains(leaving.id()));
                group("handover", replica, "--to", successor).exited(0);
                writer.awaitWrites(20);
            }
        }
        awaitStatus(replica, "from " + preferred + " to " + replica);
        assertNoneLost(writer, replica);
    }
}
