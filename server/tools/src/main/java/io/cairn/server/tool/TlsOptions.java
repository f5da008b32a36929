package io.cairn.server.tool;

import io.cairn.server.tls.ClientTls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The TLS options of redis-cli. Unlike there, the host name in the server's certificate is verified too. */
final class TlsOptions {
    @Option(names = "--tls", description = "Connect with TLS")
    private boolean isEnabled;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "CA certificates to verify the server with. Default: Java's trust store")
    private String caFile = "";

    @Option(names = "--cacertdir", paramLabel = "DIR", description = "A directory of CA certificates")
    private String caDirectory = "";

    @Option(names = "--cert", paramLabel = "FILE", description = "The client certificate")
    private String certificate = "";

    @Option(names = "--key", paramLabel = "FILE", description = "Its private key")
    private String key = "";

    @Option(
            names = "--sni",
            paramLabel = "HOST",
            description =
                    "The name that the certificate of every node must have, and the server name indication. Default: the node's host")
    private String serverName = "";

    @Option(
            names = "--no-check-hostname",
            description = "Accept a certificate for any host from the CA in --cacert or --cacertdir")
    private boolean acceptsAnyHost;

    @Option(names = "--insecure", description = "Do not verify the server's certificate")
    private boolean isInsecure;

    private @Nullable SSLContext context; // guarded by this

    void enable() {
        isEnabled = true;
    }

    boolean isEnabled() {
        return isEnabled;
    }

    /** A copy with the same certificates that is enabled. */
    TlsOptions enabled() {
        TlsOptions copy = new TlsOptions();
        copy.isEnabled = true;
        copy.caFile = caFile;
        copy.caDirectory = caDirectory;
        copy.certificate = certificate;
        copy.key = key;
        copy.serverName = serverName;
        copy.acceptsAnyHost = acceptsAnyHost;
        copy.isInsecure = isInsecure;
        return copy;
    }

    /** These options as arguments. */
    List<String> options() {
        List<String> options = new ArrayList<>(isEnabled ? List.of("--tls") : List.of());
        new TreeMap<>(Map.of(
                        "--cacert",
                        caFile,
                        "--cacertdir",
                        caDirectory,
                        "--cert",
                        certificate,
                        "--key",
                        key,
                        "--sni",
                        serverName))
                .forEach((name, value) -> {
                    if (!value.isEmpty()) {
                        options.addAll(List.of(name, value));
                    }
                });
        if (acceptsAnyHost) {
            options.add("--no-check-hostname");
        }
        if (isInsecure) {
            options.add("--insecure");
        }
        return options;
    }

    synchronized void reload() {
        context = null;
    }

    /** Creates the client engine for a connection, or returns null without TLS. */
    synchronized @Nullable SSLEngine engine(String host, int port) throws IOException {
        if (!isEnabled) {
            if (isInsecure || acceptsAnyHost || !(caFile + caDirectory + certificate + key + serverName).isEmpty()) {
                throw new ToolException(
                        "--cacert, --cacertdir, --cert, --key, --sni, --no-check-hostname and --insecure go with --tls",
                        "add --tls");
            }
            return null;
        }
        if (acceptsAnyHost && (caFile + caDirectory).isEmpty()) {
            throw new ToolException(
                    "--no-check-hostname would accept the certificate of any site from a public CA", "add --cacert");
        }
        if (context == null) {
            context = ClientTls.context(caFile, caDirectory, certificate, key, isInsecure);
        }
        return ClientTls.engine(
                context, serverName.isEmpty() ? host : serverName, port, !isInsecure && !acceptsAnyHost);
    }

    /**
     * The likely remedy if a server drops the connection before its first reply. In TLS 1.3 that is also how a client
     * learns that its certificate was rejected, because its side of the handshake is complete by then.
     */
    String remedyIfDropped() {
        if (!isEnabled) {
            return "if the port uses TLS, add --tls";
        }
        return certificate.isEmpty()
                ? "if the server requires a client certificate, give --cert and --key"
                : "check that the server trusts the certificate in --cert; its log has the reason";
    }
}
