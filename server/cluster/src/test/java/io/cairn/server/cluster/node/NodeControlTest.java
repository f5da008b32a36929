package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.ClusterNode;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests what a node reports about itself. */
class NodeControlTest {
    /** A node that meets another one right after its start takes the ports from here. */
    @Test
    void reportsItsPortsFromTheStart() throws IOException {
        SimulatedNode ports = new SimulatedNode(new SimulatedWorld(new Random(1)), 0);
        ClusterNode myself =
                new NodeControl(null, ports, Runnable::run, () -> 0).topology().myself();
        assertEquals(ports.settings().port(), myself.port());
        assertEquals(ports.settings().busPort(), myself.busPort());
    }
}
