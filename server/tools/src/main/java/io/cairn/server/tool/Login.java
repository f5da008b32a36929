package io.cairn.server.tool;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The login and TLS options of redis-cli. Once they are parsed, any thread may connect.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Login {
    private static final int MAX_PORT = 65_535;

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

    void apply(ServerUri uri) {
        user = uri.user() == null ? user : uri.user();
        password = uri.password() == null ? password : uri.password();
        if (uri.isSecure()) {
            tls.enable();
        }
    }

    /** A copy for one of several servers. As in redis-cli, {@code --tls} also applies to a redis:// URI. */
    Login with(ServerUri uri) throws IOException {
        if (uri.password() == null) {
            credentials(); // asks for the password only once
        }
        Login copy = new Login();
        copy.user = uri.password() == null ? user : null;
        copy.password = password;
        copy.tls = uri.isSecure() || isSecure() ? tls.enabled() : new TlsOptions();
        copy.timeoutMillis = timeoutMillis;
        copy.apply(uri);
        return copy;
    }

    boolean isSecure() {
        return tls.isEnabled();
    }

    ServerSession connectWithoutLogin(String host, int port) throws IOException {
        return ServerSession.open(host, port, tls, List.of(), timeoutMillis);
    }

    /** Limits the wait for each reply on new connections, including the login. By default there is no limit. */
    public void timeout(long millis) {
        timeoutMillis = millis;
    }

    /** Makes the next connection read the certificate files again. */
    public void reloadCertificates() {
        tls.reload();
    }

    /** Connects to a server and logs in. */
    public ServerSession connect(String host, int port) throws IOException {
        if (port < 1 || port > MAX_PORT) {
            throw new ToolException("invalid port " + port, "give a port from 1 to " + MAX_PORT);
        }
        return ServerSession.open(host, port, tls, credentials(), timeoutMillis);
    }

    ServerSession connect(Path socket) throws IOException {
        return ServerSession.open(socket, credentials(), timeoutMillis);
    }

    /** The arguments of AUTH: none, the password, or the user and the password. */
    public synchronized List<String> credentials() throws IOException {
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
