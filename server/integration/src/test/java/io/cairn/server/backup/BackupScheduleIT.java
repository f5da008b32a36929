package io.cairn.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.platform.time.Clock;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When the server starts a base backup by itself. */
final class BackupScheduleIT {

    private final Set<Thread> backups = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> paused = new CompletableFuture<>();
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();

    /** Holds the first base backup until the next check of the schedule has begun, and then pauses that check. */
    private final class PausingClock implements Clock {
        @Override
        public long wallMillis() {
            return SYSTEM.wallMillis();
        }

        @Override
        public long wallMicros() {
            return SYSTEM.wallMicros();
        }

        @Override
        public long monotonicNanos() {
            Thread thread = Thread.currentThread();
            if (thread.getName().equals("base-backup")) {
                backups.add(thread);
                paused.join();
            } else if (thread.getName().equals("backup-watch") && !backups.isEmpty() && isInCheck()) {
                paused.complete(null);
                resumed.join();
            }
            return SYSTEM.monotonicNanos();
        }
    }

    private static boolean isInCheck() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(BackupService.class.getName())
                        && frame.getMethodName().equals("isDue")));
    }

    @Test
    void aBaseBackupThatCompletesDuringACheckIsNotRepeated(@TempDir Path archive) throws IOException {
        try (RunningServer server = RunningServer.start(new PausingClock(), "--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            try {
                Await.await("the check is paused", paused::isDone);
                Await.awaitInfo(client, "backup_in_progress:0");
            } finally {
                paused.complete(null);
                resumed.complete(null);
            }
            server.scheduler().runRound("backup-watch");
            Await.awaitInfo(client, "backup_in_progress:0");
            assertEquals(1, backups.size());
        }
    }
}
