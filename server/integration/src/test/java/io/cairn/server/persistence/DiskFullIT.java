package io.cairn.server.persistence;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInfo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.CrashedState;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.SmallDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a server with a full disk refuses writes, still serves reads, and loses no acknowledged write. */
class DiskFullIT {
    private static final int VALUE_BYTES = 20_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    private static @Nullable String refusal(RespClient client, Object... command) throws IOException {
        return client.call(command) instanceof RespClient.Failure failure ? failure.message() : null;
    }

    private static void awaitAccepted(RespClient client, boolean accepted) throws IOException {
        await(
                "writes are " + (accepted ? "accepted" : "refused"),
                () -> (refusal(client, "SET", "probe", "1") == null) == accepted);
    }

    @Test
    void writesStopAtTheWatermarkAndResumeAutomatically() throws Exception {
        try (Node server = testbed.startOn(path.resolve("data"), CrashedState.DIRECTIVES);
                RespClient client = server.connect()) {
            client.succeed("SET", "key", "value");
            client.succeed("CONFIG", "SET", "min-free-disk-bytes", "1125899906842624");
            awaitAccepted(client, false);
            String refused = String.valueOf(refusal(client, "SET", "key", "other"));
            assertTrue(refused.startsWith("MISCONF ") && refused.contains("min-free-disk-bytes"), refused);
            assertEquals("value", client.text("GET", "key"));
            String figures = client.text("INFO", "persistence");
            assertTrue(figures.contains("\naof_last_write_status:err\r\n"), figures);
            assertTrue(figures.contains("\nwrites_refused:MISCONF "), figures);
            assertTrue(String.valueOf(refusal(client, "EVAL", "return redis.call('SET', 'key', 1)", 0))
                    .contains("min-free-disk-bytes"));
            client.succeed("CONFIG", "SET", "min-free-disk-bytes", "0");
            awaitAccepted(client, true);
            assertEquals("value", client.text("GET", "key"));
            assertTrue(client.text("INFO", "persistence").contains("\naof_last_write_status:ok\r\n"));
        }
    }

    /** Or a full disk would stay full. */
    @Test
    void deletionsAreAcceptedOnANearlyFullDisk() throws Exception {
        try (Node server = testbed.startOn(path.resolve("data"), CrashedState.DIRECTIVES);
                RespClient client = server.connect()) {
            client.succeed("RPUSH", "list", "a", "b", "c");
            client.succeed("MSET", "a", "1", "b", "1", "c", "1", "d", "1");
            client.succeed("SET", "short", "lived", "PX", "1500");
            client.succeed("CONFIG", "SET", "min-free-disk-bytes", "1125899906842624");
            awaitAccepted(client, false);
            assertEquals(1L, client.succeed("DEL", "a"));
            assertEquals(1L, client.succeed("UNLINK", "b"));
            assertEquals(1L, client.succeed("EVAL", "return redis.call('DEL', 'c')", 0));
            client.succeed("LTRIM", "list", "0", "0");
            client.succeed("MULTI");
            client.succeed("DEL", "d");
            client.succeed("EXEC");
            awaitInfo(client, "expired_keys:1"); // the key goes by itself
            assertEquals(1L, client.succeed("LLEN", "list"));
            client.succeed("FLUSHALL");
            assertEquals(0L, client.succeed("DBSIZE"));
        }
    }

    @Test
    void replicaAcceptsNoSnapshotOnANearlyFullDisk() throws Exception {
        try (Node primary = testbed.startOn(path.resolve("primary"), CrashedState.DIRECTIVES);
                Node replica = testbed.startOn(path.resolve("data"), CrashedState.DIRECTIVES);
                RespClient there = primary.connect();
                RespClient here = replica.connect()) {
            there.succeed("SET", "key", "value");
            here.succeed("SET", "old", "value");
            here.succeed("CONFIG", "SET", "min-free-disk-bytes", "1125899906842624");
            here.succeed("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            awaitInfo(here, "link_waits_for_disk_bytes:1\r\n");
            assertEquals("value", here.text("GET", "old"));
            here.succeed("CONFIG", "SET", "min-free-disk-bytes", "0");
            awaitInfo(here, "master_link_status:up");
            assertEquals("value", here.text("GET", "key"));
        }
    }

    /** What a Redis sends is merged when all of it is there: that takes its size once more. */
    @Test
    @Tag("full")
    void replicaWaitsForSpaceAfterASnapshotHasFilledTheDisk() throws Exception {
        onSmallDisk("100m", disk -> {
            try (RedisProcess primary = RedisProcess.start(path);
                    RespClient there = primary.client();
                    Node replica = testbed.startOn(disk.root().resolve("data"), CrashedState.DIRECTIVES);
                    RespClient here = replica.connect()) {
                here.succeed("CONFIG", "SET", "min-free-disk-bytes", "0");
                here.succeed("SET", "old", "value");
                Random random = new Random(1);
                byte[] value = new byte[VALUE_BYTES];
                for (int i = 0; i < 3000; i++) {
                    random.nextBytes(value);
                    there.succeed("SET", "key" + i, value);
                }
                here.succeed("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
                while (!here.text("INFO", "replication").contains("link_waits_for_disk_bytes:")) {
                    TimeUnit.MILLISECONDS.sleep(50);
                }
                assertEquals("value", here.text("GET", "old"));
                disk.resize("400m");
                while (!here.text("INFO", "replication").contains("master_link_status:up")) {
                    TimeUnit.MILLISECONDS.sleep(50);
                }
                assertEquals(3000L, here.succeed("DBSIZE"));
                replica.kill();
            }
        });
    }

    @Test
    void completelyFullDiskLosesNoAcknowledgedWrite() throws Exception {
        onSmallDisk("24m", this::fillAndRecover);
    }

    /** Deletions all over the keys: to merge all files at once would take more room than there is. */
    @Test
    @Tag("full")
    void deletionsFreeSpaceForWrites() throws Exception {
        onSmallDisk("160m", disk -> {
            try (Node server = testbed.startOn(
                            disk.root().resolve("data"),
                            List.of(
                                    "--min-free-disk-bytes",
                                    "40mb",
                                    "--wal-segment-bytes",
                                    "1mb",
                                    "--rocksdb-write-buffer-bytes",
                                    "1mb",
                                    "--rocksdb-family-options",
                                    "target_file_size_base=4194304;max_bytes_for_level_base=8388608"));
                    RespClient client = server.connect()) {
                Random random = new Random(1);
                byte[] value = new byte[VALUE_BYTES];
                int keys = 0;
                for (int refused = 0; refused < 20; ) { // in a row: merging and old log give some room
                    random.nextBytes(value);
                    if (refusal(client, "SET", "key" + keys, value) == null) {
                        keys++;
                        refused = 0;
                    } else {
                        refused++;
                        TimeUnit.MILLISECONDS.sleep(100);
                    }
                }
                for (int i = 0; i < keys; i += 2) {
                    assertEquals(1L, client.succeed("DEL", "key" + i));
                }
                awaitAccepted(client, true);
                assertEquals(keys / 2 + 1L, client.succeed("DBSIZE"));
                server.kill();
            }
        });
    }

    /** Something that is tried on a disk. */
    @FunctionalInterface
    private interface Trial {
        void run(SmallDisk disk) throws Exception;
    }

    private void onSmallDisk(String size, Trial trial) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(path.resolve("disk"), size)) {
            trial.run(disk);
        }
    }

    private void fillAndRecover(SmallDisk disk) throws Exception {
        Path data = disk.root().resolve("data");
        List<String> directives = new ArrayList<>(CrashedState.DIRECTIVES);
        List<Integer> acknowledged = new ArrayList<>();
        try (Node server = testbed.startOn(data, directives);
                RespClient client = server.connect()) {
            int refused = 0;
            for (int i = 0; refused < 20; i++) {
                assertTrue(i < 5000, "24 MB take no 100 MB");
                if (refusal(client, "SET", "key" + i, value(i)) == null) {
                    acknowledged.add(i);
                } else {
                    refused++;
                }
            }
            assertTrue(!acknowledged.isEmpty(), "something fits");
            for (int i : acknowledged) {
                assertEquals(value(i), client.text("GET", "key" + i), "read on a full disk");
            }
            client.call("SAVE");
            client.call("BGSAVE");
            awaitInfo(client, "rdb_bgsave_in_progress:0"); // there may be room for it
            assertFalse(server.log().contains("\tat "), server.log());
            server.kill();
        }
        // More room is what an operator would give it.
        disk.resize("96m");
        try (Node server = testbed.startOn(data, directives);
                RespClient client = server.connect()) {
            for (int i : acknowledged) {
                assertEquals(value(i), client.text("GET", "key" + i), "after the restart");
            }
            client.succeed("SET", "more", "room");
            server.kill();
        }
        DirectoryHealth.require(data);
        CrashedState.of(data, false);
    }

    private static String value(int i) {
        return (i + "-").repeat(VALUE_BYTES / (Integer.toString(i).length() + 1));
    }
}
