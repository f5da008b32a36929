package io.cairn.server.tool;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The connection options of redis-cli. Once they are parsed, any thread may connect.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ServerAddress {
    private static final int MAX_PORT = 65_535;

    @Option(
            names = {"-h", "--host"},
            paramLabel = "HOST",
            description = "The server. Default: 127.0.0.1")
    private String host = "127.0.0.1";

    @Option(
            names = {"-p", "--port"},
            paramLabel = "PORT",
            description = "Its port. Default: 6379")
    private int port = 6379;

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
            description = "The password. Default: the variable REDISCLI_AUTH")
    private @Nullable String password;

    @Option(names = "--askpass", description = "Read the password from standard input")
    private boolean asksForPassword;

    @Mixin
    private TlsOptions tls = new TlsOptions();

    private long timeoutMillis = Long.MAX_VALUE;

    /** As in redis-cli, the parts of the URI override earlier options and are overridden by later ones. */
    @Option(
            names = {"-u", "--uri"},
            paramLabel = "URI",
            converter = ServerUri.Converter.class,
            description = "The server as redis://[[USER:]PASSWORD@]HOST[:PORT], or rediss://... for TLS")
    void uri(ServerUri uri) {
        host = Objects.requireNonNullElse(uri.host(), host);
        port = Objects.requireNonNullElse(uri.port(), port);
        user = uri.user() == null ? user : uri.user();
        password = uri.password() == null ? password : uri.password();
        if (uri.isSecure()) {
            tls.enable();
        }
    }

    /** The value of {@code --host}. */
    public String host() {
        return host;
    }

    /** The selected server: its socket, or its host and port. */
    public String name() {
        return socket == null ? host + ":" + port : socket.toString();
    }

    /** Limits the wait for each reply on new connections, including the login. By default there is no limit. */
    public void timeout(long millis) {
        timeoutMillis = millis;
    }

    /** Connects to the selected server. */
    public ServerSession connect() throws IOException {
        return socket == null ? connect(host, port) : ServerSession.open(socket, login(), timeoutMillis);
    }

    /** Connects to another server with the same credentials and certificate. */
    public ServerSession connect(String otherHost, int otherPort) throws IOException {
        if (otherPort < 1 || otherPort > MAX_PORT) {
            throw new ToolException("invalid port " + otherPort, "give a port from 1 to " + MAX_PORT);
        }
        return ServerSession.open(otherHost, otherPort, tls, login(), timeoutMillis);
    }

    /** The arguments of AUTH. */
    private synchronized List<String> login() throws IOException {
        if (asksForPassword) {
            password = PasswordPrompt.read();
            asksForPassword = false;
        }
        String known = password == null ? System.getenv("REDISCLI_AUTH") : password;
        if (user != null && known == null) {
            throw new ToolException("--user needs a password", "give it with --pass, --askpass or REDISCLI_AUTH");
        }
        return known == null || known.isEmpty() ? List.of() : user == null ? List.of(known) : List.of(user, known);
    }
}
