package io.cairn.server.tool;

import io.cairn.server.tls.ClientTls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The connection options of the tools, named as in redis-cli.
 *
 * <p><i>Confined to the main thread.</i>
 */
public final class ServerAddress {
    @Option(
            names = {"-h", "--host"},
            paramLabel = "HOST",
            defaultValue = "127.0.0.1",
            description = "The server. Default: ${DEFAULT-VALUE}")
    private String host = "";

    @Option(
            names = {"-p", "--port"},
            paramLabel = "PORT",
            defaultValue = "6379",
            description = "Its port. Default: ${DEFAULT-VALUE}")
    private int port;

    @Option(
            names = {"-s", "--socket"},
            paramLabel = "FILE",
            description = "Its Unix socket, instead of host and port")
    private @Nullable Path socket;

    @Option(names = "--user", paramLabel = "USER", description = "The ACL user. Default: default")
    private @Nullable String user;

    @Option(
            names = {"-a", "--pass"},
            paramLabel = "PASSWORD",
            description = "The password. Default: the variable REDISCLI_AUTH, which other users cannot see")
    private @Nullable String password;

    @Option(names = "--tls", description = "Connect with TLS")
    private boolean isSecure;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "CA certificates to verify the server with. Default: Java's trust store")
    private String caFile = "";

    @Option(names = "--cert", paramLabel = "FILE", description = "The client certificate")
    private String certificate = "";

    @Option(names = "--key", paramLabel = "FILE", description = "Its private key")
    private String key = "";

    private @Nullable SSLContext tls;

    /** The value of {@code --host}. */
    public String host() {
        return host;
    }

    /** Connects to the selected server. */
    public ServerSession connect() throws IOException {
        return socket == null ? connect(host, port) : ServerSession.open(socket, login());
    }

    /** Connects to another server with the same credentials and certificate. */
    public ServerSession connect(String otherHost, int otherPort) throws IOException {
        List<String> login = login();
        if (!isSecure && !(caFile + certificate + key).isEmpty()) {
            throw new IllegalArgumentException("--cacert, --cert and --key go with --tls");
        }
        if (isSecure && tls == null) {
            tls = ClientTls.context(caFile, certificate, key);
        }
        return ServerSession.open(otherHost, otherPort, tls, login);
    }

    /** The arguments of AUTH. */
    private List<String> login() {
        String known = password == null ? System.getenv("REDISCLI_AUTH") : password;
        if (user != null && known == null) {
            throw new IllegalArgumentException("--user needs a password: --pass, or REDISCLI_AUTH");
        }
        return known == null || known.isEmpty() ? List.of() : user == null ? List.of(known) : List.of(user, known);
    }
}
