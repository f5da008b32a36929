package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import org.redisson.config.ReadMode;

/**
 * Redisson confirms a lock with WAIT or WAITAOF, and derives from INFO which of them to send and how many replicas to
 * wait for. INFO must therefore promise only confirmations that can arrive.
 */
final class RedissonLocksIT {
    private static final int PATIENCE_MILLIS = 60_000;

    @ParameterizedTest
    @ValueSource(strings = {"no", "yes"})
    void redisReplicaWithTheSameAppendonlyConfirmsLocks(String appendonly, @TempDir Path directory) throws IOException {
        try (RunningServer primary = RunningServer.start("--appendonly", appendonly);
                RawClient client = primary.connect();
                RedisProcess replica = RedisProcess.start(
                        PeerServer.REDIS_8_6.program(),
                        directory,
                        "--appendonly",
                        appendonly,
                        "--replicaof",
                        "127.0.0.1",
                        Integer.toString(primary.port()))) {
            awaitOnline(client, replica.port());
            takeLocks(primary);

            // Redisson 3.52 chooses its confirmation like this.
            boolean hasAof = Await.field(client.call("INFO", "persistence"), "aof_enabled")
                    .equals("1");
            assertEquals(appendonly.equals("yes"), hasAof);
            client.call("SET", "lock", "owner");
            String confirmed = hasAof ? client.call("WAITAOF", "1", "1", "0") : client.call("WAIT", "1", "0");
            assertEquals(hasAof ? "*2\r\n:1\r\n:1\r\n" : ":1\r\n", confirmed);
        }
    }

    @Test
    void backupFollowerIsNotWaitedFor() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RawClient client = primary.connect();
                RunningServer follower = replicaOf(primary, "yes")) {
            awaitOnline(client, follower.port());
            takeLocks(primary);
            assertEquals(List.of("0", "1"), counts(client));

            try (RunningServer replica = replicaOf(primary, "no")) {
                awaitOnline(client, replica.port());
                takeLocks(primary);
                assertEquals(List.of("1", "1"), counts(client));

                // A client that reads as many lines as connected_slaves says must find the replica.
                String info = client.call("INFO", "replication");
                assertTrue(Await.field(info, "slave0").contains("port=" + replica.port() + ","), info);
                assertFalse(Await.field(info, "slave0").contains("backup_follower"), info);
                assertTrue(Await.field(info, "slave1").contains(",backup_follower=1"), info);
            }
        }
    }

    @Test
    void aofEnabledFollowsAppendonlyWhileWaitaofKeepsWorking() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient client = server.connect()) {
            assertEquals("1", Await.field(client.call("INFO", "persistence"), "aof_enabled"));
            client.call("CONFIG", "SET", "appendonly", "no");
            String info = client.call("INFO", "persistence");
            assertEquals("0", Await.field(info, "aof_enabled"));
            assertEquals("1", Await.field(info, "wal_enabled"));
            client.call("SET", "key", "value");
            assertEquals("*2\r\n:1\r\n:0\r\n", client.call("WAITAOF", "1", "0", "0"));
        }
    }

    private static RunningServer replicaOf(RunningServer primary, String backupFollower) throws IOException {
        return RunningServer.start("--replicaof", "127.0.0.1 " + primary.port(), "--backup-follower", backupFollower);
    }

    private static void awaitOnline(RawClient client, int port) throws IOException {
        Await.awaitText("port=" + port + ",state=online", () -> client.call("INFO", "replication"));
    }

    private static List<String> counts(RawClient client) throws IOException {
        String info = client.call("INFO", "replication");
        return List.of(Await.field(info, "connected_slaves"), Await.field(info, "connected_backup_followers"));
    }

    /** In its single-server mode, Redisson would not wait for replicas. */
    private static void takeLocks(RunningServer primary) {
        Config config = new Config();
        config.setCodec(StringCodec.INSTANCE);
        config.setCheckLockSyncedSlaves(true);
        config.setSlavesSyncTimeout(PATIENCE_MILLIS);
        config.setLockWatchdogTimeout(Await.PATIENCE_MILLIS);
        config.useMasterSlaveServers()
                .setMasterAddress("redis://127.0.0.1:" + primary.port())
                .setReadMode(ReadMode.MASTER)
                .setTimeout(2 * PATIENCE_MILLIS)
                .setConnectTimeout(PATIENCE_MILLIS)
                .setMasterConnectionMinimumIdleSize(1)
                .setSubscriptionConnectionMinimumIdleSize(0);
        RedissonClient redisson = Redisson.create(config);
        try {
            for (RLock lock : List.of(
                    redisson.getLock("plain"),
                    redisson.getFairLock("fair"),
                    redisson.getReadWriteLock("shared").writeLock())) {
                assertTrue(lock.tryLock(), lock.getName());
                assertTrue(lock.isHeldByCurrentThread(), lock.getName());
                lock.unlock();
                assertFalse(lock.isLocked(), lock.getName());
            }
            RSemaphore semaphore = redisson.getSemaphore("permits");
            semaphore.release();
            assertTrue(semaphore.tryAcquire());
        } finally {
            redisson.shutdown();
        }
    }
}
