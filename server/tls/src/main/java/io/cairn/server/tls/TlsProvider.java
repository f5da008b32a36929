package io.cairn.server.tls;

import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.KeyManagerFactoryWrapper;
import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/**
 * The two TLS implementations. BoringSSL is faster; the JDK supports more key types and cipher suites.
 *
 * <p><i>Immutable.</i>
 */
enum TlsProvider {
    BORINGSSL(SslProvider.OPENSSL),
    JDK(SslProvider.JDK);

    private final SslProvider netty;

    TlsProvider(SslProvider netty) {
        this.netty = netty;
    }

    boolean isAvailable() {
        return this == JDK || OpenSsl.isAvailable();
    }

    /**
     * Those of the given suites that this provider implements and that the JDK's security properties do not disable.
     */
    List<CipherSuite> supported(List<CipherSuite> suites) {
        if (this == BORINGSSL) {
            return suites.stream()
                    .filter(suite -> suite.isTls13() || OpenSsl.isCipherSuiteAvailable(suite.openSslName()))
                    .toList();
        }
        try {
            List<String> names =
                    List.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
            return suites.stream().filter(suite -> names.contains(suite.name())).toList();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime has no TLS provider", e);
        }
    }

    /**
     * Whether a peer can authenticate with such a certificate. Netty cannot extend the signature algorithms that
     * BoringSSL offers.
     */
    boolean acceptsPeer(X509Certificate certificate) {
        PublicKey key = certificate.getPublicKey();
        if (this == JDK) {
            return !Certificates.isLenient(certificate);
        }
        return key instanceof ECKey ec
                ? ec.getParams().getOrder().bitLength() <= 384
                : key.getAlgorithm().equals("RSA");
    }

    SslContextBuilder server(Credentials credentials) {
        return SslContextBuilder.forServer(keys(credentials)).sslProvider(netty);
    }

    SslContextBuilder client(Credentials credentials) {
        return SslContextBuilder.forClient()
                .keyManager(keys(credentials))
                .sslProvider(netty)
                .endpointIdentificationAlgorithm(null);
    }

    private KeyManagerFactory keys(Credentials credentials) {
        KeyManagerFactory keys = new KeyManagerFactoryWrapper(credentials);
        // Without the cache, BoringSSL would parse the key for every handshake.
        return this == BORINGSSL ? new OpenSslCachingX509KeyManagerFactory(keys) : keys;
    }
}
