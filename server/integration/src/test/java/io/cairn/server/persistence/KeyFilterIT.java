package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.server.corruption.Flips;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Compares the key filter with a model after each way in which keys reach a server. */
final class KeyFilterIT {
    private static final String TAG = "{b}";

    /** With such small memtables, the filter is saved from 256 keys on. */
    private static final String[] OPTIONS = {
        "--rocksdb-row-cache-bytes", "16mb", "--rocksdb-write-buffer-bytes", "128kb"
    };

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    private Path path;

    private final Set<String> model = new TreeSet<>();
    private int nextKey;

    private String[] options(String directory, String... more) {
        return Stream.of(OPTIONS, new String[] {"--dir", path.resolve(directory).toString()}, more)
                .flatMap(Stream::of)
                .toArray(String[]::new);
    }

    private void insert(RespClient client) throws IOException {
        List<Object> command = new ArrayList<>(List.of("MSET"));
        for (int i = 0; i < 500; i++) {
            String key = TAG + nextKey++;
            model.add(key);
            command.addAll(List.of(key, i));
        }
        client.succeed(command.toArray());
    }

    private Object callWithAllKeys(RespClient client, String command) throws IOException {
        return client.succeed(Stream.concat(Stream.of(command), model.stream()).toArray());
    }

    private static RocksRowStore store(RunningServer server) {
        return (RocksRowStore) server.context().keyspace().store();
    }

    /** Also asks the filter itself after a flush, because the row cache and the write buffer would hide an omission. */
    private void assertMatchesModel(RunningServer server) throws IOException {
        try (RespClient client = new RespClient(server.port())) {
            Await.awaitText("key_filter_state:ready", () -> client.text("INFO", "rows"));
            RocksRowStore store = store(server);
            store.flush();
            Set<String> passing = new TreeSet<>();
            try (RowCursor rows = store.cursor(Family.META, new byte[0], null, ReadMode.DISK_ONCE)) {
                for (rows.seekToFirst(); rows.valid(); rows.next()) {
                    byte[] name = MetaKey.name(rows.key());
                    if (!store.provesAbsent(MetaKey.namespace(rows.key()), name)) {
                        passing.add(new String(name, StandardCharsets.US_ASCII));
                    }
                }
            }
            assertEquals(
                    List.of(),
                    model.stream().filter(key -> !passing.contains(key)).toList(),
                    "hidden keys");
            assertEquals((long) model.size(), callWithAllKeys(client, "EXISTS"));
            assertEquals((long) model.size(), client.succeed("DBSIZE"));
        }
    }

    private void assertOpens(String directory, long scans) throws IOException {
        try (RunningServer server = RunningServer.start(options(directory))) {
            assertMatchesModel(server);
            assertEquals(scans, store(server).stats().get("key_filter_scans"));
        }
    }

    private void awaitSaved(RunningServer server, String directory) throws IOException {
        assertMatchesModel(server);
        Await.await(
                "the filter is saved",
                () -> LiveDirectory.files(path.resolve(directory)).stream()
                        .anyMatch(file -> file.endsWith("KEY_FILTER")));
    }

    /** A copy of a live directory loses its journal, as in a power failure, and replays the WAL. */
    @Test
    void writesSwapsReplayAndARestart() throws IOException {
        try (RunningServer server = RunningServer.start(options("data", "--appendfsync", "always"));
                RespClient client = new RespClient(server.port())) {
            client.succeed("SELECT", 1);
            insert(client);
            client.succeed("SWAPDB", 0, 1);
            client.succeed("SELECT", 0);
            awaitSaved(server, "data");
            Closeable held = server.holdFlushes();
            try (held) {
                insert(client);
                LiveDirectory.copy(path.resolve("data"), path.resolve("crashed"));
            }
        }
        assertOpens("crashed", 0);
        assertOpens("data", 0);
    }

    @Test
    void bothResyncs() throws IOException {
        try (RunningServer primary = RunningServer.start(options("primary"));
                RespClient source = new RespClient(primary.port())) {
            String[] following = options("replica", "--replicaof", "127.0.0.1", Integer.toString(primary.port()));
            for (String resync : List.of("sync_full:1\r\n", "sync_partial_ok:1\r\n")) {
                insert(source);
                try (RunningServer replica = RunningServer.start(following);
                        RespClient copy = new RespClient(replica.port())) {
                    Await.awaitInSync(source, copy);
                    Await.awaitInfo(source, resync);
                    awaitSaved(replica, "replica");
                }
            }
        }
    }

    @Test
    void aRestoreAndABulkLoad() throws IOException {
        Path archive = path.resolve("archive");
        try (RunningServer server = RunningServer.start(
                        options("data", "--archive-dir", archive.toString(), "--backup-interval", "0"));
                RespClient client = new RespClient(server.port())) {
            insert(client);
            awaitSaved(server, "data");
            Await.await("the first base backup", () -> {
                String info = client.text("INFO", "persistence");
                return Await.field(info, "backup_in_progress").equals("0")
                        && !Await.field(info, "backup_last_time").equals("0");
            });
            CommandRun.of("backup", "take", archive, "-p", server.port()).exited(0);
            insert(client);
            client.succeed("BACKUP", "FLUSH");
            client.succeed("SAVE");
        }
        CommandRun.of("backup", "restore", archive, path.resolve("restored")).exited(0);
        assertOpens("restored", 1);
        CommandRun.of("load", "--dir", path.resolve("loaded"), path.resolve("data/dump.rdb"))
                .exited(0);
        assertOpens("loaded", 1);
    }

    @Test
    void aRepair() throws IOException {
        try (RunningServer server = RunningServer.start(options("data"));
                RespClient client = new RespClient(server.port())) {
            insert(client);
            Flips.flip(Flips.newestFile(server, Family.META), 100);
            server.scrub();
            assertEquals(0, Flips.repair(client, "REPAIR")); // the row cache has the keys of the corrupt block
            insert(client);
            assertMatchesModel(server);
        }
    }

    @Test
    void aSlotImport() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2, OPTIONS), 2);
        int slot = KeySlot.of(TAG.getBytes(StandardCharsets.US_ASCII));
        try (RespClient source = nodes.node(0).connect()) {
            insert(source);
        }
        nodes.migrate(nodes.node(0), nodes.node(1), slot, slot);
        assertMatchesModel(nodes.node(1).server());
    }
}
