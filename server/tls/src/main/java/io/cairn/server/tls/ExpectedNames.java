package io.cairn.server.tls;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.TlsDirectives;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The names of {@code tls-expected-peer-name}, one of which the certificate of another server must have. They tell a node
 * from the other holders of a certificate from the same CA.
 *
 * <p><i>Immutable.</i>
 */
record ExpectedNames(List<String> names) {
    /** Accepts every certificate. */
    static final ExpectedNames ANY = new ExpectedNames(List.of());

    static ExpectedNames read(Configuration configuration) {
        String text = configuration.text(TlsDirectives.EXPECTED_PEER_NAME);
        if (text.isEmpty()) {
            return ANY;
        }
        if (text.isBlank()) {
            throw new ConfigException("tls-expected-peer-name needs at least one name, or an empty value");
        }
        return new ExpectedNames(List.of(text.strip().split("\\s+")));
    }

    boolean areSet() {
        return !names.isEmpty();
    }

    void check(X509Certificate leaf) throws CertificateException {
        if (areSet()) {
            List<String> hosts = CertificateNames.hosts(leaf);
            if (hosts.stream().noneMatch(host -> names.stream().anyMatch(name -> matches(host, name)))) {
                throw new RejectedCertificateException(
                        leaf, "its names " + hosts + " match no name in tls-expected-peer-name");
            }
        }
    }

    /** A wildcard stands for exactly one label, the first of at least three. */
    static boolean matches(String certified, String expected) {
        int dot = expected.indexOf('.');
        return certified.equalsIgnoreCase(expected)
                || (dot > 0
                        && expected.lastIndexOf('.') > dot
                        && certified.equalsIgnoreCase("*" + expected.substring(dot)));
    }
}
