package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A primary keeps a copy of its data before it deletes the keys of slots that it has lost without a migration. */
class SeizedSlotsIT {
    /** The slot of the key {@code b}. That of {@code c} is 7365. */
    private static final int SLOT = 3300;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Cluster create(String engine) throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2, "--engine", engine);
        Cluster cluster = Cluster.create(nodes, 2);
        nodes.get(0).text("SET", "b", "lost");
        nodes.get(0).text("SET", "c", "stays");
        return cluster;
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    @RotatedArguments(oneIn = 2)
    void aTakeoverLeavesACopyAndAProblem(String engine) throws IOException {
        Cluster cluster = create(engine);
        Node loser = cluster.node(0);
        cluster.node(1).text("CLUSTER", "SETSLOT", SLOT, "NODE", cluster.id(1));
        loser.awaitReply("db0:keys=1,", "INFO", "keyspace");
        loser.awaitReply("code=data_replaced", "INFO", "health");
        loser.stop();
        loser.start().awaitReply("code=data_replaced", "INFO", "health");

        Path recovered = testbed.directory().resolve("recovered");
        try (Stream<Path> copies = Files.list(loser.directory().resolve("replaced"))) {
            Files.move(copies.findAny().orElseThrow(), recovered);
        }
        CommandRun.of("check", recovered).exited(0);
        Node copy = testbed.add(Program.IN_PROCESS, "--cluster-enabled", "yes", "--engine", engine)
                .directory(recovered)
                .start();
        CommandRun.of("cluster", "create", copy.address()).exited(0);
        assertEquals("lost", copy.text("GET", "b"));
    }

    @Test
    void aMigrationLeavesNoCopy() throws IOException {
        Cluster cluster = create("rocksdb");
        Node source = cluster.node(0);
        cluster.migrate(source, cluster.node(1), SLOT, SLOT);
        source.awaitReply("db0:keys=1,", "INFO", "keyspace");
        assertFalse(Files.exists(source.directory().resolve("replaced")));
    }
}
