package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.Extensions;
import io.cairn.server.cluster.bus.Header;
import io.cairn.server.cluster.bus.MemberNote;
import io.cairn.server.cluster.bus.MessageReader;
import io.cairn.server.cluster.bus.MessageWriter;
import io.cairn.server.cluster.login.BusHandshake;
import io.cairn.server.cluster.login.LoginException;
import io.cairn.server.cluster.login.Side;
import io.cairn.server.cluster.node.NodeControl;
import io.cairn.server.command.CommandTable;
import io.cairn.server.config.Configuration;
import io.cairn.testing.server.RunningServer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks what one connection lets through. The connections are in memory, and their addresses are mocked. */
class BusGateIT {
    private static final String LOCAL = "127.0.0.1";
    private static final String REMOTE = "192.0.2.1";
    private static final String STRANGER = "s".repeat(40);
    private static RunningServer node;

    @BeforeAll
    static void start() throws IOException {
        node = RunningServer.clusterNode();
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    /** One end of a connection, with its own directives. */
    private static final class End implements MessageReader.Receiver {
        final List<BusMessage.Type> admitted = new ArrayList<>();
        final RefusedPeers refused = new RefusedPeers(Clock.SYSTEM);
        final EmbeddedChannel channel;
        final BusGate gate;

        End(Side side, String peer, String... directives) {
            Configuration configuration = new Configuration();
            Users users = new Users(configuration, () -> new CommandTable(List.of()));
            users.begin();
            for (String directive : directives) {
                String[] words = directive.split(" ", 2);
                if (words[0].equals("user")) {
                    List<byte[]> rules = new ArrayList<>();
                    List.of(words[1].split(" ")).forEach(word -> rules.add(word.getBytes(StandardCharsets.UTF_8)));
                    users.change(rules.remove(0), rules);
                } else {
                    configuration.set(List.of(new Configuration.Change(words[0], words[1])));
                }
            }
            channel = new EmbeddedChannel() {
                @Override
                protected SocketAddress remoteAddress0() {
                    return new InetSocketAddress(NetUtil.createInetAddressFromIpAddressString(peer), 17_000);
                }
            };
            BusAdmission admission =
                    new BusAdmission(new BusPasswords(configuration, users), (NodeControl) node.cluster(), refused);
            gate = new BusGate(admission, channel, side, new MessageReader(this));
        }

        @Override
        public void received(BusMessage message) {
            if (gate.admits(message)) {
                admitted.add(message.type());
                gate.delivered(message.header().sender());
            }
        }

        @Override
        public void dropped(String reason) {}

        @Override
        public int maxPublishBytes(String sender) {
            return 1_000;
        }

        /** Returns whether there was something to pass on. */
        boolean passTo(End other) throws Exception {
            ByteBuf bytes = channel.readOutbound();
            if (bytes != null) {
                other.gate.receive(bytes.nioBuffer());
            }
            return bytes != null;
        }
    }

    private static Header header(String sender) {
        return new Header(
                sender,
                0,
                0,
                0,
                new BitSet(),
                null,
                "",
                7000,
                0,
                17_000,
                Set.of(),
                false,
                Set.of(),
                BusHandshake.PROTOCOL);
    }

    private static ByteBuffer meet(String sender) {
        return MessageWriter.write(
                new BusMessage.Heartbeat(BusMessage.Type.MEET, header(sender), List.of(), Extensions.NONE));
    }

    private static ByteBuffer publish() {
        return MessageWriter.write(new BusMessage.Publish(
                BusMessage.Type.PUBLISH, header(STRANGER), ByteBuffer.allocate(1), ByteBuffer.allocate(1)));
    }

    /** Sends a MEET and a PUBLISH, and returns whether both arrive. Otherwise neither may. */
    private static boolean connects(End connector, End acceptor) throws Exception {
        connector.gate.send(BusMessage.Type.MEET, meet(STRANGER));
        connector.gate.send(BusMessage.Type.PUBLISH, publish());
        for (boolean isBusy = true; isBusy; ) {
            isBusy = connector.passTo(acceptor) || acceptor.passTo(connector);
        }
        if (!acceptor.admitted.isEmpty()) {
            assertEquals(List.of(BusMessage.Type.MEET, BusMessage.Type.PUBLISH), acceptor.admitted);
        }
        return !acceptor.admitted.isEmpty();
    }

    private static boolean connects(String connector, String acceptor) throws Exception {
        return connects(
                new End(Side.CONNECTOR, LOCAL, connector.split(", ")),
                new End(Side.ACCEPTOR, LOCAL, acceptor.split(", ")));
    }

    @Test
    void protectedModeRefusesARemotePeerUnlessThereIsAPassword() throws Exception {
        End connector = new End(Side.CONNECTOR, REMOTE, "protected-mode no");
        End acceptor = new End(Side.ACCEPTOR, REMOTE);
        assertFalse(connects(connector, acceptor));
        assertEquals(List.of(REMOTE + ":17000 (protected_mode)"), acceptor.refused.current());
        assertEquals(acceptor.refused.current(), connector.refused.current());
        assertFalse(connects(new End(Side.CONNECTOR, REMOTE), new End(Side.ACCEPTOR, REMOTE, "protected-mode no")));

        assertTrue(connects(new End(Side.CONNECTOR, LOCAL), new End(Side.ACCEPTOR, LOCAL)));
        for (String both : List.of("protected-mode no", "requirepass secret")) {
            assertTrue(connects(new End(Side.CONNECTOR, REMOTE, both), new End(Side.ACCEPTOR, REMOTE, both)), both);
        }
    }

    @Test
    void onlyACurrentPasswordOfTheReplicationUserCounts() throws Exception {
        String named = "requirepass app, user replica on >old >new, masteruser replica, masterauth new";
        assertTrue(connects("requirepass other, masteruser replica, masterauth old", named));
        assertFalse(connects("requirepass app, masterauth app", named), "the password of the clients");
        assertFalse(connects("masterauth revoked", "requirepass fresh, masterauth revoked"));
        assertFalse(connects("requirepass secret", "protected-mode yes"), "the connector requires a login too");
        assertFalse(connects("protected-mode yes", "user default off"));
        assertFalse(connects("protected-mode yes", "user default resetkeys, user replica on >new, masteruser replica"));
    }

    /** The Helm chart first defines the user on all nodes, and then makes them use it, one at a time. */
    @Test
    void nodesLogInWhileTheyChangeToAnotherReplicationUser() throws Exception {
        String defined = "requirepass app, user replica on >secret, masterauth app";
        String named = defined + ", cluster-bus-other-user replica";
        String used = "requirepass app, user replica on >secret, masteruser replica, masterauth secret";
        for (String other : List.of("requirepass app, masterauth app", used)) {
            assertTrue(connects(named, other), other);
            assertTrue(connects(other, named), other);
        }
        assertFalse(connects(defined, used), "a user that is only defined is not proved");
    }

    @Test
    void anAcceptorWithoutALoginOfItsOwnProvesWhatTheConnectorHasProved() throws Exception {
        assertTrue(connects("requirepass secret, masterauth secret", "user default on nopass, masterauth secret"));
        assertTrue(connects(
                "requirepass app, masterauth app", "user replica on >secret, masteruser replica, masterauth app"));
    }

    @Test
    void theRequestForALoginHasNoDigestOfTheUsers() {
        MemberNote empty = MemberNote.EMPTY;
        MemberNote note = new MemberNote(
                0, 12_345, empty.standing(), empty.promotionReason(), empty.readState(), empty.settings(), 0, 0);
        End connector = new End(Side.CONNECTOR, LOCAL, "requirepass secret");
        connector.gate.send(BusMessage.Type.MEET, note.addTo(meet(STRANGER)));
        ByteBuf request = connector.channel.readOutbound();
        assertEquals(MessageWriter.marked(empty.addTo(meet(STRANGER)), Header.Mark.LOGIN), request.nioBuffer());
    }

    @Test
    void theOwnIdReplacesNoLogin() throws Exception {
        End acceptor = new End(Side.ACCEPTOR, LOCAL, "requirepass secret");
        acceptor.gate.receive(meet(node.cluster().topology().myself().id()));
        assertEquals(List.of(), acceptor.admitted);
        assertFalse(acceptor.channel.isOpen());
    }

    @Test
    void sendsOnlyOneHeartbeatToAPeerThatCannotLogIn() throws Exception {
        End connector = new End(Side.CONNECTOR, LOCAL, "requirepass secret");
        connector.gate.send(BusMessage.Type.PUBLISH, publish());
        assertNull(connector.channel.readOutbound());
        connector.gate.send(BusMessage.Type.MEET, meet(STRANGER));
        assertNotNull(connector.channel.readOutbound());
        connector.gate.receive(meet(STRANGER));
        assertNull(connector.channel.readOutbound());
        assertEquals(List.of(), connector.admitted);
    }

    @Test
    void refusesBytesThatWouldPrecedeTheAuthenticatedOnes() {
        End acceptor = new End(Side.ACCEPTOR, LOCAL, "requirepass secret");
        ByteBuffer bytes = ByteBuffer.allocate(10_000)
                .put(MessageWriter.marked(meet(STRANGER), Header.Mark.LOGIN))
                .put(publish())
                .put(publish().limit(100))
                .flip();
        assertThrows(LoginException.class, () -> acceptor.gate.receive(bytes));
        assertEquals(List.of(), acceptor.admitted);
    }
}
