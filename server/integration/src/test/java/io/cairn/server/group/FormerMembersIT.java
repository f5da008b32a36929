package io.cairn.server.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Starts nodes that take themselves for members of a group: a removed one, and copies. */
class FormerMembersIT {
    private static final String[] MEMBER = Presets.group(Presets.NEVER_MILLIS, Presets.patient(1));

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private NodeGroup nodes;
    private Node primary;
    private Node replica;

    @BeforeEach
    void create() throws IOException {
        nodes = testbed.add(3, Program.IN_PROCESS, MEMBER).start();
        primary = StandaloneGroup.create(nodes).awaitHealthy();
        replica = nodes.without(primary).get(0);
    }

    @Test
    void aRemovedNodeNeitherReceivesNorServesData() throws Exception {
        for (Node node : nodes.without(replica)) {
            node.text("GROUP", "FORGET", replica.id());
        }
        for (int start = 0; start < 2; start++) {
            replica.awaitReply("code=removed_from_group", "INFO", "health");
            assertTrue(replica.reply("GET", "key").contains("MASTERDOWN This node was removed"));
            primary.awaitInfo("connected_slaves:1");
            replica.stop();
            replica.start();
        }
    }

    @Test
    void aNodeThatHasRecordedItsRemovalAdmitsNobodyWithoutAskingAMember() throws Exception {
        assertTrue(primary.reply("GROUP", "LEAVE").contains("Only a replica"));
        primary.text("SET", "key", "value");
        Node leaving = testbed.add(Program.CAIRN, MEMBER).start();
        StandaloneGroup.create(nodes.plus(List.of(leaving))).awaitHealthy();
        CommandRun.of("group", "remove", "-p", primary.port(), leaving).exited(0);
        assertEquals(0, leaving.awaitExit());
        leaving.kill();
        for (Node node : nodes) {
            node.kill();
        }
        leaving.program(Program.IN_PROCESS).revive();
        Await.awaitText("admits no client", () -> leaving.ask("GET", "key"));
        assertTrue(leaving.reply("AUTH", "default", "any").contains("admits no client"));
    }

    private Node copyOf(Node original) throws IOException {
        Node copy = testbed.add(Program.IN_PROCESS, MEMBER);
        original.stop();
        try (Stream<Path> files = Files.walk(original.directory())) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.directory().resolve(original.directory().relativize(file)));
            }
        }
        original.start();
        primary.awaitCounting(2);
        return copy.start();
    }

    @Test
    @Tag("full")
    void theCopyOfAReplicaIsGivenARemedyThatWorks() throws Exception {
        Node copy = copyOf(replica);
        copy.awaitReply("Start the copy with an empty directory", "INFO", "health");
        copy.stop();
        LocalFiles.deleteRecursively(copy.directory());
        StandaloneGroup.create(nodes.plus(List.of(copy.start())));
        primary.awaitCounting(3);
    }

    @Test
    @Tag("full")
    void theCopyOfAPrimaryIsReported() throws Exception {
        copyOf(primary);
        replica.awaitAll(List.of("code=duplicate_node_id", primary.id()), "INFO", "health");
    }
}
