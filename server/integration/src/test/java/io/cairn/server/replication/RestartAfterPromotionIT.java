package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Restarts a promoted node with the {@code replicaof} that it had before. */
class RestartAfterPromotionIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node redis;
    private Node cairn;

    @BeforeEach
    void attach() throws IOException {
        redis = testbed.add(Program.peer(PeerServer.INSTALLED), "--appendonly", "no", "--repl-diskless-sync", "no")
                .start();
        redis.text("SET", "before", 1);
        cairn = testbed.add(Program.IN_PROCESS).startAsReplicaOf(redis);
        cairn.awaitInfo("master_link_status:up");
    }

    @Test
    void keepsItsWritesFromAStaleOrEmptyPrimaryUntilTheOperatorDecides() throws IOException {
        redis.awaitReply("OK", "FAILOVER", "TO", "127.0.0.1", cairn.port());
        redis.awaitInfo("master_link_status:up");
        redis.text("SAVE");
        redis.kill();
        cairn.text("SET", "after", 1);
        redis.start();
        restartAndAwaitRefusal();
        restartAndAwaitRefusal();
        assertEquals("2", cairn.text("DBSIZE"));

        cairn.promote();
        cairn.text("SET", "later", 1);
        redis.kill();
        redis.start("--dbfilename", "missing.rdb");
        restartAndAwaitRefusal();
        assertEquals("3", cairn.text("DBSIZE"));

        cairn.follow(redis);
        cairn.awaitInfo("master_link_status:up");
        assertEquals("0", cairn.text("DBSIZE"));
        assertFalse(Files.exists(cairn.directory().resolve("PROMOTED")));
    }

    private void restartAndAwaitRefusal() throws IOException {
        cairn.stop();
        cairn.startAsReplicaOf(redis);
        Await.await("a second attempt", () -> Long.parseLong(cairn.field("master_total_sync_attempts")) > 1);
        cairn.awaitAll(
                List.of("ready:0", "primary_refused", "REPLICAOF NO ONE", "REPLICAOF 127.0.0.1 " + redis.port()),
                "INFO",
                "health");
    }

    @Test
    void followsAsBeforeUnderSentinel() throws IOException {
        try (RespClient sentinel = cairn.connect()) {
            sentinel.call("SUBSCRIBE", "__sentinel__:hello");
            cairn.promote();
        }
        assertRestartDiscardsAWrite();
    }

    @Test
    void followsAReplicaofThatWasSetAfterAStartWithoutOne() throws IOException {
        cairn.promote();
        cairn.stop();
        cairn.start();
        assertRestartDiscardsAWrite();
    }

    private void assertRestartDiscardsAWrite() throws IOException {
        cairn.text("SET", "after", 1);
        cairn.stop();
        cairn.startAsReplicaOf(redis).awaitInfo("master_link_status:up");
        assertEquals("1", cairn.text("DBSIZE"));
    }
}
