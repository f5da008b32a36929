package io.cairn.server.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Opens a directory that release 1.4.0 wrote, and on which it exits at every start if a batch spills from 100,000 bytes. The
 * last transaction of its WAL appends to 40 strings of 4,000 bytes that have old rows, and pops 1,500 of 2,000 members.
 */
final class UnreplayedWriteIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void recoversAWriteThatHasOldRowsAndSpillsOnlyInReplay() throws IOException {
        Node node =
                testbed.add(Program.CAIRN.withOptions("-Dcairn.spill.bytes=100000"), "--rocksdb-row-cache-bytes", "1");
        FormerVersionIT.unpack("former/1.4.0-old-rows-killed.zip", node.directory());
        node.start();

        for (int i = 0; i < 40; i++) {
            assertEquals("x".repeat(4000) + "!", node.text("GET", "doc" + i));
        }
        assertEquals("500", node.text("ZCARD", "queue"));
        assertEquals("[job1500]", node.text("ZRANGE", "queue", 0, 0));
        assertNotEquals("0", Await.field(node.text("INFO", "persistence"), "wal_old_rows_used"));
        node.stop();
        DirectoryHealth.require(node.directory());
    }
}
