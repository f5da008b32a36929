package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.buffer.Journal;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.nodes.CrashingServer;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A replica that is killed with unapplied WAL. */
class LaggingReplicaRestartIT {
    private static final int WRITES = 50;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void servesWhatItHadAppliedAndReconnectsBeforeItsBacklog() throws Exception {
        Node primary = testbed.add(Program.IN_PROCESS).start();
        Node replica = testbed.add(CrashingServer.PROGRAM).startAsReplicaOf(primary);
        replica.awaitInfo("master_link_status:up");
        write(primary);
        replica.awaitReply(Integer.toString(WRITES), "GET", "counter");
        replica.kill();

        replica.program(CrashingServer.at(Step.BEFORE_APPLY, 1, CrashingServer.Way.STALL))
                .startAsReplicaOf(primary);
        write(primary);
        long end = Long.parseLong(primary.field("master_repl_offset"));
        Await.await("the backlog", () -> Long.parseLong(replica.field("slave_read_repl_offset")) >= end);
        replica.kill();
        for (Path file : LiveDirectory.files(replica.directory())) {
            if (file.endsWith("BOOT")) {
                Journal.delete(file.getParent()); // A crash can lose any part of its end.
            }
        }

        replica.startAsReplicaOf(primary);
        int counter = Integer.parseInt(replica.text("GET", "counter"));
        assertTrue(counter >= WRITES && counter < 2 * WRITES, "the counter is " + counter);
        replica.awaitInfo("master_link_status:up");
        assertEquals("1", replica.field("link_catching_up"));
        replica.kill();

        replica.program(CrashingServer.PROGRAM).startAsReplicaOf(primary);
        replica.awaitInfo("master_link_status:up", "link_catching_up:0", "link_full_resyncs:0");
        assertEquals(2 * WRITES, Integer.parseInt(replica.text("GET", "counter")));
    }

    private static void write(Node primary) throws IOException {
        try (RespClient client = primary.connect()) {
            for (int i = 0; i < WRITES; i++) {
                client.succeed("SET", "padding", "x".repeat(10_000));
                client.succeed("INCR", "counter");
            }
        }
    }
}
