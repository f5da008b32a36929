package io.cairn.server.persistence;

import static io.cairn.testing.peer.Await.awaitText;

import io.cairn.server.differential.Differential;
import io.cairn.server.differential.Families;
import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;

/** Checks that append-only files written by a real server yield the same data when imported at the first start. */
final class AppendOnlyFilesIT {
    private static final int COMMANDS = Tier.choose(1200, 3000);

    @TempDir
    private Path directory;

    @Seeded(runs = 1, longRuns = 10, regressions = 4053936101352978077L)
    void servesWhatTheRealServerServes(long seed) throws Exception {
        sameAsARealServer(seed, "rocksdb", "yes");
    }

    @Seeded(runs = 1, longRuns = 10)
    void servesTheSameInMemoryFromFilesWithoutSnapshot(long seed) throws Exception {
        sameAsARealServer(seed, "memory", "no");
    }

    private void sameAsARealServer(long seed, String engine, String preamble) throws Exception {
        Path data = Files.createDirectory(directory.resolve(engine + seed));
        try (Peer peer = Peer.startInstalled(
                "--appendonly",
                "yes",
                "--aof-timestamp-enabled",
                "yes",
                "--aof-use-rdb-preamble",
                preamble,
                "--appendfilename",
                "the file.aof")) {
            Differential work = new Differential(peer, peer, seed);
            work.runExclusively(COMMANDS, Families.generators());
            peer.call("BGREWRITEAOF");
            await(peer, "aof_rewrite_in_progress:0");
            work.runExclusively(COMMANDS, Families.generators());
            await(peer, "aof_buffer_length:0"); // Redis writes later while a sync is under way
            copy(peer.directory().resolve("appendonlydir"), data.resolve("appendonlydir"));
            try (RunningServer server = RunningServer.start(
                            "--engine", engine, "--dir", data.toString(), "--appendfilename", "the file.aof");
                    RemoteSubject client = new RemoteSubject(server.port())) {
                new Differential(peer, peer, seed).compareReplica(client);
            }
        }
    }

    private static void await(Peer peer, String line) throws IOException {
        awaitText(line, () -> peer.info("persistence"));
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }
}
