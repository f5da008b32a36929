package io.cairn.server.cluster.service;

import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.Header;
import io.cairn.server.cluster.bus.MemberNote;
import io.cairn.server.cluster.bus.MessageReader;
import io.cairn.server.cluster.bus.MessageReader.NoBusException;
import io.cairn.server.cluster.bus.MessageWriter;
import io.cairn.server.cluster.login.BusHandshake;
import io.cairn.server.cluster.login.BusRefusal;
import io.cairn.server.cluster.login.Frame;
import io.cairn.server.cluster.login.FrameReader;
import io.cairn.server.cluster.login.LoginException;
import io.cairn.server.cluster.login.Side;
import io.cairn.server.tls.Tls;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link BusAdmission} to one connection, and runs its {@link BusHandshake}. No message of the peer reaches the state
 * machine before the peer is admitted.
 *
 * <p>A connector does not know yet what its peer is. It therefore asks for a login with a mark in its first PING or MEET,
 * and holds all other messages. Redis, Valkey and earlier releases ignore the mark and answer as usual. A node that knows it
 * discards that heartbeat, which anybody could have changed, and receives it again after the login.
 *
 * <pre>
 *   OPENING --the peer's first message--&gt; PLAIN
 *           \--the mark, or a HELLO--&gt; LOGGING_IN --&gt; ENCRYPTED          any state --&gt; REFUSED
 * </pre>
 *
 * <p><i>Confined to the {@code bus} thread</i>, except for {@link #heldBytes}.
 */
final class BusGate {
    private enum State {
        OPENING,
        PLAIN,
        LOGGING_IN,
        ENCRYPTED,
        REFUSED
    }

    private final BusAdmission admission;
    private final Channel channel;
    private final Side side;
    private final MessageReader reader;
    private final FrameReader frames = new FrameReader();
    private final InetSocketAddress remote;
    private final List<String> initialPasswords;
    private final boolean hasCertificate;
    private final boolean hasTrustedCertificate;
    private final List<ByteBuffer> held = new ArrayList<>();
    private final AtomicLong heldBytes = new AtomicLong();
    private State state = State.OPENING;
    private @Nullable BusHandshake login;
    private @Nullable ByteBuffer opener;
    private boolean isHolding;
    private boolean hasLoggedIn;
    private boolean hasFailedLogin;
    private boolean hasReceived;
    private boolean isFramed;
    private boolean isRecorded;
    private int peerProtocol;
    private int peerBusPort;

    /** Guards a connection that has just been established, and whose messages {@code reader} decodes. */
    BusGate(BusAdmission admission, Channel channel, Side side, MessageReader reader) {
        this.admission = admission;
        this.channel = channel;
        this.side = side;
        this.reader = reader;
        remote = (InetSocketAddress) channel.remoteAddress();
        peerBusPort = remote.getPort();
        initialPasswords = admission.requiredPasswords();
        hasCertificate =
                Tls.isOn(channel); // The bus always requires one, and the handshake verifies the expected name.
        hasTrustedCertificate = hasCertificate && admission.trustsCertificates();
        hasLoggedIn = hasTrustedCertificate;
        // A trusted certificate does not spare the login, because the peer may not expect a name yet.
        isHolding = side == Side.CONNECTOR && admission.asksForLogin(isLocal());
    }

    /** Sends a serialized message, or holds it until the peer is admitted. */
    void send(BusMessage.Type type, ByteBuffer message) {
        if (isHolding) {
            held.add(message);
            heldBytes.addAndGet(message.remaining());
            if (opener == null && (type == BusMessage.Type.PING || type == BusMessage.Type.MEET)) {
                opener = message;
                ByteBuffer request = MessageWriter.marked(message, Header.Mark.LOGIN);
                MemberNote.eraseUsersDigest(request); // The peer could test guesses of passwords against it.
                channel.writeAndFlush(Unpooled.wrappedBuffer(request));
            }
        } else {
            write(message);
        }
    }

    private void write(ByteBuffer message) {
        if (state == State.ENCRYPTED) {
            login().send(message);
        } else if (state != State.REFUSED) {
            channel.writeAndFlush(Unpooled.wrappedBuffer(message));
        }
    }

    long heldBytes() {
        return heldBytes.get();
    }

    /** Consumes the next bytes from the peer. */
    void receive(ByteBuffer in) throws NoBusException, LoginException {
        if (!hasReceived && in.hasRemaining()) {
            hasReceived = true;
            isFramed = side == Side.CONNECTOR && Frame.startsWith(in.get(in.position()));
        }
        if (isFramed) {
            for (Frame frame = frames.next(in); frame != null && state != State.REFUSED; frame = frames.next(in)) {
                handle(frame);
            }
        } else if (state != State.REFUSED) {
            reader.receive(in);
            if (isFramed && reader.isWithinMessage()) { // These bytes would become a part of an authenticated message.
                throw new LoginException("data follows the request for a login");
            }
        }
    }

    private void handle(Frame frame) throws NoBusException, LoginException {
        if (frame.type() == Frame.Type.REFUSAL) {
            recordRefusal(BusRefusal.of(frame), true);
            state = State.REFUSED;
            channel.close();
        } else if (state == State.ENCRYPTED) {
            reader.receive(login().decrypt(frame));
        } else {
            if (state == State.OPENING) {
                if (opener == null) {
                    throw new LoginException("this node has not asked for a login");
                }
                beginLogin();
            }
            BusHandshake.Peer peer = login().receive(frame);
            if (peer != null) {
                endLogin(peer);
            }
        }
    }

    private void beginLogin() {
        state = State.LOGGING_IN;
        isFramed = true;
        login = new BusHandshake(
                side,
                admission.control().topology().myself().id(),
                admission.passwords(),
                frame -> channel.writeAndFlush(Unpooled.wrappedBuffer(frame.encode())));
    }

    private void endLogin(BusHandshake.Peer peer) {
        hasLoggedIn |= peer.hasProved();
        if (!refuses(refusalOf(peer.id()))) {
            login().admit();
            state = State.ENCRYPTED;
            release();
        }
    }

    /** Returns whether a message may reach the state machine. Without a login, that depends on the sender that it names. */
    boolean admits(BusMessage message) {
        if (state == State.LOGGING_IN || state == State.REFUSED) {
            return false;
        }
        Header header = message.header();
        peerProtocol = header.protocol();
        if (side == Side.ACCEPTOR) {
            peerBusPort = header.busPort();
            if (state == State.OPENING && knowsLogin() && header.marks().contains(Header.Mark.LOGIN)) {
                beginLogin();
                return false;
            }
        }
        BusRefusal refusal = refusalOf(header.sender());
        return !refuses(refusal == null && admission.isUnrelated(message) ? BusRefusal.UNRELATED : refusal);
    }

    /** Must be called when the state machine has handled an admitted message, which may have made its sender a member. */
    void delivered(String sender) {
        if (state == State.OPENING) {
            state = State.PLAIN;
            held.remove(opener); // The peer has already answered it.
            release();
        }
        if (!isRecorded && admission.control().machine().recordLogin(sender, hasLoggedIn && canAlwaysLogIn())) {
            isRecorded = true;
            admission.refused().remove(peerAddress());
        }
    }

    /** Returns whether a peer that has logged in here can also do so on the connections that it opens. */
    private boolean canAlwaysLogIn() {
        return !hasCertificate || hasTrustedCertificate || peerProtocol >= BusHandshake.TLS_PROTOCOL;
    }

    /** Returns whether the messages of this sender will be admitted, so that large ones are worth their memory. */
    boolean trusts(String sender) {
        return state != State.LOGGING_IN && state != State.REFUSED && refusalOf(sender) == null;
    }

    /**
     * Returns whether a new connection might have the login that this one lacks, because the passwords have changed, or
     * whether its keys are used up.
     */
    boolean shouldLogInAgain() {
        if (login != null && login.needsNewKeys()) {
            return true;
        }
        if (hasLoggedIn || !knowsLogin()) {
            return false;
        }
        List<String> passwords = admission.requiredPasswords();
        return !passwords.isEmpty() && !passwords.equals(initialPasswords);
    }

    private void release() {
        isHolding = false;
        held.forEach(this::write);
        held.clear();
        heldBytes.set(0);
    }

    private @Nullable BusRefusal refusalOf(String id) {
        BusRefusal refusal = hasLoggedIn ? null : admission.refusalWithoutLogin(id, isLocal(), hasCertificate);
        return refusal == BusRefusal.NO_LOGIN && login != null ? BusRefusal.WRONG_PASSWORD : refusal;
    }

    /** Closes the connection if there is a reason, and tells that to a peer that can read a frame at this point. */
    private boolean refuses(@Nullable BusRefusal reason) {
        if (reason == null) {
            return false;
        }
        recordRefusal(reason, false);
        if (isFramed || (state == State.OPENING && side == Side.ACCEPTOR && knowsLogin())) {
            channel.writeAndFlush(Unpooled.wrappedBuffer(reason.frame().encode()));
        }
        state = State.REFUSED;
        channel.close();
        return true;
    }

    private void recordRefusal(BusRefusal reason, boolean isByPeer) {
        admission.refused().add(peerAddress(), reason, isByPeer);
        hasFailedLogin = reason != BusRefusal.UNRELATED;
    }

    /** Returns whether either side has refused the other for a wrong or missing password. */
    boolean hasFailedLogin() {
        return hasFailedLogin;
    }

    private boolean knowsLogin() {
        return peerProtocol >= BusHandshake.PROTOCOL;
    }

    private boolean isLocal() {
        return remote.getAddress().isLoopbackAddress();
    }

    private String peerAddress() {
        return remote.getAddress().getHostAddress() + ":" + peerBusPort;
    }

    private BusHandshake login() {
        return Objects.requireNonNull(login, "the connection has no login");
    }
}
