package io.cairn.server.cluster.login;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * AES-256-GCM for one direction of a connection. The nonce is the number of the frame, so a frame that is repeated or
 * out of order fails like one that was changed.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
final class FrameCipher {
    private static final int TAG_BYTES = 16;
    private static final int NONCE_BYTES = 12;

    /**
     * The use after which a key must be replaced. It stays below the 128 GiB of the JDK's TLS although it is
     * checked only periodically. RFC 8446 allows AES-GCM about 360 GiB.
     */
    static final long MAX_BYTES = Long.getLong("cairn.bus.key.bytes", 120L << 30); // Tests lower it.

    private final SecretKeySpec key;
    private final Cipher cipher;
    private long frames;
    private long usedBytes;

    FrameCipher(byte[] key) {
        this.key = new SecretKeySpec(key, "AES");
        try {
            cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java runtime has AES-GCM", e);
        }
    }

    /** Consumes as many bytes as fit into one frame. */
    Frame encrypt(ByteBuffer in) {
        byte[] plain = new byte[Math.min(in.remaining(), Frame.MAX_BODY_BYTES - TAG_BYTES)];
        in.get(plain);
        try {
            return new Frame(Frame.Type.DATA, apply(Cipher.ENCRYPT_MODE, plain));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot encrypt a frame", e);
        }
    }

    ByteBuffer decrypt(Frame frame) throws LoginException {
        if (frame.body().length < TAG_BYTES) {
            throw new LoginException("truncated frame");
        }
        try {
            return ByteBuffer.wrap(apply(Cipher.DECRYPT_MODE, frame.body()));
        } catch (GeneralSecurityException e) {
            throw new LoginException("a frame was changed on its way", e);
        }
    }

    /** The bytes that the key has protected so far. */
    long usedBytes() {
        return usedBytes;
    }

    private byte[] apply(int mode, byte[] bytes) throws GeneralSecurityException {
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putLong(frames++).array();
        usedBytes += bytes.length + 2 * TAG_BYTES; // with the blocks for the padding and the tag
        cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
        return cipher.doFinal(bytes);
    }
}
