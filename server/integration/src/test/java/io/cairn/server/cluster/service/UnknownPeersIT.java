package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.ClusterControl;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that bus connections from unknown peers use few resources and cannot lock out other nodes. */
class UnknownPeersIT {
    private static final int HEADER_BYTES = 2256;
    private static final int GOSSIP_BYTES = 104;
    private static final int MAX_GOSSIP = 65_535;

    /** A heartbeat that announces as much as there can be, up to its middle. */
    private static byte[] halfOfHeartbeat() {
        int bytes = HEADER_BYTES + MAX_GOSSIP * GOSSIP_BYTES;
        ByteBuffer out = ByteBuffer.allocate(bytes / 2);
        out.put("RCmb".getBytes(StandardCharsets.US_ASCII)).putInt(bytes).putShort((short) 1);
        out.putShort((short) 7000).putShort((short) 0).putShort((short) MAX_GOSSIP);
        out.position(40).put("s".repeat(40).getBytes(StandardCharsets.US_ASCII));
        return out.array();
    }

    /** Whether the node ends a connection that has sent nothing whole. */
    private static boolean isEnded(Socket socket) throws IOException {
        socket.setSoTimeout(Await.PATIENCE_MILLIS);
        try {
            return socket.getInputStream().read() < 0;
        } catch (SocketException e) {
            return true; // reset, since it had more to read
        }
    }

    @Test
    void cannotLockOutOtherNodes() throws IOException, InterruptedException {
        List<Socket> unknownPeers = new ArrayList<>();
        try (RunningServer node = RunningServer.clusterNode();
                RunningServer other = RunningServer.clusterNode()) {
            ClusterControl first = node.cluster();
            ClusterControl second = other.cluster();
            int busPort = first.topology().myself().busPort();
            byte[] half = halfOfHeartbeat();
            for (int i = 0; i < 600; i++) {
                Socket unknownPeer = new Socket(InetAddress.getLoopbackAddress(), busPort);
                unknownPeers.add(unknownPeer);
                if (i < 30) {
                    try {
                        unknownPeer.getOutputStream().write(half);
                    } catch (SocketException e) {
                        assertTrue(i > 0, "ended at once");
                    }
                }
            }
            second.meet("127.0.0.1", node.port(), busPort);
            String id = second.topology().myself().id();
            await("the nodes know each other", () -> first.topology().node(id) != null);
            assertTrue(isEnded(unknownPeers.get(0)));
            assertTrue(isEnded(unknownPeers.get(599)), "it has said nothing");
        } finally {
            for (Socket unknownPeer : unknownPeers) {
                unknownPeer.close();
            }
        }
    }
}
