package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.awaitInSync;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.CrashedState;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the choice between partial and full resync after servers restart, change roles or are copied. */
class HistoriesIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    private Node start(String name) throws IOException {
        List<String> directives = new ArrayList<>(CrashedState.DIRECTIVES);
        directives.addAll(List.of("--repl-ping-replica-period", "3600")); // nothing is written but what the test writes
        return testbed.startOn(path.resolve(name), directives);
    }

    private RedisProcess startRedis() throws IOException {
        return RedisProcess.start(Files.createDirectories(path.resolve("redis")), "--repl-ping-replica-period", "3600");
    }

    private static String field(RespClient client, String name) throws IOException {
        return Await.field(client.text("INFO"), name);
    }

    private static void follow(RespClient replica, int port) throws IOException {
        replica.succeed("REPLICAOF", "127.0.0.1", Integer.toString(port));
    }

    /** How often everything was sent, and how often a replica went on. */
    private static String synchronizations(RespClient primary) throws IOException {
        return field(primary, "sync_full") + " full, " + field(primary, "sync_partial_ok") + " partial";
    }

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        DirectoryHealth.requireAll(path);
    }

    /** Both have written as many bytes since, so offsets tell nothing. */
    @Test
    void divergedCopiesAreNotTreatedAsOneHistory() throws Exception {
        try (Node origin = start("one");
                RespClient client = origin.connect()) {
            client.succeed("SET", "key", "of both");
            origin.terminate();
        }
        LiveDirectory.copy(path.resolve("one"), path.resolve("other"));
        try (Node one = start("one");
                RespClient ofOne = one.connect();
                Node other = start("other");
                RespClient ofOther = other.connect()) {
            ofOne.succeed("SET", "key", "of one ");
            ofOther.succeed("SET", "key", "of two ");
            assertEquals(field(ofOne, "master_replid2"), field(ofOther, "master_replid2"));
            assertEquals(field(ofOne, "master_repl_offset"), field(ofOther, "master_repl_offset"));
            String id = field(ofOther, "master_replid");
            String offset = field(ofOther, "master_repl_offset");
            follow(ofOther, one.port());
            awaitInSync(ofOne, ofOther);
            assertEquals("of one ", ofOther.text("GET", "key"));
            assertEquals("1 full, 0 partial", synchronizations(ofOne));
            String next = Long.toString(Long.parseLong(offset) + 1);
            assertEquals(
                    "replica=127.0.0.1:" + other.port() + ",reason=unknown_id,id=" + id + ",offset=" + next + ",own_id="
                            + field(ofOne, "master_replid") + ",own_offset=" + offset,
                    field(ofOne, "psync_last_refused"));
            assertEquals(
                    "master=127.0.0.1:" + one.port() + ",id=" + field(ofOne, "master_replid") + ",offset=" + offset
                            + ",own_id=" + id + ",own_offset=" + offset,
                    field(ofOther, "link_last_refused"));
        }
    }

    @Test
    @Tag("full")
    void realReplicaResumesAfterSeveralRestartsOfItsPrimary() throws Exception {
        try (RedisProcess redis = startRedis();
                RespClient replica = redis.client()) {
            try (Node primary = start("data");
                    RespClient client = primary.connect()) {
                client.succeed("SET", "key", "0");
                follow(replica, primary.port());
                awaitInSync(client, replica);
                primary.terminate();
            }
            String former = "";
            for (int i = 1; i <= 3; i++) {
                try (Node primary = start("data");
                        RespClient client = primary.connect()) {
                    assertTrue(former.isEmpty() || former.equals(field(client, "master_replid2")));
                    former = field(client, "master_replid");
                    client.succeed("SET", "key", Integer.toString(i));
                    primary.kill();
                }
            }
            try (Node primary = start("data");
                    RespClient client = primary.connect()) {
                follow(replica, primary.port());
                awaitInSync(client, replica);
                assertEquals("3", replica.text("GET", "key"));
                assertEquals("0 full, 1 partial", synchronizations(client));
            }
        }
    }

    /** Its own ids are news to the real server, which would fork for a snapshot if it were asked under one of them. */
    @Test
    @Tag("full")
    void replicaOfARealServerResumesAfterAPromotionWithoutWrites() throws Exception {
        try (RedisProcess redis = startRedis();
                RespClient primary = redis.client()) {
            primary.succeed("SET", "key", "0");
            try (Node node = start("data");
                    RespClient client = node.connect()) {
                follow(client, redis.port());
                awaitInSync(primary, client);
                client.succeed("REPLICAOF", "NO", "ONE");
                node.kill();
            }
            start("data").terminate();
            primary.succeed("SET", "key", "1");
            try (Node node = start("data");
                    RespClient client = node.connect()) {
                follow(client, redis.port());
                awaitInSync(primary, client);
                assertEquals("1", client.text("GET", "key"));
                assertEquals("1 full, 1 partial", synchronizations(primary));
            }
        }
    }

    /** As Sentinel has it: the old primary comes back as one, and is told later that it is not. */
    @Test
    @Tag("full")
    void formerPrimaryResumesAsReplicaOfItsRealSuccessor() throws Exception {
        try (RedisProcess redis = startRedis();
                RespClient other = redis.client()) {
            try (Node primary = start("data");
                    RespClient client = primary.connect()) {
                client.succeed("SET", "key", "0");
                follow(other, primary.port());
                awaitInSync(client, other);
                client.succeed("SET", "key", "1");
                awaitInSync(client, other);
                primary.kill();
            }
            other.succeed("REPLICAOF", "NO", "ONE");
            other.succeed("SET", "key", "2");
            start("data").kill();
            try (Node back = start("data");
                    RespClient client = back.connect()) {
                follow(client, redis.port());
                awaitInSync(other, client);
                assertEquals("2", client.text("GET", "key"));
                assertEquals("0 full, 1 partial", synchronizations(other));
            }
        }
    }
}
