package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The size of a logged RESTORE says nothing about that of its string, so a replay must not put the string on the heap. */
final class CompressedRestoreIT {
    private static final int BYTES = 40 << 20;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void aReplicaRestoresStringsThatExceedItsHeap() throws IOException {
        Node primary = testbed.add(Program.IN_PROCESS).start();
        Node replica = testbed.add(Program.CAIRN.withOptions("-Xmx40m", "-XX:+ExitOnOutOfMemoryError"))
                .startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        primary.text("SETBIT", "zeros", 8L * BYTES - 1, 0);
        primary.text("SETBIT", "sparse", 8L * BYTES - 1, 1);

        for (String key : new String[] {"zeros", "sparse"}) {
            byte[] payload = (byte[]) Objects.requireNonNull(primary.call("DUMP", key));
            assertTrue(payload.length < BYTES / 40);
            primary.text("RESTORE", "restored:" + key, 0, payload);
        }
        Node other = testbed.add(Program.IN_PROCESS).start();
        other.text("SET", "dense", "U".repeat(BYTES));
        primary.text("RESTORE", "restored:dense", 0, other.call("DUMP", "dense"));

        Await.await("the replay", () -> {
            assertTrue(replica.isRunning());
            assertEquals("", replica.field("apply_stopped_reason"));
            return replica.text("EXISTS", "restored:dense").equals("1");
        });
        for (Node node : new Node[] {primary, replica}) {
            assertEquals("" + BYTES, node.text("STRLEN", "restored:zeros"));
            assertEquals("0", node.text("BITCOUNT", "restored:zeros"));
            assertEquals("" + (8L * BYTES - 1), node.text("BITPOS", "restored:sparse", 1));
            assertEquals("" + 4L * BYTES, node.text("BITCOUNT", "restored:dense"));
        }
        replica.stop();
        DirectoryHealth.require(replica.directory());
    }
}
