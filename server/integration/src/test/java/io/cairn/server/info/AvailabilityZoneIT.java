package io.cairn.server.info;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compares how Cairn and Valkey report {@code availability-zone}. */
class AvailabilityZoneIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private static List<String> reports(Node node) throws IOException {
        List<String> reports = new ArrayList<>(node.text("INFO", "server")
                .lines()
                .filter(line -> line.startsWith("availability_zone"))
                .toList());
        reports.add(node.text("CONFIG", "GET", "availability-zone"));
        List<?> hello = (List<?>) Objects.requireNonNull(node.call("HELLO", 2));
        int modules = hello.stream().map(Endpoint::format).toList().indexOf("modules");
        reports.add(Endpoint.format(hello.subList(modules + 2, hello.size())));
        try (RawClient client = new RawClient(node.port())) {
            reports.add(client.call("HELLO", "3").replaceFirst("(?s)server.*?(availability_zone|\\z)", "$1"));
        }
        return reports;
    }

    @Test
    void infoAndHelloAgreeWithValkey() throws IOException {
        NodeGroup nodes = testbed.add(
                        List.of(Program.peer(PeerServer.VALKEY_9_1), Program.IN_PROCESS),
                        "--availability-zone",
                        "north-1a")
                .start();
        Node cairn = nodes.get(1);
        assertEquals(reports(nodes.get(0)), reports(cairn));
        for (String zone : List.of("", "Rack 7", "z\u00fcrich")) {
            for (Node node : nodes) {
                node.text("CONFIG", "SET", "availability-zone", zone.getBytes(UTF_8));
            }
            assertEquals(reports(nodes.get(0)), reports(cairn));
        }

        cairn.text("CONFIG", "SET", "availability-zone", "north\r\nrole:slave");
        assertFalse(cairn.text("INFO", "server").contains("\nrole:"), "a line break must not add a field");
    }
}
