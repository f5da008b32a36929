package io.cairn.server.tls;

import java.security.PublicKey;
import java.security.interfaces.RSAKey;
import java.util.Arrays;
import java.util.List;

/**
 * The cipher suites that at least one provider implements, in the order of {@code openssl ciphers DEFAULT}. The
 * constants are the IANA names.
 *
 * <p><i>Immutable.</i>
 */
enum CipherSuite {
    TLS_AES_256_GCM_SHA384(0x1302, "TLS_AES_256_GCM_SHA384"),
    TLS_CHACHA20_POLY1305_SHA256(0x1303, "TLS_CHACHA20_POLY1305_SHA256"),
    TLS_AES_128_GCM_SHA256(0x1301, "TLS_AES_128_GCM_SHA256"),
    TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384(0xC02C, "ECDHE-ECDSA-AES256-GCM-SHA384"),
    TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384(0xC030, "ECDHE-RSA-AES256-GCM-SHA384"),
    TLS_DHE_RSA_WITH_AES_256_GCM_SHA384(0x009F, "DHE-RSA-AES256-GCM-SHA384"),
    TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256(0xCCA9, "ECDHE-ECDSA-CHACHA20-POLY1305"),
    TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256(0xCCA8, "ECDHE-RSA-CHACHA20-POLY1305"),
    TLS_DHE_RSA_WITH_CHACHA20_POLY1305_SHA256(0xCCAA, "DHE-RSA-CHACHA20-POLY1305"),
    TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256(0xC02B, "ECDHE-ECDSA-AES128-GCM-SHA256"),
    TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256(0xC02F, "ECDHE-RSA-AES128-GCM-SHA256"),
    TLS_DHE_RSA_WITH_AES_128_GCM_SHA256(0x009E, "DHE-RSA-AES128-GCM-SHA256"),
    TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384(0xC024, "ECDHE-ECDSA-AES256-SHA384"),
    TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384(0xC028, "ECDHE-RSA-AES256-SHA384"),
    TLS_DHE_RSA_WITH_AES_256_CBC_SHA256(0x006B, "DHE-RSA-AES256-SHA256"),
    TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256(0xC023, "ECDHE-ECDSA-AES128-SHA256"),
    TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256(0xC027, "ECDHE-RSA-AES128-SHA256"),
    TLS_DHE_RSA_WITH_AES_128_CBC_SHA256(0x0067, "DHE-RSA-AES128-SHA256"),
    TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA(0xC00A, "ECDHE-ECDSA-AES256-SHA"),
    TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA(0xC014, "ECDHE-RSA-AES256-SHA"),
    TLS_DHE_RSA_WITH_AES_256_CBC_SHA(0x0039, "DHE-RSA-AES256-SHA"),
    TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA(0xC009, "ECDHE-ECDSA-AES128-SHA"),
    TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA(0xC013, "ECDHE-RSA-AES128-SHA"),
    TLS_DHE_RSA_WITH_AES_128_CBC_SHA(0x0033, "DHE-RSA-AES128-SHA"),
    TLS_RSA_WITH_AES_256_GCM_SHA384(0x009D, "AES256-GCM-SHA384"),
    TLS_RSA_WITH_AES_128_GCM_SHA256(0x009C, "AES128-GCM-SHA256"),
    TLS_RSA_WITH_AES_256_CBC_SHA256(0x003D, "AES256-SHA256"),
    TLS_RSA_WITH_AES_128_CBC_SHA256(0x003C, "AES128-SHA256"),
    TLS_RSA_WITH_AES_256_CBC_SHA(0x0035, "AES256-SHA"),
    TLS_RSA_WITH_AES_128_CBC_SHA(0x002F, "AES128-SHA");

    /** The suites that {@code tls-ciphersuites} selects from. */
    static final List<CipherSuite> TLS_13 =
            Arrays.stream(values()).filter(CipherSuite::isTls13).toList();

    /** The suites that {@code tls-ciphers} selects from. */
    static final List<CipherSuite> UP_TO_TLS_12 =
            Arrays.stream(values()).filter(suite -> !suite.isTls13()).toList();

    private final int id;
    private final String openSslName;

    CipherSuite(int id, String openSslName) {
        this.id = id;
        this.openSslName = openSslName;
    }

    /** The number that identifies the suite in a handshake. */
    int id() {
        return id;
    }

    String openSslName() {
        return openSslName;
    }

    boolean isTls13() {
        return !name().contains("_WITH_");
    }

    boolean hasForwardSecrecy() {
        return !name().startsWith("TLS_RSA_");
    }

    boolean hasSha1Mac() {
        return name().endsWith("_SHA");
    }

    int keyBits() {
        return name().contains("AES_128") ? 128 : 256;
    }

    /** Whether a server can use this suite with a certificate for the given key. */
    boolean isUsableWith(PublicKey key) {
        return isTls13() || name().contains("_RSA_") == key instanceof RSAKey;
    }

    /** Whether a word of an OpenSSL cipher list selects this suite. An unknown word selects nothing. */
    boolean matches(String word) {
        String name = name();
        return switch (word) {
            case "ALL", "HIGH" -> true;
            case "RSA", "kRSA" -> !hasForwardSecrecy();
            case "ECDH", "ECDHE", "EECDH", "kECDHE", "kEECDH" -> name.startsWith("TLS_ECDHE_");
            case "DH", "DHE", "EDH", "kDHE", "kEDH" -> name.startsWith("TLS_DHE_");
            case "aRSA" -> name.contains("_RSA_");
            case "ECDSA", "aECDSA" -> name.contains("_ECDSA_");
            case "AES", "FIPS" -> name.contains("_AES_");
            case "AES128" -> name.contains("_AES_128_");
            case "AES256" -> name.contains("_AES_256_");
            case "AESGCM" -> name.contains("_GCM_");
            case "CHACHA20", "CBC" -> name.contains(word);
            case "SHA", "SHA1" -> hasSha1Mac();
            case "SHA256", "SHA384" -> name.endsWith("_CBC_" + word);
            case "SSLv3" -> hasSha1Mac() && !matches("ECDHE");
            case "TLSv1", "TLSv1.0" -> hasSha1Mac() && matches("ECDHE");
            case "TLSv1.2" -> !hasSha1Mac();
            default -> word.equals(openSslName) || word.equals(name);
        };
    }
}
