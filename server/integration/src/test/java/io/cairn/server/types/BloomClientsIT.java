package io.cairn.server.types;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RunningServer;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.probabilistic.ScanDumpValue;
import io.lettuce.core.probabilistic.arguments.BfInsertArgs;
import io.lettuce.core.probabilistic.arguments.BfReserveArgs;
import io.lettuce.core.protocol.ProtocolVersion;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.redisson.Redisson;
import org.redisson.api.RBloomFilterNative;
import org.redisson.api.RedissonClient;
import org.redisson.api.bloomfilter.BloomFilterInfoOption;
import org.redisson.api.bloomfilter.BloomFilterInsertArgs;
import org.redisson.api.bloomfilter.BloomFilterScanDumpInfo;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import org.redisson.config.Protocol;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.bloom.BFInsertParams;
import redis.clients.jedis.bloom.BFReserveParams;

/** Calls each Bloom filter command through unmodified client libraries, in both protocol versions. */
final class BloomClientsIT {
    @ParameterizedTest
    @EnumSource(names = {"RESP2", "RESP3"})
    void jedis(RedisProtocol protocol) throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                UnifiedJedis jedis = redis.clients.jedis.RedisClient.builder()
                        .hostAndPort("127.0.0.1", server.port())
                        .clientConfig(DefaultJedisClientConfig.builder()
                                .protocol(protocol)
                                .timeoutMillis(Await.PATIENCE_MILLIS)
                                .build())
                        .build()) {
            assertEquals(
                    "OK",
                    jedis.bfReserve(
                            "f", 0.001, 2, BFReserveParams.reserveParams().expansion(4)));
            assertTrue(jedis.bfAdd("f", "a"));
            assertEquals(List.of(false, true, true), jedis.bfMAdd("f", "a", "b", "c"));
            assertEquals(
                    List.of(true),
                    jedis.bfInsert(
                            "g",
                            BFInsertParams.insertParams()
                                    .capacity(1)
                                    .error(0.01)
                                    .nonScaling(),
                            "a"));
            assertEquals(10L, jedis.bfInfo("f").get("Capacity"));
            for (Map.Entry<Long, byte[]> chunk = jedis.bfScanDump("f", 0);
                    chunk.getKey() != 0;
                    chunk = jedis.bfScanDump("f", chunk.getKey())) {
                jedis.bfLoadChunk("copy", chunk.getKey(), chunk.getValue());
            }
            assertFalse(jedis.bfExists("copy", "d"));
            assertEquals(List.of(true, true, false), jedis.bfMExists("copy", "a", "c", "d"));
            assertEquals(3, jedis.bfCard("copy"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void lettuce(ProtocolVersion protocol) throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RedisClient client = RedisClient.create(RedisURI.create("127.0.0.1", server.port()))) {
            client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
            try (StatefulRedisConnection<String, String> connection = client.connect()) {
                RedisCommands<String, String> commands = connection.sync();
                assertEquals("OK", commands.bfReserve("f", 0.001, 2, BfReserveArgs.Builder.expansion(4)));
                assertTrue(commands.bfAdd("f", "a"));
                assertEquals(List.of(false, true, true), commands.bfMAdd("f", "a", "b", "c"));
                assertEquals(
                        List.of(true),
                        commands.bfInsert(
                                "g", new BfInsertArgs().capacity(1).error(0.01).nonScaling(), "a"));
                assertEquals(10L, commands.bfInfo("f").getCapacity());
                assertNull(commands.bfInfo("g").getExpansionRate());
                for (ScanDumpValue chunk = commands.bfScanDump("f", 0);
                        chunk.getIterator() != 0;
                        chunk = commands.bfScanDump("f", chunk.getIterator())) {
                    commands.bfLoadChunk("copy", chunk.getIterator(), chunk.getData());
                }
                assertFalse(commands.bfExists("copy", "d"));
                assertEquals(List.of(true, true, false), commands.bfMExists("copy", "a", "c", "d"));
                assertEquals(3L, commands.bfCard("copy"));
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void redisson(Protocol protocol) throws IOException {
        try (RunningServer server = RunningServer.inMemory()) {
            Config config = new Config().setCodec(StringCodec.INSTANCE).setProtocol(protocol);
            config.useSingleServer()
                    .setAddress("redis://127.0.0.1:" + server.port())
                    .setTimeout(Await.PATIENCE_MILLIS)
                    .setConnectTimeout(Await.PATIENCE_MILLIS)
                    .setConnectionMinimumIdleSize(1)
                    .setSubscriptionConnectionMinimumIdleSize(0);
            RedissonClient client = Redisson.create(config);
            try {
                RBloomFilterNative<String> filter = client.getBloomFilterNative("f");
                filter.init(0.001, 2);
                assertTrue(filter.add("a"));
                assertEquals(Set.of("b"), filter.add(List.of("a", "b")));
                assertEquals(
                        Set.of("c"),
                        filter.insert(BloomFilterInsertArgs.elements(List.of("b", "c"))
                                .noCreate(true)));
                assertEquals(6, filter.getInfo().getCapacity());
                if (protocol == Protocol.RESP2) { // Redisson cannot decode the map that Redis replies with in RESP3
                    assertEquals(2, filter.getInfo(BloomFilterInfoOption.FILTERS));
                }
                RBloomFilterNative<String> copy = client.getBloomFilterNative("copy");
                for (BloomFilterScanDumpInfo chunk = filter.scanDump(0);
                        chunk.getIterator() != 0;
                        chunk = filter.scanDump(chunk.getIterator())) {
                    copy.loadChunk(chunk.getIterator(), chunk.getData());
                }
                assertFalse(copy.exists("d"));
                assertEquals(Set.of("a", "c"), copy.exists(List.of("a", "c", "d")));
                assertEquals(3, copy.count());
            } finally {
                client.shutdown();
            }
        }
    }
}
