package io.cairn.testing.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A CA for tests, which issues certificates and CRLs. All keys are P-256, because those are generated quickly.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class TestAuthority {
    private final X500Name name;
    private final KeyPair keys;
    private final byte[] certificate;
    private long serial = 1;

    /** A CA with a self-signed certificate. */
    public TestAuthority(String name) throws GeneralSecurityException {
        this(name, Duration.ofDays(9));
    }

    /** A CA whose certificate expires at the given offset from now. */
    public TestAuthority(String name, Duration until) throws GeneralSecurityException {
        this.name = name(name);
        keys = keys();
        certificate = certificate(
                name,
                keys.getPublic(),
                Duration.ofDays(-9),
                until,
                Extension.basicConstraints,
                new BasicConstraints(true));
    }

    /** An intermediate CA. */
    public TestAuthority(String name, TestAuthority issuer) throws GeneralSecurityException {
        this.name = name(name);
        keys = keys();
        certificate = issuer.certificate(
                name,
                keys.getPublic(),
                Duration.ofDays(-9),
                Duration.ofDays(9),
                Extension.basicConstraints,
                new BasicConstraints(true));
    }

    /** The serial number of the last certificate that it issued. */
    public long lastSerial() {
        return serial;
    }

    /** A certificate with its key. */
    public record Issued(byte[] certificate, PrivateKey key, long serial) {
        /** The certificate in PEM. */
        public String pem() {
            return TestAuthority.pem("CERTIFICATE", certificate);
        }

        /** The key in PEM. */
        public String keyPem() {
            return TestAuthority.pem("PRIVATE KEY", key.getEncoded());
        }
    }

    private static KeyPair keys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    /** Issues a certificate for 127.0.0.1 and localhost that is valid now. */
    public Issued issue(String subject) throws GeneralSecurityException {
        return issue(subject, Duration.ofDays(-1), Duration.ofDays(1), "localhost", null);
    }

    /** Issues a certificate with the given names. The validity period is relative to now. */
    public Issued issue(String subject, Duration from, Duration until, String host, @Nullable String uri)
            throws GeneralSecurityException {
        KeyPair own = keys();
        List<GeneralName> names = new ArrayList<>(List.of(new GeneralName(GeneralName.dNSName, host)));
        if (host.equals("localhost")) {
            names.add(new GeneralName(GeneralName.iPAddress, "127.0.0.1"));
        }
        if (uri != null) {
            names.add(new GeneralName(GeneralName.uniformResourceIdentifier, uri));
        }
        GeneralNames alternative = new GeneralNames(names.toArray(GeneralName[]::new));
        byte[] issued =
                certificate(subject, own.getPublic(), from, until, Extension.subjectAlternativeName, alternative);
        return new Issued(issued, own.getPrivate(), serial);
    }

    private byte[] certificate(
            String subject,
            PublicKey key,
            Duration from,
            Duration until,
            ASN1ObjectIdentifier extension,
            ASN1Encodable value)
            throws GeneralSecurityException {
        try {
            return new JcaX509v3CertificateBuilder(
                            name, BigInteger.valueOf(++serial), fromNow(from), fromNow(until), name(subject), key)
                    .addExtension(extension, extension.equals(Extension.basicConstraints), value)
                    .build(signer())
                    .getEncoded();
        } catch (IOException | OperatorCreationException e) {
            throw new GeneralSecurityException(e);
        }
    }

    /** A CRL in PEM, whose next update is at the given offset from now. */
    public String revoked(Duration until, long... serials) throws GeneralSecurityException {
        X509v2CRLBuilder crl = new X509v2CRLBuilder(name, fromNow(Duration.ofDays(-3))).setNextUpdate(fromNow(until));
        for (long each : serials) {
            crl.addCRLEntry(BigInteger.valueOf(each), fromNow(Duration.ofDays(-2)), CRLReason.keyCompromise);
        }
        try {
            return pem("X509 CRL", crl.build(signer()).getEncoded());
        } catch (IOException | OperatorCreationException e) {
            throw new GeneralSecurityException(e);
        }
    }

    private ContentSigner signer() throws OperatorCreationException {
        return new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate());
    }

    private static Date fromNow(Duration offset) {
        return Date.from(Instant.now().plus(offset));
    }

    private static X500Name name(String commonName) {
        return new X500NameBuilder().addRDN(BCStyle.CN, commonName).build();
    }

    public static String pem(String label, byte[] content) {
        return "-----BEGIN " + label + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content) + "\n-----END " + label
                + "-----\n";
    }

    /** The CA's own certificate in PEM. */
    public String pem() {
        return pem("CERTIFICATE", certificate);
    }

    /** Writes {@code fileName.crt}, {@code fileName.key} and {@code ca.crt}. */
    public void write(Path directory, String fileName, Issued issued) throws IOException {
        Files.writeString(directory.resolve("ca.crt"), pem());
        Files.writeString(directory.resolve(fileName + ".crt"), issued.pem());
        Files.writeString(directory.resolve(fileName + ".key"), issued.keyPem());
    }

    /** The directives that name those files, for Cairn or Redis. */
    public static List<String> directives(Path directory, String fileName) {
        return List.of(
                "--tls-cert-file",
                directory.resolve(fileName + ".crt").toString(),
                "--tls-key-file",
                directory.resolve(fileName + ".key").toString(),
                "--tls-ca-cert-file",
                directory.resolve("ca.crt").toString());
    }
}
