package io.cairn.server.tls;

import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A private key and its certificate chain. As a key manager it presents them to every peer, like OpenSSL, whichever CAs
 * the peer lists.
 *
 * <p><i>Immutable.</i>
 */
final class Credentials extends X509ExtendedKeyManager {
    private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);
    private static final String ALIAS = "key";

    private final PrivateKey key;
    private final List<X509Certificate> chain;

    private Credentials(PrivateKey key, List<X509Certificate> chain) {
        this.key = key;
        this.chain = chain;
    }

    /**
     * Reads the files that the directives name. The chain is put in order, without duplicates, and completed from the
     * trust store.
     */
    static Credentials read(
            Configuration configuration, Directive certFile, Directive keyFile, Directive password, TrustStore trust) {
        PemFile file = PemFile.read(certFile, configuration.path(certFile));
        List<X509Certificate> certificates = file.certificates();
        if (certificates.isEmpty()) {
            throw file.missing("a certificate");
        }
        PemFile keys = PemFile.read(keyFile, configuration.path(keyFile));
        PrivateKey key = PrivateKeys.read(keys, configuration.text(password));
        X509Certificate leaf = certificates.stream()
                .filter(certificate -> matches(keys, key, certificate))
                .findFirst()
                .orElseThrow(() -> keys.error("the private key does not match the certificate in " + certFile.name()
                        + " (" + Certificates.name(certificates.get(0)) + ")"));
        if (!Certificates.isValidNow(leaf)) {
            LOG.warn(
                    "TLS certificate is expired or not yet valid; peers will reject it file={} notBefore={} notAfter={}",
                    file.path(),
                    leaf.getNotBefore().toInstant(),
                    leaf.getNotAfter().toInstant());
        }
        List<X509Certificate> intermediates = trust.certificates().stream()
                .filter(ca -> !Certificates.isSelfIssued(ca) && Certificates.isValidNow(ca))
                .toList();
        Set<X509Certificate> chain = new LinkedHashSet<>(Certificates.chain(leaf, certificates, intermediates));
        chain.addAll(certificates); // the rest may be cross-signed alternatives that some peers need
        return new Credentials(key, List.copyOf(chain));
    }

    private static boolean matches(PemFile file, PrivateKey key, X509Certificate certificate) {
        if (key instanceof RSAKey rsa) {
            return certificate.getPublicKey() instanceof RSAKey other
                    && rsa.getModulus().equals(other.getModulus());
        }
        byte[] message = {1, 2, 3};
        Signature algorithm;
        byte[] signature;
        try {
            algorithm = Signature.getInstance(key instanceof ECKey ? "SHA256withECDSA" : "EdDSA");
            algorithm.initSign(key);
            algorithm.update(message);
            signature = algorithm.sign();
        } catch (GeneralSecurityException e) {
            throw file.error("cannot sign with the private key (" + e.getMessage()
                    + "); the supported curves are P-256, P-384, P-521, Ed25519 and Ed448");
        }
        try {
            algorithm.initVerify(certificate.getPublicKey());
            algorithm.update(message);
            return algorithm.verify(signature);
        } catch (GeneralSecurityException e) {
            return false; // a key of another type or curve
        }
    }

    X509Certificate certificate() {
        return chain.get(0);
    }

    /** The CA certificates that are presented with the certificate. */
    List<X509Certificate> issuers() {
        return chain.subList(1, chain.size());
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return chain.toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return key;
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[] {ALIAS};
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return new String[] {ALIAS};
    }

    @Override
    public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return ALIAS;
    }

    @Override
    public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return ALIAS;
    }

    @Override
    public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return ALIAS;
    }

    @Override
    public String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
        return ALIAS;
    }
}
