package io.cairn.server.cluster.moves;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;

/**
 * Runs unmodified Java cluster clients that increment counters during slot migration and during a failover from a
 * killed primary. During migration each call takes effect once, and after the failover the clients recover
 * automatically.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("full")
class ClusterClientsIT {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterClientsIT.class);
    private static final int MOVED = 100;
    private static final int KEYS = 100;
    private static final int SHARD = 5461;

    /** Clients have little patience by default; a loaded machine needs more. */
    private static final int PATIENCE_MILLIS = 60_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private volatile boolean isExact = true;
    private volatile boolean isOver;

    /** Counts its own keys, all of the first shard; every other one is in a slot that moves. */
    private final class Counter extends Thread {
        private final ToLongFunction<String> increment;
        private final List<String> keys = new ArrayList<>();
        private final long[] values = new long[KEYS];
        private final AtomicLong total = new AtomicLong();
        private volatile @Nullable Throwable failure;

        Counter(String name, ToLongFunction<String> increment) {
            super(name);
            this.increment = increment;
            for (int i = 0; keys.size() < KEYS; i++) {
                String key = name + ":" + i;
                int slot = KeySlot.of(key.getBytes(StandardCharsets.UTF_8));
                if (keys.size() % 2 == 0 ? slot < MOVED : slot >= MOVED && slot < SHARD) {
                    keys.add(key);
                }
            }
        }

        @Override
        public void run() {
            for (int i = 0; !isOver; i = (i + 1) % KEYS) {
                boolean wasExact = isExact;
                try {
                    long value = increment.applyAsLong(keys.get(i));
                    if (wasExact) {
                        assertEquals(values[i] + 1, value, keys.get(i));
                    }
                    values[i] = value;
                    total.incrementAndGet();
                } catch (RuntimeException | AssertionError e) {
                    if (wasExact && isExact) {
                        failure = e;
                        return;
                    }
                    LOG.debug("no node has the slot", e);
                }
            }
        }
    }

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        testbed.stop();
        DirectoryHealth.requireAll(testbed.directory());
    }

    @Test
    void keepWorkingWhileSlotsMoveAndAPrimaryDies() throws Exception {
        Cluster cluster = Cluster.create(
                testbed.add(4, CAIRN, Presets.cluster(Presets.NEVER_MILLIS)).start(), 3);
        redis.clients.jedis.RedisClusterClient jedis = jedis(cluster);
        RedisClusterClient lettuce = lettuce(cluster);
        RedissonClient redisson = redisson(cluster);
        try (jedis;
                StatefulRedisClusterConnection<String, String> connection = lettuce.connect()) {
            List<Counter> counters = List.of(
                    new Counter("jedis", jedis::incr),
                    new Counter("lettuce", connection.sync()::incr),
                    new Counter("redisson", key -> redisson.getAtomicLong(key).incrementAndGet()));
            counters.forEach(Thread::start);
            try {
                run(cluster, counters, connection);
            } finally {
                isOver = true;
                for (Counter counter : counters) {
                    counter.join();
                }
            }
        } finally {
            redisson.shutdown();
            lettuce.shutdown(0, 1, TimeUnit.SECONDS);
        }
    }

    private void run(Cluster cluster, List<Counter> counters, StatefulRedisClusterConnection<?, ?> lettuce)
            throws Exception {
        awaitAll(counters);
        new RedisCli(cluster, testbed.directory()).reshard(0, 1, MOVED);
        awaitAll(counters);
        isExact = false; // a client that lost its connection may count twice
        lettuce.setTimeout(Duration.ofSeconds(2)); // Otherwise its command to the killed node waits for a minute.
        cluster.nodes().configure("cluster-node-timeout", 3_000);
        cluster.node(0).kill();
        Await.await("the replica takes over", cluster.node(3)::isPrimary);
        awaitAll(counters);
    }

    /** Each client goes over all of its keys. */
    private static void awaitAll(List<Counter> counters) throws Exception {
        for (Counter counter : counters) {
            long before = counter.total.get();
            Await.await(
                    counter.getName() + " counts",
                    () -> counter.failure != null || counter.total.get() > before + 2 * KEYS);
            Throwable failure = counter.failure;
            assertTrue(failure == null, () -> counter.getName() + ": " + failure + cause(failure));
        }
    }

    private static String cause(@Nullable Throwable failure) {
        return failure == null ? "" : " " + failure.getCause();
    }

    private static redis.clients.jedis.RedisClusterClient jedis(Cluster cluster) {
        return redis.clients.jedis.RedisClusterClient.builder()
                .nodes(Set.of(
                        new HostAndPort("127.0.0.1", cluster.node(0).port()),
                        new HostAndPort("127.0.0.1", cluster.node(1).port())))
                .clientConfig(DefaultJedisClientConfig.builder()
                        .timeoutMillis(PATIENCE_MILLIS)
                        .build())
                // Jedis can sleep this long before its last attempt. The default of five timeouts outlasts the test.
                .maxTotalRetriesDuration(Duration.ofMillis(PATIENCE_MILLIS / 2))
                .build();
    }

    private static RedisClusterClient lettuce(Cluster cluster) {
        RedisClusterClient client = RedisClusterClient.create(List.of(
                RedisURI.create("127.0.0.1", cluster.node(0).port()),
                RedisURI.create("127.0.0.1", cluster.node(1).port())));
        client.setOptions(ClusterClientOptions.builder()
                .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                        .enablePeriodicRefresh(Duration.ofSeconds(1))
                        .build())
                .build());
        return client;
    }

    private static RedissonClient redisson(Cluster cluster) {
        Config config = new Config();
        config.useClusterServers()
                .addNodeAddress(
                        "redis://127.0.0.1:" + cluster.node(0).port(),
                        "redis://127.0.0.1:" + cluster.node(1).port())
                .setScanInterval(1_000)
                .setTimeout(PATIENCE_MILLIS / 10)
                .setConnectTimeout(PATIENCE_MILLIS)
                .setMasterConnectionMinimumIdleSize(2)
                .setMasterConnectionPoolSize(4)
                .setSlaveConnectionMinimumIdleSize(1)
                .setSlaveConnectionPoolSize(2);
        return Redisson.create(config);
    }
}
