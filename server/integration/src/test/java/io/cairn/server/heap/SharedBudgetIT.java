package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Checks how each consumer reacts while another one, which the test plays, holds the budget of the process. */
final class SharedBudgetIT {
    private static final HeapBudget BUDGET = HeapBudget.PROCESS;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final HeapAccount other = BUDGET.open(HeapLimit.REPAIR_SORT);

    private void exhaustBudget() {
        testbed.closeLater(other).resize(HeapLimit.heapBytes());
    }

    @Test
    void largeRequestsAndScriptsWaitWhileSmallOnesAreServed() throws IOException {
        Node node = testbed.add(Program.IN_PROCESS).start();
        node.text("SET", "large", new byte[3 << 20]);
        exhaustBudget();
        try (RespClient reader = node.connect();
                RespClient script = node.connect()) {
            reader.send("GET", "large");
            reader.flush();
            script.send("EVAL", "redis.call('INCR', KEYS[1]) return #string.rep('x', 20000000)", 1, "runs");
            script.flush();
            node.awaitReply("clients_waiting_for_heap:2", "INFO");
            assertEquals(1L, node.call("EVAL", "return redis.call('INCR', KEYS[1])", 1, "runs"));
            other.close();
            assertFalse(reader.receive() instanceof RespClient.Failure);
            assertEquals(20_000_000L, script.receive());
        }
        assertEquals("2", node.text("GET", "runs"));
        assertEquals(0, BUDGET.reservedBytes(HeapLimit.RUNNING_SCRIPTS));
    }

    @Test
    @Tag("full")
    void theApplierProceedsEvenIfNothingIsReleased() throws IOException {
        Node primary = testbed.add(Program.CAIRN).start();
        Node replica = testbed.add(Program.IN_PROCESS).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        exhaustBudget();
        primary.text("SET", "large", new byte[3 << 20]);
        Await.await("the applier waits", BUDGET::hasWaiters);
        replica.awaitReply("1", "EXISTS", "large");
        Await.await("the applier has released the heap", () -> BUDGET.reservedBytes(HeapLimit.APPLIER) == 0);
    }

    @Test
    void aClosedServerHoldsNothing() throws IOException {
        long before = BUDGET.reservedBytes();
        Node node = testbed.add(Program.IN_PROCESS).start();
        String text = "x".repeat(2 << 20);
        node.text("SCRIPT", "LOAD", "return #'" + text + "'");
        node.call("EVAL", "return 1 + #'" + text + "'", 0);
        node.text("ACL", "SETUSER", "user", "~" + text);
        node.text(
                "FUNCTION",
                "LOAD",
                "#!lua name=large\nredis.register_function('f', function() return '" + text + "' end)");
        for (HeapLimit consumer :
                List.of(HeapLimit.LOADED_SCRIPTS, HeapLimit.EVALUATED_SCRIPTS, HeapLimit.USERS, HeapLimit.FUNCTIONS)) {
            assertTrue(BUDGET.reservedBytes(consumer) >= text.length(), consumer.name());
        }
        node.stop();
        assertEquals(before, BUDGET.reservedBytes());
    }
}
