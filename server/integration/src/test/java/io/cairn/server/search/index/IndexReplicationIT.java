package io.cairn.server.search.index;

import static io.cairn.server.search.index.Docs.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.replication.CapabilityFilter;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests indexes on replicas, through failovers, and in clusters. */
final class IndexReplicationIT {
    private static final String[] PATIENT = {"--search-timeout", "0"};

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node start() throws IOException {
        return testbed.add(Program.IN_PROCESS, PATIENT).start();
    }

    /** Without the capability {@code snapshot-chunks}, the primary sends a plain RDB. */
    @ParameterizedTest
    @ValueSource(strings = {"none-of-them", "snapshot-chunks"})
    @RotatedArguments(oneIn = 2)
    void aFullResyncReplacesTheContentsAndTheStreamUpdatesThem(String hiddenCapability) throws IOException {
        Docs primary = new Docs(start()).write(0, 10, "red").create();
        Docs replica = new Docs(start()).write(0, 20, "green").create().awaitIndexed();
        replica.text("FT.CREATE", "own", "SCHEMA", "colour", "TAG");
        CapabilityFilter link = testbed.closeLater(new CapabilityFilter(primary.port(), hiddenCapability));
        replica.text("REPLICAOF", "127.0.0.1", link.port());
        replica.awaitInSyncWith(primary);
        assertEquals("[docs]", replica.reply("FT._LIST"));
        replica.assertCount(10, "red");
        replica.assertCount(0, "green");

        primary.write(5, 3000, "blue").text("FT.ALTER", "docs", "SCHEMA", "ADD", "size", "NUMERIC");
        primary.text("HSET", "doc:0", "size", 7);
        replica.awaitInSyncWith(primary);
        replica.assertCount(2995, "blue");
        assertEquals("[1, doc:0]", replica.reply("FT.SEARCH", "docs", "@size:[7 7]", "NOCONTENT"));
        primary.text("FT.DROPINDEX", "docs", "DD");
        replica.awaitInSyncWith(primary);
        assertEquals("[] 0", replica.reply("FT._LIST") + " " + replica.reply("DBSIZE"));
    }

    @Test
    void anIndexThatHadNothingToSkipDeletesItsKeysAfterARestartAndAPromotion() throws IOException {
        Node primary = start();
        Node replica = start();
        replica.follow(primary);
        Docs docs = new Docs(primary);
        Docs copy = new Docs(replica);
        copy.awaitInSyncWith(primary);
        docs.line("HSET other colour red");
        assertContains("keys to skip", docs.line("FT.CREATE docs SKIPINITIALSCAN SCHEMA colour TAG"));
        assertEquals("OK", docs.line("FT.CREATE docs PREFIX 1 doc: SKIPINITIALSCAN SCHEMA colour TAG"));
        docs.write(0, 3, "red");
        copy.awaitInSyncWith(primary);
        replica.promote();
        primary.stop();
        primary.start();
        for (Docs each : List.of(docs, copy)) {
            each.assertCount(3, "red");
            assertEquals("OK [other]", each.line("FT.DROPINDEX docs DD") + " " + each.line("KEYS *"));
        }
    }

    @Test
    void aRollbackReturnsToAnEarlierCommitWithoutARebuild() throws IOException {
        Node first = start();
        Node second = start();
        Docs former = new Docs(first);
        Docs successor = new Docs(second);
        second.follow(first);
        successor.awaitInSyncWith(first);
        former.scheduler().runRound("garbage"); // creates the first rollback point, which can take a second otherwise
        former.write(0, 10, "red").create().awaitIndexed();
        former.write(0, 2, "blue");
        successor.awaitInSyncWith(first);
        second.promote();
        successor.write(2, 3, "blue");
        former.write(5, 20, "lost").awaitIndexed();
        first.stop(); // which commits the writes that will be discarded
        first.start();

        first.follow(second);
        former.awaitInSyncWith(second);
        assertContains("sync_full:0", second.text("INFO", "stats"));
        former.assertCount(0, "lost");
        former.assertCount(7, "red");
        former.assertCount(3, "blue");
        former.awaitIndexed().assertBuilds(0);
        first.stop();
        first.startAsReplicaOf(second);
        former.assertCount(7, "red");
        former.assertBuilds(0);
    }

    @Test
    void worksInAStandaloneGroupThroughAFailover() throws IOException {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, PATIENT));
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        Node primary = group.awaitHealthy();
        new Docs(primary).create().write(0, 10, "red");
        Node next = nodes.without(primary).get(0);
        group.failOver(next);
        new Docs(next).write(0, 3, "blue");
        nodes.awaitInSync(2);
        for (Node node : nodes) {
            Docs docs = new Docs(node);
            docs.assertCount(7, "red");
            docs.assertBuilds(1);
        }
    }

    @Test
    void worksInAClusterOnlyWhileOneShardOwnsAllSlots() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(3, PATIENT);
        Cluster cluster = Cluster.join(nodes, nodes.get(0));
        cluster.awaitOk();
        Node owner = nodes.get(0);
        Node empty = nodes.get(1);
        nodes.get(2).text("CLUSTER", "REPLICATE", owner.id());
        Docs docs = new Docs(owner).write(0, 50, "red").create().write(0, 10, "blue");
        docs.assertCount(40, "red");
        Docs replica = new Docs(nodes.get(2));
        replica.awaitInSyncWith(owner);
        replica.assertCount(40, "red");
        assertContains("only if one shard owns all slots", empty.reply(Docs.CREATE));

        String refusal = "while search indexes exist";
        assertContains(refusal, owner.reply("CLUSTER", "SETSLOT", 0, "MIGRATING", empty.id()));
        assertContains(refusal, owner.reply("CLUSTER", "SETSLOT", 0, "NODE", empty.id()));
        assertContains(refusal, owner.reply("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 9, "NODE", empty.id()));

        owner.text("CLUSTER", "DELSLOTS", 0);
        assertContains("only if one shard owns all slots", docs.reply(Docs.counting("red")));
        owner.text("CLUSTER", "ADDSLOTS", 0);
        cluster.awaitOk();
        docs.assertCount(40, "red");

        owner.text("FT.DROPINDEX", "docs");
        cluster.migrate(owner, empty, 0, 9);
        Await.awaitText("only if one shard owns all slots", () -> owner.reply(Docs.CREATE));
    }
}
