package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Cold commands read as much of their keys as they declare, once and without a dry run. */
final class DeclaredKeysIT {
    private static final List<String> ON_HEADS = List.of(
            "SET # v",
            "SET # v EX 100 XX",
            "SETEX # 100 v",
            "SETNX # v",
            "MSET # v",
            "DEL #",
            "UNLINK #",
            "EXISTS #",
            "TOUCH #",
            "TYPE #",
            "STRLEN #",
            "TTL #",
            "EXPIRE # 100",
            "PERSIST #",
            "OBJECT ENCODING #",
            "JSON.SET # $ 1",
            "JSON.DEL #");
    private static final List<String> ON_VALUES = List.of(
            "GET #", "MGET #", "SET # v GET", "SET # v IFEQ w", "APPEND # v", "GETEX # EX 100", "JSON.SET # $[0] 1");
    private static final String VALUE = "[\"" + "v".repeat(1000) + "\"]";
    private static final int DEPTH = 3;

    /** For each read from disk, whether a dry run has caused it. */
    private final List<Boolean> reads = new CopyOnWriteArrayList<>();

    @AfterEach
    void removeHook() {
        DiskReads.injectFaults(null);
    }

    @Test
    void eachRowIsReadOnce() throws IOException {
        try (RunningServer server = RunningServer.start("--rocksdb-row-cache-bytes", "2mb");
                RespClient client = new RespClient(server.port())) {
            for (List<String> forms : List.of(ON_HEADS, ON_VALUES)) {
                for (String form : forms) {
                    pipeline(
                            client, form, (form.startsWith("JSON") ? "JSON.SET # $ " : "SET # ") + VALUE, 0, DEPTH + 1);
                }
            }
            for (int batch = 0; batch < 40; batch++) { // evicts those keys
                pipeline(client, "filler" + batch + ":", "SET # " + "f".repeat(300), 0, 500);
            }
            server.context().keyspace().store().flush();
            recordReads();

            for (String form : ON_HEADS) {
                check(client, form, 1);
            }
            for (String form : ON_VALUES) {
                check(client, form, 2);
            }
        }
    }

    private void recordReads() {
        DiskReads.injectFaults(mode -> {
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
            if (Thread.currentThread().getName().startsWith("disk-")) {
                reads.add(StackWalker.getInstance()
                        .walk(frames ->
                                frames.anyMatch(frame -> frame.getClassName().endsWith(".DryRunner"))));
            }
        });
    }

    private void check(RespClient client, String form, int rowsPerKey) throws IOException {
        reads.clear();
        pipeline(client, form, form, 0, DEPTH);
        pipeline(client, form, form, DEPTH, DEPTH + 1);
        assertEquals((DEPTH + 1) * rowsPerKey, reads.size(), form);
        assertFalse(reads.contains(true), form);
    }

    private static void pipeline(RespClient client, String prefix, String form, int from, int to) throws IOException {
        for (int i = from; i < to; i++) {
            client.send(
                    (Object[]) form.replace("#", prefix.replace(' ', '_') + i).split(" "));
        }
        client.flush();
        for (int i = from; i < to; i++) {
            String reply = String.valueOf(client.receive());
            assertFalse(reply.contains("Failure"), reply);
        }
    }
}
