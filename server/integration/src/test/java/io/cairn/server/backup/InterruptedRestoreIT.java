package io.cairn.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.server.backup.tool.ToolRun;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.HaltingTool;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that a killed restore resumes or restarts when it is run again, and that no server starts on its partial
 * output.
 */
final class InterruptedRestoreIT {
    private static final int COUNTS = 5_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        DirectoryHealth.requireAll(path);
    }

    static List<String> modes() {
        return Tier.rotate(1, List.of("--expired=as_it_was", "--as-replica"));
    }

    @ParameterizedTest
    @MethodSource("modes")
    void isCompletedByTheNextRun(String mode) throws Exception {
        Archived archived = new Archived(testbed, path);
        try (Node server = archived.start("--backup-interval", "0");
                RespClient client = server.connect();
                RemoteSubject figures = new RemoteSubject(server.port())) {
            Archived.awaitBase(figures);
            for (int i = 0; i < COUNTS; i++) {
                client.send("INCR", "count" + i % 10);
            }
            client.flush();
            for (int i = 0; i < COUNTS; i++) {
                client.receive();
            }
            Archived.awaitArchived(figures);
        }
        Path restored = path.resolve("restored");
        Path log = path.resolve("restore.log");
        List<String> restore = List.of("backup", "restore", archived.archive().toString(), restored.toString(), mode);
        HaltingTool.runUntil(Step.NOTE_WRITTEN, 2, log, restore); // the generation exists, but has no files
        HaltingTool.runUntil(Step.AFTER_PUBLISH, 1, log, restore); // the replay has committed its first commands
        assertTrue(Files.readString(restored.resolve("LOADING")).contains(" running"));
        assertTrue(Files.readString(restored.resolve("CURRENT")).contains(" making"));
        try (Node server = archived.startPlain("restored")) {
            assertFalse(server.hasStarted(), "a server starts with what is not whole");
        }
        ToolRun run = ToolRun.of("restore", archived.archive(), restored, mode);
        assertEquals(0, run.status(), run.toString());
        assertTrue(run.messages().contains("resuming an interrupted restore"), run.messages());
        if (mode.equals("--as-replica")) {
            try (Node primary = archived.start();
                    RunningServer replica = RunningServer.start(
                            "--dir", restored.toString(), "--replicaof", "127.0.0.1 " + primary.port());
                    RespClient client = new RespClient(replica.port())) {
                Await.awaitInfo(client, "master_link_status:up");
                Await.awaitInfo(client, "link_full_resyncs:0");
            }
        }
        try (Node server = archived.startPlain("restored");
                RespClient client = server.connect()) {
            for (int i = 0; i < 10; i++) {
                assertEquals(Integer.toString(COUNTS / 10), client.text("GET", "count" + i));
            }
        }
    }
}
