package io.cairn.testing.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import java.nio.charset.StandardCharsets;

/**
 * A batch that holds the lock of a key until it is released. Commands that need the key wait on disk threads meanwhile.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class Holder implements AutoCloseable {
    private final CommittableBatch batch;

    /** Takes the key at once: no other batch may have it. */
    public Holder(RunningServer server, String key) {
        batch = new CommittableBatch(server.context(), true);
        batch.begin(System.currentTimeMillis());
        assertTrue(batch.tryLock(0, key.getBytes(StandardCharsets.US_ASCII)));
    }

    public void letGo() {
        batch.abandon();
    }

    /** Lets go also when a test fails, or its server could not be closed. */
    @Override
    public void close() {
        letGo();
    }
}
