package io.cairn.server.top;

import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A server on which each lookup beyond the row cache is slow, with far more sessions and carts than that cache holds. */
final class ColdKeys implements AutoCloseable {
    static final long READ_MICROS = 20_000;
    static final int KEYS = 6000;

    private final RunningServer server;
    private int used;

    ColdKeys() throws IOException {
        server = RunningServer.start(
                "--rocksdb-row-cache-bytes", "1mb", "--slowlog-log-slower-than", "" + READ_MICROS, "--save", "");
        try (RespClient client = new RespClient(server.port())) {
            for (int i = 0; i < KEYS; i++) {
                client.send("SET", "session:" + i, "s".repeat(800));
                client.send("HSET", "cart:" + i, "item", "c".repeat(800));
                client.send("HSET", "cart:" + i, "count", 1);
            }
            client.flush();
            for (int i = 0; i < 3 * KEYS; i++) {
                client.receive();
            }
        }
        server.context().keyspace().store().flush();
        DiskReads.injectFaults(mode -> {
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
            long endNanos = System.nanoTime() + TimeUnit.MICROSECONDS.toNanos(READ_MICROS);
            while (System.nanoTime() - endNanos < 0) {
                LockSupport.parkNanos(endNanos - System.nanoTime());
            }
        });
    }

    int port() {
        return server.port();
    }

    /** Returns a key with this prefix that is not cached. */
    String next(String prefix) {
        while (true) {
            String key = prefix + ":" + used++ % KEYS;
            byte[] name = key.getBytes(StandardCharsets.US_ASCII);
            int namespace = server.context().keyspace().state().namespace(0, name);
            if (server.context().keyspace().diskStore().cold().isCold(new WantedKey(namespace, name, false))) {
                return key;
            }
        }
    }

    @Override
    public void close() throws IOException {
        DiskReads.injectFaults(null);
        server.close();
    }
}
