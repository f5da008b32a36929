package io.cairn.server.cluster.group;

import static io.cairn.testing.server.MockedPeers.LOCAL;
import static io.cairn.testing.server.MockedPeers.REMOTE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Users;
import io.cairn.server.command.CommandTable;
import io.cairn.server.config.Configuration;
import io.cairn.server.session.Sessions;
import io.cairn.server.tls.Tls;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.MockedPeers;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Checks which connections the discovery port admits. Their addresses are mocked, and they ask nothing about a group. */
class DiscoveryPortIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final Configuration configuration = new Configuration();
    private final Sessions sessions = new Sessions();
    private MockedPeers peers;
    private DiscoveryPort port;

    @BeforeEach
    void start() throws IOException {
        peers = testbed.closeLater(new MockedPeers());
        Users users = new Users(configuration, () -> new CommandTable(List.of()));
        users.begin();
        port = new DiscoveryPort(configuration, null, users, sessions, Tls.follow(configuration), Clock.SYSTEM);
    }

    private RawClient connect(String peer) throws IOException {
        return testbed.closeLater(peers.connect(peer, port::admit));
    }

    private void set(String name, String value) {
        configuration.set(List.of(new Configuration.Change(name, value)));
    }

    @Test
    void protectedModeRefusesARemoteClientUnlessThereIsAPassword() throws Exception {
        assertTrue(connect(REMOTE).readAll().startsWith("-DENIED"));
        assertEquals("+PONG\r\n", connect(LOCAL).call("PING"));
        set("requirepass", "secret");
        assertEquals("+PONG\r\n", connect(REMOTE).call("PING"));
    }

    @Test
    void takesAtMostHalfOfMaxclientsAndLeavesAnEighthFree() throws Exception {
        set("maxclients", "8");
        RawClient first = connect(LOCAL);
        for (int i = 1; i < 4; i++) {
            assertEquals("+PONG\r\n", connect(LOCAL).call("PING"));
        }
        assertTrue(connect(LOCAL).readAll().contains("max number of clients"));
        assertEquals("+OK\r\n", first.call("QUIT"));
        Await.await("the connection no longer counts", () -> sessions.count() == 3);
        sessions.arriving(4);
        assertTrue(connect(LOCAL).readAll().contains("max number of clients"));
        sessions.arriving(-1);
        assertEquals("+PONG\r\n", connect(LOCAL).call("PING"));
    }
}
