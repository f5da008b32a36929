package io.cairn.server.crash;

import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A cluster client that follows redirections: MOVED permanently, and ASK for one request.
 *
 * <p><i>Confined to one thread.</i>
 */
final class SlotClient implements AutoCloseable {
    private final List<Integer> ports;
    private final int patienceMillis;
    private final Map<Integer, RespClient> clients = new HashMap<>();
    private final Map<String, Integer> owners = new HashMap<>(); // of keys
    private int next;
    private int last;

    /**
     * @param ports of all nodes that there may be
     * @param patienceMillis after which a node that does not answer is given up
     */
    SlotClient(List<Integer> ports, int patienceMillis) {
        this.ports = List.copyOf(ports);
        this.patienceMillis = patienceMillis;
    }

    /**
     * The reply of the node that has the key. While none does, that is an error.
     *
     * @throws IOException if a connection broke: nobody knows whether the command was run
     */
    @Nullable
    Object call(String key, Object... command) throws IOException {
        int port = owners.getOrDefault(key, ports.get(next));
        boolean isAsking = false;
        while (true) {
            last = port;
            Object reply;
            try {
                RespClient client = client(port);
                if (isAsking) {
                    client.succeed("ASKING");
                }
                reply = client.call(command);
            } catch (IOException e) {
                forget(port);
                throw e;
            }
            String error = reply instanceof RespClient.Failure failure ? failure.message() : "";
            if (!error.startsWith("MOVED ") && !error.startsWith("ASK ")) {
                return reply;
            }
            isAsking = error.startsWith("ASK ");
            port = Integer.parseInt(error.substring(error.lastIndexOf(':') + 1));
            if (!isAsking) {
                owners.put(key, port);
            }
        }
    }

    /** The port of the node that replied last. */
    int port() {
        return last;
    }

    /** Whether a replica of the node that replied last has what this client wrote there. */
    boolean isConfirmed(int withinMillis) throws IOException {
        try {
            return client(last).call("WAIT", 1, withinMillis) instanceof Long replicas && replicas > 0;
        } catch (IOException e) {
            forget(last);
            throw e;
        }
    }

    private RespClient client(int port) throws IOException {
        RespClient client = clients.get(port);
        if (client == null) {
            client = new RespClient(port, patienceMillis);
            clients.put(port, client);
        }
        return client;
    }

    private void forget(int port) throws IOException {
        next = (next + 1) % ports.size();
        owners.values().removeIf(owner -> owner == port);
        RespClient client = clients.remove(port);
        if (client != null) {
            client.close();
        }
    }

    @Override
    public void close() throws IOException {
        for (RespClient client : clients.values()) {
            client.close();
        }
    }
}
