package io.cairn.server;

import io.cairn.platform.Platform;
import io.cairn.server.cluster.group.GroupService;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.config.TlsDirectives;
import io.cairn.server.net.Network;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the listening sockets for the directives {@code bind}, {@code port}, {@code tls-port} and {@code unixsocket}.
 *
 * <p>A change takes effect immediately for new connections.
 */
final class Addresses {
    private static final Logger LOG = LoggerFactory.getLogger(Addresses.class);
    private static final int PERMISSION_BITS = 9;

    private final Configuration configuration;
    private final Network network;
    private String current = "";
    private String currentSecure = "";

    Addresses(Configuration configuration, Network network) {
        this.configuration = configuration;
        this.network = network;
    }

    /** Opens all listening sockets, and reopens them whenever the configuration changes. */
    synchronized void listen() throws IOException {
        if (hasSocketFile()) {
            listen(configuration.path(Directives.UNIXSOCKET));
        }
        bind();
        bindSecure();
        configuration.follow(Directives.BIND, value -> rebind());
        configuration.follow(Directives.PORT, value -> rebind());
        configuration.follow(TlsDirectives.PORT, value -> rebind());
    }

    /** Opens the discovery port of a standalone group. It stays on the addresses that {@code bind} has now. */
    void listenForGroup(GroupService group) throws IOException {
        network.acceptRelays(group);
        if (configuration.number(GroupDirectives.DISCOVERY_PORT) > 0) {
            bind(configuration.count(GroupDirectives.DISCOVERY_PORT), (address, port) -> {
                group.discovery().listen(address, port);
                return port;
            });
        }
    }

    /** Sets the addresses of the primary port. Call it last, so that it detects a conflict with the other ports. */
    void preparePrimaryPort(GroupService group) throws IOException {
        for (Directive directive : List.of(GroupDirectives.PRIMARY_PORT, GroupDirectives.PRIMARY_TLS_PORT)) {
            boolean isSecure = directive.equals(GroupDirectives.PRIMARY_TLS_PORT);
            if (configuration.number(directive) > 0) {
                bind(configuration.count(directive), (address, port) -> {
                    network.addPrimaryAddress(
                            new InetSocketAddress(address, port), isSecure, group.port(), group.relays());
                    return port;
                });
            }
        }
    }

    private synchronized void rebind() {
        try {
            if (!wanted(Directives.PORT).equals(current)) {
                // Close first, because the new addresses may include the old ones.
                network.closeTcpListeners(false);
                current = "";
                bind();
                log(Directives.PORT);
            }
            if (!wanted(TlsDirectives.PORT).equals(currentSecure)) {
                network.closeTcpListeners(true);
                currentSecure = "";
                bindSecure();
                log(TlsDirectives.PORT);
            }
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }

    private void log(Directive port) {
        LOG.info(
                "listening on new addresses bind={} {}={}",
                configuration.text(Directives.BIND),
                port.name(),
                configuration.text(port));
    }

    private String wanted(Directive port) {
        return configuration.text(port) + " " + configuration.text(Directives.BIND);
    }

    private boolean hasSocketFile() {
        return !configuration.text(Directives.UNIXSOCKET).isEmpty();
    }

    /**
     * Listens on the TCP port. The system chooses one if {@code port} is 0 and clients have no other way to connect.
     */
    private void bind() throws IOException {
        int port = (int) configuration.number(Directives.PORT);
        if (port > 0 || (!hasSocketFile() && configuration.number(TlsDirectives.PORT) == 0)) {
            configuration.note(Directives.PORT, Integer.toString(bind(port, false)));
        }
        current = wanted(Directives.PORT);
    }

    private void bindSecure() throws IOException {
        int port = (int) configuration.number(TlsDirectives.PORT);
        if (port > 0) {
            bind(port, true);
        }
        currentSecure = wanted(TlsDirectives.PORT);
    }

    private int bind(int port, boolean isSecure) throws IOException {
        return bind(port, (address, wanted) -> network.listen(address, wanted, isSecure));
    }

    /** Opens one listening socket, and returns its port. */
    private interface Listener {
        int listen(InetAddress address, int port) throws IOException;
    }

    private int bind(int port, Listener listener) throws IOException {
        int bound = 0;
        for (String word : addresses(configuration)) {
            boolean optional = word.startsWith("-");
            String name = optional ? word.substring(1) : word;
            try {
                for (InetAddress address : resolve(name)) {
                    bound = listener.listen(address, bound == 0 ? port : bound);
                }
            } catch (IOException e) {
                if (!optional) {
                    throw e;
                }
                LOG.debug("skipped an optional address address={} reason={}", name, e.toString());
            }
        }
        if (bound == 0) {
            throw noAddress(configuration);
        }
        return bound;
    }

    private static IOException noAddress(Configuration configuration) {
        return new IOException("cannot listen on any address of '" + configuration.text(Directives.BIND) + "'");
    }

    /** Fails if {@link #listen} would fail because of an address in {@code bind}. It binds nothing. */
    static void requireLocal(Configuration configuration) throws IOException {
        if (port(configuration) == 0
                && !configuration.text(Directives.UNIXSOCKET).isEmpty()) {
            return;
        }
        boolean hasAddress = false;
        for (String word : addresses(configuration)) {
            boolean optional = word.startsWith("-");
            try {
                for (InetAddress address : resolve(optional ? word.substring(1) : word)) {
                    requireLocal(address);
                    hasAddress = true;
                }
            } catch (IOException e) {
                if (!optional) {
                    throw new IOException("cannot listen on " + word + ": " + e.getMessage(), e);
                }
            }
        }
        if (!hasAddress) {
            throw noAddress(configuration);
        }
    }

    private static void requireLocal(InetAddress address) throws IOException {
        boolean isV4 = address instanceof Inet4Address;
        Path anyAddress = Path.of("/proc/sys/net", isV4 ? "ipv4" : "ipv6", "ip_nonlocal_bind");
        boolean isLocal = address.isAnyLocalAddress()
                || (isV4 && address.isLoopbackAddress())
                || NetworkInterface.getByInetAddress(address) != null
                || (Files.exists(anyAddress) && Files.readAllLines(anyAddress).contains("1"));
        if (!isLocal) {
            throw new IOException(
                    "it is not an address of this machine; remove it, or make it optional with a leading -");
        }
    }

    /**
     * The addresses of {@code bind}. The IPv4 wildcard socket also accepts IPv6, so a second wildcard would conflict
     * with it.
     */
    private static List<String> addresses(Configuration configuration) {
        List<String> addresses =
                new ArrayList<>(List.of(configuration.text(Directives.BIND).split(" ")));
        if (addresses.contains("*")) {
            addresses.removeIf(word -> word.equals("::*") || word.equals("-::*"));
        }
        return addresses;
    }

    private static InetAddress[] resolve(String name) throws UnknownHostException {
        return switch (name) {
            case "*" -> InetAddress.getAllByName("0.0.0.0");
            case "::*" -> InetAddress.getAllByName("::");
            default -> InetAddress.getAllByName(name);
        };
    }

    private void listen(Path path) throws IOException {
        int bits = permissions(configuration);
        Files.deleteIfExists(path);
        network.listen(path);
        if (bits != 0) {
            Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
            PosixFilePermission[] all = PosixFilePermission.values(); // owner read first, others execute last
            for (int i = 0; i < PERMISSION_BITS; i++) {
                if ((bits >> (PERMISSION_BITS - 1 - i) & 1) != 0) {
                    permissions.add(all[i]);
                }
            }
            Files.setPosixFilePermissions(path, permissions);
        }
    }

    /** The value of {@code unixsocketperm}. */
    static int permissions(Configuration configuration) {
        String octal = configuration.text(Directives.UNIXSOCKETPERM);
        try {
            int bits = Integer.parseInt(octal, 8);
            if (bits != 0) {
                Platform.CURRENT.requireUnix("unixsocketperm", ConfigException::new);
            }
            return bits;
        } catch (NumberFormatException e) {
            throw new ConfigException("unixsocketperm must be octal, not '" + octal + "'");
        }
    }

    /** The plaintext port if there is one, otherwise the TLS port. */
    static int port(Configuration configuration) {
        long plain = configuration.number(Directives.PORT);
        return (int) (plain > 0 ? plain : configuration.number(TlsDirectives.PORT));
    }
}
