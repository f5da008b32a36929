package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Redis writes the new name of a renamed command to its stream and its AOF, and every kind of replay accepts that. */
class RenamedCommandsIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Path config;
    private Node redis;

    @BeforeEach
    void startRedis() throws IOException {
        config = Files.writeString(testbed.directory().resolve("names.conf"), """
                rename-command FLUSHDB FLUSHDB-7f3a
                rename-command APPEND EXTEND
                rename-command XGROUP TEAM
                rename-command DEL REMOVE
                rename-command KEYS ""
                """);
        redis = add(Program.peer(PeerServer.INSTALLED)).start();
        redis.text("SET", "before", 1);
    }

    private Node add(Program program) throws IOException {
        return testbed.add(program, "--include", config.toString(), "--shutdown-timeout", "0");
    }

    private void write() throws IOException {
        redis.text("FLUSHDB-7f3a");
        redis.text("TEAM", "CREATE", "stream", "readers", "0", "MKSTREAM");
        redis.text("SET", "deleted", 1);
        redis.text("GETDEL", "deleted"); // replicated as DEL, under its original name
        redis.text("EVAL", "redis.call('EXTEND', KEYS[1], 'a') return redis.call('extend', KEYS[1], 'b')", 1, "text");
    }

    private static void assertHasTheWrites(Node node) throws IOException {
        Await.await("the last write", () -> {
            assertEquals("", node.field("apply_stopped_command"));
            return node.reply("GET", "text").equals("ab");
        });
        assertEquals(2L, node.call("DBSIZE"));
        assertTrue(node.text("XINFO", "GROUPS", "stream").contains("readers"));
    }

    @Test
    void replicasRecoveryAndRestoresApplyBothNames() throws IOException {
        Path archive = testbed.directory().resolve("archive");
        Node replica = add(Program.CAIRN).startAsReplicaOf(redis);
        replica.awaitReply("1", "GET", "before");
        Node chained = add(Program.IN_PROCESS)
                .with("--archive-dir", archive.toString(), "--backup-follower", "yes")
                .startAsReplicaOf(replica);
        chained.awaitReply("1", "GET", "before");
        Await.await(
                "a base backup",
                () -> CommandRun.of("backup", "take", archive, "-p", chained.port())
                                .status()
                        == 0);
        write();
        assertHasTheWrites(replica);
        assertHasTheWrites(chained);

        chained.stop();
        replica.kill();
        assertHasTheWrites(replica.program(Program.IN_PROCESS).start());

        CommandRun without = CommandRun.of(
                        "backup", "restore", archive, testbed.directory().resolve("failed"))
                .exited(1);
        assertTrue(without.toString().contains("the same rename-command"), without::toString);
        Path restored = testbed.directory().resolve("restored");
        CommandRun.of("backup", "restore", "--config", config, archive, restored)
                .exited(0);
        assertHasTheWrites(add(Program.IN_PROCESS).directory(restored).start());
    }

    @Test
    void appendOnlyFilesAreLoaded() throws IOException {
        write();
        redis.stop();
        Path loaded = testbed.directory().resolve("loaded");
        CommandRun.of(
                        "load",
                        "--config",
                        config,
                        "--dir",
                        loaded,
                        redis.directory().resolve("appendonlydir"))
                .exited(0);
        assertHasTheWrites(add(Program.IN_PROCESS).directory(loaded).start());
        assertHasTheWrites(add(Program.IN_PROCESS).directory(redis.directory()).start());
    }
}
