package io.cairn.server.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.server.CommandRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Restores a group whose configuration files have been rewritten. */
class GroupRestoreIT {
    @TempDir
    Path home;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Path file(Node node) {
        return home.resolve(node.port() + ".conf");
    }

    @Test
    void theRestoredNodeBecomesThePrimaryWhateverRoleItsFileHas() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, Presets.patient(1)));
        for (Node node : nodes) {
            node.withFile(Files.createFile(file(node)));
        }
        Node primary = StandaloneGroup.create(nodes.start()).awaitHealthy();
        primary.text("SET", "key", "value");
        Path backup = home.resolve("backup");
        CommandRun.of("backup", "take", backup, "-h", "127.0.0.1", "-p", primary.port())
                .exited(0);
        List<String> rewritten = new ArrayList<>();
        for (Node node : nodes.without(primary)) {
            node.text("CONFIG", "REWRITE");
            rewritten.add(Files.readString(file(node)));
            Files.writeString(file(node), "replicaof 127.0.0.1 " + primary.port()); // as release 1.3 saves it
        }
        for (Node node : nodes.without(primary).plus(List.of(primary))) {
            node.stop();
            LocalFiles.deleteRecursively(node.directory());
        }

        Node restored = nodes.without(primary).get(0);
        CommandRun.of("backup", "restore", backup, restored.directory()).exited(0);
        nodes.start();
        restored.stop();
        assertTrue(restored.start().isPrimary());
        primary.awaitCounting(1);
        StandaloneGroup group = StandaloneGroup.create(nodes);
        assertEquals(restored, group.awaitHealthy());
        for (Node node : nodes) {
            node.awaitReply("value", "GET", "key");
        }
        rewritten.forEach(text -> assertFalse(text.contains("replicaof"), text));

        group.failOver(primary);
        assertFalse(Files.exists(restored.directory().resolve("RESTORED")));
    }
}
