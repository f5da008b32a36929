package io.cairn.server.tls;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.TlsDirectives;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.openssl.CertificateTrustBlock;
import org.bouncycastle.openssl.X509TrustedCertificateBlock;
import org.bouncycastle.util.io.pem.PemObject;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The contents of {@code tls-ca-cert-file}, {@code tls-ca-cert-dir} and {@code tls-crl-file}.
 *
 * <p><i>Immutable.</i>
 *
 * @param distrusted what {@code openssl x509 -addtrust} and {@code -addreject} have excluded
 * @param crls empty if revocation is not checked
 */
record TrustStore(Set<X509Certificate> certificates, Set<Distrust> distrusted, List<X509CRL> crls) {
    private static final Logger LOG = LoggerFactory.getLogger(TrustStore.class);

    record Distrust(X509Certificate certificate, Purpose purpose) {}

    static TrustStore read(Configuration configuration) {
        TrustStore store = new TrustStore(new LinkedHashSet<>(), new LinkedHashSet<>(), new ArrayList<>());
        if (!configuration.text(TlsDirectives.CA_FILE).isEmpty()) {
            PemFile file = PemFile.read(TlsDirectives.CA_FILE, configuration.path(TlsDirectives.CA_FILE));
            store.addCertificates(file);
            if (store.certificates.isEmpty()) {
                throw file.missing("a certificate");
            }
        }
        if (!configuration.text(TlsDirectives.CA_DIR).isEmpty()) {
            store.addDirectory(configuration.path(TlsDirectives.CA_DIR));
        }
        if (!configuration.text(TlsDirectives.CRL_FILE).isEmpty()) {
            store.addCrls(PemFile.read(TlsDirectives.CRL_FILE, configuration.path(TlsDirectives.CRL_FILE)));
        }
        return store;
    }

    private void addDirectory(Path directory) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, Files::isRegularFile)) {
            for (Path file : files) {
                try {
                    addCertificates(PemFile.read(TlsDirectives.CA_DIR, file));
                } catch (ConfigException e) {
                    LOG.warn("skipping a CA certificate file: {}", e.getMessage());
                }
            }
        } catch (IOException e) {
            throw PemFile.error(TlsDirectives.CA_DIR, directory, "not a readable directory");
        }
        if (certificates.isEmpty()) {
            LOG.warn(
                    "tls-ca-cert-dir contains no certificate; every peer certificate will be rejected dir={}",
                    directory);
        }
    }

    private void addCertificates(PemFile file) {
        List<X509Certificate> found = file.certificates();
        for (PemObject block : file.blocksOfType(PemFile.TRUSTED_CERTIFICATE)) {
            try {
                CertificateTrustBlock trust = new X509TrustedCertificateBlock(block.getContent()).getTrustBlock();
                for (Purpose purpose : Purpose.values()) {
                    if (trust != null && !isTrusted(trust, purpose)) {
                        distrusted.add(new Distrust(Certificates.parse(block.getContent()), purpose));
                    }
                }
            } catch (IOException | CertificateException | RuntimeException e) {
                throw file.error("cannot parse the trust settings of a certificate: " + e.getMessage());
            }
        }
        certificates.addAll(found);
    }

    private static boolean isTrusted(CertificateTrustBlock trust, Purpose purpose) {
        return !includes(trust.getProhibitions(), purpose)
                && (trust.getUses() == null || trust.getUses().isEmpty() || includes(trust.getUses(), purpose));
    }

    private static boolean includes(@Nullable Set<ASN1ObjectIdentifier> usages, Purpose purpose) {
        return usages != null
                && (usages.contains(purpose.id()) || usages.contains(KeyPurposeId.anyExtendedKeyUsage.toOID()));
    }

    private void addCrls(PemFile file) {
        for (PemObject block : file.blocksOfType("X509 CRL")) {
            X509CRL crl;
            try {
                crl = (X509CRL) CertificateFactory.getInstance("X.509")
                        .generateCRL(new ByteArrayInputStream(block.getContent()));
            } catch (CRLException | CertificateException e) {
                throw file.error("CRL " + (crls.size() + 1) + " is corrupt: " + e.getMessage());
            }
            if (crl.getNextUpdate() != null && crl.getNextUpdate().toInstant().isBefore(Certificates.now())) {
                LOG.warn(
                        "CRL has expired; all certificates of its issuer will be rejected file={} issuer={} nextUpdate={}",
                        file.path(),
                        Certificates.name(crl.getIssuerX500Principal()),
                        crl.getNextUpdate().toInstant());
            }
            crls.add(crl);
        }
        if (crls.isEmpty()) {
            throw file.missing("a CRL");
        }
    }
}
