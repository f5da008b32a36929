package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.awaitInSync;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.server.differential.CommandGenerator;
import io.cairn.server.differential.Families;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a replica of Redis 6.2 follows its stream, even where later versions would reject a command.
 *
 * <p>In that version, HINCRBYFLOAT by infinity fails but leaves an empty hash. Commands that rename, copy or replace it
 * are replicated, although its creation never was.
 */
final class OldPrimaryIT {
    private static final int COMMANDS = Tier.choose(1500, 4000);

    @TempDir
    Path directory;

    private RedisProcess primary;
    private RespClient writes;
    private RunningServer server;
    private RespClient reads;

    @BeforeEach
    void start() throws IOException {
        Optional<String> program = RedisProcess.program62(directory);
        assumeTrue(program.isPresent(), "no Redis 6.2 for this machine");
        primary = RedisProcess.start(program.get(), directory);
        writes = primary.client();
        server = RunningServer.start("--replicaof", "127.0.0.1", Integer.toString(primary.port()));
        reads = new RespClient(server.port());
    }

    @AfterEach
    void stop() throws IOException {
        if (primary != null) {
            reads.close();
            server.close();
            writes.close();
            primary.close();
        }
    }

    private void awaitApplied() throws IOException {
        awaitInSync(() -> writes.text("INFO", "replication"), () -> {
            String info = reads.text("INFO", "replication");
            assertEquals("", Await.field(info, "apply_stopped_command"), info);
            return info;
        });
    }

    private void leaveEmptyHash(String key) throws IOException {
        assertInstanceOf(RespClient.Failure.class, writes.call("HINCRBYFLOAT", key, "field", "inf"));
        assertEquals("hash", writes.call("TYPE", key));
    }

    @Test
    void deletesAKeyThatIsOverwrittenByAnEmptyHash() throws Exception {
        awaitApplied();
        leaveEmptyHash("empty");
        assertEquals(1L, writes.call("RENAMENX", "empty", "new"));
        writes.succeed("SET", "copied over", "1");
        writes.succeed("SET", "renamed over", "1");
        assertEquals(1L, writes.call("COPY", "new", "copied over", "REPLACE"));
        writes.succeed("RENAME", "new", "renamed over");
        awaitApplied();
        assertEquals(0L, reads.call("DBSIZE"));
    }

    @Test
    void appliesSetXxToAnEmptyHashButNotToAMissingKey() throws Exception {
        awaitApplied();
        leaveEmptyHash("empty");
        writes.succeed("SET", "empty", "value", "XX");
        assertNull(writes.call("SET", "missing", "value", "XX"));
        awaitApplied();
        assertEquals("value", reads.text("GET", "empty"));
        assertEquals(1L, reads.call("DBSIZE"));
    }

    @Test
    void appliesDecrbyOfTheMinimumLong() throws Exception {
        awaitApplied();
        writes.succeed("SET", "number", "5");
        assertEquals(Long.MIN_VALUE + 5, writes.call("DECRBY", "number", Long.toString(Long.MIN_VALUE)));
        awaitApplied();
        assertEquals(Long.toString(Long.MIN_VALUE + 5), reads.text("GET", "number"));
    }

    @Seeded(runs = 1, longRuns = 50)
    void followsCommandsOfAllFamilies(long seed) throws Exception {
        Random random = new Random(seed);
        List<CommandGenerator> generators = Families.generators();
        for (int i = 0; i < COMMANDS; i++) {
            byte[][] args = generators.get(random.nextInt(generators.size())).next(random);
            // A hash without fields has none to choose from: Redis 6.2 ends there.
            if (!new String(args[0], StandardCharsets.US_ASCII).equalsIgnoreCase("hrandfield")) {
                writes.call((Object[]) args);
            }
        }
        awaitApplied();
    }
}
