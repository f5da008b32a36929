package io.cairn.server.failover;

import io.cairn.testing.nodes.Client;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Workload;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * A workload that appends to lists or reads them, at random intervals, and reports the replies to a {@link History}.
 *
 * <p><i>Confined to the writer's thread.</i>
 */
record ListWorkload(History history, boolean appends, Random random) implements Workload {
    private static final int MAX_PAUSE_MILLIS = 100;

    @Override
    public boolean write(Client client, int number) throws IOException, InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        String key = history.key();
        if (appends) {
            String value = history.newValue();
            Object reply = client.call(key, "RPUSH", key, value);
            if (reply instanceof RespClient.Failure failure) {
                history.refused(value);
                throw new IOException(failure.message());
            }
            history.appended(key, value, ((Long) reply).intValue());
        } else {
            requirePrimary(client, key);
            List<String> list = read(client, key);
            requirePrimary(client, key);
            history.read(key, list);
        }
        return appends;
    }

    /** A replica may show writes that are not committed, so its replies are ignored. */
    private static void requirePrimary(Client client, String key) throws IOException {
        if (!Endpoint.format(client.call(key, "ROLE")).startsWith("[master,")) {
            client.close();
            throw new IOException("the node is a replica");
        }
    }

    static List<String> read(Client client, String key) throws IOException {
        Object reply = client.call(key, "LRANGE", key, 0, -1);
        if (reply instanceof List<?> values) {
            return values.stream().map(Endpoint::format).toList();
        }
        throw new IOException(Endpoint.format(reply));
    }

    @Override
    public List<String> lost(Client client, BitSet acknowledged) throws IOException {
        return history.check(key -> read(client, key)).lostWrites();
    }
}
