package io.cairn.server.tls;

import io.cairn.platform.time.Clock;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.util.Properties;

/**
 * Parses certificates and links them into chains.
 *
 * <p><i>Immutable.</i>
 */
final class Certificates {
    /** Bounds the number of signatures that one peer can have us verify. */
    static final int MAX_CHAIN_LENGTH = 16;

    private Certificates() {}

    /** Initialized on first use, because that is slow. The provider is not registered with the JDK. */
    private static final class Lenient {
        static final Provider PROVIDER = new BouncyCastleProvider();
    }

    /**
     * Parses with the JDK, or with Bouncy Castle what OpenSSL accepts and the JDK does not, such as an empty subject or
     * issuer.
     */
    static X509Certificate parse(byte[] der) throws CertificateException {
        try {
            return parse(CertificateFactory.getInstance("X.509"), der);
        } catch (CertificateException strict) {
            // RFC 5280 forbids an empty issuer, but OpenSSL accepts it and the self-signed issuer of cert-manager
            // produces it. The property is set only when needed, because it also affects a program that embeds the
            // server.
            System.setProperty(Properties.X509_ALLOW_EMPTY_ISSUER_CERT, "true");
            try {
                return parse(CertificateFactory.getInstance("X.509", lenientProvider()), der);
            } catch (CertificateException e) {
                strict.addSuppressed(e);
                throw strict;
            }
        }
    }

    private static X509Certificate parse(CertificateFactory factory, byte[] der) throws CertificateException {
        try {
            if (factory.generateCertificate(new ByteArrayInputStream(der)) instanceof X509Certificate certificate
                    && certificate.getPublicKey() != null) {
                return certificate;
            }
        } catch (RuntimeException e) { // Bouncy Castle reports malformed ASN.1 with several unchecked exceptions
            throw new CertificateException(e.getMessage(), e);
        }
        throw new CertificateException("not an X.509 certificate");
    }

    static Provider lenientProvider() {
        return Lenient.PROVIDER;
    }

    /** Whether only Bouncy Castle could parse the certificate. */
    static boolean isLenient(X509Certificate certificate) {
        return certificate.getClass().getName().startsWith("org.bouncycastle.");
    }

    static byte[] encoded(Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("a parsed certificate has no encoding", e);
        }
    }

    /**
     * Follows issuers from a leaf until a root is reached or no issuer is found.
     *
     * @param first the candidates that are searched first
     * @param second searched when {@code first} has no issuer
     */
    static List<X509Certificate> chain(
            X509Certificate leaf, Collection<X509Certificate> first, Collection<X509Certificate> second) {
        List<X509Certificate> chain = new ArrayList<>(List.of(leaf));
        for (X509Certificate last = leaf; chain.size() < MAX_CHAIN_LENGTH && !isSelfSigned(last); ) {
            Optional<X509Certificate> issuer = nextIssuer(chain, first).or(() -> nextIssuer(chain, second));
            if (issuer.isEmpty()) {
                break;
            }
            last = issuer.get();
            chain.add(last);
        }
        return chain;
    }

    /** A renewed CA has several certificates with one name and key: a valid one is preferred, then a root. */
    private static Optional<X509Certificate> nextIssuer(
            List<X509Certificate> chain, Collection<X509Certificate> candidates) {
        X509Certificate last = chain.get(chain.size() - 1);
        return candidates.stream()
                .filter(candidate -> isIssuedBy(last, candidate) && !chain.contains(candidate))
                .max(Comparator.comparing(Certificates::isValidNow).thenComparing(Certificates::isSelfIssued));
    }

    private static boolean isIssuedBy(X509Certificate certificate, X509Certificate issuer) {
        if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    static boolean isSelfSigned(X509Certificate certificate) {
        return isIssuedBy(certificate, certificate);
    }

    static boolean isSelfIssued(X509Certificate certificate) {
        return certificate.getIssuerX500Principal().equals(certificate.getSubjectX500Principal());
    }

    /** The time for validity periods. It cannot be injected, because the TLS providers read the system clock too. */
    static Instant now() {
        return Clock.SYSTEM.wallInstant();
    }

    static boolean isValidNow(X509Certificate certificate) {
        Instant now = now();
        return !now.isBefore(certificate.getNotBefore().toInstant())
                && !now.isAfter(certificate.getNotAfter().toInstant());
    }

    /** The subject for a message, or the serial number if there is none. */
    static String name(X509Certificate certificate) {
        X500Principal subject = certificate.getSubjectX500Principal();
        return subject.getName().isEmpty()
                ? "serial " + certificate.getSerialNumber().toString(16)
                : name(subject);
    }

    static String name(X500Principal name) {
        return name.getName().isEmpty() ? "(empty name)" : printable(name.getName());
    }

    /** Replaces control characters, with which a peer could forge log lines. */
    static String printable(String text) {
        return text.replaceAll("\\p{Cntrl}", "?");
    }
}
