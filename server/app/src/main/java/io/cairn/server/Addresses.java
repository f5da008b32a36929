package io.cairn.server;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.server.config.TlsDirectives;
import io.cairn.server.net.Network;
import java.io.IOException;
import java.net.InetAddress;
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
 * Where the server listens, from the directives {@code bind}, {@code port}, {@code tls-port} and {@code unixsocket}.
 *
 * <p>What is new counts at once, for clients that connect from then on.
 */
final class Addresses {
    private static final Logger LOG = LoggerFactory.getLogger(Addresses.class);
    private static final int PERMISSION_BITS = 9;

    private final Configuration configuration;
    private final Network network;
    private String present = "";
    private String presentSecure = "";

    Addresses(Configuration configuration, Network network) {
        this.configuration = configuration;
        this.network = network;
    }

    /** Listens everywhere, and from then on wherever the configuration says. */
    synchronized void listen() throws IOException {
        if (hasSocketFile()) {
            listen(configuration.path(Directives.UNIXSOCKET));
        }
        bind();
        bindSecure();
        configuration.follow(Directives.BIND, value -> move());
        configuration.follow(Directives.PORT, value -> move());
        configuration.follow(TlsDirectives.PORT, value -> move());
    }

    private synchronized void move() {
        try {
            if (!wanted(Directives.PORT).equals(present)) {
                network.closeTcpListeners(false); // first: the old ones may be among the new ones
                present = "";
                bind();
                log(Directives.PORT);
            }
            if (!wanted(TlsDirectives.PORT).equals(presentSecure)) {
                network.closeTcpListeners(true);
                presentSecure = "";
                bindSecure();
                log(TlsDirectives.PORT);
            }
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }

    private void log(Directive port) {
        LOG.info(
                "listens elsewhere bind={} {}={}",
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

    /** Listens at the TCP port, which the system chooses if port is 0 and clients could come no other way. */
    private void bind() throws IOException {
        int port = (int) configuration.number(Directives.PORT);
        if (port > 0 || !hasSocketFile() && configuration.number(TlsDirectives.PORT) == 0) {
            configuration.note(Directives.PORT, Integer.toString(bind(port, false)));
        }
        present = wanted(Directives.PORT);
    }

    private void bindSecure() throws IOException {
        int port = (int) configuration.number(TlsDirectives.PORT);
        if (port > 0) {
            bind(port, true);
        }
        presentSecure = wanted(TlsDirectives.PORT);
    }

    private int bind(int port, boolean isSecure) throws IOException {
        int bound = 0;
        for (String word : words()) {
            boolean optional = word.startsWith("-");
            String name = optional ? word.substring(1) : word;
            try {
                for (InetAddress address : resolve(name)) {
                    bound = network.listen(address, bound == 0 ? port : bound, isSecure);
                }
            } catch (IOException e) {
                if (!optional) {
                    throw e;
                }
                LOG.debug("address left out address={} reason={}", name, e.toString());
            }
        }
        if (bound == 0) {
            throw new IOException("no address of '" + configuration.text(Directives.BIND) + "' can be listened on");
        }
        return bound;
    }

    /** The words of bind; a socket for all IPv4 addresses here takes IPv6 too, another for these would meet it. */
    private List<String> words() {
        List<String> words =
                new ArrayList<>(List.of(configuration.text(Directives.BIND).split(" ")));
        if (words.contains("*")) {
            words.removeIf(word -> word.equals("::*") || word.equals("-::*"));
        }
        return words;
    }

    private static InetAddress[] resolve(String name) throws UnknownHostException {
        return switch (name) {
            case "*" -> InetAddress.getAllByName("0.0.0.0");
            case "::*" -> InetAddress.getAllByName("::");
            default -> InetAddress.getAllByName(name);
        };
    }

    private void listen(Path path) throws IOException {
        Files.deleteIfExists(path);
        network.listen(path);
        int bits = permissions(configuration.text(Directives.UNIXSOCKETPERM));
        if (bits != 0) {
            Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
            PosixFilePermission[] all = PosixFilePermission.values(); // owner read first, others execute last
            for (int i = 0; i < PERMISSION_BITS; i++) {
                if ((bits >> PERMISSION_BITS - 1 - i & 1) != 0) {
                    permissions.add(all[i]);
                }
            }
            Files.setPosixFilePermissions(path, permissions);
        }
    }

    private static int permissions(String octal) {
        try {
            return Integer.parseInt(octal, 8);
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
