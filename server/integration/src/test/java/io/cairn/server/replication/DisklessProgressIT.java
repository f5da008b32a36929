package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The progress of a full resync whose snapshot has no length. */
final class DisklessProgressIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void followsTheKeysThatRedisHasAnnounced() throws IOException {
        Node redis = testbed.add(
                        Program.peer(PeerServer.INSTALLED), "--repl-diskless-sync", "yes", "--rdbcompression", "no")
                .start();
        redis.text("EVAL", "for i = 1, 1000 do redis.call('setrange', i, 20000, 'x') end return 1", 0);
        redis.text("CONFIG", "SET", "rdb-key-save-delay", 200_000);
        Node replica = testbed.add(Program.IN_PROCESS).start();
        replica.follow(redis);
        Await.await(
                "a percentage between 0 and 100",
                () -> replica.field("master_sync_perc").matches("(?!0\\.00)[0-9]{1,2}\\..*"));
        assertEquals("0", replica.field("master_sync_total_bytes"));
        assertTrue(Long.parseLong(replica.field("master_sync_seconds_left")) >= 0, replica.info());
    }
}
