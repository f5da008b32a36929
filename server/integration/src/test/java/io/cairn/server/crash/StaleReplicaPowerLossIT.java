package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** After a power loss, a replica that was far behind either still knows that or has the writes that it lacked. */
class StaleReplicaPowerLossIT {
    private static final String LAST_WRITE = "the end of the backlog";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void recordIsDurableUntilTheBacklogIs(@TempDir Path work) throws Exception {
        Node primary =
                testbed.add(Program.IN_PROCESS, "--shutdown-timeout", "0").start();
        Node replica = testbed.add(Program.IN_PROCESS, "--appendfsync", "no").startAsReplicaOf(primary);
        primary.text("SET", "first", "written");
        replica.awaitReply("written", "GET", "first");
        replica.stop();
        primary.text("SET", "backlog", new byte[400_000]);
        primary.text("SET", "last", LAST_WRITE);

        Relay relay = testbed.closeLater(Relay.metered(primary.port()));
        PowerLoss power = PowerLoss.watch(replica.directory(), work);
        replica.program(Program.CAIRN).withEnvironment(power.environment());
        replica.start("--replicaof", "127.0.0.1", Integer.toString(relay.port()));
        relay.forward(100_000);
        replica.awaitInfo("master_link_status:up", "link_catching_up:1");
        assertEquals(
                Long.BYTES,
                PowerLoss.durableTree(power.syncs()).getOrDefault("BEHIND", "").length());

        relay.forwardAll();
        Await.await(
                "the end of the lag", () -> !Files.exists(replica.directory().resolve("BEHIND")));
        replica.kill();
        assertTrue(PowerLoss.durableTree(power.syncs()).values().stream().anyMatch(file -> file.contains(LAST_WRITE)));
    }
}
