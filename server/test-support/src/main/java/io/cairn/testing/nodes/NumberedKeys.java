package io.cairn.testing.nodes;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A workload that sets a new key with each write. It can be checked while its writer continues.
 *
 * <p><i>Immutable.</i>
 *
 * @param replicas the number of replicas that must confirm a write to WAIT, or 0 if the reply is the acknowledgement
 */
public record NumberedKeys(String prefix, int replicas) implements Workload {
    private static final int WAIT_MILLIS = 100;

    public NumberedKeys(String prefix) {
        this(prefix, 0);
    }

    @Override
    public boolean write(Client client, int number) throws IOException {
        String key = prefix + number;
        Object reply = client.call(key, "SET", key, key);
        if (!"OK".equals(reply)) {
            throw new IOException(Endpoint.format(reply));
        }
        return replicas == 0
                || (client.call(key, "WAIT", replicas, WAIT_MILLIS) instanceof Long count && count >= replicas);
    }

    @Override
    public List<String> lost(Client client, BitSet acknowledged) throws IOException {
        List<String> lost = new ArrayList<>();
        for (int number : acknowledged.stream().toArray()) {
            String key = prefix + number;
            if (!key.equals(read(client, key))) {
                lost.add(key);
            }
        }
        return lost;
    }

    /** Waits for a node that serves the key, because a failover may be in progress. */
    private static String read(Client client, String key) throws IOException {
        Object[] reply = {null};
        Await.await(() -> "a reply to GET " + key + " instead of " + reply[0], () -> {
            try {
                reply[0] = client.call(key, "GET", key);
                return !(reply[0] instanceof RespClient.Failure);
            } catch (IOException e) {
                reply[0] = e;
                return false;
            }
        });
        return Endpoint.format(reply[0]);
    }
}
