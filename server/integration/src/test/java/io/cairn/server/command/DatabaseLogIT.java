package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.cairn.server.CapturedLog;
import io.cairn.server.session.AuditLog;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The lines of the server log for the commands that remove or swap databases. */
class DatabaseLogIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void eachCommandIsLoggedOnceWithItsClient() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        Node replica = testbed.add(Program.IN_PROCESS).startAsReplicaOf(node);
        Await.awaitInSync(node::info, replica::info);
        node.text("ACL", "SETUSER", "nightly", "on", "nopass", "+@all", "~*");
        try (CapturedLog log = new CapturedLog(AuditLog.class.getName());
                RespClient client = node.connect()) {
            client.succeed("HELLO", 2, "AUTH", "nightly", "", "SETNAME", "job");
            client.succeed("MSET", "a", 1, "b", 2);
            client.call("FLUSHALL", "NOW");
            client.call("SWAPDB", 0, 99);
            client.succeed("MULTI");
            client.succeed("SWAPDB", 0, 1);
            client.succeed("EXEC");
            // The large value makes the script run again, with a heap reservation.
            String script = "redis.call('FLUSHDB') return redis.call('SET', 'c', string.rep('v', 3000000))";
            client.succeed("EVAL", script, 0);
            client.succeed("FLUSHALL");
            Await.awaitInSync(node::info, replica::info);

            String rest = " end_offset=\\d+ client_id=" + client.call("CLIENT", "ID")
                    + " addr=127.0.0.1:\\d+ user=nightly name=job";
            assertLinesMatch(
                    List.of(
                            "executed SWAPDB db=0 other_db=1" + rest,
                            "executed FLUSHDB db=0 keys=0" + rest,
                            "executed FLUSHALL keys=3" + rest),
                    log.with(""));
            assertEquals("0", replica.text("DBSIZE"));
        }
    }
}
