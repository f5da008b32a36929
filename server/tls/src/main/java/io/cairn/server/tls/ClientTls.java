package io.cairn.server.tls;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.TlsDirectives;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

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
     * @param caFile the CA file; if it and {@code caDirectory} are empty, the JDK's trust store is used
     * @param certificate the client certificate file; empty, like {@code key}, for none
     * @param isInsecure whether to accept any server certificate
     * @throws ConfigException naming the option and the file that cannot be used
     */
    public static SSLContext context(
            String caFile, String caDirectory, String certificate, String key, boolean isInsecure) throws IOException {
        try {
            return create(caFile, caDirectory, certificate, key, isInsecure);
        } catch (ConfigException e) {
            // The files are read as if they were the server's, so the message names directives.
            throw new ConfigException(String.valueOf(e.getMessage())
                    .replace(TlsDirectives.CA_FILE.name() + " ", "--cacert ")
                    .replace(TlsDirectives.CA_DIR.name() + " ", "--cacertdir ")
                    .replace(TlsDirectives.CERT_FILE.name() + " ", "--cert ")
                    .replace(TlsDirectives.KEY_FILE.name() + " ", "--key "));
        }
    }

    /**
     * Creates the engine of a connection.
     *
     * @param name the host name or IP address of the server, and its server name indication
     * @param verifiesName whether the server's certificate must be for that name
     */
    public static SSLEngine engine(SSLContext context, String name, int port, boolean verifiesName) {
        SSLEngine engine = context.createSSLEngine(name, port);
        engine.setUseClientMode(true);
        ServerName.set(engine, name);
        if (verifiesName) {
            ServerName.verify(engine);
        }
        return engine;
    }

    private static SSLContext create(
            String caFile, String caDirectory, String certificate, String key, boolean isInsecure) throws IOException {
        if (certificate.isEmpty() != key.isEmpty()) {
            throw new ConfigException("a client certificate and its key must be given together: use --cert and --key");
        }
        List<String> files = new ArrayList<>();
        name(files, TlsDirectives.CA_FILE.name(), caFile);
        name(files, TlsDirectives.CA_DIR.name(), caDirectory);
        name(files, TlsDirectives.CERT_FILE.name(), certificate);
        name(files, TlsDirectives.KEY_FILE.name(), key);
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, files.toArray(String[]::new));
        SslContextBuilder client = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
        TrustStore trust = TrustStore.read(configuration);
        if (isInsecure) {
            client.trustManager(InsecureTrustManagerFactory.INSTANCE);
        } else if (!caFile.isEmpty() || !caDirectory.isEmpty()) {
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
