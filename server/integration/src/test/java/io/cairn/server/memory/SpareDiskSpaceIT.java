package io.cairn.server.memory;

import static io.cairn.testing.peer.Await.await;

import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that compaction takes more space to write less only if neither limit on disk space is at risk. */
@Tag("full")
final class SpareDiskSpaceIT {
    private static final String LOWEST_BASE = "max_bytes_for_level_base=" + (64 << 20);

    @Test
    void maxdiskAndAShortDiskKeepTheLevelsSmall() throws IOException {
        try (RunningServer server =
                        RunningServer.start("--rocksdb-write-buffer-bytes", "8mb", "--rocksdb-compression", "none");
                RespClient client = new RespClient(server.port())) {
            // These keys ascend, so their 450 MB are written once, and neither to the WAL nor by a compaction.
            client.succeed("SET", "0000", "x".repeat(60_000));
            for (int i = 1; i < 7500; i++) {
                client.succeed("COPY", "0000", String.format(Locale.ROOT, "%04d", i));
            }
            awaitBase(server, "raised by sustained writes", false);
            client.succeed("CONFIG", "SET", "maxdisk", "10gb");
            awaitBase(server, "lowered by maxdisk", true);
            client.succeed("CONFIG", "SET", "maxdisk", 0);
            awaitBase(server, "raised without maxdisk", false);
            client.succeed("CONFIG", "SET", "min-free-disk-bytes", Long.MAX_VALUE / 4);
            awaitBase(server, "lowered on a short disk", true);
        }
    }

    private static void awaitBase(RunningServer server, String what, boolean isLowest) throws IOException {
        Path store = server.directory().resolve("gen-000001/store");
        await("the base size is " + what, () -> {
            try (Stream<Path> files = Files.list(store)) {
                Path newest = files.filter(file -> file.getFileName().toString().matches("OPTIONS-[0-9]+"))
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
                String options = Files.readString(newest);
                return options.substring(options.indexOf("[CFOptions \"values\"]"))
                                .contains(LOWEST_BASE)
                        == isLowest;
            } catch (NoSuchFileException e) {
                return false; // RocksDB has replaced the file
            }
        });
    }
}
