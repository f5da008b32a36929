package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limit on the heap that the queued commands of a transaction use. */
final class QueuedCommandsIT {
    private static final int BUDGET_BYTES = 64 << 20;

    /** A small command gets a reservation only once clients are throttled, and a large one always. */
    @ParameterizedTest
    @ValueSource(ints = {10_000, 2 << 20})
    void aTransactionThatExceedsTheBudgetIsEvicted(int valueBytes) throws IOException {
        try (RunningServer server = RunningServer.inMemory("--maxmemory-clients", "" + BUDGET_BYTES);
                RawClient client = server.connect();
                RawClient other = server.connect()) {
            String value = "v".repeat(valueBytes);
            client.call("MULTI");
            assertThrows(IOException.class, () -> {
                for (long queued = 0; queued < 2L * BUDGET_BYTES; queued += valueBytes) {
                    assertEquals("+QUEUED\r\n", client.call("SET", "key", value));
                }
            });
            other.await("everything", "evicted_clients:1");
            other.await("everything", "clients_heap:0");
            assertEquals(":0\r\n", other.call("EXISTS", "key"));
        }
    }
}
