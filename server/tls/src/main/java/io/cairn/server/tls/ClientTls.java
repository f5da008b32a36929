package io.cairn.server.tls;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.TlsDirectives;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;

/**
 * TLS for the command-line tools, which are clients and need no certificate of their own.
 *
 * <p><i>Immutable.</i>
 */
public final class ClientTls {
    private ClientTls() {}

    /**
     * Creates the context for TLS connections.
     *
     * @param caFile the CA file; empty for the JDK's trust store
     * @param certificate the client certificate file; empty, like {@code key}, for none
     * @throws ConfigException naming the file that cannot be used
     */
    public static SSLContext context(String caFile, String certificate, String key) throws IOException {
        if (certificate.isEmpty() != key.isEmpty()) {
            throw new ConfigException("a client certificate and its key must be given together");
        }
        List<String> files = new ArrayList<>();
        name(files, TlsDirectives.CA_FILE.name(), caFile);
        name(files, TlsDirectives.CERT_FILE.name(), certificate);
        name(files, TlsDirectives.KEY_FILE.name(), key);
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, files.toArray(String[]::new));
        SslContextBuilder client = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
        TrustStore trust = TrustStore.read(configuration);
        if (!caFile.isEmpty()) {
            // The tools have no option for the security level, so only the minimums of the JDK apply.
            client.trustManager(new PeerVerifier(trust, new SecurityLevel(0)));
        }
        if (!certificate.isEmpty()) {
            Credentials own = Credentials.read(
                    configuration, TlsDirectives.CERT_FILE, TlsDirectives.KEY_FILE, TlsDirectives.KEY_PASS, trust);
            client.keyManager(own);
        }
        return ((JdkSslContext) client.endpointIdentificationAlgorithm(null).build()).context();
    }

    private static void name(List<String> files, String directive, String file) {
        if (!file.isEmpty()) {
            files.addAll(
                    List.of("--" + directive, Path.of(file).toAbsolutePath().toString()));
        }
    }
}
