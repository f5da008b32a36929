package io.cairn.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.backup.tool.ToolRun;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills a server while it archives its WAL and takes a base backup, and checks that archiving resumes after the restart
 * with nothing missing.
 */
final class ArchivingCrashIT {
    private static final int LIVES = Tier.choose(1, 5);
    private static final int MAX_KEYS = Tier.choose(3000, 10_000);
    private static final int AT_ONCE = 50;
    private static final String VALUE = "0123456789".repeat(20);

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        DirectoryHealth.requireAll(path);
    }

    @Seeded(runs = 1, longRuns = 30)
    void leavesNoGap(long seed) throws Exception {
        Random random = new Random(seed);
        Archived archived = new Archived(testbed, path);
        String[] directives = {"--wal-segment-bytes", "50000", "--backup-interval", "0", "--backup-keep", "0"};
        int keys = 0;
        for (int life = 0; life < LIVES; life++) {
            try (Node server = archived.start(directives);
                    RespClient client = server.connect();
                    RespClient operator = server.connect()) {
                Await.await("a base", () -> !figure(client, "backup_last_time").equals("0"));
                keys = set(client, keys, random.nextInt(MAX_KEYS));
                operator.send("BACKUP");
                operator.flush();
                keys = set(client, keys, random.nextInt(MAX_KEYS / 10));
                server.kill();
            }
        }
        try (Node server = archived.start(directives);
                RespClient client = server.connect()) {
            Await.await(
                    "all is archived", () -> figure(client, "archive_lag_bytes").equals("0"));
            assertEquals("0", figure(client, "archive_gaps"));
        }
        ToolRun.succeed("verify", archived.archive());
        assertEquals(
                1,
                ToolRun.succeed("list", archived.archive())
                        .lines()
                        .filter(line -> line.startsWith("any moment"))
                        .count());
        assertRestores(archived, keys);
        int key = random.nextInt(keys);
        assertRestores(archived, key, "--before", "SET key" + key);
    }

    private static String figure(RespClient client, String field) throws IOException {
        return Await.field(client.text("INFO", "persistence"), field);
    }

    /** Sets new keys; returns how many there are then. */
    private static int set(RespClient client, int keys, int more) throws IOException {
        for (int i = 0; i < more; i += AT_ONCE) {
            for (int j = 0; j < AT_ONCE; j++) {
                client.send("SET", "key" + (keys + i + j), VALUE);
            }
            client.flush();
            for (int j = 0; j < AT_ONCE; j++) {
                assertEquals("OK", client.receive());
            }
        }
        return keys + (more + AT_ONCE - 1) / AT_ONCE * AT_ONCE;
    }

    private void assertRestores(Archived archived, int keys, String... target) throws IOException {
        String name = "restored" + keys;
        Object[] words = new Object[3 + target.length];
        words[0] = "restore";
        words[1] = archived.archive();
        words[2] = path.resolve(name);
        System.arraycopy(target, 0, words, 3, target.length);
        ToolRun.succeed(words);
        try (Node server = archived.startPlain(name);
                RespClient client = server.connect()) {
            assertEquals((long) keys, client.call("DBSIZE"));
        }
    }
}
