package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cache misses after a start do not depend on the progress of the refill. */
final class StalledRefillIT {
    private static final int KEYS = 200_000;
    private static final int KEYS_PER_COMMAND = 1000;
    private static final int READS = 500;

    @TempDir
    Path directory;

    @Test
    void everyMissIsAnswered() throws IOException {
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            for (int from = 0; from < KEYS; from += KEYS_PER_COMMAND) {
                List<Object> command = new ArrayList<>(List.of("MSET"));
                for (int key = from; key < from + KEYS_PER_COMMAND; key++) {
                    command.addAll(List.of("key:" + key, key));
                }
                client.succeed(command.toArray());
            }
        }
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            // The refill adds its rows between commits, so it cannot continue meanwhile.
            server.context().keyspace().runBetweenCommits(() -> {
                try {
                    read(client);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    private RunningServer start() throws IOException {
        return RunningServer.start("--dir", directory.toString(), "--rocksdb-row-cache-bytes", "64mb");
    }

    private static void read(RespClient client) throws IOException {
        assertEquals("99999", client.text("GET", "key:99999"));
        for (int key = 0; key < KEYS; key += KEYS / READS) {
            client.send("GET", "key:" + key);
        }
        client.flush();
        for (int key = 0; key < KEYS; key += KEYS / READS) {
            assertEquals(Integer.toString(key), Endpoint.format(client.receive()));
        }
    }
}
