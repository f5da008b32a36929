package io.cairn.server.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Connects {@link ChainValidator} to both providers, and verifies the host name where an engine asks for that.
 *
 * <p><i>Immutable.</i>
 */
final class PeerVerifier extends X509ExtendedTrustManager {
    /** A longer list of CA names can exceed the size of handshake message that clients accept. */
    private static final int MAX_ADVERTISED_CAS = 100;

    private final ChainValidator validator;
    private final ExpectedNames expected;

    PeerVerifier(TrustStore trust, SecurityLevel securityLevel) {
        this(new ChainValidator(trust, securityLevel), ExpectedNames.ANY);
    }

    private PeerVerifier(ChainValidator validator, ExpectedNames expected) {
        this.validator = validator;
        this.expected = expected;
    }

    /** Returns a verifier that also requires one of these names. They take the place of the host name. */
    PeerVerifier expecting(ExpectedNames names) {
        return new PeerVerifier(validator, names);
    }

    /**
     * Returns the leaf. The certificates are parsed here because Netty's own wrappers can only use the JDK's parser.
     */
    private X509Certificate validate(X509Certificate[] chain, Purpose purpose) throws CertificateException {
        List<X509Certificate> presented = new ArrayList<>();
        for (int i = 0; i < Math.min(chain.length, Certificates.MAX_CHAIN_LENGTH); i++) {
            presented.add(Certificates.parse(chain[i].getEncoded()));
        }
        if (presented.isEmpty()) {
            throw new CertificateException("the peer sent no certificate");
        }
        try {
            validator.validate(presented, purpose);
        } catch (RuntimeException e) { // Bouncy Castle reports malformed ASN.1 with several unchecked exceptions
            throw new RejectedCertificateException(presented.get(0), "the chain is malformed: " + e.getMessage(), e);
        }
        expected.check(presented.get(0));
        return presented.get(0);
    }

    /**
     * The JDK offers host name verification only as part of a trust manager, so one is built that trusts just this
     * certificate. It rejects every name with an underscore, which Docker Compose allows, so an exact match comes first.
     */
    private static void verifyHostName(X509Certificate leaf, String authType, SSLEngine engine)
            throws RejectedCertificateException {
        try {
            if (CertificateNames.hosts(leaf).stream()
                    .anyMatch(name -> !ServerName.isAddress(name) && name.equalsIgnoreCase(engine.getPeerHost()))) {
                return;
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(new CertPathTrustManagerParameters(
                    new PKIXBuilderParameters(Set.of(new TrustAnchor(leaf, null)), null)));
            ((X509ExtendedTrustManager) factory.getTrustManagers()[0])
                    .checkServerTrusted(new X509Certificate[] {leaf}, authType, engine);
        } catch (GeneralSecurityException e) {
            throw new RejectedCertificateException(leaf, String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        X509Certificate leaf = validate(chain, Purpose.SERVER);
        String identification = engine.getSSLParameters().getEndpointIdentificationAlgorithm();
        if (!expected.areSet() && identification != null && !identification.isEmpty()) {
            verifyHostName(leaf, authType, engine);
        }
    }

    /** Neither the server nor the tools use TLS sockets. */
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        validate(chain, Purpose.SERVER);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        validate(chain, Purpose.SERVER);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        validate(chain, Purpose.CLIENT);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        validate(chain, Purpose.CLIENT);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        validate(chain, Purpose.CLIENT);
    }

    /** The CAs that a certificate request names. With an empty list a client may send any certificate. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        Set<X509Certificate> trusted = validator.trust().certificates();
        return trusted.size() > MAX_ADVERTISED_CAS ? new X509Certificate[0] : trusted.toArray(X509Certificate[]::new);
    }
}
