package io.cairn.server.tool;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The login and TLS options of redis-cli. Once they are parsed, any thread may connect.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LoginOptions {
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
    private List<String> secondLogin = List.of();

    void apply(ServerUri uri) {
        user = uri.user() == null ? user : uri.user();
        password = uri.password() == null ? password : uri.password();
        if (uri.isSecure()) {
            tls.enable();
        }
    }

    /** A copy for one of several servers. As in redis-cli, {@code --tls} also applies to a redis:// URI. */
    LoginOptions with(ServerUri uri) throws IOException {
        if (uri.password() == null) {
            credentials(); // asks for the password only once
        }
        LoginOptions copy = new LoginOptions();
        copy.user = uri.password() == null ? user : null;
        copy.password = password;
        copy.tls = uri.isSecure() || isSecure() ? tls.enabled() : new TlsOptions();
        copy.timeoutMillis = timeoutMillis;
        copy.apply(uri);
        return copy;
    }

    /** A copy with the same TLS options, for a server that must not receive these credentials or REDISCLI_AUTH. */
    public LoginOptions anonymous() {
        LoginOptions copy = new LoginOptions();
        copy.password = "";
        copy.tls = tls;
        copy.timeoutMillis = timeoutMillis;
        return copy;
    }

    /** Whether an option or a URI has given the password. Call it before the first connection. */
    public boolean hasPasswordArgument() {
        return password != null;
    }

    /** If this is the login of that user, a server that refuses its password gets this one. Call it before connecting. */
    public void alsoTry(String changedUser, String newPassword) {
        if (changedUser.equals(user == null ? "default" : user)) {
            secondLogin = List.of(changedUser, newPassword);
        }
    }

    /** Connects with the same TLS options, but as another user. An empty name stands for {@code default}. */
    public ServerSession connectAs(String host, int port, String name, String secret) throws IOException {
        List<String> login = secret.isEmpty() ? List.of() : name.isEmpty() ? List.of(secret) : List.of(name, secret);
        return ServerSession.open(host, port, tls, login, timeoutMillis);
    }

    /** The options with which redis-cli connects in the same way, without the password. */
    public List<String> publicOptions() {
        List<String> options = new ArrayList<>(tls.options());
        if (user != null) {
            options.addAll(List.of("--user", user));
        }
        return options;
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
        return logIn(login -> ServerSession.open(host, port, tls, login, timeoutMillis));
    }

    ServerSession connect(Path socket) throws IOException {
        return logIn(login -> ServerSession.open(socket, login, timeoutMillis));
    }

    private interface Connector {
        ServerSession open(List<String> login) throws IOException;
    }

    private ServerSession logIn(Connector connector) throws IOException {
        try {
            return connector.open(credentials());
        } catch (IOException e) {
            if (secondLogin.isEmpty() || !RefusedException.isLoginRefusal(e)) {
                throw e;
            }
            return connector.open(secondLogin);
        }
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
