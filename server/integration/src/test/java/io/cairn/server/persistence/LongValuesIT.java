package io.cairn.server.persistence;

import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Operations on whole databases and directories must move and drop value rows together with their keys. */
final class LongValuesIT {
    private static final long FAR_MILLIS = 4_102_444_800_000L;

    @TempDir
    Path directory;

    private final Map<String, String> expected = new TreeMap<>();

    private interface Work {
        void on(RunningServer server, RespClient client) throws IOException;
    }

    /** Runs a server whose row cache is too small to be warmed, so that it reads keys as a head and a value row. */
    private void run(boolean inCluster, String engine, Work work) throws IOException {
        String[] options = {
            "--dir",
            directory.toString(),
            "--engine",
            engine,
            "--rocksdb-row-cache-bytes",
            "1",
            "--cluster-require-full-coverage",
            "no"
        };
        try (RunningServer server = inCluster ? RunningServer.clusterNode(options) : RunningServer.start(options);
                RespClient client = new RespClient(server.port())) {
            work.on(server, client);
            flush(server);
        }
        DirectoryHealth.require(directory);
    }

    private static void flush(RunningServer server) {
        server.context().keyspace().flush();
    }

    /** Writes 40 keys, of which 35 are long. One gets an expiry time that only its head has. */
    @BeforeEach
    void fill() throws IOException {
        run(false, "rocksdb", (server, client) -> {
            for (int i = 0; i < 40; i++) {
                expected.put("key" + i, ("value " + i + ";").repeat(10 * i));
                client.succeed("SET", "key" + i, expected.get("key" + i));
            }
        });
        run(false, "rocksdb", (server, client) -> client.succeed("PEXPIREAT", "key20", FAR_MILLIS));
    }

    private void requireExpected(RespClient client) throws IOException {
        assertEquals((long) expected.size(), client.call("DBSIZE"));
        for (Map.Entry<String, String> each : expected.entrySet()) {
            assertEquals((long) each.getValue().length(), client.call("STRLEN", each.getKey()));
            assertEquals(each.getValue(), client.text("GET", each.getKey()), each.getKey());
        }
        assertEquals(FAR_MILLIS, client.call("PEXPIRETIME", "key20"));
    }

    @Test
    void flushedDatabasesLeaveNoValueRows() throws IOException {
        run(false, "rocksdb", (server, client) -> {
            client.succeed("SWAPDB", 0, 1);
            client.succeed("DEBUG", "POPULATE", 3000, "many", 500); // too many to be deleted one by one
            client.succeed("SELECT", 2);
            client.succeed("DEBUG", "POPULATE", 10, "few", 500);
            flush(server);
            client.succeed("FLUSHDB");
            client.succeed("SELECT", 0);
            client.succeed("FLUSHDB");
            client.succeed("SWAPDB", 0, 1);
            awaitText("rows=35.", () -> "rows=" + valueRows(server) + ".");
            requireExpected(client);
        });
    }

    private static int valueRows(RunningServer server) {
        flush(server); // a range deletion takes effect with the next flush
        int count = 0;
        try (RowCursor rows =
                server.context().keyspace().store().cursor(Family.VALUES, new byte[0], null, ReadMode.DISK)) {
            for (rows.seekToFirst(); rows.valid(); rows.next()) {
                count++;
            }
        }
        return count;
    }

    @Test
    void conversionToSlotsMovesValueRows() throws IOException {
        run(true, "rocksdb", (server, client) -> {
            awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
            requireExpected(client);
        });
    }

    @Test
    void memoryEngineTakesOverValueRows() throws IOException {
        run(false, "memory", (server, client) -> requireExpected(client));
    }
}
