package io.cairn.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.backup.tool.ToolRun;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.server.differential.RandomLoad;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.DumpDiff;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbFields;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks that point-in-time restore recovers the data of any moment, whatever happens to the server. */
final class PointInTimeRestoreIT {
    private static final int MOMENTS = Tier.choose(2, 5);

    /** Then each run writes for a minute or more. */
    private static final boolean IS_LONG = Boolean.getBoolean("cairn.long");

    private static final int COMMANDS = IS_LONG ? 30_000 : 500;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    private void beforeFlushAll(String engine) throws Exception {
        Archived archived = new Archived(testbed, path);
        try (Node server = archived.start("--engine", engine)) {
            try (RemoteSubject client = new RemoteSubject(server.port())) {
                client.call("SET", "first", "1");
                Archived.awaitBase(client);
                client.call("SET", "second", "2");
                client.call("MSET", "third", "3", "fourth", "4");
            }
            server.kill();
        }
        try (Node server = archived.start("--engine", engine);
                RemoteSubject client = new RemoteSubject(server.port())) {
            client.call("SET", "fifth", "5");
            client.call("FLUSHALL");
            client.call("SET", "late", "1");
            Archived.awaitArchived(client);
            server.kill();
        }
        ToolRun.succeed("restore", archived.archive(), path.resolve("restored"), "--before", "FLUSHALL");
        try (Node server = archived.startPlain("restored", "--engine", engine);
                RemoteSubject client = new RemoteSubject(server.port())) {
            assertEquals(5L, client.call("DBSIZE"));
            assertEquals(
                    client.call("MGET", "first", "second", "third", "fourth", "fifth")
                            .toString(),
                    List.of("$1", "$2", "$3", "$4", "$5").toString());
        }
    }

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        DirectoryHealth.requireAll(path);
    }

    @Test
    @Tag("smoke")
    void rowsOnDisk() throws Exception {
        beforeFlushAll("rocksdb");
    }

    @Test
    @Tag("full")
    void rowsInMemory() throws Exception {
        beforeFlushAll("memory");
    }

    /** Commands of all families, through a kill; what was there at some moments is found again, key by key. */
    @Seeded(runs = 1, longRuns = 3)
    @Tag("full")
    void allFamilies(long seed) throws Exception {
        Random random = new Random(seed);
        Archived archived = new Archived(testbed, path);
        RandomLoad load = new RandomLoad(seed);
        String[] directives = {
            "--enable-protected-configs",
            "yes", // for the names of dump files
            "--wal-segment-bytes",
            IS_LONG ? "1000000" : "50000",
            "--backup-interval",
            random.nextBoolean() ? "2" : "0",
            "--backup-keep",
            "0",
            "--engine",
            random.nextBoolean() ? "memory" : "rocksdb",
            "--hash-max-listpack-entries",
            "6",
            "--list-max-listpack-size",
            "5"
        };
        List<Long> times = new ArrayList<>();
        Node server = archived.start(directives);
        try {
            try (RemoteSubject client = new RemoteSubject(server.port())) {
                load.run(client, COMMANDS);
                Archived.awaitBase(client);
            }
            for (int i = 0; i < MOMENTS; i++) {
                if (i == MOMENTS / 2) {
                    server.kill();
                    server = archived.start(directives);
                }
                try (RemoteSubject client = new RemoteSubject(server.port())) {
                    client.call("DEBUG", "SET-ACTIVE-EXPIRE", "0");
                    load.run(client, 1 + random.nextInt(COMMANDS));
                    assertEquals(
                            "+OK",
                            client.call("CONFIG", "SET", "dbfilename", "moment" + i + ".rdb")
                                    .toString());
                    assertEquals("+OK", client.call("SAVE").toString());
                    times.add(System.currentTimeMillis());
                    Thread.sleep(5); // what follows is of another millisecond
                    client.call("DEBUG", "SET-ACTIVE-EXPIRE", "1");
                }
            }
            try (RemoteSubject client = new RemoteSubject(server.port())) {
                load.run(client, COMMANDS);
                Archived.awaitArchived(client);
            }
        } finally {
            server.close();
        }
        ToolRun.succeed("verify", archived.archive());
        for (int i = 0; i < MOMENTS; i++) {
            DumpDiff diff = new DumpDiff();
            RdbFields fields = new RdbFields();
            RdbFile.load(path.resolve("data/moment" + i + ".rdb"), diff.left(), fields, RdbReadOptions.DEFAULT);
            boolean isByTime = i % 2 == 0;
            String value = isByTime
                    ? Instant.ofEpochMilli(times.get(i)).toString()
                    : Long.toString(fields.origin().orElseThrow().offset());
            assertSame(diff, i, isByTime ? "--until" : "--offset", value);
        }
    }

    private void assertSame(DumpDiff diff, int moment, String option, String value) throws IOException {
        Path restored = path.resolve("restored" + moment);
        Path dump = path.resolve("restored" + moment + ".rdb");
        ToolRun.succeed("restore", new Archived(testbed, path).archive(), restored, option, value);
        ToolRun.succeed("export", restored, "--dump", dump);
        RdbFile.load(dump, diff.right(), RdbEvents.NONE, RdbReadOptions.DEFAULT);
        assertEquals(List.of(), diff.differences(10), () -> "moment " + moment + " " + option + " " + value);
    }
}
