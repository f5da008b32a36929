package io.cairn.server.cluster.login;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.spec.X509EncodedKeySpec;
import javax.crypto.KDF;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The result of the X25519 key agreement of one connection, from which its proofs and keys are derived with HKDF-SHA-256.
 * The two HELLO frames are the salt, so nothing that is derived is valid on another connection.
 *
 * <p><i>Immutable.</i>
 */
final class SharedSecret {
    static final int PUBLIC_KEY_BYTES = 44;
    static final int PROOF_BYTES = 32;
    private static final String CURVE = "X25519";
    private static final String HMAC = "HmacSHA256";
    private static final String HKDF = "HKDF-SHA256";
    private static final int DERIVED_BYTES = 32;

    private final SecretKey extracted;

    /** @throws LoginException if the peer's key is invalid, or of small order */
    SharedSecret(PrivateKey own, byte[] peerKey, byte[] salt) throws LoginException {
        try {
            KeyAgreement agreement = KeyAgreement.getInstance(CURVE);
            agreement.init(own);
            agreement.doPhase(KeyFactory.getInstance(CURVE).generatePublic(new X509EncodedKeySpec(peerKey)), true);
            extracted = KDF.getInstance(HKDF)
                    .deriveKey(
                            "Generic",
                            HKDFParameterSpec.ofExtract()
                                    .addIKM(agreement.generateSecret())
                                    .addSalt(salt)
                                    .extractOnly());
        } catch (GeneralSecurityException e) {
            throw new LoginException("invalid public key", e);
        }
    }

    static KeyPair newKeys() {
        try {
            return KeyPairGenerator.getInstance(CURVE).generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime lacks " + CURVE, e);
        }
    }

    /** Returns what one side sends to prove that it knows the hash of a password. */
    byte[] proof(Side side, String passwordHash) {
        return hmac(passwordHash.getBytes(StandardCharsets.US_ASCII), derive("proof", side));
    }

    /** Returns the cipher for what one side sends. */
    FrameCipher cipher(Side side) {
        return new FrameCipher(derive("key", side));
    }

    private byte[] derive(String purpose, Side side) {
        byte[] label = ("cairn bus " + purpose + " " + side.name()).getBytes(StandardCharsets.US_ASCII);
        try {
            return KDF.getInstance(HKDF).deriveData(HKDFParameterSpec.expandOnly(extracted, label, DERIVED_BYTES));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime lacks " + HKDF, e);
        }
    }

    private static byte[] hmac(byte[] key, byte[] message) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            return mac.doFinal(message);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java runtime has " + HMAC, e);
        }
    }
}
