package io.cairn.testing.nodes;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.testing.Latin1;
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
public final class SlotClient implements Client {
    private final List<Integer> ports;
    private final int patienceMillis;
    private final Map<Integer, RespClient> clients = new HashMap<>();
    private final Map<Integer, Integer> owners = new HashMap<>(); // The port for each slot.
    private int next;
    private int last;

    /** Takes the ports of all nodes, and the time after which it gives up on a node that does not reply. */
    public SlotClient(List<Integer> ports, int patienceMillis) {
        this.ports = List.copyOf(ports);
        this.patienceMillis = patienceMillis;
    }

    @Override
    public @Nullable Object call(String key, Object... command) throws IOException {
        int slot = KeySlot.of(Latin1.bytes(key));
        // WAIT concerns the connection of the previous command, which may have followed ASK.
        int port = command[0].equals("WAIT") ? last : owners.getOrDefault(slot, ports.get(next));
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
                owners.put(slot, port);
            }
        }
    }

    @Override
    public int port() {
        return last;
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
