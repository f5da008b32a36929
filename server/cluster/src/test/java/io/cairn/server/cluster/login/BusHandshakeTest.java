package io.cairn.server.cluster.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Runs handshakes in memory, with frames that arrive as they were sent, twice, changed, or on another connection. */
class BusHandshakeTest {
    private static final String OLD = "0".repeat(64);
    private static final String NEW = "1".repeat(64);

    private record Known(String user, List<String> accepted) implements BusHandshake.Passwords {
        @Override
        public List<String> offered(String name) {
            return accepted;
        }
    }

    /** One side of a connection, with the frames that it has sent and the test has not taken yet. */
    private static final class End {
        final Deque<Frame> sent = new ArrayDeque<>();
        final BusHandshake login;

        End(Side side, String... passwords) {
            String id = (side == Side.CONNECTOR ? "c" : "a").repeat(40);
            login = new BusHandshake(side, id, new Known("replica", List.of(passwords)), sent::add);
        }

        boolean isConvincedBy(Frame proofs) throws LoginException {
            return Objects.requireNonNull(login.receive(proofs)).hasProved();
        }
    }

    private End connector = new End(Side.CONNECTOR, OLD);
    private End acceptor = new End(Side.ACCEPTOR, OLD);

    private void exchangeHellos() throws LoginException {
        assertNull(connector.login.receive(acceptor.sent.remove()));
        assertNull(acceptor.login.receive(connector.sent.remove()));
    }

    /** Returns whether the connector and the acceptor have proved a password. */
    private List<Boolean> shakeHands() throws LoginException {
        exchangeHellos();
        boolean first = acceptor.isConvincedBy(connector.sent.remove());
        assertTrue(acceptor.sent.isEmpty(), "the acceptor proves nothing before it admits the peer");
        acceptor.login.admit();
        boolean second = connector.isConvincedBy(acceptor.sent.remove());
        connector.login.admit();
        return List.of(first, second);
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Test
    void oneCommonPasswordSuffices() throws LoginException {
        connector = new End(Side.CONNECTOR, NEW);
        acceptor = new End(Side.ACCEPTOR, OLD, NEW);
        assertEquals(List.of(true, true), shakeHands());
    }

    @Test
    void anotherPasswordOrNoneProvesNothing() throws LoginException {
        connector = new End(Side.CONNECTOR, NEW);
        assertEquals(List.of(false, false), shakeHands());
        connector = new End(Side.CONNECTOR);
        acceptor = new End(Side.ACCEPTOR);
        assertEquals(List.of(false, false), shakeHands());
    }

    @Test
    void anAcceptorProvesNothingToAPeerThatItAdmitsWithoutAProof() throws LoginException {
        connector = new End(Side.CONNECTOR);
        exchangeHellos();
        assertFalse(acceptor.isConvincedBy(connector.sent.remove()));
        acceptor.login.admit();
        assertEquals(0, acceptor.sent.remove().body().length);
    }

    @Test
    void aRecordedHandshakeFailsOnAnotherConnection() throws LoginException {
        assertNull(connector.login.receive(acceptor.sent.remove()));
        List<Frame> recorded = List.copyOf(connector.sent);
        End later = new End(Side.ACCEPTOR, OLD);
        assertNull(later.login.receive(recorded.get(0)));
        assertFalse(later.isConvincedBy(recorded.get(1)));
        assertNull(acceptor.login.receive(recorded.get(0)));
        assertTrue(acceptor.isConvincedBy(recorded.get(1)));
    }

    @Test
    void reflectedFramesProveNothing() throws LoginException {
        assertNull(connector.login.receive(connector.sent.remove()));
        assertFalse(connector.isConvincedBy(connector.sent.remove()));
    }

    @Test
    void aRelayWithItsOwnKeysCannotPassAProofOn() throws LoginException {
        End asAcceptor = new End(Side.ACCEPTOR);
        End asConnector = new End(Side.CONNECTOR);
        assertNull(connector.login.receive(asAcceptor.sent.remove()));
        assertNull(acceptor.login.receive(asConnector.sent.remove()));
        assertFalse(acceptor.isConvincedBy(connector.sent.getLast()));
    }

    @Test
    void dataIsUnreadableAndArrivesOnlyOnceAndInOneDirection() throws LoginException {
        shakeHands();
        connector.login.send(bytes("a message"));
        Frame frame = connector.sent.remove();
        assertFalse(new String(frame.body(), StandardCharsets.ISO_8859_1).contains("message"));
        assertEquals(bytes("a message"), acceptor.login.decrypt(frame));
        assertThrows(LoginException.class, () -> acceptor.login.decrypt(frame));
        assertThrows(LoginException.class, () -> connector.login.decrypt(frame));
    }

    @Test
    void bothSidesCountTheUseOfAKey() throws LoginException {
        assertFalse(connector.login.needsNewKeys());
        shakeHands();
        for (int sent = 0; sent < 3; sent++) {
            assertFalse(connector.login.hasUsedAKeyFor(3000) || acceptor.login.hasUsedAKeyFor(3000));
            connector.login.send(ByteBuffer.allocate(1000));
            acceptor.login.decrypt(connector.sent.remove());
        }
        assertTrue(connector.login.hasUsedAKeyFor(3000) && acceptor.login.hasUsedAKeyFor(3000));
        assertFalse(connector.login.needsNewKeys());
    }

    @Test
    void refusesAPublicKeyThatMakesTheSecretKnown() {
        byte[] hello = acceptor.sent.remove().body().clone();
        Arrays.fill(hello, 52, 84, (byte) 0);
        assertThrows(LoginException.class, () -> connector.login.receive(new Frame(Frame.Type.HELLO, hello)));
    }

    @Seeded(runs = 10)
    void readsLongMessagesInAnyChunking(long seed) throws LoginException {
        Random random = new Random(seed);
        shakeHands();
        byte[] message = new byte[random.nextInt(4 * Frame.MAX_BODY_BYTES)];
        random.nextBytes(message);
        connector.login.send(ByteBuffer.wrap(message));
        ByteBuffer received = ByteBuffer.allocate(message.length);
        for (Frame frame : read(encode(connector.sent), random)) {
            received.put(acceptor.login.decrypt(frame));
        }
        assertEquals(ByteBuffer.wrap(message), received.flip());
    }

    /** Whatever is changed in the connector's stream, the acceptor fails cleanly, or receives no data with a proof. */
    @Seeded(runs = 200)
    void survivesCorruptInput(long seed) throws LoginException {
        Random random = new Random(seed);
        assertNull(connector.login.receive(acceptor.sent.remove()));
        connector.login.admit();
        connector.login.send(bytes("a message"));
        byte[] stream = encode(connector.sent);
        int at = random.nextInt(4) == 0 ? random.nextInt(Frame.HEAD_BYTES) : random.nextInt(stream.length);
        stream[at] = (byte) (stream[at] ^ (1 + random.nextInt(255)));
        assertFalse(isAuthentic(stream, random));
    }

    private boolean isAuthentic(byte[] stream, Random random) {
        try {
            BusHandshake.Peer peer = null;
            for (Frame frame : read(stream, random)) {
                if (frame.type() == Frame.Type.REFUSAL) {
                    return BusRefusal.of(frame).code().isEmpty();
                } else if (peer == null) {
                    peer = acceptor.login.receive(frame);
                } else {
                    acceptor.login.admit();
                    return acceptor.login.decrypt(frame).hasRemaining() && peer.hasProved();
                }
            }
            return false;
        } catch (LoginException e) {
            return false; // The connection is closed.
        }
    }

    private static byte[] encode(Deque<Frame> frames) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        frames.forEach(frame -> out.writeBytes(frame.encode().array()));
        return out.toByteArray();
    }

    private static List<Frame> read(byte[] stream, Random random) throws LoginException {
        FrameReader reader = new FrameReader();
        List<Frame> frames = new ArrayList<>();
        for (int at = 0; at < stream.length; ) {
            int bytes = Math.min(stream.length - at, 1 + random.nextInt(random.nextBoolean() ? 4 : 4_000));
            ByteBuffer chunk = ByteBuffer.wrap(stream, at, bytes);
            for (Frame frame = reader.next(chunk); frame != null; frame = reader.next(chunk)) {
                frames.add(frame);
            }
            at += bytes;
        }
        return frames;
    }
}
