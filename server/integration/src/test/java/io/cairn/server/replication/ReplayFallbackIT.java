package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.testing.ReplayFallbacks;
import io.cairn.testing.nodes.CrashingServer;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What an operator, and the guard of the tests, see of a fallback in another process. */
final class ReplayFallbackIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void aReplicaContinuesAndReportsTheFallback() throws IOException {
        Program failing = CrashingServer.at(Step.SPILLED, 1, CrashingServer.Way.FAIL);
        List<String> options = new ArrayList<>(failing.options());
        options.add("-Dcairn.spill.bytes=100000");
        Node primary = testbed.add(Program.IN_PROCESS).start();
        Node replica =
                testbed.add(failing.withOptions(options.toArray(String[]::new))).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);

        primary.text("EVAL", "for i = 1, 50 do redis.call('SET', i, string.rep('x', 4000)) end return 0", 0);

        replica.awaitReply("wal_replay_fallbacks:1", "INFO", "persistence");
        assertEquals("50", replica.text("DBSIZE"));
        primary.text("SET", "later", "write");
        replica.awaitReply("write", "GET", "later");
        assertTrue(replica.log().contains("only without hints, old rows and prefetching"));
        assertEquals(1, ReplayFallbacks.takeProvoked().size());
    }
}
