package io.cairn.server.failover;

import static org.junit.jupiter.api.Assumptions.abort;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Relay;
import java.io.IOException;
import java.io.OutputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Hosts in private network namespaces, joined by a bridge in a further one. Nothing is routed in or out, so the test
 * reaches the servers through their Unix sockets, whatever the state of the network. A {@link Relay} connects the port
 * of each node on 127.0.0.1 to its socket.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Network implements AutoCloseable {
    private final String prefix = "cairn-" + UUID.randomUUID().toString().substring(0, 8) + "-";
    private final String hub = prefix + "hub";
    private final List<String> namespaces = new ArrayList<>();
    private final List<Integer> filtered = new ArrayList<>();
    private final List<Relay> relays = new ArrayList<>();
    private final List<Node> nodes;
    private final Path sockets = Files.createTempDirectory(Path.of("/tmp"), "cairn"); // A socket needs a short path.

    /** Puts each node, which is not started yet, on a host. Without the right to do so the test is skipped. */
    Network(List<Node> nodes) throws IOException {
        this.nodes = nodes;
        try {
            add(hub);
        } catch (IOException e) {
            close();
            abort("network namespaces need root and iproute2: " + e.getMessage());
        }
        try {
            run("link add name bridge0 up type bridge", "ip", "-n", hub, "-batch", "-");
            for (int host = 0; host < nodes.size(); host++) {
                connect(host);
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private void add(String namespace) throws IOException {
        run("", "ip", "netns", "add", namespace);
        namespaces.add(namespace);
    }

    private void connect(int host) throws IOException {
        add(prefix + host);
        String pair =
                "link add name host" + host + " up master bridge0 type veth peer name eth0 netns " + prefix + host;
        run(pair, "ip", "-n", hub, "-batch", "-");
        String setup = "address add " + address(host) + "/24 dev eth0\nlink set eth0 up\nlink set lo up";
        run(setup, "ip", "-n", prefix + host, "-batch", "-");
        nft(host, "add table ip faults\nadd chain ip faults input { type filter hook input priority 0; }");
        Node node = nodes.get(host);
        Path socket = sockets.resolve(Integer.toString(host));
        node.wrap(on(host, List.of()));
        node.route(new Node.Route(address(host), node.port(), node.busPort()));
        node.with("--bind", address(host), "--protected-mode", "no", "--unixsocket", socket.toString());
        relays.add(new Relay(node.port(), UnixDomainSocketAddress.of(socket), (head, isInbound) -> false));
    }

    /** The address of a host, which exists only inside the namespaces. */
    private static String address(int host) {
        return "10.77.0." + (host + 1);
    }

    /** Returns a command line that runs {@code command} on a host, in the process that it starts. */
    private List<String> on(int host, List<String> command) {
        List<String> all = new ArrayList<>(List.of("ip", "netns", "exec", prefix + host));
        all.addAll(command);
        return all;
    }

    /** Drops all packets from one host to another, but not those in the other direction. */
    void dropPackets(int from, int to) throws IOException {
        drop(from, to, "");
    }

    /** Breaks the connections that one host opens to another, but not those that it accepts from it. */
    void dropConnections(int from, int to) throws IOException {
        drop(
                from,
                to,
                "tcp dport { " + nodes.get(to).port() + ", " + nodes.get(to).busPort() + " }");
    }

    private void drop(int from, int to, String match) throws IOException {
        nft(to, "add rule ip faults input ip saddr " + address(from) + " " + match + " drop");
        if (!filtered.contains(to)) {
            filtered.add(to);
        }
    }

    /** Lets a host receive all packets again. */
    void heal(int host) throws IOException {
        if (filtered.remove(Integer.valueOf(host))) {
            nft(host, "flush chain ip faults input");
        }
    }

    /** Ends all partitions. */
    void heal() throws IOException {
        for (int host : List.copyOf(filtered)) {
            heal(host);
        }
    }

    private void nft(int host, String rules) throws IOException {
        run(rules, on(host, List.of("nft", "-f", "-")).toArray(String[]::new));
    }

    /** Runs a command with the given standard input, and fails with its output unless it succeeds. */
    private static void run(String input, String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (OutputStream in = process.getOutputStream()) {
            if (!input.isEmpty()) {
                in.write((input + "\n").getBytes(StandardCharsets.UTF_8));
            }
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + ": " + output.strip());
        }
    }

    @Override
    public void close() throws IOException {
        for (int host = 0; host < relays.size(); host++) {
            relays.get(host).close();
            Files.deleteIfExists(sockets.resolve(Integer.toString(host)));
        }
        Files.delete(sockets);
        for (String namespace : namespaces) {
            run("", "ip", "netns", "delete", namespace);
        }
    }
}
