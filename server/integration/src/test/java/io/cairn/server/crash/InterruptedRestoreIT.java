package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.backup.tool.ToolRun;
import io.cairn.server.cli.Cairn;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RunningServer;
import io.cairn.wal.LocalFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a killed restore resumes or restarts when it is run again, and that no server starts on its partial
 * output.
 */
@Tag("smoke")
final class InterruptedRestoreIT {
    private static final int COUNTS = 300_000;
    private static final int AT_ONCE = 5_000;

    @TempDir
    Path path;

    @AfterEach
    void directoriesAreSound() throws IOException {
        Soundness.requireAll(path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--expired=as_it_was", "--as-replica"})
    void isCompletedByTheNextRun(String mode) throws Exception {
        Archived archived = new Archived(path);
        try (ServerChild server = archived.start("--backup-interval", "0");
                RespClient client = server.connect();
                io.cairn.server.differential.RespClient figures =
                        new io.cairn.server.differential.RespClient(server.port())) {
            Archived.awaitBase(figures);
            for (int i = 0; i < COUNTS; i += AT_ONCE) {
                for (int j = 0; j < AT_ONCE; j++) {
                    client.send("INCR", "count" + j % 10);
                }
                client.flush();
                for (int j = 0; j < AT_ONCE; j++) {
                    client.receive();
                }
            }
            Archived.awaitArchived(figures);
        }
        Path restored = path.resolve("restored");
        Await.await("a restore that is killed before it completes", () -> interrupts(restored, mode));
        try (ServerChild server = archived.startPlain("restored")) {
            assertFalse(server.listened(), "a server starts with what is not whole");
        }
        ToolRun run = ToolRun.of("restore", archived.archive(), restored, mode);
        assertEquals(0, run.status(), run.toString());
        assertTrue(run.messages().contains("resuming an interrupted restore"), run.messages());
        if (mode.equals("--as-replica")) {
            try (ServerChild primary = archived.start();
                    RunningServer replica = RunningServer.start(
                            "--dir", restored.toString(), "--replicaof", "127.0.0.1 " + primary.port());
                    RespClient client = new RespClient(replica.port())) {
                Await.awaitInfo(client, "master_link_status:up");
                Await.awaitInfo(client, "link_full_resyncs:0");
            }
        }
        try (ServerChild server = archived.startPlain("restored");
                RespClient client = server.connect()) {
            for (int i = 0; i < 10; i++) {
                assertEquals(Integer.toString(COUNTS / 10), client.text("GET", "count" + i));
            }
        }
    }

    /** Kills a new restore and then its second run. Returns false if one completed while this thread was stalled. */
    private boolean interrupts(Path restored, String mode) throws IOException, InterruptedException {
        LocalFiles.deleteRecursively(restored);
        Path marker = restored.resolve("LOADING");
        killWhen(restored, mode, () -> Files.exists(marker));
        killWhen(restored, mode, () -> isReplaying(restored));
        return Files.exists(marker)
                && Files.readString(restored.resolve("CURRENT")).contains(" making");
    }

    private static boolean isReplaying(Path restored) throws IOException {
        try {
            return Files.readString(restored.resolve("LOADING")).contains(" running")
                    && Files.exists(restored.resolve("gen-000001/store"));
        } catch (NoSuchFileException e) {
            return false; // the restore has not started, or has completed
        }
    }

    private void killWhen(Path restored, String mode, Await.Condition condition)
            throws IOException, InterruptedException {
        Process process = new ProcessBuilder(JavaCommand.of(
                        List.of(),
                        Cairn.class.getName(),
                        List.of("backup", "restore", path.resolve("archive").toString(), restored.toString(), mode)))
                .redirectErrorStream(true)
                .redirectOutput(path.resolve("restore.log").toFile())
                .start();
        try {
            Await.await("the restore is under way", () -> condition.holds() || !process.isAlive());
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
