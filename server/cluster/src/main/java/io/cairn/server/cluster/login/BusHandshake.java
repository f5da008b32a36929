package io.cairn.server.cluster.login;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The handshake of one bus connection, and the encryption of what follows it. Each side names its replication user, and
 * the other proves the passwords that it knows for that user.
 *
 * <pre>
 *   connector                                    acceptor
 *   a heartbeat that asks for a login   ----&gt;
 *                                       &lt;----    HELLO
 *   HELLO, PROOFS                       ----&gt;
 *                                       &lt;----    PROOFS, only if it admits the connector
 *   DATA                                &lt;---&gt;    DATA
 * </pre>
 *
 * <p>A proof is an HMAC, keyed with the hash of a password, of a value from an ephemeral key agreement. Therefore:
 *
 * <ul>
 *   <li>The password is never sent, and an eavesdropper gets nothing against which it could test guesses offline.
 *   <li>Neither does a connector that knows no accepted password. If it is admitted nevertheless, the acceptor proves only
 *       the passwords that the connector has proved itself.
 *   <li>A proof is valid only for one side of one connection, so it can be neither replayed nor reflected.
 *   <li>A relay that replaces the public keys invalidates the proofs. One that does not can neither read nor change the
 *       messages.
 * </ul>
 *
 * <p>The connector has to prove first. Any server at an address that a node connects to can therefore test guesses
 * offline, against the {@linkplain Passwords#offered passwords of replication}. A peer that is admitted without a
 * login can make the node connect to it. Long random passwords or TLS on the bus protect against that.
 *
 * <p>A server stores only the hashes of passwords, so the hash suffices for a login.
 *
 * <p>The secrets are derived with HKDF from the X25519 agreement and both messages. The encryption is needed because
 * addresses may be translated, and so cannot rule out a relay.
 *
 * <p>All messages after the handshake are encrypted with AES-GCM. Each side proves every password that it knows, so a
 * rotation needs only one common password.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
public final class BusHandshake {
    /** The first protocol number that has the login. */
    public static final int PROTOCOL = 2;

    /** The first protocol number with which a connector also asks for the login over TLS. */
    public static final int TLS_PROTOCOL = 3;

    private static final int ID_BYTES = 40;
    private static final int USER_AT = ID_BYTES + SharedSecret.PUBLIC_KEY_BYTES;
    private static final int MAX_USER_BYTES = 1024;
    private static final int MAX_PROOFS = 16;

    /**
     * The passwords of a node, each as its SHA-256 hash in hexadecimal.
     *
     * <p><i>Thread-safe.</i>
     */
    public interface Passwords {
        /** Returns the name of the replication user. */
        String user();

        /** Returns the passwords of which a peer must prove one. */
        List<String> accepted();

        /** Returns the passwords that a peer with this replication user may accept, the most likely one first. */
        List<String> offered(String user);
    }

    /**
     * The outcome of a handshake.
     *
     * <p><i>Immutable.</i>
     *
     * @param id the node ID that the peer claims
     */
    public record Peer(String id, boolean hasProved) {}

    private final Side side;
    private final Passwords passwords;
    private final Consumer<Frame> out;
    private final KeyPair keys = SharedSecret.newKeys();
    private final byte[] hello;
    private Frame.Type expected = Frame.Type.HELLO;
    private String peerId = "";
    private String peerUser = "";
    private List<String> answer = List.of(); // the passwords that an acceptor proves
    private @Nullable SharedSecret secret;
    private @Nullable FrameCipher sending;
    private @Nullable FrameCipher receiving;

    /** Starts a handshake by sending a HELLO to {@code out}, which takes all frames for the peer. */
    public BusHandshake(Side side, String ownId, Passwords passwords, Consumer<Frame> out) {
        this.side = side;
        this.passwords = passwords;
        this.out = out;
        byte[] user = passwords.user().getBytes(StandardCharsets.UTF_8);
        hello = concat(
                ownId.getBytes(StandardCharsets.ISO_8859_1),
                keys.getPublic().getEncoded(),
                Arrays.copyOf(user, Math.min(user.length, MAX_USER_BYTES)));
        out.accept(new Frame(Frame.Type.HELLO, hello));
    }

    /** Handles a frame of the handshake, and returns the outcome after the last one; otherwise null. */
    public @Nullable Peer receive(Frame frame) throws LoginException {
        if (frame.type() != expected || expected == Frame.Type.DATA) {
            throw unexpected(frame);
        }
        if (expected == Frame.Type.HELLO) {
            agree(frame.body());
            expected = Frame.Type.PROOFS;
            if (side == Side.CONNECTOR) {
                prove(passwords.offered(peerUser));
            }
            return null;
        }
        expected = Frame.Type.DATA;
        boolean hasProved = !proved(passwords.accepted(), frame.body()).isEmpty();
        if (side == Side.ACCEPTOR) {
            List<String> offered = passwords.offered(peerUser);
            answer = hasProved ? offered : proved(offered, frame.body());
        }
        return new Peer(peerId, hasProved);
    }

    /** Completes the handshake with a peer that is admitted, with or without a proof. */
    public void admit() {
        if (side == Side.ACCEPTOR) {
            prove(answer);
        }
        sending = secret().cipher(side);
        receiving = secret().cipher(side.other());
    }

    /** Encrypts and sends bytes for an admitted peer. */
    public void send(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            out.accept(Objects.requireNonNull(sending).encrypt(bytes));
        }
    }

    /** Whether a key has been used so much that the connection must be opened again, which agrees on new keys. */
    public boolean needsNewKeys() {
        return hasUsedAKeyFor(FrameCipher.MAX_BYTES);
    }

    boolean hasUsedAKeyFor(long bytes) {
        return sending != null && receiving != null && Math.max(sending.usedBytes(), receiving.usedBytes()) >= bytes;
    }

    /** Returns the bytes that an admitted peer has sent in a frame. */
    public ByteBuffer decrypt(Frame frame) throws LoginException {
        if (frame.type() != Frame.Type.DATA) {
            throw unexpected(frame);
        }
        return Objects.requireNonNull(receiving).decrypt(frame);
    }

    private LoginException unexpected(Frame frame) {
        return new LoginException("frame of type " + frame.type() + ", expected " + expected);
    }

    private void agree(byte[] other) throws LoginException {
        if (other.length < USER_AT || other.length > USER_AT + MAX_USER_BYTES) {
            throw new LoginException("HELLO of " + other.length + " bytes");
        }
        peerId = new String(other, 0, ID_BYTES, StandardCharsets.ISO_8859_1);
        peerUser = new String(other, USER_AT, other.length - USER_AT, StandardCharsets.UTF_8);
        byte[] first = side == Side.ACCEPTOR ? hello : other;
        byte[] second = side == Side.ACCEPTOR ? other : hello;
        byte[] length = ByteBuffer.allocate(Integer.BYTES).putInt(first.length).array();
        secret = new SharedSecret(
                keys.getPrivate(), Arrays.copyOfRange(other, ID_BYTES, USER_AT), concat(length, first, second));
    }

    private void prove(List<String> hashes) {
        byte[][] proofs = hashes.stream()
                .limit(MAX_PROOFS)
                .map(hash -> secret().proof(side, hash))
                .toArray(byte[][]::new);
        out.accept(new Frame(Frame.Type.PROOFS, concat(proofs)));
    }

    /** Returns those of the hashes that the peer has proved. */
    private List<String> proved(List<String> hashes, byte[] proofs) throws LoginException {
        int size = SharedSecret.PROOF_BYTES;
        if (proofs.length % size != 0 || proofs.length > MAX_PROOFS * size) {
            throw new LoginException("PROOFS of " + proofs.length + " bytes");
        }
        List<String> proved = new ArrayList<>();
        for (String hash : hashes) {
            byte[] right = secret().proof(side.other(), hash);
            for (int at = 0; at < proofs.length; at += size) {
                if (MessageDigest.isEqual(right, Arrays.copyOfRange(proofs, at, at + size))) {
                    proved.add(hash);
                }
            }
        }
        return proved;
    }

    private SharedSecret secret() {
        return Objects.requireNonNull(secret, "the peer has sent no HELLO");
    }

    private static byte[] concat(byte[]... parts) {
        ByteBuffer all = ByteBuffer.allocate(
                Arrays.stream(parts).mapToInt(part -> part.length).sum());
        for (byte[] part : parts) {
            all.put(part);
        }
        return all.array();
    }
}
