package io.cairn.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

/** Tests the network settings that can be changed at runtime. */
final class AddressesIT {
    private static final String OK = "+OK\r\n";

    private static String value(RawClient wire, String directive) throws IOException {
        return wire.call("CONFIG", "GET", directive).split("\r\n")[4];
    }

    @Test
    void listensOnTheConfiguredAddresses() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            int before = server.port();
            int after = FreePort.find();
            assertEquals(OK, wire.call("CONFIG", "SET", "port", Integer.toString(after)));
            assertEquals(after, server.port());
            assertTrue(wire.call("INFO", "server").contains("tcp_port:" + after + "\r\n"));
            assertThrows(IOException.class, () -> new RawClient(before).close());
            try (RawClient other = new RawClient(after)) {
                assertEquals(OK, other.call("CONFIG", "SET", "bind", "127.0.0.2 127.0.0.3", "timeout", "7"));
            }
            assertThrows(IOException.class, () -> new RawClient(after).close());
            new Socket(InetAddress.getByName("127.0.0.3"), after).close();
            assertEquals("+PONG\r\n", wire.call("PING")); // a client that is connected stays
        }
    }

    @Test
    void keepsItsAddressIfRebindingFails() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                RawClient wire = server.connect()) {
            int before = server.port();
            String port = Integer.toString(taken.getLocalPort());
            String reply = wire.call("CONFIG", "SET", "timeout", "7", "port", port);
            assertTrue(reply.contains("argument 'port') - could not listen on 127.0.0.1:" + port), reply);
            assertEquals(Integer.toString(before), value(wire, "port"));
            assertEquals("0", value(wire, "timeout"));
            try (RawClient other = server.connect()) {
                assertEquals("+PONG\r\n", other.call("PING"));
            }
        }
    }

    @Test
    void outgoingConnectionsUseTheConfiguredSourceAddress() throws Exception {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect();
                RunningServer source = RunningServer.start("--bind-source-addr", "127.0.0.2");
                RawClient other = source.connect()) {
            String port = Integer.toString(server.port());
            assertEquals(OK, other.call("SET", "k", "v"));
            assertEquals(OK, other.call("MIGRATE", "127.0.0.1", port, "k", "0", "60000"));
            String clients = wire.call("CLIENT", "LIST");
            assertTrue(clients.contains(" addr=127.0.0.2:"), clients);
            assertEquals(OK, other.call("REPLICAOF", "127.0.0.1", port));
            Await.awaitText("slave0:ip=127.0.0.2,", () -> wire.call("INFO", "replication"));
            // What cannot be used is left out.
            assertEquals(OK, other.call("REPLICAOF", "NO", "ONE"));
            assertEquals(OK, other.call("CONFIG", "SET", "bind-source-addr", "::1"));
            assertEquals(OK, other.call("REPLICAOF", "127.0.0.1", port));
            Await.awaitText("slave0:ip=127.0.0.1,", () -> wire.call("INFO", "replication"));
        }
    }

    @Test
    void nodesMeetFromTheAddressThatIsConfigured() throws Exception {
        String[] addresses = {"--bind", "127.0.0.1 127.0.0.2", "--bind-source-addr", "127.0.0.2"};
        try (RunningServer node = RunningServer.clusterNode();
                RunningServer other = RunningServer.clusterNode(addresses)) {
            ClusterControl first = node.cluster();
            other.cluster()
                    .meet("127.0.0.1", node.port(), first.topology().myself().busPort());
            String id = other.cluster().topology().myself().id();
            Await.await("the node is known by that address", () -> {
                ClusterNode seen = first.topology().node(id);
                return seen != null && seen.ip().equals("127.0.0.2");
            });
        }
    }

    @Test
    void changesMaxmemoryClientsAtRunTime() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            assertEquals(OK, wire.call("CONFIG", "SET", "maxmemory-clients", "100mb"));
            assertTrue(wire.call("INFO", "stats").contains("\r\nclients_heap_max:104857600\r\n"));
            assertEquals(OK, wire.call("CONFIG", "SET", "maxmemory-clients", "10%"));
            long share = HeapLimit.heapBytes() / 100 * 10;
            assertTrue(wire.call("INFO", "stats").contains("\r\nclients_heap_max:" + share + "\r\n"));
        }
    }
}
