package io.cairn.server.join;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The servers of one test. */
final class Nodes implements AutoCloseable {
    private final List<RunningServer> servers = new ArrayList<>();

    /** Starts cluster nodes that know no other node, and returns their addresses. */
    List<String> start(int count, String... directives) throws IOException {
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            addresses.add(add(RunningServer.clusterNode(directives)));
        }
        return addresses;
    }

    String add(RunningServer server) {
        servers.add(server);
        return "127.0.0.1:" + server.port();
    }

    /** Stops a server and deletes its directory. */
    void destroy(String address) throws IOException {
        for (RunningServer server : List.copyOf(servers)) {
            if (server.port() == port(address)) {
                servers.remove(server);
                server.close();
            }
        }
    }

    static int port(String address) {
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    }

    /** Runs a command that must succeed, and returns its reply as text. */
    static String call(String address, Object... command) throws IOException {
        try (RespClient client = new RespClient(port(address))) {
            return client.text(command);
        }
    }

    /** Runs CLUSTER FAILOVER once, with a timeout on all servers that a loaded machine does not reach. */
    void promote(String address) throws IOException {
        for (RunningServer server : servers) {
            call(
                    "127.0.0.1:" + server.port(),
                    "CONFIG",
                    "SET",
                    "cluster-manual-failover-timeout",
                    Await.PATIENCE_MILLIS);
        }
        call(address, "CLUSTER", "FAILOVER");
        Await.awaitText("myself,master", () -> call(address, "CLUSTER", "NODES"));
    }

    /** Runs {@code cairn cluster SUBCOMMAND}, with a timeout that a loaded machine does not reach. */
    static CommandRun cluster(String subcommand, List<String> addresses, Object... options) {
        List<Object> args = new ArrayList<>(List.of("cluster", subcommand));
        args.addAll(addresses);
        args.addAll(List.of(options));
        if (!args.contains("--timeout")) {
            args.addAll(List.of("--timeout", 180));
        }
        return CommandRun.of(args.toArray());
    }

    @Override
    public void close() throws IOException {
        for (RunningServer server : servers) {
            server.close();
        }
    }
}
