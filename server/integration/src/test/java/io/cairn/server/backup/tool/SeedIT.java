package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the restore of a standalone pod, before its first start and after the loss of its volume. */
final class SeedIT {
    @TempDir
    private Path directory;

    private CommandRun seed(Path archive, String volume, Path own, Object... target) {
        List<Object> args =
                new ArrayList<>(List.of("backup", "seed", archive, directory.resolve(volume), "--own-archive", own));
        args.addAll(List.of(target));
        return CommandRun.of(args.toArray());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void neverRestoresTheBackupAgainOnceTheNodeHasArchivedLaterData(boolean reusesArchive) throws IOException {
        Path former = directory.resolve("former");
        Path own = reusesArchive ? former : directory.resolve("own");
        try (RunningServer server = RunningServer.start("--archive-dir", former.toString());
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            client.succeed("SET", "restored", 1);
            client.succeed("FLUSHALL");
            awaitArchived(client);
        }
        seed(former, "first", own, "--before", "FLUSHALL").exited(0);
        String volume = directory.resolve("first").toString();
        try (RunningServer server = RunningServer.start("--dir", volume, "--archive-dir", own.toString());
                RespClient client = new RespClient(server.port())) {
            if (reusesArchive) {
                CommandRun.of("backup", "claim", "-p", server.port()).exited(0);
            }
            client.succeed("SET", "later", 1);
            awaitArchived(client);
        }
        assertTrue(seed(former, "first", own, "--before", "FLUSHALL")
                .exited(0)
                .out()
                .startsWith("not restoring"));

        String refusal =
                seed(former, "second", own, "--before", "FLUSHALL").exited(1).messages();
        assertTrue(refusal.contains("the backup is outdated"), refusal);
        assertFalse(Files.exists(directory.resolve("second")));
        assertEquals("2 keys", seed(own, "second", own).exited(0).out().substring(0, 6));
    }
}
