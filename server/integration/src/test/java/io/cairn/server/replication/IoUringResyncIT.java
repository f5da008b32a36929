package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.server.net.Transport;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests replication with {@code io-transport io_uring}, which has its own way of sending regions of the WAL. */
final class IoUringResyncIT {
    private static final int KEYS_PER_PHASE = 40;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** Returns a value that exceeds a pipe's buffer, and in which misplaced bytes are noticed. */
    private static String value(int key) {
        StringBuilder value = new StringBuilder();
        for (int i = 0; value.length() < 100_000; i++) {
            value.append(key).append(':').append(i).append(' ');
        }
        return value.toString();
    }

    private static void write(Node primary, int phase) throws IOException {
        try (RespClient client = primary.connect()) {
            for (int key = phase * KEYS_PER_PHASE; key < (phase + 1) * KEYS_PER_PHASE; key++) {
                client.succeed("SET", "k" + key, value(key));
            }
        }
    }

    @Test
    void aReplicaReceivesTheSnapshotTheStreamAndTheBacklog() throws Exception {
        Throwable cause = Transport.IO_URING.unavailability();
        assumeTrue(cause == null, () -> "io_uring is not available: " + cause);
        Node primary =
                testbed.add(Program.IN_PROCESS, "--io-transport", "io_uring").start();
        Node replica = testbed.add(Program.IN_PROCESS, "--io-transport", "io_uring");

        write(primary, 0);
        Await.awaitInSync(primary::info, replica.startAsReplicaOf(primary)::info);
        write(primary, 1);
        Await.awaitInSync(primary::info, replica::info);
        replica.stop();
        write(primary, 2);
        Await.awaitInSync(primary::info, replica.startAsReplicaOf(primary)::info);

        primary.awaitReply("sync_full:1\r\n", "INFO", "stats");
        primary.awaitReply("sync_partial_ok:1\r\n", "INFO", "stats");
        for (int key = 0; key < 3 * KEYS_PER_PHASE; key++) {
            assertTrue(value(key).equals(replica.reply("GET", "k" + key)), "the value of k" + key);
        }
    }
}
