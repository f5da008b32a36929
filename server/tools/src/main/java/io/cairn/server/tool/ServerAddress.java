package io.cairn.server.tool;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/**
 * The connection options of redis-cli. Once they are parsed, any thread may connect.
 *
 * <p>A URI that selects a database is a usage error, unless the command has asked for it with {@link #withDatabase}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ServerAddress {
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

    @Mixin
    private LoginOptions login = new LoginOptions();

    @Spec
    private @Nullable CommandSpec spec;

    private boolean acceptsDatabase;
    private OptionalInt database = OptionalInt.empty();

    /** As in redis-cli, the parts of the URI override earlier options and are overridden by later ones. */
    @Option(
            names = {"-u", "--uri"},
            paramLabel = "URI",
            converter = ServerUri.Converter.class,
            description = "The server as redis://[[USER:]PASSWORD@]HOST[:PORT], or rediss://... for TLS")
    void uri(ServerUri uri) {
        if (uri.selectsDatabase() && !acceptsDatabase) {
            throw new ParameterException(Objects.requireNonNull(spec).commandLine(), ServerUri.WHOLE_SERVER);
        }
        Integer named = uri.database();
        database = named == null ? database : OptionalInt.of(named);
        host = Objects.requireNonNullElse(uri.host(), host);
        port = Objects.requireNonNullElse(uri.port(), port);
        login.apply(uri);
    }

    /** Creates the options of a command that honours {@link #database}. */
    public static ServerAddress withDatabase() {
        ServerAddress server = new ServerAddress();
        server.acceptsDatabase = true;
        return server;
    }

    /** Selects a server without parsing options. */
    public static ServerAddress of(String host, int port, LoginOptions login) {
        ServerAddress server = new ServerAddress();
        server.host = host;
        server.port = port;
        server.login = login;
        return server;
    }

    /**
     * Selects one of several servers by {@code HOST:PORT}, or by a URI whose parts override the login.
     *
     * @throws TypeConversionException if the text is neither, or selects a database; it is not quoted, because it may
     *     contain a password
     */
    public static ServerAddress parse(String text, LoginOptions login) throws IOException {
        boolean isUri = text.contains("://");
        if (isUri || text.matches("[^@/]+:[0-9]+")) {
            ServerUri uri = ServerUri.parse(isUri ? text : "redis://" + text);
            if (uri.selectsDatabase()) {
                throw new TypeConversionException(ServerUri.WHOLE_SERVER);
            }
            String host = uri.host();
            Integer port = uri.port();
            if (host != null && port != null) {
                return of(host, port, isUri ? login.with(uri) : login);
            }
        }
        throw new TypeConversionException("expected HOST:PORT or redis://[[USER:]PASSWORD@]HOST:PORT");
    }

    /** The value of {@code --port}. */
    public int port() {
        return port;
    }

    /** The database that the URI names. Connections do not select it. */
    public OptionalInt database() {
        return database;
    }

    /** The credentials and TLS options. */
    public LoginOptions login() {
        return login;
    }

    /** Whether connections use TLS. */
    public boolean isSecure() {
        return login.isSecure();
    }

    /** Connects to the host and port, and leaves the login to the caller. */
    public ServerSession connectWithoutLogin() throws IOException {
        return login.connectWithoutLogin(host, port);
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
        login.timeout(millis);
    }

    /** Connects to the selected server. */
    public ServerSession connect() throws IOException {
        return socket == null ? connect(host, port) : login.connect(socket);
    }

    /** Connects to another server with the same credentials and certificate. */
    public ServerSession connect(String otherHost, int otherPort) throws IOException {
        return login.connect(otherHost, otherPort);
    }
}
