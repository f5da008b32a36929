package io.cairn.server.cluster.login;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.NamedParameterSpec;
import java.security.spec.XECPrivateKeySpec;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SharedSecretTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final String X509_PREFIX = "302a300506032b656e032100";

    /** Release 2.0.0 has computed the expected values. */
    @ParameterizedTest
    @CsvSource({
        "CONNECTOR, e03379f2eb784cbda681ddf958fa2d2288dd43ee7370f63075d7f453c29250af, 3d61cf85bca9f6718dfa476e2ee99afb7c",
        "ACCEPTOR, 3d3c54e6147fada93c4a57f96bf5fd514835b38a12f70e6599c7becf6ac6a23d, f1302ac818169790f3d09dc8e6669aca44"
    })
    void derivesTheProofsAndKeysOfThePreviousRelease(Side side, String proof, String frame) throws Exception {
        PrivateKey own = KeyFactory.getInstance("X25519")
                .generatePrivate(new XECPrivateKeySpec(NamedParameterSpec.X25519, HEX.parseHex("11".repeat(32))));
        SharedSecret secret = new SharedSecret(own, HEX.parseHex(X509_PREFIX + "22".repeat(32)), new byte[] {1, 2, 3});
        assertEquals(proof, HEX.formatHex(secret.proof(side, "hash")));
        assertEquals(
                frame,
                HEX.formatHex(secret.cipher(side)
                        .encrypt(ByteBuffer.wrap(new byte[] {4}))
                        .body()));
    }
}
